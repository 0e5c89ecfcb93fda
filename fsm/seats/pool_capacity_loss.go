package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// This file warns an administrator of what a change would take away. View.PreviewLosses tries the change on a copy of
// the state, at PendingRevisionStart if it takes effect later, and calls LossesOf for each of PoolsOfContracts.
//
// A capacity (N) is how many seats can be in use at once. Suppose that a pool's capacity is 10, with 6 seats in use:
//
//	change                              redefined  result
//	the contract shrinks to 8           false      a loss from 10 to 8
//	the administrator sets the size 8   true       no loss: it is intended, and the seats in use still fit
//	the administrator sets the size 4   true       a loss from 10 to 4, which stops checkouts
//
// So all side effects are reported, but an edit of the pool itself only if it leaves fewer seats than are in use.

// Loss says that a change leaves a pool with less of a product, or with none to give.
type Loss struct {
	Pool, Product string
	// AtMs is when the loss takes effect, or 0 if it does so at once. PreviewLosses fills it in.
	AtMs int64
	// From and To are the product's capacity before and after, and Used is what is in use now. If
	// Product is empty, they are those of the whole pool.
	From, To, Used uint64
	// Stops is true if nobody gets a seat afterwards, unless seats are returned.
	Stops bool
	// Why is normally what limits the new capacity. If something else blocks checkouts, it is that reason.
	Why refusals.NoneFree
	// Units is true if the numbers count units instead of seats.
	Units bool
}

// LossesOf compares a pool before and after a change. redefined is true if the pool's own definition changed.
func LossesOf(before, after PoolStatus, redefined bool) []Loss {
	from, _ := before.Capacities() // of the whole pool
	to, _ := after.Capacities()
	// If the new definition shrinks the whole pool below its current use, report one loss for all products.
	if redefined && to.N < min(from.N, after.Use.Used) {
		return []Loss{{
			Pool: after.Name, From: from.N, To: to.N, Used: after.Use.Used,
			Stops: true, Why: to.LimitedBy, Units: after.Stock.GetUnits() != "",
		}}
	}
	return lossesOfProducts(before, after, redefined)
}

// lossesOfProducts compares each product that the pool has both before and after a change. There are two kinds of loss:
//
//	kind          example                                         Why comes from
//	losesSeats    the capacity falls from 10 to 8                 the capacity (LimitedBy)
//	newlyBlocked  a seat now costs 12 units, but the pool has 10  the reason why no seat is free
//
// The change may reorder the products, so oldIndex is for the lists of before, and newIndex for those of after.
func lossesOfProducts(before, after PoolStatus, redefined bool) (list []Loss) {
	units := after.Stock.GetUnits() != ""
	_, oldCapacities := before.Capacities()
	_, newCapacities := after.Capacities()
	for newIndex, product := range after.Products {
		sameName := func(old *fsmpb.PoolProduct) bool { return old.Name == product.Name }
		oldIndex := slices.IndexFunc(before.Products, sameName)
		if oldIndex < 0 {
			continue
		}
		loss := Loss{
			Pool: after.Name, Product: product.Name, From: oldCapacities[oldIndex].N, To: newCapacities[newIndex].N,
			Used: before.Use.Products[oldIndex].Used, Why: newCapacities[newIndex].LimitedBy, Units: units,
		}
		whyNoneFree := after.Free[newIndex].Why // empty if a seat is free
		// Checkouts stop if no seat is free, unless the seats are merely going to queued requests (NoneQueue).
		loss.Stops = whyNoneFree != "" && whyNoneFree != refusals.NoneQueue
		newlyBlocked := !redefined && becomesBlocked(before.Free[oldIndex], after.Free[newIndex])
		// Seats that a node keeps for a network partition (NoneStandby) are no loss, but explain why none is free.
		if newlyBlocked || whyNoneFree == refusals.NoneStandby {
			loss.Why = whyNoneFree // a capacity's LimitedBy never gives these reasons
		}
		// As in the table at the top, an intended reduction counts only if the seats in use no longer fit.
		losesSeats := loss.To < loss.From && (!redefined || loss.To < loss.Used)
		if newlyBlocked || losesSeats {
			list = append(list, loss)
		}
	}
	return list
}

// becomesBlocked reports whether a change stops a product's checkouts in a way that its capacity may not show: more is
// now in use than the contracts grant (overdrawn), or one seat now costs more units than the pool allows.
func becomesBlocked(before, after Free) bool {
	isBlocked := after.Why == refusals.NoneOverdrawn || after.Why == refusals.NoneTooSmall
	return isBlocked && after.Why != before.Why
}

// PoolsOfContracts returns the names of the pools that draw on any of the contracts, sorted.
func (s *State) PoolsOfContracts(keys []string) (names []string) {
	for _, key := range keys {
		names = append(names, store.NamesOwnedBy(s.poolsOf, key)...)
	}
	return lists.SortedSet(names)
}

// PendingRevisionStart returns when a contract's revision will take effect, or 0 if it is not pending.
func (t *Tables) PendingRevisionStart(x *fsmpb.ContractStatus) int64 {
	c, _ := t.ContractTable.Get(x.Id)
	for _, w := range c.PendingRevisions() {
		if w.Doc.Revision == x.Revision {
			return w.StartMs()
		}
	}
	return 0
}
