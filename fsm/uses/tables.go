// Package uses counts the uses of counted products (rules X1 to X6). It is not a stable API.
//
// A "grant" is a number of uses with one expiry: a contract's own quantity, that quantity for one month, or the pack of
// one order. The contracts say what is granted, and this package stores only what was spent, under names that no
// revision and no pool changes. The balance is always derived from both.
//
// Uses leave no audit entries, because a busy product would push all other history out. They have their own memory of
// request ids (request.go), and their own daily statistics (days.go).
package uses

import (
	"encoding/binary"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// row is a stored record. It is immutable.
type row[M store.Message] struct {
	record M
	store.Hashed
}

// Message implements store.Row.
func (x *row[M]) Message(*store.Encoder) store.Message { return x.record }

// recordOf returns the record with a key, or nil.
func recordOf[M store.Message](table store.Table[string, *row[M]], key string) (record M) {
	if x, ok := table.Get(key); ok {
		record = x.record
	}
	return record
}

// recordsOf returns the records whose keys begin with a prefix, in order.
func recordsOf[M store.Message](table store.Table[string, *row[M]], prefix string) (list []M) {
	for x := range store.RowsWithPrefix(table, prefix) {
		list = append(list, x.record)
	}
	return list
}

// sortable returns 8 bytes that sort as a time or a month does.
func sortable(n int64) string { return string(binary.BigEndian.AppendUint64(nil, uint64(max(n, 0)))) }

// Tables holds what was spent and reserved. Its methods answer queries.
type Tables struct {
	seats   *seats.Tables
	notices *notices.Tables

	useCounts    store.Table[string, *row[*fsmpb.UseCountRecord]]       // by countKey
	useDays      store.Table[string, *row[*fsmpb.UseDaysRecord]]        // by daysKey
	reservations store.Table[string, *row[*fsmpb.UseReservationRecord]] // by the hash of the handle
	useRequests  store.Table[string, *row[*fsmpb.UseRequestRecord]]     // by requestKey

	// The remaining fields are derived from the rows.

	// reservedUses has the reserved uses by countKey and by counterKey.
	reservedUses store.Ordered[string, uint64]
	// reservationEnds maps the end of each reservation, followed by its key, to that key.
	reservationEnds store.Ordered[string, string]
	// useRowCounts has the number of each customer's reservations by their id, and of their days by monthKey.
	useRowCounts store.Ordered[string, uint64]
}

// Link points t to the other tables that this package uses.
func Link(t *Tables, seats *seats.Tables, notices *notices.Tables) {
	t.seats, t.notices = seats, notices
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor) {
	v.Table("useCounts", 120, &s.useCounts, store.Unchecked(s.setCount))
	v.Table("useDays", 121, &s.useDays, store.Unchecked(s.setDays))
	v.Table("reservations", 122, &s.reservations, store.Unchecked(s.addReservation))
	v.Table("useRequests", 123, &s.useRequests, store.Unchecked(s.setRequest))
	v.Map("reservedUses", &s.reservedUses)
	v.Map("reservationEnds", &s.reservationEnds)
	v.Map("useRowCounts", &s.useRowCounts)
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
	seatState *seats.State
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, seats *seats.State) *State { return &State{t, seats.Current, seats} }

// Len returns the number of rows that count uses, and the number of remembered request ids.
func (t *Tables) Len() (rows, requests int) {
	return t.useCounts.Len() + t.useDays.Len() + t.reservations.Len(), t.useRequests.Len()
}

// NextDueMs returns the wall time at which Expire next has work to do, or false if it has none.
func (t *Tables) NextDueMs() (earliestMs int64, found bool) {
	consider := func(dueMs int64) {
		if !found || dueMs < earliestMs {
			earliestMs, found = dueMs, true
		}
	}
	if _, key, ok := t.reservationEnds.Min(); ok {
		consider(recordOf(t.reservations, key).EndsMs + t.seats.Now.PauseMs)
	}
	if _, oldest, ok := t.useRequests.Rows.Min(); ok {
		consider(t.requestExpiryMs(oldest.record) + idleCleanupMs)
	}
	if _, oldest, ok := t.useDays.Rows.Min(); ok {
		consider(t.daysExpiryMs(oldest.record))
	}
	return earliestMs, found
}

// Expire ends the reservations whose lease time is over, and drops old request ids and statistics. Its work is bounded.
func (s *State) Expire() {
	s.endDueReservations()
	s.dropOldRequests(requestsDroppedAtOnce)
	s.dropOldDays()
}
