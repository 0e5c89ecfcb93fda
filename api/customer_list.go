package api

import (
	"context"
	"math"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/customers"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/system/pace"
)

func (s *service) listCustomers(c *call) (any, error) {
	after := c.query.Text("after", plain.CheckLine)
	limit := c.query.PageSize()
	matches := readSearchMatcher(c.query)
	includeRemoved := c.query.Bool("removed")
	only := c.query.Text("only", request.OneOf([]string{"renewals", "trials", "requests", "suspended"}))
	_, err := s.readView(c)
	if err != nil {
		return nil, err
	}

	var v *fsm.View
	var found []fsm.Renewal
	customerOf := func(x fsm.Renewal) *contracts.Customer { return v.HostedCustomer(x.Contract.Customer()) }
	s.customers.Read(s.Node.View, func(list customers.Current) {
		v = list.View
		c.setViewHeaders(v)
		passes := customerFilter(only, v)
		wanted := func(x fsm.Renewal) bool {
			if !passes(x) {
				return false
			}
			customer := customerOf(x)
			nameMatches := matches(customer.Name) || matches(customer.Customer)
			return nameMatches && (includeRemoved || customer.State != contracts.Removed)
		}
		found = fetchMatching(c.ctx, after, limit, list.After, fsm.Renewal.Cursor, wanted)
	})

	toAPI := func(x fsm.Renewal) apiv1.Customer {
		customer := customerOf(x)
		out := convert.Customer(v, customer, s.nowMs())
		_, out.Condition = s.visibilityOf(c, v.ForCustomer(out.ID)).customerDetails(customer)
		return out
	}
	lastCursor := func(apiv1.Customer) string { return found[limit-1].Cursor() }
	var page apiv1.CustomerList
	page.Customers, page.Next, err = buildPage(c.ctx, found, limit, toAPI, lastCursor)
	return page, err
}

// customerFilter returns the test for the parameter "only". It may have to reject all customers, so it looks none up.
func customerFilter(only string, v *fsm.View) func(fsm.Renewal) bool {
	chosen := map[string]bool{}
	switch only {
	case "":
		return func(fsm.Renewal) bool { return true }
	case "renewals", "trials":
		return func(x fsm.Renewal) bool { return !x.Ended && x.Contract.Doc.TrialDays > 0 == (only == "trials") }
	case "requests":
		for _, r := range v.LicenseRequests("", 0, math.MaxInt) {
			if r.State == accounts.RequestOpen {
				chosen[v.CustomerOf(r.Contract)] = true
			}
		}
	case "suspended":
		for _, id := range v.SuspendedCustomers() {
			chosen[id] = true
		}
	}
	return func(x fsm.Renewal) bool { return len(chosen) > 0 && chosen[x.Contract.Customer()] }
}

// withRoutineCustomers tells a list which customers to leave out for the parameter "attention". That is none, and the
// View is nil, unless the caller has asked for it and reads all customers.
func (s *service) withRoutineCustomers(c *call, v *fsm.View, attention bool, list func(customers.Current)) {
	if attention && c.customer == "" && hasRight(c.principal, roles.MayRead) && v.CustomerCount() > 0 {
		s.customers.Read(s.Node.View, list)
	} else {
		list(customers.Current{})
	}
}

// followInterval is how often FollowCustomers reads the customers that have changed.
const followInterval = 10 * time.Second

// FollowCustomers keeps the list of hosted customers up to date until ctx ends, so that no page has to wait for that.
func (h *Handler) FollowCustomers(ctx context.Context) {
	s := h.service
	for isRunning := true; isRunning; isRunning = pace.SleepUntilBeat(ctx, followInterval) {
		if s.Node.View().CustomerCount() > 0 {
			s.customers.Read(s.Node.View, func(customers.Current) {})
		}
	}
}
