package leases

import (
	"iter"

	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// Idleness is the idle time that a lease's last renewal reported, and what licet decided about it.
type Idleness struct {
	Seconds uint32 // for how long nobody had used the program
	// Overdue is true if that was too long for the pool, and Warned if the lease was therefore not extended.
	Overdue, Warned bool
}

// Idleness returns the lease's idleness, which is zero if it has reported none.
func (l *Lease) Idleness() Idleness { return l.sessionOrNone().Idleness }

// SetIdleness changes a lease that is not stored yet.
func (l *Lease) SetIdleness(to Idleness) {
	if to == l.Idleness() {
		return
	}
	next := *l.sessionOrNone()
	next.Idleness = to
	l.Session = &next
	if next == (Session{}) {
		l.Session = nil // an empty value is not stored
	}
}

func (s *State) indexSession(d store.Direction, l *Lease) {
	idleness := l.Idleness()
	if key := l.HoldingKey(); key != "" {
		s.UpdateIndex(&s.members, d, sessionKey{key, idleness.Overdue, l.ID})
	}
	const warnedGroup, overdueGroup = 0, 1 // Warned leases sort first.
	if idleness.Warned {
		s.UpdateIndex(&s.idlers, d, PoolKey{l.PoolID, warnedGroup, l.ID})
	} else if idleness.Overdue {
		s.UpdateIndex(&s.idlers, d, PoolKey{l.PoolID, overdueGroup, l.ID})
	}
}

// IdleLeases yields the overdue leases of a pool, the warned ones first.
func (t *Tables) IdleLeases(p *pools.Pool) iter.Seq[*Lease] {
	return RowsIn(t.leaseTable, t.idlers, PoolKey{Pool: p.ID})
}
