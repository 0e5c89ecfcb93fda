package report

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// The hourly statistics contain no names, so their Ledger need not know who has a seat. To save memory, it can keep
// one total for each product of a pool instead of every lease. That works from the revision rules.OfCounts on, in which
// each change says exactly how many seats it takes or frees.

// sumUp forgets all leases, and continues with the sums of a view. The ledger must be at that view's last
// row.
func (l *Ledger) sumUp(v *fsm.View) {
	l.summed = true
	carry := func(h *holding) { l.sumOf(h.pool, h.product).seats += h.seats }
	for _, x := range l.leases {
		carry(&x.held)
	}
	for _, x := range l.projects {
		carry(&x.held)
	}
	l.leases = map[uint64]*Lease{}
	l.projects = map[projectKey]*project{}
	l.lingering = map[userKey][]*Lease{}
	// Saves and the rows of earlier rules can be a little off, and a sum would carry that along for ever.
	right := map[*holding]int64{}
	//nolint:gosec // G115: a quantity is far below 2^63
	v.EachGrantedCount(func(pool, product string, seats uint64) { right[l.sumOf(pool, product)] = int64(seats) })
	for _, h := range l.sortedSums() {
		l.hold(h, right[h])
	}
}

func (l *Ledger) sumOf(pool, product string) *holding {
	p := l.pool(pool)
	if p.sums[product] == nil {
		p.sums[product] = &holding{pool: pool, product: product}
	}
	return p.sums[product]
}

func (l *Ledger) sortedSums() (list []*holding) {
	for _, p := range l.pools {
		list = slices.AppendSeq(list, maps.Values(p.sums))
	}
	slices.SortFunc(list, func(a, b *holding) int { return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.product, b.product)) })
	return list
}

// dropSums frees their seats, so that the ledger can go on with single leases.
func (l *Ledger) dropSums() {
	l.flush()
	for _, h := range l.sortedSums() {
		l.hold(h, 0)
	}
	l.summed = false
}

// gathered is the net change of one sum at one moment. Gathering keeps the number of events low during a
// burst.
type gathered struct {
	sum   *holding
	seats int64
}

// addUp gathers a change, and reports whether it belongs to a sum. Those of tickets don't.
func (l *Ledger) addUp(c *fsmpb.SeatChange, o *fsmpb.Outcome) bool {
	if !l.summed {
		return false
	}
	if c.Lease == 0 && c.Event != fsmpb.SeatEvent_SEAT_EVENT_LEASE_BEGAN &&
		c.Event != fsmpb.SeatEvent_SEAT_EVENT_PROJECT_CONVERTED {
		return false
	}
	names := seats.NamesOf(c, o)
	x := &l.gathered
	sameTotal := x.sum != nil && x.sum.pool == names.GetPool() && x.sum.product == names.GetProduct()
	sameDirection := (x.seats < 0) == (c.Seats < 0)
	if !sameTotal || !sameDirection {
		l.flush()
		x.sum = l.sumOf(names.GetPool(), names.GetProduct())
	}
	x.seats += c.Seats
	return true
}

// flush emits the gathered changes. It must be called before the time advances, and before any other change
// of seats.
func (l *Ledger) flush() {
	if x := l.gathered; x.sum != nil {
		l.gathered = gathered{}
		l.hold(x.sum, max(x.sum.seats+x.seats, 0))
	}
}
