package seats

import (
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A contract can let Ann's running programs (her sessions) share a seat. That seat is a Holding, and its key says whose
// it is. With at most two sessions per seat, her third session opens a second holding under the same key. Only the last
// holding gains and loses sessions.
//
// Each seat is charged to contracts, and "allows" a session if those contracts would grant its checkout. Sessions
// belong to the key, not to one holding, so each of Ann's holdings must allow all of her sessions (rules H1, U1).
//
// For example, Ann runs release 2024 on a seat whose contract covers nothing newer. She starts release 2025, which
// can't join, and so gets a free seat of a newer contract. If that seat allows release 2024 too, both sessions share it
// and the old seat becomes free. Otherwise, the new session keeps the new seat to itself.

// placeSession is called just before a session's lease is created, if the request has been given newSeats because it
// could not join the last holding. That holding was full, or did not allow the session, or its room was kept for queued
// requests. placeSession has the final say, with three outcomes:
//
//	it sets r.joinedHolding  the session joins that holding after all
//	it clears r.holdingRef   the session keeps newSeats to itself
//	it leaves r as it is     the session opens another holding with newSeats
func (s *State) placeSession(r *Request, newSeats SeatCount) {
	p := r.pool
	last := s.Holding(r.holdingRef.key)
	if last == nil {
		return
	}
	hasRoom := s.roomIn(p, last, r.holdingRef) > 0
	oldSeatsAllowSession := s.mayJoinHolding(p, last, r.Ask)
	existingSessions := holdingOccupant(last)
	switch {
	case hasRoom && oldSeatsAllowSession:
		// Only queued requests kept the session out. Trade with them: it takes the room, and leaves them newSeats. Only
		// the last holding gains sessions, so opening another would leave this room unused for good (rule H3).
		r.joinedHolding = last
		return
	case !s.HasRule(rules.SessionsFitTheirSeats):
		// This case only replays old log entries, which always opened another holding.
		return
	case !s.chargeAllowsSessions(p, newSeats, existingSessions):
		// The new seats don't allow the existing sessions, so they can neither replace a holding nor become one.
		r.holdingRef = holdingRef{}
		return
	}
	// newSeats can replace just one holding. Any others would stay on their old contracts.
	isOnlyHolding := last.Number == 0
	if hasRoom && isOnlyHolding {
		// As in the example, only the new seats allow all sessions, so move the holding to them. Contracts can price a
		// seat in units, say 2 in the old one and 3 in the new. The swap fails if there is no room for the third unit.
		if swapped := s.tryRecharge(p, existingSessions, newSeats); swapped {
			r.joinedHolding = s.Holding(r.holdingRef.key)
			return
		}
	}
	// Sessions aren't tied to one holding, so a key's holdings must be interchangeable. Open another only if the old
	// seats allow the new session too, and both take the same number of seats or units (Count).
	if !oldSeatsAllowSession || newSeats.Count != last.Held.Count {
		r.holdingRef = holdingRef{}
	}
}

// withRelease returns a holding's seats with the release date of a joining session's program, if that is the newest so
// far. It only serves to replay old log entries. Today, each lease keeps its own release date.
func (x SeatCount) withRelease(releasedMs int64) SeatCount {
	if x.Charge != nil && x.Charge.ReleasedMs < releasedMs {
		x.Charge = store.Clone(x.Charge)
		x.Charge.ReleasedMs = releasedMs
	}
	return x
}
