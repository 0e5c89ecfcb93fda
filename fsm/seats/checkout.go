package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// Ann asks for a seat of cad. If she may have one and it is free, she gets a lease. If none is free and she is willing
// to wait (ask.Queue), she gets a ticket in the pool's queue. Otherwise she gets a denial (Refusal). She needs no free
// seat if she joins a holding: a seat that several leases share, such as those of one project.
//
// Reports are made from audit entries. Three methods copy the request into the entry, where the command isn't enough:
//
//	recordRequest      if licet has changed the request
//	recordLongRequest  if the command is too long to be stored
//	recordOrigin       if the pool's access rules depend on the origin: the caller's IP address and groups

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
	// r.Ask and ask are the same object, unless Decide makes an adjusted copy. It does so only for a request that takes
	// over a borrow, or seats that another license server still counts for it.
	refusal := r.Decide(PhaseCheckout)
	s.recordOrigin(r.pool, ask)
	// The next three variables only serve to replay old log entries, in which a repeated request reused the user's
	// ticket. Today they are nil, false and false, which leaves three cases: a lease, a new ticket or a denial.
	existing := s.existingTicket(ask)
	alreadyWaits := ask.Queue && s.ticketAlive(existing)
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

// answerWithLease grants a checkout. existing is the result of existingTicket, and so is nil today.
func (s *State) answerWithLease(o *fsmpb.Outcome, r *Request, ask *fsmpb.Checkout, existing *Ticket) {
	const granted = true
	s.recordLongRequest(ask, granted)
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
	if s.HasRule(rules.TicketsSayWhy) {
		s.Recorder.queueReason = shortage.Code
	}
	var refusal *fsmpb.Refusal
	o.Result, refusal = s.enqueue(r)
	if refusal != nil {
		s.answerWithDenial(o, r, ask, refusal)
		return
	}
	// If the user was denied this product earlier, the list of denials now shows that they are waiting for it.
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
