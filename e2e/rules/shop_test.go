package rules_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

// mishap is what happens in the middle of an order. Its moments are just before and just after each command.
type mishap struct {
	moment int
	happen func() error
}

type mishapKey struct{}

func (m *mishap) pass() error {
	m.moment--
	if m.moment == -1 {
		return m.happen()
	}
	return nil
}

// unluckyNode is a real node, on which each request meets the mishap in its context.
type unluckyNode struct{ server.Node }

func (n unluckyNode) ProposeFor(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	m := ctx.Value(mishapKey{}).(*mishap)
	if err := m.pass(); err != nil {
		return nil, err
	}
	o, err := n.Node.ProposeFor(ctx, p, c)
	return o, errors.Join(err, m.pass())
}

// shop sends orders as docs/hosting.md says, and never repairs anything.
type shop struct {
	*hosting
	handlers []http.Handler
	// first is the order that creates the customer.
	first *sale
	queue []*sale
}

func newShop(h *hosting) *shop {
	s := &shop{hosting: h}
	for _, x := range h.list {
		handler, err := api.New(api.Options{
			Node:           unluckyNode{server.Node{Node: x.node, OnLeave: func() {}}},
			Tokens:         []api.Token{api.NewRootToken("shop", tokenOf("shop"))},
			RequestTimeout: patience,
		})
		check(h.t, err)
		s.handlers = append(s.handlers, handler)
	}
	return s
}

// deliver sends orders in any order, until each has succeeded.
func (s *shop) deliver(orders []*sale) {
	s.queue = orders
	for tries := 0; len(s.queue) > 0; tries++ {
		if tries == 200 {
			s.fatalf("these orders never succeed: %v", s.queue)
		}
		s.sendNext()
	}
}

func (s *shop) sendNext() {
	i := s.random.IntN(len(s.queue))
	x := s.queue[i]
	if s.random.IntN(4) > 0 {
		s.queue = slices.Delete(s.queue, i, i+1)
	}
	response := s.post(x)
	var body struct {
		apiv1.Problem
		Warnings []string `json:"warnings"`
	}
	check(s.t, json.Unmarshal(response.Body.Bytes(), &body))
	s.note("order %v: %d %s %q", x, response.Code, body.Code, body.Warnings)
	switch {
	case response.Code == http.StatusOK, body.Code == apiv1.CodeRevisionStale:
		s.bought.add(x.Contract)
	case response.Code >= http.StatusInternalServerError, body.Facts["field"].String() == "existing":
		s.queue = append(s.queue, x)
	default:
		s.fatalf("order %v: %s %s", x, body.Detail, body.Next)
	}
}

func (s *shop) post(x *sale) *httptest.ResponseRecorder {
	document, err := x.Sign(vendorKey)
	check(s.t, err)
	body, err := json.Marshal(apiv1.CustomerOrder{Document: document, Existing: x != s.first})
	check(s.t, err)
	m := &mishap{moment: s.random.IntN(2), happen: s.disturb}
	if s.random.IntN(3) == 0 {
		m.moment = s.random.IntN(8)
	}
	ctx := context.WithValue(s.t.Context(), mishapKey{}, m)
	request := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/customers", bytes.NewReader(body))
	request.Header.Set("Authorization", "Bearer "+tokenOf("shop"))
	request.Header.Set("Content-Type", "application/json")
	response := httptest.NewRecorder()
	s.handlers[s.random.IntN(len(s.handlers))].ServeHTTP(response, request)
	return response
}

// disturb interrupts an order, lets another one pass it, or changes the leader.
func (s *shop) disturb() error {
	switch n := s.random.IntN(12); {
	case n < 3:
		s.happened("an order is interrupted")
		return errors.New("interrupted")
	case n < 7 && len(s.queue) > 0:
		s.happened("orders overlap")
		s.sendNext()
	case n == 7:
		s.happened("the leader changes")
		s.changeLeader()
	}
	return nil
}
