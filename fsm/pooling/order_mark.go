package pooling

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// When a contract gets a new revision, its pools may have to change. This file only schedules that work, as a
// seats.FollowMark. Settle does it at the end of the command.
//
// A revision from a vendor's shop comes with an order, which may name a pool, a size and an expiry (0 if not set).
// Delivering the order applies these to the pools. Contract.Order keeps the latest order, whose Revision is the
// contract revision that came with it. A command from the shop runs these steps:
//
//	MarkRevision  if the revision comes into force now; the contract still has its previous order
//	MarkOrder     stores the new order, and schedules its delivery
//	Settle        changes the pools
//
// MarkRevision also runs without MarkOrder, for example when a renewal reaches its start date.

// MarkRevision tells Settle that a new revision of a contract has come into force, and which products the revision
// adds. old is the previous revision, or nil for a new contract.
func MarkRevision(s *seats.State, old, next *contracts.Contract) {
	mark := seats.FollowMark{Contract: next.Key(), AddedProducts: Products(next.Doc), Order: next.Order}
	if old != nil {
		wasOrdered := next.Order.GetRevision() >= next.Doc.Revision // the shop has sent this revision or a later one
		mark.EndsTrial = isTrial(old) && !isTrial(next) && wasOrdered
		// A revision normally inherits the order of the previous one; only a restored backup brings a different order.
		// An inherited order is delivered again only if a purchase now replaces a trial, to lift the trial's limits.
		alreadyDelivered := old.Order.GetRevision() == next.Order.GetRevision()
		if alreadyDelivered && !mark.EndsTrial {
			mark.Order = nil
		}
	}
	// If the previous revision had ended, all products count as added.
	if old != nil && !old.HasEnded(s.Now) {
		oldProducts := Products(old.Doc)
		mark.AddedProducts = slices.DeleteFunc(
			mark.AddedProducts,
			func(name string) bool { return slices.Contains(oldProducts, name) },
		)
	}
	s.SchedulePoolUpdate(mark)
}

// MarkOrder stores the given order in its contract, and schedules its delivery. If the order for revision 2 is delayed,
// and arrives after the one for revision 3, the three contracts are:
//
//	old      3  the contract before the command, or nil if it is new
//	loaded   2  the revision that came with the order
//	current  3  the contract as it is stored now
func MarkOrder(s *seats.State, old, loaded *contracts.Contract, given *fsmpb.Order) {
	current := store.Edit(s.ContractNamed(loaded.Key()))
	order := store.Clone(given)
	order.Revision = loaded.Doc.Revision
	arrivedLate := current.Order.GetRevision() > order.Revision
	if arrivedLate {
		yieldToNewerOrder(order, loaded, current)
	}
	// The stored order remembers the last pool that any order named, in case a backup without that pool is restored.
	lastNamedPool := cmp.Or(order.Pool, current.Order.GetPool())
	current.Order = store.Clone(order)
	current.Order.Pool = lastNamedPool
	s.ContractState(s.Current).SetContract(current)
	endsTrial := old != nil && isTrial(old) && !isTrial(current)
	s.SchedulePoolUpdate(seats.FollowMark{Contract: current.Key(), Order: order, EndsTrial: endsTrial})
}

// yieldToNewerOrder keeps the delayed order 2 from undoing order 3. The size and expiry of order 2 apply only if order
// 3 has left them unset.
func yieldToNewerOrder(order *fsmpb.Order, loaded, current *contracts.Contract) {
	if isTrial(loaded) && !isTrial(current) {
		// The limits of a late trial must not apply to the purchase that has replaced it.
		order.Size = 0
		order.ValidUntilMs = 0
	}
	later := current.Order
	order.Revision = later.Revision
	order.Size = cmp.Or(later.Size, order.Size)
	order.ValidUntilMs = cmp.Or(later.ValidUntilMs, order.ValidUntilMs)
}

// CheckOrder validates the fields of an order.
func CheckOrder(order *fsmpb.Order) error {
	return cmp.Or(
		plain.CheckOptional(signed.CheckName, "pool", order.Pool),
		plain.CheckRange("size", order.Size, 0, signed.MaxQuantity),
		plain.ErrorIf(order.ValidUntilMs < 0 || order.ValidUntilMs > base.MaxDateMs,
			"valid_until: it is not between 1970 and 9900"),
	)
}
