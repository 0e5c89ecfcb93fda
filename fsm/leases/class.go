package leases

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// LeaseClass names a set of leases of a pool that are charged to the same contracts, and that the same contracts would
// grant.
type LeaseClass struct{ first PoolKey }

// ClassesOfLines returns the classes that have seats of some lines of a contract, in the order of their pools' names.
func (t *Tables) ClassesOfLines(contract string, lines ...string) []LeaseClass {
	if !t.HasRule(rules.CommandsReachFewTickets) {
		return t.earlierClassesOn(contract)
	}

	var keys []PoolKey
	for _, line := range slices.Compact(lines) {
		keys = slices.AppendSeq(keys, FirstOfEachGroup(t.lineClasses, store.Hash64(pools.LineKey(contract, line))))
	}
	slices.SortStableFunc(keys, func(a, b PoolKey) int {
		x := t.leaseTable.Row(a.ID)
		y := t.leaseTable.Row(b.ID)
		return cmp.Compare(x.Pool, y.Pool)
	})
	return lists.Map(keys, func(k PoolKey) LeaseClass { return LeaseClass{k} })
}

// LeasesOfClass yields the leases of a class in id order, beginning at an id.
func (t *Tables) LeasesOfClass(class LeaseClass, fromID uint64) iter.Seq[*Lease] {
	from := class.first
	from.ID = fromID
	return t.leasesInGroup(t.classIndex(), from)
}

// indexClass adds a lease to its class, or removes it. Only pools with several contracts have classes.
func (s *State) indexClass(d store.Direction, l *Lease) {
	u, ok := s.FindUse(l.PoolID)
	if !ok || len(u.Pool.MoreContracts) == 0 || l.Borrow || l.Standby() != nil {
		return // a borrow's token names its contracts, and a standby seat is recalled instead
	}
	product, held := l.Product, l.Held
	if l.HoldingKey() != "" {
		if first := s.FirstHoldingOf(l); first != nil {
			product, held = first.Product, first.Held
		}
	}
	if held.Count == 0 {
		return
	}

	names := lists.Map(held.Charge.GetContracts(), (*fsmpb.Quantity).GetName)
	needs := l.DetailsOrNone()
	// The hash orders the moves, so this text must never change.
	class := store.Hash64(product + " [" + strings.Join(names, " ") + "] " +
		strconv.FormatUint(held.Charge.GetCost(), 10) + " " + strconv.FormatInt(needs.ReleasedMs, 10) + " " +
		strconv.FormatBool(needs.NeedsProof) + " [" + strings.Join(needs.TrustedKeys, " ") + "]\n")

	s.indexEarlierClass(d, l, class)
	for _, part := range u.Pool.ChargedTo(held.Charge, 0) {
		line := store.Hash64(pools.LineKey(part.Name, cmp.Or(held.Charge.GetUnits(), product)))
		s.UpdateIndex(&s.lineClasses, d, PoolKey{line, class + l.PoolID, l.ID}) // each pool has its own classes
	}
}

// StorePool is this package's part of seats.State.putPool. The classes of a pool's leases depend on its contracts.
func (s *State) StorePool(old, next *pools.Pool) {
	var reclassified []*Lease
	if old != nil && next != nil && firstOfSeveral(old) != firstOfSeveral(next) {
		reclassified = s.PoolLeases(next, math.MaxInt)
	}
	s.reclassify(reclassified, func() { s.pools().StorePool(old, next) })
}

// reclassify moves leases to the classes that they have after a change.
func (s *State) reclassify(list []*Lease, change func()) {
	for _, l := range list {
		s.indexClass(store.Remove, l)
	}
	change()
	for _, l := range list {
		s.indexClass(store.Add, l)
	}
}

// firstOfSeveral returns the first contract of a pool that has several, on which the classes of its leases depend.
func firstOfSeveral(p *pools.Pool) string {
	if len(p.MoreContracts) == 0 {
		return ""
	}
	return p.Contract
}
