package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// A checkout request (ask) gets a lease, a ticket in the pool's queue, or a denial (Refusal). A request needs no seats
// of its own if it joins a holding: a seat that several leases share, such as those of one project.
//
// The methods named record... add details of the request to the command's audit entry, from which reports are made.

// Checkout decides a request for seats. The result is a lease, a ticket or a denial.
func (s *State) Checkout(o *fsmpb.Outcome, cmd *fsmpb.Checkout) {
	ask, err := normaliseCheckout(cmd)
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	s.AddObservedOrigin(ask)
	if ask.Choice != nil {
		s.checkoutInAnyPool(o, ask)
		return
	}
	s.checkoutInNamedPool(o, ask)
}

// checkoutInNamedPool decides a normalised request that names its pool.
func (s *State) checkoutInNamedPool(o *fsmpb.Outcome, ask *fsmpb.Checkout) {
	s.resolveAndRecordDays(ask)
	r := &Request{Tables: s.Tables, Ask: ask, apiToken: s.TokenWithLimits(s.Actor)}
	// Decide may replace r.Ask with an adjusted copy. ask remains the request as it was made.
	refusal := r.Decide(PhaseCheckout)
	s.recordOrigin(r.pool, ask)
	// Only the oldest rules reuse a user's ticket. Under all others, existing is nil and alreadyWaits is false.
	existing := s.existingTicket(ask)
	alreadyWaits := ask.Queue && s.ticketAlive(existing)
	// A request that already has a ticket gets its seats by claiming the offer, unless it needs no seats of its own.
	mustClaimOffer := alreadyWaits && r.joinedHolding == nil
	switch {
	case refusal == nil && !mustClaimOffer:
		s.answerWithLease(o, r, ask, existing)
	case alreadyWaits:
		o.Result = s.answerWithExistingTicket(existing, ask)
	case r.mayWait(refusal):
		r.expiredTicket = existing // if there is one, it has expired, and the new ticket replaces it
		s.answerWithTicket(o, r, ask, refusal)
	default:
		s.answerWithDenial(o, r, ask, refusal)
	}
}

// answerWithLease grants a checkout. existing is the user's ticket, or nil.
func (s *State) answerWithLease(o *fsmpb.Outcome, r *Request, ask *fsmpb.Checkout, existing *Ticket) {
	const granted = true
	s.recordLongRequest(ask, granted) // only if the command itself is too long for the audit entry
	o.Result = r.grantResult(s.grant(r))
	if r.joinedHolding != nil && existing != nil && existing.Ask.Project == ask.Project {
		// The user was waiting for a seat for this project, and now shares the seat that the project has.
		s.DropTicket(r.pool, existing, causeClaimed)
	}
}

// answerWithTicket queues a checkout that lacks seats, or denies it if the queue doesn't accept it.
func (s *State) answerWithTicket(o *fsmpb.Outcome, r *Request, ask *fsmpb.Checkout, shortage *fsmpb.Refusal) {
	// Only a new lease can replace an old one. A user who has to wait keeps the lease that they wanted to replace.
	ask.Replaces = nil
	if s.Follows(rules.TicketsSayWhy) {
		s.Recorder.queueReason = shortage.Code
	}
	var refusal *fsmpb.Refusal
	o.Result, refusal = s.enqueue(r)
	if refusal != nil {
		s.answerWithDenial(o, r, ask, refusal)
		return
	}
	s.markDenialsQueued(r.pool, ask.Product, ask.User)
}

// answerWithDenial denies a checkout, and counts the denial.
func (s *State) answerWithDenial(o *fsmpb.Outcome, r *Request, ask *fsmpb.Checkout, refusal *fsmpb.Refusal) {
	const notGranted = false
	s.recordLongRequest(ask, notGranted)
	r.mentionOwnBorrow(refusal)
	o.Refusal = refusal
	s.noteDenial(r.pool, ask, refusal, s.Now.WallMs)
}

// mayWait reports whether a denied request asks for a ticket, and lacks only seats (rule Q1).
func (r *Request) mayWait(refusal *fsmpb.Refusal) bool {
	return LacksSeats(refusal) && r.Ask.Queue && r.Ask.BorrowDays == 0
}

// resolveAndRecordDays handles a request to borrow for as long as possible, which asks for MaxCheckoutDays (ten years).
// It lowers ask.BorrowDays to what is allowed, and records the changed request. Otherwise reports would count a
// denial as ten years of demand.
func (s *State) resolveAndRecordDays(ask *fsmpb.Checkout) {
	daysChosen := s.chooseBorrowDays(ask, s.Actor)
	// A request that replaces a lease is not recorded, because reports find the replaced lease only in the
	// original command.
	if daysChosen && ask.Replaces == nil {
		s.recordRequest(ask)
	}
}

// existingTicket returns the user's existing ticket for a request, or nil. Only revision 0 of the rules reuses tickets,
// and it remains so that old log entries keep their outcomes. Later revisions give each request its own ticket (rule
// Q5).
func (s *State) existingTicket(ask *fsmpb.Checkout) *Ticket {
	mayHaveTicket := ask.Queue || ask.Project != ""
	if s.Meta.Rules > 0 || !mayHaveTicket {
		return nil
	}
	return s.firstTicketFor(ask)
}
