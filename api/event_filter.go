package api

import (
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// This file selects the audit entries that an event stream sends. A reference is a pool, user, lease or ticket that
// an entry affects.

// eventFilter selects the events to send. An empty field matches every event.
type eventFilter struct {
	auditFilter
	pool, user string
	ticket     uint64
}

// needsOwners reports whether the filter needs to know the pool or user of leases and tickets.
func (f *eventFilter) needsOwners() bool { return f.pool != "" || f.user != "" }

// matches reports whether an entry passes the filter. It also adds the entry's leases and tickets to seen.
func (f *eventFilter) matches(entry *trail.Write, seen *seatOwners) (bool, error) {
	if !f.auditFilter.matches(entry) {
		return false, nil
	}
	if !f.needsOwners() && f.ticket == 0 {
		return true, nil
	}
	decisions, err := subject.Decisions(entry)
	matches := false
	for _, ref := range subject.SeatReferences(decisions) {
		seen.remember(ref)
		matches = matches || f.matchesReference(seen.addOwner(ref))
	}
	return matches, err
}

// matchesReference reports whether a reference passes the filter. A change to a lease or ticket passes if its
// pool is no longer known, because a reader that counts seats must not miss a freed one.
func (f *eventFilter) matchesReference(ref subject.Reference) bool {
	if f.ticket != 0 && ref.Ticket != f.ticket {
		return false
	}
	if ref.Pool == "" && ref.Changed && hasSeatID(ref) {
		return true
	}
	return (f.pool == "" || ref.Pool == f.pool) && (f.user == "" || names.Key(ref.User) == f.user)
}

// hasSeatID reports whether a reference names a lease or a ticket.
func hasSeatID(ref subject.Reference) bool { return ref.Lease != 0 || ref.Ticket != 0 }

// maxRememberedSeats limits how many leases and tickets a stream remembers while it catches up with the
// state.
const maxRememberedSeats = 10_000

// seatID identifies either a lease or a ticket.
type seatID struct{ lease, ticket uint64 }

// seatOwners maps a lease or ticket id to its pool and user, for audit entries that carry only the id. It
// consults the entries seen so far, and the views from before and after those entries. A resumed stream
// has no view from before.
type seatOwners struct {
	viewBeforeBatch, viewAfterBatch *fsm.View
	remembered                      map[seatID]subject.Reference
}

// remember stores the pool and user of a lease or ticket, if the reference has them.
func (o *seatOwners) remember(ref subject.Reference) {
	if ref.User == "" || !hasSeatID(ref) {
		return
	}
	if o.remembered == nil || len(o.remembered) >= maxRememberedSeats {
		o.remembered = make(map[seatID]subject.Reference)
	}
	if ref.Lease != 0 {
		o.remembered[seatID{lease: ref.Lease}] = ref
	}
	if ref.Ticket != 0 {
		o.remembered[seatID{ticket: ref.Ticket}] = ref
	}
}

// addOwner fills in the pool and user of a reference that has only an id, if they are known.
func (o *seatOwners) addOwner(ref subject.Reference) subject.Reference {
	if ref.User != "" || !hasSeatID(ref) {
		return ref
	}
	id := seatID{ref.Lease, ref.Ticket}
	if ref.Lease != 0 {
		id.ticket = 0
	}
	if known, ok := o.remembered[id]; ok {
		ref.Pool, ref.User = known.Pool, known.User
		return ref
	}
	for _, v := range []*fsm.View{o.viewBeforeBatch, o.viewAfterBatch} {
		if v == nil {
			continue
		}
		if pool, user, ok := v.LeaseOrTicketOwner(id.lease, id.ticket); ok {
			ref.Pool, ref.User = pool, user
			break
		}
	}
	return ref
}
