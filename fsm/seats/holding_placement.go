package seats

import (
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Leases that share a seat are called sessions, and their seat is a Holding. A key says whose seat it is, such as a
// person's or a project's. If the sessions per seat are limited, a key can have several holdings, and only the last one
// gains and loses sessions.
//
// A session belongs to the key, not to one holding. So the contracts behind each of the key's holdings must allow all
// of its sessions (rules H1, U1).

// placeSession decides what a session does with the seats that it was given, if its key has a holding already. There
// are three outcomes:
//   - It sets r.joinedHolding, and the session joins that holding.
//   - It clears r.holdingRef, and the session keeps the seats to itself.
//   - It leaves r as it is, and the session opens another holding.
func (s *State) placeSession(r *Request, held SeatCount) {
	p := r.pool
	open := s.Holding(r.holdingRef.key)
	if open == nil {
		return
	}
	hasRoom := s.roomIn(p, open, r.holdingRef) > 0
	mayJoin := s.mayJoinHolding(p, open, r.Ask)
	occ := holdingOccupant(open)
	switch {
	case hasRoom && mayJoin:
		// Join even if the room was kept for an invited ticket: the queue gets the seats in held instead. Only the last
		// holding gains sessions, so opening another one would leave this room unused for good (rule H3).
		r.joinedHolding = open
		return
	case !s.Follows(rules.SessionsFitTheirSeats):
		// Earlier rules always open another holding.
		return
	case !s.chargeAllowsSessions(p, held, occ):
		// The new seats would not suit the other sessions.
		r.holdingRef = holdingRef{}
		return
	}
	isOnlyHolding := open.Number == 0
	if hasRoom && isOnlyHolding {
		// Try to swap the holding's seats for the new ones, which suit all sessions, so that the person needs only one.
		if swapped := s.tryRecharge(p, occ, held); swapped {
			r.joinedHolding = s.Holding(r.holdingRef.key)
			return
		}
	}
	// All holdings of a key must suit all its sessions, and cost the same.
	if !mayJoin || held.Count != open.Held.Count {
		r.holdingRef = holdingRef{}
	}
}

// withRelease returns x with the software release date of a joining session, if that is the newest so far. Only
// earlier rules use it.
func (x SeatCount) withRelease(releasedMs int64) SeatCount {
	if x.Charge != nil && x.Charge.ReleasedMs < releasedMs {
		x.Charge = store.Clone(x.Charge)
		x.Charge.ReleasedMs = releasedMs
	}
	return x
}
