package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/queue"
)

// RecordRestore adds to an outcome the seat changes that lead from one state to the restored one (rule R2). A restore
// builds a new state in many steps, most of which cancel out, so this compares the two.
func RecordRestore(o *fsmpb.Outcome, was, now *Tables) {
	s := NewState(was, nil)
	s.Recorder = ChangeRecorder{Outcome: o}
	isKept := func(id uint64) bool {
		old := was.LeaseTable().Row(id)
		next := now.LeaseTable().Row(id)
		return old != nil && next != nil && continues(old, next)
	}
	before, after := was.weightsOfLeases(isKept), now.weightsOfLeases(isKept)

	for id, l := range was.LeaseTable().Scan {
		if !isKept(id) {
			s.recordLease(leases.LeaseEnded, leases.CauseRestored, l, -before[id])
		}
	}

	s.Tables = now
	for id, l := range now.LeaseTable().Scan {
		old := was.LeaseTable().Row(id)
		if !isKept(id) {
			old = new(leases.Lease)
			s.recordLease(leases.LeaseBegan, leases.CauseRestored, l, after[id])
		} else if after[id] != before[id] {
			s.recordLease(leases.CostChanged, leases.CauseRestored, l, after[id]-before[id])
		}
		if l.Lingering && !old.Lingering {
			s.recordLease(leases.LeaseLingers, leases.CauseRestored, l, 0)
		}
		if l.Withdrawn() && !old.Withdrawn() {
			s.recordLease(leases.LeaseWithdrawn, leases.CauseRestored, l, 0)
		}
	}

	for id, old := range was.TicketTable().Scan {
		next := now.TicketTable().Row(id)
		s.recordRestoredTicket(old, next)
	}
	for id, next := range now.TicketTable().Scan {
		if _, existed := was.TicketTable().Get(id); !existed {
			s.recordRestoredTicket(nil, next)
		}
	}
}

// continues reports whether two leases with the same id are one to a reader. Another cluster's backup can reuse an id.
func continues(old, next *leases.Lease) bool {
	return old.Pool == next.Pool && old.Product == next.Product && old.User == next.User && old.Client == next.Client &&
		old.SinceMs == next.SinceMs && old.Project() == next.Project() && (next.Lingering || !old.Lingering) &&
		old.DetailsOrNone().CostCentre == next.DetailsOrNone().CostCentre
}

// weightsOfLeases returns the seats in use by lease id. Shared seats count for one session, a kept one if possible.
func (t *Tables) weightsOfLeases(isKept func(id uint64) bool) map[uint64]int64 {
	weights, counted := map[uint64]int64{}, map[string]bool{}
	for _, kept := range []bool{true, false} {
		for id, l := range t.LeaseTable().Scan {
			switch key := l.HoldingKey(); {
			case isKept(id) != kept || counted[key]:
			case key == "":
				weights[id] = l.UseDelta().Used
			default:
				counted[key] = true
				for _, holding := range t.HoldingsOf(key) {
					weights[id] += holding.Held.TakenDelta().Used
				}
			}
		}
	}
	return weights
}

// recordRestoredTicket records the steps from one version of a ticket to the other. Either may be nil.
func (s *State) recordRestoredTicket(old, next *queue.Ticket) {
	record := func(event fsmpb.SeatEvent, ticket *queue.Ticket, taken int64) {
		s.recordTicket(event, leases.CauseRestored, ticket, taken)
	}

	if old != nil && (next == nil || !sameTicket(old, next)) {
		record(leases.TicketEnded, old, -old.UseDelta().Used)
		old = nil
	}

	switch {
	case next == nil:
		return
	case old == nil:
		record(leases.TicketBegan, next, 0)
	case old.Ask.Pool == next.Ask.Pool && old.Offered == next.Offered && old.Held.Count == next.Held.Count:
		return
	case old.Offered:
		record(leases.OfferWithdrawn, old, -old.UseDelta().Used)
	}
	if old != nil && old.Ask.Pool != next.Ask.Pool {
		record(leases.TicketMoved, next, 0)
	}
	if next.Offered {
		record(leases.OfferMade, next, next.UseDelta().Used)
	}
}

func sameTicket(old, next *queue.Ticket) bool {
	a, b := old.Ask, next.Ask
	return old.SinceMs == next.SinceMs && a.Product == b.Product && a.User == b.User && a.Client == b.Client &&
		a.Project == b.Project && a.CostCentre == b.CostCentre
}
