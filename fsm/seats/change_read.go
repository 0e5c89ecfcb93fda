package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// This file reads the seat changes in a command's outcome. A change says what happened to a lease or a queued request
// (a ticket), and normally has the names of its pool, product, user and host.
//
// To save space, the change for a new lease or ticket is abbreviated. Its names must be taken from the outcome's
// result, which is that same lease or ticket.

// SeatChanges returns what one command, or one item of a bulk command, did to leases, offers and tickets,
// in order. Revisions before rules.Revision4 recorded nothing of this. The changes must not be modified.
func SeatChanges(o *fsmpb.Outcome) []*fsmpb.SeatChange {
	// An outcome has one result, and so at most one abbreviated change.
	i := slices.IndexFunc(o.GetSeatChanges(), isAbbreviatedChange)
	if i < 0 {
		return o.GetSeatChanges()
	}
	list := slices.Clone(o.SeatChanges)
	list[i] = completeSeatChange(list[i], o)
	return list
}

func isAbbreviatedChange(c *fsmpb.SeatChange) bool { return c.Pool == "" }

// completeSeatChange returns a copy of an abbreviated change, with the names of the lease or ticket in o's result.
func completeSeatChange(c *fsmpb.SeatChange, o *fsmpb.Outcome) *fsmpb.SeatChange {
	full := &fsmpb.SeatChange{Event: c.Event, Seats: c.Seats, Ticket: c.Ticket, Lacks: c.Lacks}
	if l := o.GetLease().GetLease(); l != nil {
		full.Lease = l.Id
		full.Pool = l.Pool
		full.Product = l.Product
		full.User = l.User
		full.Client = l.Client
		full.Project = l.Project
		full.CostCentre = l.CostCentre
		full.SinceMs = l.SinceMs
	} else if t := o.GetTicket().GetTicket(); t.GetAsk() != nil {
		describeTicket(full, t.Id, t.Ask, t.SinceMs)
	}
	return full
}

// SeatNames says whose seat a change is about.
type SeatNames interface {
	GetPool() string
	GetProduct() string
	GetUser() string
	GetClient() string
}

// NamesOf returns the names of one of o.SeatChanges. Unlike SeatChanges, it copies nothing.
func NamesOf(c *fsmpb.SeatChange, o *fsmpb.Outcome) SeatNames {
	if !isAbbreviatedChange(c) {
		return c
	}
	if l := o.GetLease().GetLease(); l != nil {
		return l
	}
	return o.GetTicket().GetTicket().GetAsk()
}

func describeTicket(c *fsmpb.SeatChange, id uint64, ask *fsmpb.Checkout, sinceMs int64) {
	c.Ticket = id
	c.Pool = ask.Pool
	c.Product = ask.Product
	c.User = ask.User
	c.Client = ask.Client
	c.Project = ask.Project
	c.CostCentre = ask.CostCentre
	c.SinceMs = sinceMs
}
