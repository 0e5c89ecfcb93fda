package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// A pool reclaims an idle seat by no longer extending its leases. So a renewal never frees a seat, and a holder
// always keeps its seat until the end that it was promised (rules K2, L1 to L3).
//
// Several leases can share a seat, such as those of one user on one host. The shared seat is called a holding, and its
// leases are its sessions. A holding is idle only if all of its sessions are. A ticket is a request in the queue.
//
// A lease is overdue once it has been idle for longer than its pool allows. If licet then decides to reclaim the seat,
// the lease is warned: its renewals no longer extend it.

const (
	// minWarningSeconds is the minimum time between a holder's first warning and the end of its lease, unless its
	// TTL is shorter.
	minWarningSeconds = 60
	// maxIdleExamined limits the idle leases that one renewal examines to find out what the queue needs.
	maxIdleExamined = 128
)

// Idleness is the idle time that a lease's last renewal reported, and what licet decided about it.
type Idleness struct {
	// seconds is for how long nobody had used the program.
	seconds uint32
	// overdue is true if that was too long for the pool, and Warned if the lease was therefore not extended.
	overdue, Warned bool
}

// Idleness returns the lease's idleness, which is zero if it has reported none.
func (l *Lease) Idleness() Idleness {
	if l.session == nil {
		return Idleness{}
	}
	return l.session.Idleness
}

// updateIdleness runs at each renewal. next is the renewed copy of l, and already has its new end. updateIdleness
// records in it for how many seconds the program has been idle, and undoes the extension if the seat is to be reclaimed
// (rule L2). timeoutSeconds is 0 if the pool doesn't reclaim idle seats.
func (s *State) updateIdleness(p *Pool, l, next *Lease, seconds, timeoutSeconds uint32) {
	if timeoutSeconds == 0 {
		next.setIdleness(Idleness{})
		return
	}
	// Time before the checkout doesn't count.
	ageMs := max(s.Now.WallMs-l.SinceMs, 0)
	ageSeconds := min(ageMs/1000, MaxIdle)
	idleness := Idleness{seconds: min(seconds, uint32(ageSeconds))}
	idleness.overdue = idleness.seconds >= timeoutSeconds
	if idleness.overdue && s.otherSessionsAreIdle(l) {
		// With IdleAlways, a pool reclaims idle seats even if nobody is waiting.
		idleness.Warned = p.IdleAlways || s.queueNeedsSeats(p, l)
	}
	next.setIdleness(idleness)
	switch {
	case idleness.Warned && l.Idleness().Warned:
		// The holder has been warned before, and the end stays as announced.
		next.EndsMs = l.EndsMs
	case idleness.Warned:
		// This is the first warning, so leave the holder time to react.
		warningMs := int64(min(next.TTL, minWarningSeconds)) * 1000
		next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+warningMs)
	}
}

// otherSessionsAreIdle reports whether all other sessions of a lease's holding are overdue, and no new one is about to
// join.
func (t *Tables) otherSessionsAreIdle(l *Lease) bool {
	key := l.HoldingKey()
	if key == "" {
		return true
	}
	inUse := func(other *Lease) bool { return other.ID != l.ID && !other.Idleness().overdue }
	// Sessions in use come first in the index. If there is one besides l, it is among the first two.
	if slices.ContainsFunc(t.sessionsOf(key, 2), inUse) {
		return false
	}
	holding := t.Holding(key)
	ref := holdingRef{key: key, user: holding.User, machine: holding.Machine}
	tickets := t.holdingTickets(t.PoolByID(l.PoolID), ref, holding.Project)
	aboutToJoin := lists.First(lists.Where(tickets, (*Ticket).IsInvited))
	return aboutToJoin == nil
}

// setIdleness changes a lease that is not stored yet.
func (l *Lease) setIdleness(to Idleness) {
	if to == l.Idleness() {
		return
	}
	next := session{}
	if l.session != nil {
		next = *l.session
	}
	next.Idleness = to
	if next == (session{}) {
		l.session = nil // an empty value is not stored
	} else {
		l.session = &next
	}
}

// indexSession updates the indexes that depend on a lease's holding and idleness.
func (t *Tables) indexSession(d store.Direction, l *Lease) {
	idleness := l.Idleness()
	// members lists the sessions of each holding, and idlers the overdue leases of each pool.
	if key := l.HoldingKey(); key != "" {
		store.UpdateIndex(&t.members, d, sessionKey{key, idleness.overdue, l.ID})
	}
	const warnedGroup, overdueGroup = 0, 1 // Warned leases sort first.
	if idleness.Warned {
		store.UpdateIndex(&t.idlers, d, PoolKey{l.PoolID, warnedGroup, l.ID})
	} else if idleness.overdue {
		store.UpdateIndex(&t.idlers, d, PoolKey{l.PoolID, overdueGroup, l.ID})
	}
}

// secondsLeft returns the time until a lease ends unless it is renewed.
func (t *Tables) secondsLeft(l *Lease) uint32 {
	seconds := (l.EndsMs - t.Now.LeaseMs()) / 1000
	return uint32(min(max(seconds, 0), math.MaxUint32))
}
