package report

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// Event is something that happened in a pool, such as a checkout, a denial or a new definition. Its Kind decides
// which fields are set.
type Event struct {
	Kind Kind
	At   time.Time
	// Pool, Product and Site say where it happened.
	Pool, Product, Site string
	User, Client        string
	// CostCentre and Groups are set for UsageChanged. Seats are freed under the same names that checked them out.
	CostCentre string
	Groups     []string
	// Repeats counts the identical denials that the audit trail has compacted into this one.
	Repeats uint64
	// Seats is the change in the seats in use, for UsageChanged.
	Seats int64
	// earlierSeatMs is seat time from a network partition that has only now become known, for UsageChanged (rule
	// S10).
	earlierSeatMs uint64
	// Code is the reason, for Denied, Queued and Moved.
	Code refusals.Code
	// Lease and Ticket are IDs, or 0.
	Lease, Ticket uint64
	// queuedAt is when the ticket was queued, for Moved.
	queuedAt time.Time
	// cost is the number of units per seat, for Granted and Denied. It is 0 if the audit entry records none.
	cost uint64
	// checkout is the request, as far as the audit entry records it.
	checkout *fsmpb.Checkout
	// leaseRecord is the new lease, for Granted.
	leaseRecord *fsmpb.LeaseRecord
	// definition is the pool from now on, for Defined. A deleted pool disappears with its last lease.
	definition *fsmpb.PoolRecord
	deleted    bool
	// carriedOver is true if a day record repeats the event from an earlier day, because its lease or ticket is still
	// active.
	carriedOver bool
}

// Kind says what happened.
type Kind int

// The kinds of events. Day records store their numbers.
const (
	// UsageChanged: the number of seats in use changed.
	UsageChanged Kind = iota
	// Granted: a lease began.
	Granted
	// Denied: a checkout was denied.
	Denied
	// Queued: a checkout waits for a seat.
	Queued
	// Returned: a lease ended, or lingers from now on.
	Returned
	// Defined: a pool was created, changed, switched on or off.
	Defined
	// Dequeued: a ticket left the queue, with or without a seat.
	Dequeued
	// Moved: a ticket that named no pool has come from another pool's queue.
	Moved
	// seatTimeUsed says that an account has used Event.Seats seat-milliseconds. Only day records have this kind.
	seatTimeUsed
	// serverQueued and serverDequeued: a request entered or left a monitored server's own queue. It has no ticket.
	serverQueued
	serverDequeued
)

// codeMoved is the code of a Dequeued event whose ticket moves to another pool's queue.
const codeMoved refusals.Code = "moved"

// asQueued treats a ticket that has moved as having joined its new pool's queue when it arrived there.
func (e *Event) asQueued() *Event {
	if e.Kind == Moved {
		e = new(*e)
		e.Kind = Queued
		e.At = e.queuedAt
	}
	return e
}

// interval returns the pause before this checkout, given the time of the user's previous audit entry. Compacted
// repeats are assumed to be evenly spread.
func (e *Event) interval(last time.Time) time.Duration {
	return time.Duration(float64(e.At.Sub(last)) / (1 + float64(e.Repeats)))
}
