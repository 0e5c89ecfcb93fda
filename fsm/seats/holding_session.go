package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Ann opens a program three times. If the product is licensed per person, her three leases share one seat. The seat
// then belongs to a Holding, which the leases find by a key. This file has what a lease stores about that sharing.
//
//	the lease                             its number of seats   the key of its Holding
//	has seats of its own                  Lease.Held            none
//	shares a person's or machine's seat   session.sharedSeats   stored in session.holdingKey
//	shares a project's seat               0                     computed from the pool and project
//
// A lease has two forms: a Lease in memory, and a LeaseRecord for storage. Each form has a HoldingKey function.

// session is an optional, immutable part of a Lease. It combines two unrelated things that few leases need: how the
// lease shares a person's or machine's seat, and how long its program has been idle.
type session struct {
	// holdingKey and the next four fields are set only if the lease shares a person's or machine's seat.
	holdingKey string
	// sharing has kind, which says whose leases share a seat, and sessionsPerSeat, how many may (0 for any number).
	sharing
	machine     string
	sharedSeats uint64
	// byLogin is true if the key has "ann" for the user "ann@example.com", so that both names share one seat.
	byLogin bool
	// Idleness has the idle time (seconds), whether that is too long for the pool (overdue), and whether the lease was
	// therefore not extended (Warned).
	Idleness
}

// newSharingSession returns the session for a request that shares a person's or machine's seat.
func (r *Request) newSharingSession() *session {
	ref := &r.holdingRef
	return &session{
		holdingKey:  ref.key,
		sharing:     ref.sharing,
		machine:     ref.machine,
		sharedSeats: r.Ask.Count,
		byLogin:     ref.user != "" && ref.user != r.Ask.User,
	}
}

// fillRecord adds the session's fields to the record of its lease. The record's Seat is the kind of sharing.
func (x *session) fillRecord(r *fsmpb.LeaseRecord) {
	if x.holdingKey != "" {
		r.Seat = string(x.kind)
		r.Sessions = x.sessionsPerSeat
		r.Machine = x.machine
		r.Count = x.sharedSeats
		r.ByLogin = x.byLogin
	}
	r.Idle = x.seconds
	r.Overdue = x.overdue
	r.Warned = x.Warned
}

// sessionFromProto returns nil for a lease that needs no session.
func sessionFromProto(r *fsmpb.LeaseRecord) *session {
	if r.Seat == "" && r.Idle == 0 {
		return nil
	}
	result := &session{Idleness: Idleness{seconds: r.Idle, overdue: r.Overdue, Warned: r.Warned}}
	if r.Seat != "" {
		result.holdingKey = HoldingKey(r)
		result.sharing = sharing{kind: signed.SeatKind(r.Seat), sessionsPerSeat: r.Sessions}
		result.machine = r.Machine
		result.sharedSeats = r.Count
		result.byLogin = r.ByLogin
	}
	return result
}

// HoldingKey returns a key that is the same for all leases that share seats, or "" if the lease has seats of its own.
// Leases share only if they ask for the same number of seats, so the count is part of the key.
func HoldingKey(r *fsmpb.LeaseRecord) string {
	switch {
	case r.Project != "":
		return projectKey(r.Pool, r.Project)
	case r.Seat == "":
		return ""
	case r.Seat == string(signed.SeatMachine):
		return seatKey(r.Pool, r.Product, "", r.Machine, r.Count)
	case r.ByLogin:
		return seatKey(r.Pool, r.Product, LoginOf(r.User), r.Machine, r.Count)
	}
	return seatKey(r.Pool, r.Product, r.User, r.Machine, r.Count)
}

// HoldingKey returns the key of the lease's holding, or "" if the lease has seats of its own.
func (l *Lease) HoldingKey() string {
	switch {
	case l.Held.Count > 0:
		return ""
	case l.Project != "":
		return projectKey(l.Pool, l.Project)
	}
	return l.session.holdingKey
}

// Count returns how many seats the lease has or shares, or 0 for a project's lease. Held.Count is in units, of which a
// seat may cost several, and Held.seats converts it to seats.
func (l *Lease) Count() uint64 {
	if l.session == nil {
		return l.Held.seats()
	}
	return l.Held.seats() + l.session.sharedSeats // a lease either has seats or shares them, so one of these is 0
}
