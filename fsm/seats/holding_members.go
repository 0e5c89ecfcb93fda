package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file adds, removes and lists sessions, which are leases that share a seat. A Holding is such a seat, and a key
// says whose it is, such as a person's or a project's. If a seat allows three sessions and Ann runs four programs, her
// key has two holdings:
//
//	Number  Connections (sessions)  Held
//	0       3                       1 seat of contract A
//	1       1                       1 seat of contract B
//
// A session belongs to the key, and the holdings only count sessions. Only the newest holding, s.Holding(key), gains
// and loses any. So whichever program Ann closes, holding 1 closes and frees its seat.
//
// A queued request (a ticket) that could share a holding gets an invitation to join it, so these changes can affect the
// queue.

// addSession creates a lease that shares seats. If it joins no holding, it opens one with the given
// seats.
func (s *State) addSession(r *Request, held SeatCount) *Lease {
	var next *Holding
	if r.joinedHolding != nil {
		next = store.Edit(r.joinedHolding)
		// Today, joining leaves the seats unchanged. This branch only replays old log entries, for which the holding
		// recorded the newest software release date among its sessions.
		if !s.HasRule(rules.SessionsFitTheirSeats) {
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
	if s.HasRule(rules.TicketsJoinSharedSeats) && affectsTickets {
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

// preferFreeingEndedSeats runs before a lease is removed, and endSharingSession afterwards. Suppose that contract A has
// ended when Ann closes a program. She should lose A's seat and keep B's, but only the newest holding can close. So her
// two holdings first swap their seats.
func (s *State) preferFreeingEndedSeats(p *Pool, l *Lease) {
	const wantEndedContract = true
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), wantEndedContract)
}

// endSharingSession takes a removed lease out of its holding, and records the lease's end.
func (s *State) endSharingSession(p *Pool, l *Lease, cause fsmpb.SeatCause) {
	freed := s.leaveHolding(p, l.HoldingKey())
	// The newest holding may have stayed open with the ended contract's seat. Its contract decides until when all of
	// the key's sessions may run, so swap a seat of a running contract back in.
	const wantEndedContract = false
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), wantEndedContract)
	s.recordLease(LeaseEnded, cause, l, -int64(freed)) //nolint:gosec // G115: a quantity is far below 2^63
	s.markInvitationsOfLease(p, l, freed)
}

// leaveHolding subtracts a session from a key's newest holding, and closes the holding if that leaves it empty. It
// returns how many seats that frees.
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
		// setHolding counted the project when it opened.
		s.OpenProjects--
	}
	s.changeUse(p, holding.Product, holding.Held.freedDelta())
	return holding.Held.Count
}

// sessionKey is an entry in Tables.members, the index of each key's sessions. Those in use sort before the overdue
// ones, which have been idle for too long.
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

// sessionsOf returns up to limit sessions of a key, those in use first.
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

// sharesWithOthers reports whether a lease's key has other sessions too.
func (t *Tables) sharesWithOthers(l *Lease) bool {
	key := l.HoldingKey()
	return key != "" && len(t.sessionsOf(key, 2)) > 1
}
