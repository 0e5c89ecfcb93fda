package api

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// Event names that differ from the kind of their command. Clients rely on them, so they must not
// change.
const (
	eventGranted = "checkout_granted"
	eventQueued  = "checkout_queued"
	eventDenied  = "checkout_denied"
	eventReturn  = "seat_returned"
	eventRevoked = "seat_revoked"
	eventExpired = "expired"
	eventLimit   = "limit_reached"
	eventRefused = "refused"
	eventLoaded  = "contract_replaced"
)

// eventNames maps the kind of a successful command to its event name.
var eventNames = map[string]string{
	"checkout":      eventGranted,
	"claim_offer":   eventGranted,
	"check_in":      eventReturn,
	"return_borrow": eventReturn,
	"revoke":        eventRevoked,
	"expire":        eventExpired,
	"put_contract":  eventLoaded,
}

// limitCodes are the refusal codes that mean a limit was reached.
var limitCodes = []apiv1.Code{apiv1.CodeSeatLimitReached, apiv1.CodeAreaOverAllocation, apiv1.CodeContractExhausted}

// eventName returns the event name for an audit row with the given command kind and outcome.
func eventName(kind string, o *fsmpb.Outcome) string {
	denied := o.GetRefusal() != nil
	switch name := eventNames[kind]; {
	case denied && name == eventGranted:
		return eventDenied
	case denied && slices.Contains(limitCodes, apiv1.Code(o.Refusal.Code)):
		return eventLimit
	case denied:
		return eventRefused
	case name == eventGranted && o.GetTicket() != nil:
		return eventQueued
	case name != "":
		return name
	}
	return kind
}

// eventOf converts an audit row to an event, which adds a name and the result.
func eventOf(w *trail.Write, v *fsm.View) (row apiv1.AuditRow, err error) {
	if row, err = auditRowOf(w, v); err != nil {
		return row, err
	}
	o, err := w.DecodeOutcome()
	if err != nil {
		return row, err
	}
	row.Event = eventName(row.Kind, o)
	row.Result, err = subject.ResultJSON(w)
	return row, err
}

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
