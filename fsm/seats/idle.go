package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
)

// A lease is overdue once it has been idle for longer than its pool allows, and a holding once all its sessions are. To
// reclaim the seat, licet warns the lease: its renewals no longer extend it. So a renewal never frees a seat, and a
// holder always keeps its seat until the end that it was promised (rules K2, L1 to L3).

const (
	minWarningSeconds = 60  // a holder's time to react to the first warning, unless its TTL is shorter
	maxIdleExamined   = 128 // the idle leases that one renewal examines to find out what the queue needs
)

// updateIdleness records a renewal's idle time in next, the renewed copy of l, and undoes the extension if the seat is
// to be reclaimed (rule L2). timeoutSeconds is 0 if the pool doesn't reclaim idle seats.
func (s *State) updateIdleness(p *pools.Pool, l, next *leases.Lease, seconds, timeoutSeconds uint32) {
	if timeoutSeconds == 0 {
		next.SetIdleness(leases.Idleness{})
		return
	}
	ageSeconds := min(max(s.Now.WallMs-l.SinceMs, 0)/1000, pools.MaxIdle) // time before the checkout doesn't count
	idleness := leases.Idleness{Seconds: min(seconds, uint32(ageSeconds))}
	idleness.Overdue = idleness.Seconds >= timeoutSeconds
	idleness.Warned = idleness.Overdue && s.otherSessionsAreIdle(l) && (p.IdleAlways || s.queueNeedsSeats(p, l))
	next.SetIdleness(idleness)
	switch {
	case idleness.Warned && l.Idleness().Warned:
		next.EndsMs = l.EndsMs // the end stays as announced
	case idleness.Warned:
		next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+int64(min(next.TTL, minWarningSeconds))*1000)
	}
}

// otherSessionsAreIdle reports whether all other sessions of a lease's holding are overdue, and none is about to join.
func (t *Tables) otherSessionsAreIdle(l *leases.Lease) bool {
	key := l.HoldingKey()
	if key == "" {
		return true
	}
	inUse := func(other *leases.Lease) bool { return other.ID != l.ID && !other.Idleness().Overdue }
	// Sessions in use come first in the index. If there is one besides l, it is among the first two.
	if slices.ContainsFunc(t.SessionsOf(key, 2), inUse) {
		return false
	}
	ref := leases.HoldingRef{Key: key, Place: t.Holding(key).Place()}
	return lists.First(t.InvitedTo(t.PoolByID(l.PoolID), ref)) == nil
}

// queueNeedsSeats reports whether ending the idle lease l would help to serve a waiting ticket (rule L3). It simulates
// this on two copies of the state, one with l and one without, so that every rule about seats and queues applies.
//
// Ending l may help only together with other idle leases, for example if a ticket asks for two seats. So the other idle
// leases end one by one in both copies. l is needed if the copy without it gets ahead at any point.
func (s *State) queueNeedsSeats(p *pools.Pool, l *leases.Lease) bool {
	if !s.ticketsAwaitSeatsOf(p, l.Product) {
		return false
	}
	warned, unwarned := s.otherIdleLeases(p, l)
	if len(warned) >= maxIdleExamined {
		return false // there are too many to simulate, so l keeps its seat for now
	}
	withLease := &idleSimulation{State: s.Fork(), leaseBudget: maxIdleExamined}
	for _, other := range warned { // these will end in any case
		withLease.endSessions(other)
	}
	// The comparison starts here, so both copies begin with no tickets served and a full budget.
	withLease = &idleSimulation{State: withLease.State, leaseBudget: maxIdleExamined}
	withoutLease := &idleSimulation{State: withLease.Fork(), leaseBudget: maxIdleExamined}
	withoutLease.endSessions(l)
	for _, other := range unwarned {
		if withoutLease.served > withLease.served || !withLease.ticketsAwaitSeatsOf(p, l.Product) {
			break
		}
		withLease.endSessions(other)
		withoutLease.endSessions(other)
	}
	return withoutLease.served > withLease.served
}

// ticketsAwaitSeatsOf reports whether any ticket waits for seats that a pool has. A ticket counts even if its user has
// reached a limit on their seats, because reclaiming an idle seat may bring them below the limit.
func (t *Tables) ticketsAwaitSeatsOf(p *pools.Pool, product string) bool {
	waits := func(pool *pools.Pool) bool { return t.UseOf(pool).Waiting > 0 && t.ServesQueue(pool) }
	return len(p.Limits) > 0 && waits(p) ||
		slices.ContainsFunc(t.scanQueues(p, product).queues, func(q *scannedQueue) bool { return waits(q.pool) })
}

// otherIdleLeases returns competing pools' idle leases that don't share l's seat, up to maxIdleExamined unwarned.
func (t *Tables) otherIdleLeases(p *pools.Pool, l *leases.Lease) (warned, unwarned []*leases.Lease) {
	for _, pool := range t.sharedPoolsOf(p) {
		for _, other := range lists.UpTo(maxIdleExamined+1, t.IdleLeases(pool)) { // l may be among them
			sameHolding := l.HoldingKey() != "" && other.HoldingKey() == l.HoldingKey()
			switch {
			case other.ID == l.ID, sameHolding, !t.otherSessionsAreIdle(other):
			case other.Idleness().Warned:
				warned = append(warned, other)
			case len(unwarned) < maxIdleExamined:
				unwarned = append(unwarned, other)
			}
		}
	}
	return warned, unwarned
}

// sharedPoolsOf returns p and, if it is shared, the shared pools that compete with it. The search is transitive: if p
// uses contract A, and another shared pool uses A and B, then the shared pools of B count too.
func (t *Tables) sharedPoolsOf(p *pools.Pool) (list []*pools.Pool) {
	if !p.Shared {
		return []*pools.Pool{p}
	}
	contracts := p.Contracts()
	known := func(key string) bool { return slices.Contains(contracts, key) }
	// contracts grows during the loop. A pool that draws on a visited contract is already in the list.
	for i := 0; i < len(contracts); i++ {
		for _, pool := range t.ContractPools(contracts[i]) {
			if pool.Shared && !slices.ContainsFunc(contracts[:i], pool.DrawsOn) {
				list = append(list, pool)
				contracts = append(contracts, slices.DeleteFunc(pool.Contracts(), known)...)
			}
		}
	}
	return list
}

// idleSimulation is a copy of the state in which idle leases end, and every offer is claimed at once.
type idleSimulation struct {
	*State
	served      int // the tickets that got an offer
	leaseBudget int // how many more leases may end; it bounds the work for one renewal
}

func (sim *idleSimulation) endSessions(l *leases.Lease) {
	list := []*leases.Lease{l}
	if key := l.HoldingKey(); key != "" {
		list = sim.SessionsOf(key, sim.leaseBudget)
	}
	outcome := new(fsmpb.Outcome)
	sim.Recorder = ChangeRecorder{Outcome: outcome}
	for _, lease := range list {
		if _, ok := sim.LeaseTable().Get(lease.ID); ok && sim.leaseBudget > 0 {
			sim.leaseBudget--
			sim.EndLease(lease, leases.CauseIdle, leases.ByHolder)
			sim.ServeQueues()
		}
	}
	// The outcome grows meanwhile, because a claim can open a holding, which other tickets are then offered to join.
	seen := map[uint64]bool{}
	for i := 0; i < len(outcome.SeatChanges); i++ {
		ticket, ok := sim.TicketTable().Get(outcome.SeatChanges[i].Ticket)
		if ok && ticket.Offered && !seen[ticket.ID] {
			seen[ticket.ID] = true
			sim.served++
			sim.ClaimOffer(&fsmpb.ClaimOffer{Ticket: ticket.ID, Holder: ticket.Ask.Holder})
			sim.ServeQueues()
		}
	}
}
