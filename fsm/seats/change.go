package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// This file records seat changes in a command's outcome, for the audit trail and for reports. A change says what
// happened to a lease or a queued request (a ticket). Recording is off if s.Recorder.Outcome is nil.
//
// A change normally has the names of its pool, product, user and host. To save space, the change for a new lease or
// ticket is abbreviated: it leaves them out, because the outcome's result has them too. SeatChanges fills them in.
//
// Recorder.add appends an empty change to the outcome, and addSize adds a change to the estimate of their size in
// bytes. HasRule(rules.X) is true today, and false only when log entries from before change X are replayed.

// Short names for the events of a seat change, and for their causes.
const (
	LeaseBegan       = fsmpb.SeatEvent_SEAT_EVENT_LEASE_BEGAN
	LeaseSeen        = fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN
	LeaseLingers     = fsmpb.SeatEvent_SEAT_EVENT_LEASE_LINGERS
	LeaseEnded       = fsmpb.SeatEvent_SEAT_EVENT_LEASE_ENDED
	LeaseWithdrawn   = fsmpb.SeatEvent_SEAT_EVENT_LEASE_WITHDRAWN
	StandbyGranted   = fsmpb.SeatEvent_SEAT_EVENT_STANDBY_GRANTED
	TicketBegan      = fsmpb.SeatEvent_SEAT_EVENT_TICKET_BEGAN
	OfferMade        = fsmpb.SeatEvent_SEAT_EVENT_OFFER_MADE
	OfferWithdrawn   = fsmpb.SeatEvent_SEAT_EVENT_OFFER_WITHDRAWN
	TicketEnded      = fsmpb.SeatEvent_SEAT_EVENT_TICKET_ENDED
	TicketMoved      = fsmpb.SeatEvent_SEAT_EVENT_TICKET_MOVED
	CostChanged      = fsmpb.SeatEvent_SEAT_EVENT_COST_CHANGED
	ProjectConverted = fsmpb.SeatEvent_SEAT_EVENT_PROJECT_CONVERTED

	NoCause          = fsmpb.SeatCause_SEAT_CAUSE_UNSPECIFIED
	CauseReturned    = fsmpb.SeatCause_SEAT_CAUSE_RETURNED
	CauseRevoked     = fsmpb.SeatCause_SEAT_CAUSE_REVOKED
	CauseRanOut      = fsmpb.SeatCause_SEAT_CAUSE_RAN_OUT
	causeLingerEnded = fsmpb.SeatCause_SEAT_CAUSE_LINGERED
	CausePoolEnded   = fsmpb.SeatCause_SEAT_CAUSE_POOL_ENDED
	causeImpossible  = fsmpb.SeatCause_SEAT_CAUSE_IMPOSSIBLE
	causeClaimed     = fsmpb.SeatCause_SEAT_CAUSE_CLAIMED
	causeIdle        = fsmpb.SeatCause_SEAT_CAUSE_IDLE
	CauseReplaced    = fsmpb.SeatCause_SEAT_CAUSE_REPLACED
)

// recordGrant records a new lease. It leaves out the names, which are in the command's result.
func (s *State) recordGrant(r *Request, l *Lease) {
	if s.Recorder.Outcome == nil {
		return
	}
	c := s.Recorder.add()
	c.Event = LeaseBegan
	c.Seats = l.useDelta().used
	c.Ticket = r.TicketID
	// If Ann's sessions share a seat, it belongs to a holding (the occupant), and her leases have 0 seats each. Record
	// the seat once, with the lease that creates the holding.
	opensSharedSeat := r.holdingRef.key != "" && r.joinedHolding == nil
	if opensSharedSeat {
		c.Seats = s.occupantOf(l).useDelta().used
	}
}

// recordLease records what happens to a lease after its grant. taken is the change in the seats in use, and is negative
// if seats are freed. Leases that a node keeps on standby for a network partition are not usage, and are skipped.
func (s *State) recordLease(event fsmpb.SeatEvent, cause fsmpb.SeatCause, l *Lease, taken int64) {
	if s.Recorder.Outcome == nil || l.Standby() != nil {
		return
	}
	c := s.Recorder.add()
	*c = fsmpb.SeatChange{
		Event: event, Cause: cause, Seats: taken,
		Lease: l.ID, Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Project: l.Project,
		SinceMs: l.SinceMs,
	}
	// HeardMs is when the holder was last heard from. For a check-in that is now, unless licet has read the time
	// (checkedInMs) from another license server's log.
	if causedByHolder := cause == CauseReturned || cause == CauseReplaced; causedByHolder {
		c.HeardMs = cmp.Or(s.Recorder.checkedInMs, s.Now.WallMs)
	} else {
		c.HeardMs = s.lastHeardMs(l)
	}
	if l.Details != nil {
		c.CostCentre = l.Details.CostCentre
	}
	s.Recorder.addSize(c)
}

// recordTicketChange records a new ticket, or an offer that was made or withdrawn.
func (s *State) recordTicketChange(old, next *Ticket, taken int64) {
	if s.Recorder.Outcome == nil {
		return
	}
	switch {
	case old == nil:
		// The ticket's names are in the command's result.
		c := s.Recorder.add()
		*c = fsmpb.SeatChange{Event: TicketBegan, Lacks: s.Recorder.queueReason}
	case next.Offered && !old.Offered:
		s.recordTicket(OfferMade, NoCause, next, taken)
	case old.Offered && !next.Offered:
		s.recordTicket(OfferWithdrawn, NoCause, next, taken)
	}
}

func (s *State) recordTicket(event fsmpb.SeatEvent, cause fsmpb.SeatCause, ticket *Ticket, taken int64) {
	if s.Recorder.Outcome != nil {
		c := s.Recorder.add()
		c.Event = event
		c.Cause = cause
		c.Seats = taken
		describeTicket(c, ticket.ID, ticket.Ask, ticket.SinceMs)
		s.Recorder.addSize(c)
	}
}

// recordTicketMove records that a ticket belongs to another pool from now on.
func (s *State) recordTicketMove(ticket *Ticket) {
	if o := s.Recorder.Outcome; o.GetTicket() != nil && s.HasRule(rules.QueuesAreServedLast) {
		// Queues are served at the end of a command, so a ticket can begin in pool A and move to B in one command. The
		// result will then name B. Fill in the abbreviated change now, so that it still says A.
		o.SeatChanges = SeatChanges(o)
	}
	s.recordTicket(TicketMoved, NoCause, ticket, 0)
}

// recordConversion records that an open project changes its license (its token), for example from a product for one
// user to a product for a team. One change frees the old token, and another takes the new one.
func (s *State) recordConversion(r *Request, from *Holding) {
	if s.Recorder.Outcome == nil {
		return
	}
	record := func(product string, taken int64) {
		c := s.Recorder.add()
		*c = fsmpb.SeatChange{
			Event: ProjectConverted, Seats: taken,
			Pool: r.pool.Name, Product: product, User: r.Ask.User, Client: r.Ask.Client, Project: r.Ask.Project,
		}
	}
	if s.HasRule(rules.ConversionsTellUnits) {
		record(from.Product, from.Held.freedDelta().used)
		record(r.product.Name, r.seats.takenDelta().used)
	} else {
		// Earlier rules record one token each, even if a token costs several units.
		record(from.Product, -1)
		record(r.product.Name, 1)
	}
}
