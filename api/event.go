package api

import (
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// eventFilter selects the events to send. An empty field matches every event.
type eventFilter struct {
	auditFilter
	pool, user string
	ticket     uint64
}

// needsOwners reports whether the filter needs to know the pool or user of leases and tickets.
func (f *eventFilter) needsOwners() bool { return f.pool != "" || f.user != "" }

func (f *eventFilter) fits(w *trail.Write, seen *owners) (bool, error) {
	if !f.auditFilter.fits(w) {
		return false, nil
	}
	if !f.needsOwners() && f.ticket == 0 {
		return true, nil
	}
	list, err := subject.Decisions(w)
	fits := false
	for _, m := range subject.SeatReferences(list) {
		seen.note(m)
		fits = fits || f.takes(seen.complete(m))
	}
	return fits, err
}

// takes reports whether a target passes the filter. A change to a lease or ticket passes if its
// pool is no longer known, because a reader that counts seats must not miss a freed one.
func (f *eventFilter) takes(m subject.Reference) bool {
	if f.ticket != 0 && m.Ticket != f.ticket {
		return false
	}
	if m.Pool == "" && m.Done && (m.Lease != 0 || m.Ticket != 0) {
		return true
	}
	return (f.pool == "" || m.Pool == f.pool) && (f.user == "" || names.Key(m.User) == f.user)
}

// maxNoted limits how many leases and tickets a stream remembers while it catches up with the
// state.
const maxNoted = 10_000

// owners maps a lease or ticket id to its pool and user, for audit rows that carry only the id. It
// consults the rows seen so far, and the views from before and after those rows. A resumed stream
// has no view from before.
type owners struct {
	before, after *fsm.View
	noted         map[[2]uint64]subject.Reference
}

func (x *owners) note(m subject.Reference) {
	if m.User == "" || m.Lease == 0 && m.Ticket == 0 {
		return
	}
	if x.noted == nil || len(x.noted) >= maxNoted {
		x.noted = make(map[[2]uint64]subject.Reference)
	}
	if m.Lease != 0 {
		x.noted[[2]uint64{m.Lease, 0}] = m
	}
	if m.Ticket != 0 {
		x.noted[[2]uint64{0, m.Ticket}] = m
	}
}

func (x *owners) complete(m subject.Reference) subject.Reference {
	if m.User != "" || m.Lease == 0 && m.Ticket == 0 {
		return m
	}
	id := [2]uint64{m.Lease, m.Ticket}
	if m.Lease != 0 {
		id[1] = 0
	}
	if known, ok := x.noted[id]; ok {
		m.Pool, m.User = known.Pool, known.User
		return m
	}
	for _, v := range []*fsm.View{x.before, x.after} {
		if v == nil {
			continue
		}
		if pool, user, ok := v.LeaseOrTicketOwner(id[0], id[1]); ok {
			m.Pool, m.User = pool, user
			break
		}
	}
	return m
}
