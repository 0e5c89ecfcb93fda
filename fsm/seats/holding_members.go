package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Leases that share a seat are called sessions, and their seat is a Holding. A key says whose seat it is, such as a
// person's or a project's. If the sessions per seat are limited, a key can have several holdings, and only the last one
// gains and loses sessions.
//
// This file adds, removes and lists sessions. A queued request (a ticket) that could share a holding gets an invitation
// to join it, so these changes can affect the queue.

// addSession creates a lease that shares seats. If it joins no holding, it opens one with the given
// seats.
func (s *State) addSession(r *Request, held SeatCount) *Lease {
	var next *Holding
	if r.joinedHolding != nil {
		next = store.Edit(r.joinedHolding)
		if !s.Follows(rules.SessionsFitTheirSeats) {
			next.Held = next.Held.withRelease(r.Ask.ReleasedMs)
		}
	} else {
		next = s.newHoldingFor(r, held)
		s.changeUse(r.pool, next.Product, held.takenDelta())
	}
	next.Connections++
	s.setHolding(next)
	lingering := s.lingeringInHolding(r.holdingRef.key)
	l := s.addLease(r, SeatCount{}) // the holding has the seats, so the lease has none
	if lingering != nil {
		s.RemoveLease(r.pool, lingering, causeLingerEnded)
	}
	// Waiting tickets are affected if there is a new holding to join, or less room in an old one. And even a session
	// that takes no seat can move its holding into or out of one of the pool's limits (rule W3).
	affectsTickets := r.joinedHolding == nil || r.holdingRef.sessionsPerSeat != 0 || len(r.pool.Limits) > 0
	if s.Follows(rules.TicketsJoinSharedSeats) && affectsTickets {
		s.markInvitationsStale(r.pool, r.Ask)
		s.WakePool(r.pool)
	}
	return l
}

// newHoldingFor returns the next holding of a request's key, with the given seats and no sessions yet.
func (s *State) newHoldingFor(r *Request, held SeatCount) *Holding {
	holding := &Holding{
		Pool: r.pool.Name, Product: r.product.Name, Project: r.Ask.Project,
		User: r.holdingRef.user, Machine: r.holdingRef.machine, SinceMs: s.Now.WallMs, Held: held,
	}
	if holding.Project == "" {
		holding.seatsPerSession = r.Ask.Count
	}
	if last := s.Holding(r.holdingRef.key); last != nil {
		holding.Number = last.Number + 1
	}
	return holding
}

// preferFreeingEndedSeats prepares for the removal of a lease that may share seats. Suppose that a person has two
// holdings, and the contract of the first has ended. Only the last holding can close, so the ended contract's seats
// move there, and are the next to be freed.
func (s *State) preferFreeingEndedSeats(p *Pool, l *Lease) {
	const endedContractLast = true
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), endedContractLast)
}

// endSharingSession takes a removed lease out of its holding, and records the lease's end.
func (s *State) endSharingSession(p *Pool, l *Lease, cause fsmpb.SeatCause) {
	freed := s.leaveHolding(p, l.HoldingKey())
	// The last holding decides until when the remaining sessions may run, so give it a running contract again.
	const endedContractLast = false
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), endedContractLast)
	s.recordLease(LeaseEnded, cause, l, -int64(freed)) //nolint:gosec // G115: a quantity is far below 2^63
	s.markInvitationsOfLease(p, l, freed)
}

// leaveHolding takes a lease out of its holding, and returns how many seats that frees.
func (s *State) leaveHolding(p *Pool, key string) (freed uint64) {
	holding := s.Holding(key)
	if holding.Connections > 1 {
		next := store.Edit(holding)
		next.Connections--
		s.setHolding(next)
		return 0
	}
	s.HoldingTable.Delete(&s.Checksum, holding.rowKey())
	if holding.Project != "" {
		s.OpenProjects--
	}
	s.changeUse(p, holding.Product, holding.Held.freedDelta())
	return holding.Held.Count
}

// sessionKey is the index key for the leases of a holding. Those in use sort before the overdue ones, which have been
// idle for too long.
type sessionKey struct {
	key     string
	overdue bool
	id      uint64
}

func (a sessionKey) less(b sessionKey) bool {
	if a.key != b.key {
		return a.key < b.key
	}
	if a.overdue != b.overdue {
		return b.overdue
	}
	return a.id < b.id
}

// sessionsOf returns up to limit leases of a holding, those in use first.
func (t *Tables) sessionsOf(key string, limit int) []*Lease {
	inHolding := func(k sessionKey) (uint64, bool) { return k.id, k.key == key }
	return lists.UpTo(limit, store.RowsBy(t.LeaseTable, t.members, sessionKey{key: key}, inHolding))
}

// lingeringInHolding returns a holding's lingering lease, which was checked in but still keeps the seat, or nil. A
// session lingers only if it was the holding's only one, and a new session replaces it.
func (t *Tables) lingeringInHolding(key string) *Lease {
	if first := t.sessionsOf(key, 1); len(first) > 0 && first[0].Lingering {
		return first[0]
	}
	return nil
}

// sharesWithOthers reports whether other leases belong to the same holding.
func (t *Tables) sharesWithOthers(l *Lease) bool {
	key := l.HoldingKey()
	return key != "" && len(t.sessionsOf(key, 2)) > 1
}
