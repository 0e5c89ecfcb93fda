package seats

// This file creates the lease for a checkout that Request.Decide has approved. Leases that share a seat are the
// sessions of one holding. A lingering lease was checked in, but still keeps its seats for its user's next checkout.
//
// WakePool offers free seats to a pool's queue. It matters only under earlier revisions of the rules, because current
// ones serve all queues at the end of the command.

// grant takes the seats that Decide has found, and creates the lease.
func (s *State) grant(r *Request) *Lease {
	if r.replacedLeases != nil {
		return s.grantReplacing(r)
	}
	takesOverLingeringLease := r.reusedLease != nil && r.joinedHolding == nil
	if !takesOverLingeringLease {
		return s.createLease(r, r.seats)
	}
	s.RemoveLease(r.pool, r.reusedLease, causeLingerEnded)
	l := s.createLease(r, r.seats)
	// The lingering lease may have held more seats than the new one, so offer the rest to the queue.
	s.WakePool(r.pool)
	return l
}

// createLease creates a lease with the given seats, or connects it to its holding.
func (s *State) createLease(r *Request, held SeatCount) *Lease {
	if r.sharesSeats() && r.joinedHolding == nil {
		// The request has seats, but has joined no holding yet. placeSession may choose one. It may also find that the
		// lease can't share its seats after all, and then sharesSeats becomes false.
		s.placeSession(r, held)
	}
	if r.sharesSeats() {
		return s.addSession(r, held)
	}
	l := s.addLease(r, held)
	fromQueue := r.TicketID != 0
	if len(r.pool.Limits) > 0 && !fromQueue {
		// The lease may bring a user or group to their limit. Their tickets then no longer hold up the tickets
		// behind them (rule W3).
		s.WakePool(r.pool)
	}
	return l
}

// sharesSeats reports whether the requested lease is to share its seats, in an existing holding or in a new one.
func (r *Request) sharesSeats() bool { return r.holdingRef.key != "" }
