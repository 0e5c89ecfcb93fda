package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// This file works out what a change of a contract or a pool would take away, so that the administrator can be warned.
// It compares capacities, which say how many seats can be in use at once. The constants refusals.None... are the
// reasons why no seat is free.

// Loss says that a change leaves a pool with less of a product, or with none to give.
type Loss struct {
	Pool, Product string
	// AtMs is when that will be, or 0 if it is at once.
	AtMs int64
	// From and To are the product's capacity before and after, and Used is what is in use now. If
	// Product is empty, they are those of the whole pool.
	From, To, Used uint64
	// Stops is true if nobody gets a seat afterwards, unless seats are returned.
	Stops bool
	Why   refusals.NoneFree
	// Units is true if the numbers count units instead of seats.
	Units bool
}

// LossesOf compares a pool before and after a change. redefined is true if the pool's own definition changed.
func LossesOf(before, after PoolStatus, redefined bool) []Loss {
	from, _ := before.Capacities()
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

// lossesOfProducts compares each product that the pool has both before and after a change.
func lossesOfProducts(before, after PoolStatus, redefined bool) (list []Loss) {
	units := after.Stock.GetUnits() != ""
	_, from := before.Capacities()
	_, to := after.Capacities()
	for i, product := range after.Products {
		sameName := func(old *fsmpb.PoolProduct) bool { return old.Name == product.Name }
		oldIndex := slices.IndexFunc(before.Products, sameName)
		if oldIndex < 0 {
			continue
		}
		loss := Loss{
			Pool: after.Name, Product: product.Name, From: from[oldIndex].N, To: to[i].N,
			Used: before.Use.Products[oldIndex].Used, Why: to[i].LimitedBy, Units: units,
		}
		whyNoneFree := after.Free[i].Why // empty if a seat is free
		// With NoneQueue, the pool still grants seats, but to requests that are waiting.
		loss.Stops = whyNoneFree != "" && whyNoneFree != refusals.NoneQueue
		newlyBlocked := !redefined && becomesBlocked(before.Free[oldIndex], after.Free[i])
		if newlyBlocked || whyNoneFree == refusals.NoneStandby {
			loss.Why = whyNoneFree // a capacity's LimitedBy never gives these reasons
		}
		// A reduction through the pool's own definition counts only if it leaves fewer seats than are in use.
		losesSeats := loss.To < loss.From && (!redefined || loss.To < loss.Used)
		if newlyBlocked || losesSeats {
			list = append(list, loss)
		}
	}
	return list
}

// becomesBlocked reports whether a change stops a product's checkouts in a way that its capacity may not show: the
// contracts are now overdrawn, or one seat now costs more units than the pool allows.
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
