package waiters

import (
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/subject"
)

// maxRememberedSeats limits how many leases and tickets a stream remembers while it catches up with the state.
const maxRememberedSeats = 10_000

type seatID struct{ lease, ticket uint64 }

// Owners maps a lease or ticket id to its pool and user, for audit entries that carry only the id. It consults the
// entries seen so far, and the views from before and after those entries. A resumed stream has no view from before.
type Owners struct {
	Before, After *fsm.View
	remembered    map[seatID]subject.Reference
}

// Remember stores the pool and user of a lease or ticket, if the reference has them.
func (o *Owners) Remember(ref subject.Reference) {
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

// AddOwner fills in the pool and user of a reference that has only an id, if they are known.
func (o *Owners) AddOwner(ref subject.Reference) subject.Reference {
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
	for _, v := range []*fsm.View{o.Before, o.After} {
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

func hasSeatID(ref subject.Reference) bool { return ref.Lease != 0 || ref.Ticket != 0 }

// IsOwnerUnknown reports whether a reference is a change to a lease or ticket whose pool AddOwner couldn't find.
func IsOwnerUnknown(ref subject.Reference) bool {
	return ref.Pool == "" && ref.Changed && hasSeatID(ref)
}
