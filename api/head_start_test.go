package api_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Q8: a token can allow a longer head start than the pool does, and the list of tickets is in the order of the queue.
func TestHeadStartOfAToken(t *testing.T) {
	f := newFixture(t)
	pool := client.OwnPool("rigs", 1)
	pool.MaxHeadStart = 60
	f.send("POST", "/v1/pools", pool).want(201)
	token := into[apiv1.Token](f.send("POST", "/v1/tokens", apiv1.TokenCreation{
		Name: "releases", Role: "client", Pools: []string{"rigs"}, MaxHeadStart: 600,
	}).want(201))
	ask := func(user, secret string, headStart uint32) *reply {
		body := asJSON(apiv1.Checkout{Product: "rigs", User: user, Client: "ci", Queue: true, HeadStart: headStart})
		return f.do(request{method: "POST", path: "/v1/checkouts", usual: secret, body: body})
	}
	ask("ann", "", 0).want(201)
	ask("bob", "", 0).want(202)
	ask("cid", "", 61).refused(apiv1.CodeHeadStartTooLong)
	ask("cid", "", 60).want(202)
	ask("dan", token.Token, 601).refused(apiv1.CodeHeadStartTooLong)
	if x := ticket(ask("dan", token.Token, 600).want(202)); x.Position != 1 || x.HeadStart != 600 {
		t.Errorf("ticket = %+v, want position 1 and priority 600", x)
	}
	f.send("PATCH", fmt.Sprint("/v1/tokens/", token.ID), apiv1.TokenLimits{MaxHeadStart: new(uint32)}).want(200)
	ask("eve", token.Token, 61).refused(apiv1.CodeHeadStartTooLong)
	var order string
	for _, x := range into[apiv1.TicketList](f.get("/v1/pools/rigs/tickets").want(200)).Tickets {
		order += fmt.Sprint(x.User, x.Position, " ")
	}
	if order != "dan1 cid2 bob3 " {
		t.Errorf("queue order = %v, want dan1 cid2 bob3", order)
	}
}

// K9: a checkout replaces a lease only with its handle.
func TestReplacingALease(t *testing.T) {
	f := newFixture(t)
	f.send("POST", "/v1/pools", client.OwnPool("rigs", 1)).want(201)
	ask := apiv1.Checkout{Pool: "rigs", Product: "rigs", User: "Ann", Client: "WS-1.example.org"}
	old := lease(f.send("POST", "/v1/checkouts", ask).want(201))
	ask.Replaces = &apiv1.Replaced{Lease: old.ID, Handle: "a-guess"}
	f.send("POST", "/v1/checkouts", ask).refused(apiv1.CodeLeaseNotReplaced)
	ask.Replaces.Handle, ask.Client = old.Handle, "ws-1"
	f.send("POST", "/v1/checkouts", ask).want(201)
	f.get(fmt.Sprint("/v1/leases/", old.ID)).refused(apiv1.CodeLeaseEnded)
}
