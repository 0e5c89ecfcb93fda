package events

import (
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// Event is something that happened in a pool, such as a checkout, a denial or a new definition. Its Kind decides
// which fields are set. Events come from the audit trail, or from day records, which store the events of one day.
type Event struct {
	Kind Kind
	At   time.Time
	// Pool, Product and Site say where it happened.
	Pool, Product, Site string
	User, Host          string
	// CostCentre and Groups are set for UsageChanged. Seats are freed under the same names that checked them out.
	CostCentre string
	Groups     []string
	// Repeats counts the identical denials that the audit trail has compacted into this one.
	Repeats uint64
	// Seats is the change in the seats in use, for UsageChanged.
	Seats int64
	// PartitionSeatMs is seat time from a network partition that has only now become known, for UsageChanged (rule
	// S10).
	PartitionSeatMs uint64
	// Reason is set for Denied, Queued and TicketMoved.
	Reason            refusals.Code
	LeaseID, TicketID uint64
	// queuedAt is when the ticket was queued, for TicketMoved.
	queuedAt time.Time
	// UnitsPerSeat is set for Granted and Denied. It is 0 if the audit entry records none.
	UnitsPerSeat uint64
	// Checkout is the request, as far as the audit entry records it.
	Checkout *fsmpb.Checkout
	// LeaseRecord is the new lease, for Granted.
	LeaseRecord *fsmpb.LeaseRecord
	// Definition is the pool from now on, for PoolDefined. A deleted pool disappears with its last lease.
	Definition  *fsmpb.PoolRecord
	PoolDeleted bool
	// CarriedOver is true if a day record repeats the event from an earlier day, because its lease or ticket is still
	// active.
	CarriedOver bool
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
	// Released: a lease ended, or lingers from now on.
	Released
	// PoolDefined: a pool was created, changed, switched on or off.
	PoolDefined
	// Dequeued: a ticket left the queue, with or without a seat.
	Dequeued
	// TicketMoved: a ticket that named no pool has come from another pool's queue.
	TicketMoved
	// SeatTimeUsed says that a user has used Event.Seats seat-milliseconds. Only day records have this kind.
	SeatTimeUsed
	// ServerQueued and ServerDequeued: a request entered or left a monitored server's own queue. It has no ticket.
	ServerQueued
	ServerDequeued
)

// CodeMoved is the Reason of a Dequeued event whose ticket moves to another pool's queue.
const CodeMoved refusals.Code = "moved"

// AsQueued converts a TicketMoved event to a Queued event at the time queuedAt. It returns other events unchanged.
func (e *Event) AsQueued() *Event {
	if e.Kind != TicketMoved {
		return e
	}
	queued := *e
	queued.Kind = Queued
	queued.At = e.queuedAt
	return &queued
}

// PauseSince returns the pause before this checkout, given the time of the user's previous audit entry. Compacted
// repeats are assumed to be evenly spread.
func (e *Event) PauseSince(last time.Time) time.Duration {
	return time.Duration(float64(e.At.Sub(last)) / (1 + float64(e.Repeats)))
}

// LowerUser converts the ASCII letters of a user name to lower case, as the state machine does.
func LowerUser(user string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, user)
}

// EssentialFields copies the fields of a checkout that a replay needs. Most of a user's checkouts are then identical,
// and compress well.
func EssentialFields(full *fsmpb.Checkout) *fsmpb.Checkout {
	checkout := &fsmpb.Checkout{
		Product:       full.Product,
		User:          LowerUser(full.User),
		Client:        full.Client,
		Machine:       full.Machine,
		Count:         full.Count,
		Project:       full.Project,
		Groups:        full.Groups,
		BorrowDays:    full.BorrowDays,
		Queue:         full.Queue,
		Seat:          full.Seat,
		Job:           full.Job,
		HeadStart:     full.HeadStart,
		Ip:            full.Ip,
		VouchedGroups: full.VouchedGroups,
	}
	if full.Queue && full.Job != "" {
		checkout.Job = "job" // a replay needs to know that a batch job waits, but not which one
	}
	if full.Replaces != nil {
		checkout.Replaces = &fsmpb.Replaced{Lease: full.Replaces.Lease}
	}
	return checkout
}
