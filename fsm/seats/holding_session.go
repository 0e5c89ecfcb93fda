package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Leases that share a seat are called sessions, and their seat is a Holding. This file has what a lease stores about
// its sharing. The lease finds its holding by a key, which names the project, person or machine whose seat it is.

// session holds data that few leases need: how they share a seat, and how long they have been idle. It
// is immutable.
type session struct {
	// holdingKey is empty for a project, and for a lease with seats of its own; the next four fields are then empty,
	// too.
	holdingKey string
	sharing
	machine     string
	sharedSeats uint64
	// byLogin is true if the key has the user's login (see LoginOf) instead of their whole name.
	byLogin bool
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

// HoldingKey returns a key that is the same for all leases that share seats, or "" if the lease has
// seats of its own.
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

// Count returns how many seats the lease has or shares. It is 0 for a project's connection.
func (l *Lease) Count() uint64 {
	if l.session == nil {
		return l.Held.seats()
	}
	return l.Held.seats() + l.session.sharedSeats // a lease either has seats or shares them, so one of these is 0
}
