package api

import (
	"context"
	"math"
	"sync"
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
		wanted := func(x fsm.Renewal) bool {
			isTrial := x.Contract.Doc.TrialDays > 0
			if only == "renewals" && (x.Ended || isTrial) || only == "trials" && (x.Ended || !isTrial) {
				return false
			}
			customer := customerOf(x)
			nameMatches := matches(customer.Name) || matches(customer.Customer)
			return nameMatches && (includeRemoved || customer.State != contracts.Removed)
		}
		found = fetchMatching(c.ctx, after, limit, candidatesFor(only, list), fsm.Renewal.Cursor, wanted)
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

// candidatesFor returns the function that pages through the customers whom the parameter "only" may select.
func candidatesFor(only string, list customers.Current) func(cursor string, limit int) []fsm.Renewal {
	switch v := list.View; only {
	case "trials":
		if ids, ok := v.TrialCustomers(contracts.ManyCustomers); ok { // with more, a scan soon fills a page
			return list.Among(ids)
		}
	case "requests":
		var ids []string
		for _, r := range v.LicenseRequests("", 0, math.MaxInt) {
			if r.State == accounts.RequestOpen {
				ids = append(ids, v.CustomerOf(r.Contract))
			}
		}
		return list.Among(ids)
	case "suspended":
		return list.Among(v.SuspendedCustomers())
	}
	return list.After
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

// FollowCustomers keeps the list and the index of hosted customers up to date until ctx ends, so that no page has to
// wait for that.
func (h *Handler) FollowCustomers(ctx context.Context) {
	s := h.service
	for isRunning := true; isRunning; isRunning = pace.SleepUntilBeat(ctx, followInterval) {
		var updates sync.WaitGroup
		count := s.Node.View().CustomerCount()
		if count > contracts.ManyCustomers {
			updates.Go(func() { s.findInIndex(s.Node.View(), "", 0) })
		}
		if count > 0 {
			s.customers.Read(s.Node.View, func(customers.Current) {})
		}
		updates.Wait()
	}
}

// RoutineCustomers sums up the hosted customers who need no attention, and lists all other customers. The sum is nil
// unless it has more than contracts.ManyCustomers pools.
func (h *Handler) RoutineCustomers() (sum *apiv1.RoutinePools, others []string) {
	s := h.service
	if s.Node.View().CustomerCount() == 0 {
		return nil, nil
	}
	s.customers.Read(s.Node.View, func(list customers.Current) {
		if x := list.RoutinePools(); x != nil && x.Pools > contracts.ManyCustomers {
			sum, others = x, list.Listed()
		}
	})
	return sum, others
}
