package trail

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
)

// A vendor can host several customers on one cluster. This file works out to which customer the actor of an audit row
// (a Write) belongs. The actor is whoever sent the row's command. The result is a Location, which belongsTo later
// compares with a customer's Belongings: the list of their pools, contracts and known actors.

// seatKinds lists the commands that users send for their seats. These commands don't name the sender's customer.
var seatKinds = []string{
	"checkout", "renew", "check_in", "bulk", "keep_ticket", "claim_offer", "leave_queue",
	"convert_project", "return_borrow", "confirm_borrow",
}

// actorLocation returns the location of a row's actor. It can differ from the row's location, because the vendor's
// staff also change a customer's pools, and don't belong to that customer.
func (loc *Location) actorLocation(w *Write, o *fsmpb.Outcome) *Location {
	sender := *loc
	if items := o.GetBulk().GetOutcomes(); len(items) > 0 {
		sender = *loc.partLocation(items[0]) // a bulk has one sender, so its first item stands for all
	}
	endsLease := o.GetLeaseEnded() != nil && len(o.SeatChanges) > 0
	endsOwnLease := endsLease && o.SeatChanges[0].User == plain.Lower(o.ActorName)
	switch {
	case o.ActorCustomer != "":
		// The outcome names the sender's customer, and the location has it already.
	case endsOwnLease || slices.Contains(seatKinds, w.KindName()):
		// A user belongs to the customer whose seat they use.
		if !sender.IdentifiesOwner() {
			// The seat's customer is unknown, so accept any customer whose Belongings list the actor.
			sender.requiredActor = w.Actor()
			sender.matchesAnyCustomer = true
		}
	case rules.CustomersAreApart.In(o.Rules):
		// The row was written under rules that set ActorCustomer for a customer's staff. It is empty, so the sender
		// belongs to no customer.
		return &Location{Row: loc.Row}
	default:
		// An older row doesn't say whether the customer's or the vendor's staff sent it, so the customer's Belongings
		// must list the actor too.
		sender.requiredActor = w.Actor()
	}
	return &sender
}
