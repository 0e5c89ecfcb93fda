package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// Reports need to know what each checkout asked for. An audit entry has a command's body and its outcome, and the
// request is normally in the body. If the body doesn't show it, for example because it is too long to keep, the request
// is copied into the outcome's field Ask. This file writes that copy, and finds the request again.

// AskOf returns the request for seats behind an audit entry, or nil if the entry doesn't have it. The entry is for a
// checkout, the claim of an offer, or an item of a bulk command. body is nil if the entry didn't keep the command.
//
// The request may not be normalised: the user's name may have capitals, and a count of 0 means 1. It must not be
// modified.
func AskOf(body *fsmpb.Body, o *fsmpb.Outcome) *fsmpb.Checkout {
	l := o.GetLease().GetLease()
	switch {
	case o.GetAsk() != nil:
		// Prefer the request from recordRequest to the body, because it has the pool that licet chose.
		return o.Ask
	case body.GetCheckout() != nil:
		return body.GetCheckout()
	case l.GetPool() != "":
		// Rebuild the request from the lease that it got.
		return &fsmpb.Checkout{
			Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Count: l.Count, Ttl: l.Ttl,
			Project: l.Project, Groups: l.Groups, CostCentre: l.CostCentre, Machine: l.Machine,
		}
	case body.GetKind() == nil:
		// The body was not kept, but if the request was queued, its ticket has a copy.
		return o.GetTicket().GetTicket().GetAsk()
	}
	return nil
}

// recordRequest copies a request into the outcome. It is for requests that the audit entry's command doesn't show.
func (s *State) recordRequest(ask *fsmpb.Checkout) {
	if s.Recorder.Outcome != nil && s.Recorder.Outcome.Ask == nil {
		s.Recorder.Outcome.Ask = PublicAsk(ask)
	}
}

// recordLongRequest records a checkout whose body is too long for the audit entry. A granted one is left out if
// its lease says all that it asked for.
func (s *State) recordLongRequest(ask *fsmpb.Checkout, granted bool) {
	leaseShowsRequest := granted && !ask.GetQueue() && ask.GetBorrowDays() == 0
	if s.Recorder.CommandTooLong && !leaseShowsRequest {
		s.recordRequest(ask)
	}
}

// recordCustomer adds the customer to the outcome's copy of a request, if there is one. Normally a request's pool shows
// which customer it belongs to. But a request that let licet choose among the pools in c, and got none, has no pool.
func (s *State) recordCustomer(o *fsmpb.Outcome, c *fsmpb.Choice) {
	if o.Ask == nil || !s.HasRule(rules.CustomersAreApart) {
		return
	}
	if customer := cmp.Or(c.Customer, s.customerOfPools(c.Pools)); customer != "" {
		o.Ask.Choice = &fsmpb.Choice{Customer: customer}
	}
}
