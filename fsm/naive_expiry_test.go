package fsm_test

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
)

// expire implements D4. It handles wall clock deadlines first and then lease clock deadlines, each
// in time order.
func (n *naive) expire() *fsmpb.Expired {
	done := new(fsmpb.Expired)
	n.leftovers = false
	n.expireDormant(done)
	for n.expireDated(done) {
	}
	n.serveWaiting(done)
	slices.SortFunc(n.pools, func(a, b *naivePool) int { return cmp.Compare(a.Name, b.Name) })
	for _, p := range n.pools {
		if n.over(p) && n.undrained(p.Name) {
			n.drain(p, done, false)
			n.widen(p.Contract)
		}
	}
	for n.expireLeased(done) {
	}
	n.offerAll()
	return done
}

func (n *naive) expireDated(done *fsmpb.Expired) bool {
	at, apply := n.wall+1, func() {}
	for _, c := range n.contracts {
		if end := c.doc.Ends().UnixMilli(); !c.ended && end < at {
			at, apply = end, func() { c.ended = true; done.Contracts++ }
		}
		if next := c.nextLine(); next != 0 && next < at {
			at, apply = next, func() {
				c.lines = next
				done.Lines = append(done.Lines, c.doc.ID)
				n.dropAllHopeless(c.doc.ID)
			}
		}
	}
	for _, p := range n.pools {
		if end := p.ValidUntilMs; !p.ended && end != 0 && end < at {
			at, apply = end, func() { p.ended = true; done.Pools++; n.widen(p.Contract) }
		}
	}
	for _, l := range n.leases {
		if l.Borrow && l.EndsMs < at {
			at, apply = l.EndsMs, func() { n.endLease(l); done.Leases = append(done.Leases, l.Id) }
		}
	}
	for _, t := range n.tickets {
		if t.WakeMs != 0 && t.WakeMs < at {
			at, apply = t.WakeMs, func() { n.spread(t, nil) }
		}
	}
	apply()
	return at <= n.wall
}

func (n *naive) expireLeased(done *fsmpb.Expired) bool {
	at, id, apply := n.now()+1, uint64(math.MaxUint64), func() {}
	for _, l := range n.leases {
		if !l.Borrow && (l.EndsMs < at || l.EndsMs == at && l.Id < id) {
			at, id, apply = l.EndsMs, l.Id, func() {
				if l.Warned {
					n.noteEnding(l, l.Idle, "")
				}
				n.endLease(l)
				done.Leases = append(done.Leases, l.Id)
			}
		}
	}
	for _, t := range n.tickets {
		if t.EndsMs < at || t.EndsMs == at && t.Id < id {
			at, id = t.EndsMs, t.Id
			apply = func() {
				n.endTicket(t)
				if t.Offered {
					done.Offers = append(done.Offers, t.Id)
				} else {
					done.Tickets = append(done.Tickets, t.Id)
				}
			}
		}
	}
	if at > n.now() {
		return false
	}
	apply()
	return true
}

// due returns when the next Expire is due, or 0 for never (D4).
func (n *naive) due() int64 {
	next := int64(math.MaxInt64)
	if n.leftovers || slices.ContainsFunc(n.instances, func(i *naiveInstance) bool { return i.nextServed() != nil }) {
		next = n.wall
	}
	if i, ms := n.nextDormancy(); i != nil {
		next = min(next, max(ms, n.wall))
	}
	for _, c := range n.contracts {
		if !c.ended {
			next = min(next, c.doc.Ends().UnixMilli())
		}
		if line := c.nextLine(); line != 0 {
			next = min(next, line)
		}
	}
	for _, p := range n.pools {
		if p.ValidUntilMs != 0 && !p.ended {
			next = min(next, p.ValidUntilMs)
		}
		if (p.ended || n.contract(p.Contract).ended) && n.undrained(p.Name) {
			next = min(next, n.wall)
		}
	}
	for _, l := range n.leases {
		if l.Borrow {
			next = min(next, l.EndsMs)
		} else {
			next = min(next, l.EndsMs+n.pause)
		}
	}
	for _, t := range n.tickets {
		next = min(next, t.EndsMs+n.pause, cmp.Or(t.WakeMs, next))
	}
	if next == math.MaxInt64 {
		return 0
	}
	return next
}

// drain ends all leases and tickets of an ended pool. Unless the pool is deleted, it only withdraws borrows (K10).
func (n *naive) drain(p *naivePool, done *fsmpb.Expired, deleted bool) (withdrawn []uint64) {
	for _, t := range slices.Clone(n.tickets) {
		if n.stands(t, p.Name) && n.turnAway(t, p) {
			if t.Offered {
				done.Offers = append(done.Offers, t.Id)
			} else {
				done.Tickets = append(done.Tickets, t.Id)
			}
		}
	}
	withdrawnLast := func(a, b *fsmpb.LeaseRecord) int {
		return cmp.Compare(min(a.Anchorage.GetWithdrawn(), 1), min(b.Anchorage.GetWithdrawn(), 1))
	}
	for _, l := range slices.SortedStableFunc(slices.Values(n.leases), withdrawnLast) {
		switch {
		case l.Pool != p.Name, l.Anchorage != nil && !deleted:
		case n.worksOffline(l) && !deleted:
			l.Anchorage = &fsmpb.Anchorage{Withdrawn: n.index, Cause: int32(leases.CausePoolEnded), AwaitsHolder: true}
			withdrawn = append(withdrawn, l.Id)
		default:
			if !deleted && !l.Borrow && !l.Lingering {
				why := &fsmpb.EndingRecord{Lease: l.Id, Holder: l.Holder, LicenseEnded: true}
				n.endings = append(slices.Clip(n.endings), why)
			}
			n.endLease(l)
			done.Leases = append(done.Leases, l.Id)
		}
	}
	return withdrawn
}

func (n *naive) undrained(pool string) bool {
	runs := func(l *fsmpb.LeaseRecord) bool { return l.Pool == pool && l.Anchorage == nil }
	return slices.ContainsFunc(n.leases, runs) ||
		slices.ContainsFunc(n.tickets, func(t *fsmpb.TicketRecord) bool { return n.stands(t, pool) })
}

func (n *naive) busy(pool string) bool {
	return slices.ContainsFunc(n.leases, func(l *fsmpb.LeaseRecord) bool { return l.Pool == pool }) ||
		slices.ContainsFunc(n.tickets, func(t *fsmpb.TicketRecord) bool { return n.stands(t, pool) })
}
