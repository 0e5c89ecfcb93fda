package events

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// The hourly statistics contain no names, so their Ledger need not know who has a seat. To save memory, it can keep
// one total for each product of a pool instead of every lease. That needs rules.ChangesAddUp, under which
// each change says exactly how many seats it takes or frees.

// CanSwitchToTotals reports whether the ledger still tracks single leases, has reached a view's last audit entry, and
// can rely on the following entries to list their changes of seats exactly. view may be nil.
func (l *Ledger) CanSwitchToTotals(view *fsm.View) bool {
	if view == nil || l.totalsOnly || !view.HasRule(rules.ChangesAddUp) {
		return false
	}
	last, _, _ := view.Chain()
	return l.LastSeq == last && l.entriesListChanges
}

// SwitchToTotals forgets all leases, and continues with the totals of a view. The ledger must be at that view's last
// audit entry.
func (l *Ledger) SwitchToTotals(view *fsm.View) {
	l.totalsOnly = true
	addToTotals := func(h *holding) { l.findOrAddTotal(h.pool, h.product).seats += h.seats }
	for _, lease := range l.Leases {
		addToTotals(&lease.ownHolding)
	}
	for _, shared := range l.sharedHoldings {
		addToTotals(&shared.holding)
	}
	l.Leases = map[uint64]*Lease{}
	l.sharedHoldings = map[SharedKey]*sharedHolding{}
	l.lingeringByUser = map[UserKey][]*Lease{}
	l.correctTotals(view)
}

// correctTotals sets each total to the view's count. Seat snapshots and the audit entries of earlier rules can be
// slightly wrong, and a running total would keep that error for ever.
func (l *Ledger) correctTotals(view *fsm.View) {
	actual := map[*holding]int64{}
	//nolint:gosec // G115: a quantity is far below 2^63
	view.EachGrantedCount(func(pool, product string, seats uint64) {
		actual[l.findOrAddTotal(pool, product)] = int64(seats)
	})
	for _, held := range l.sortedTotals() {
		l.setSeats(held, actual[held])
	}
}

// findOrAddTotal finds or adds the total of a product in a pool. A total is a holding, that is, a count of occupied
// seats, without a user.
func (l *Ledger) findOrAddTotal(pool, product string) *holding {
	state := l.findOrAddPool(pool)
	if state.totalsByProduct[product] == nil {
		state.totalsByProduct[product] = &holding{pool: pool, product: product}
	}
	return state.totalsByProduct[product]
}

func (l *Ledger) sortedTotals() (list []*holding) {
	for _, pool := range l.Pools {
		list = slices.AppendSeq(list, maps.Values(pool.totalsByProduct))
	}
	slices.SortFunc(list, func(a, b *holding) int {
		return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.product, b.product))
	})
	return list
}

// dropTotals frees the seats of all totals, so that the ledger can go on with single leases.
func (l *Ledger) dropTotals() {
	l.FlushPendingChange()
	for _, held := range l.sortedTotals() {
		l.setSeats(held, 0)
	}
	l.totalsOnly = false
}

// pendingChange is the net change of one total at one moment. Combining changes keeps the number of events low during
// a burst.
type pendingChange struct {
	total *holding
	seats int64
}

// addToTotal adds a change of a lease or project to the pending change, and reports whether it did. The caller must
// apply the changes of tickets itself, and all changes while the ledger tracks single leases.
func (l *Ledger) addToTotal(change *fsmpb.SeatChange, outcome *fsmpb.Outcome) bool {
	if !l.totalsOnly {
		return false
	}
	isOfLease := change.Lease != 0 || change.Event == fsmpb.SeatEvent_SEAT_EVENT_LEASE_BEGAN
	isOfProject := change.Event == fsmpb.SeatEvent_SEAT_EVENT_PROJECT_CONVERTED
	if !isOfLease && !isOfProject {
		return false
	}
	names := seats.NamesOf(change, outcome)
	pending := &l.pending
	sameTotal := pending.total != nil && pending.total.pool == names.GetPool() &&
		pending.total.product == names.GetProduct()
	// Combining a rise with a fall would hide the peak between them.
	sameDirection := (pending.seats < 0) == (change.Seats < 0)
	if !sameTotal || !sameDirection {
		l.FlushPendingChange()
		pending.total = l.findOrAddTotal(names.GetPool(), names.GetProduct())
	}
	pending.seats += change.Seats
	return true
}

// FlushPendingChange emits the pending change. It must be called before the time advances, and before any other change
// of seats.
func (l *Ledger) FlushPendingChange() {
	if pending := l.pending; pending.total != nil {
		l.pending = pendingChange{}
		l.setSeats(pending.total, max(pending.total.seats+pending.seats, 0))
	}
}
