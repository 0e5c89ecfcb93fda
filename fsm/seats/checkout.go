package seats

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// A checkout (ask) gets a lease, a ticket in the pool's queue, or a denial (Refusal). Leases that share a seat, such
// as those of one project, belong to a holding. A lingering lease was checked in, but still keeps its seats for its
// user. To record a request is to add it to the command's audit entry, from which reports are made.
//
// The rules have revisions, so that old log entries keep their outcomes. Current rules offer free seats to the queues
// at the end of each command. Earlier rules do so at each call of WakePool, which otherwise does nothing.

// HandleHashSize is the length of a checkout's Holder field, in bytes. A program proves that a lease is its own with a
// secret, the handle. Holder is the truncated SHA-256 of that handle (rule K6).
const HandleHashSize = 16

// normaliseCheckout validates a checkout and returns a normalised copy.
func normaliseCheckout(ask *fsmpb.Checkout) (*fsmpb.Checkout, error) {
	if ask == nil {
		return nil, fmt.Errorf("checkout: the value is missing")
	}
	// PublicAsk copies only the fields that results may show, so copy the private ones here.
	normal := PublicAsk(ask)
	normal.Holder = ask.Holder
	normal.Choice = ask.Choice
	normal.Replaces = ask.Replaces
	normal.User = plain.Lower(ask.User)
	normal.Count = max(ask.Count, 1)
	err := cmp.Or(
		checkPoolOrChoice(normal),
		signed.CheckName("product", normal.Product),
		plain.CheckLine("user", normal.User),
		plain.CheckLine("client", normal.Client),
		plain.CheckRange("count", normal.Count, 1, signed.MaxQuantity),
		plain.CheckRange("number of groups", uint64(len(normal.Groups)), 0, roles.MaxRequestGroups),
		plain.CheckRange("number of seat_numbers", uint64(len(normal.Replaces.GetSeatNumbers())), 0, MaxListedSeats),
		checkHandleHash(normal.Holder),
		plain.CheckOptional(plain.CheckLine, "project", normal.Project),
		plain.CheckOptional(plain.CheckLine, "machine", normal.Machine),
		plain.CheckOptional(signed.CheckName, "seat", normal.Seat),
		plain.ErrorIf(normal.Seat != "" && normal.Count > 1,
			"count: it must be 1 if the request names a seat, not %d", normal.Count),
		plain.CheckOptional(plain.CheckLine, "job", normal.Job),
		plain.CheckOptional(CheckCostCentre, "cost_centre", normal.CostCentre),
		plain.CheckEach("groups", normal.Groups, plain.CheckGroup),
		checkLocking(normal),
		plain.ErrorIf(normal.ReleasedMs < 0 || normal.ReleasedMs > base.MaxDateMs,
			"released: it is not between 1970 and 9900"))
	if err != nil {
		return nil, err
	}
	return normal, nil
}

// MaxCostCentre is the length of the longest cost centre, in characters.
const MaxCostCentre = 64

// CheckCostCentre accepts 1 to MaxCostCentre characters of text on one line.
func CheckCostCentre(field, text string) error { return signed.CheckText(field, text, MaxCostCentre) }

func checkHandleHash(holder []byte) error {
	if len(holder) != HandleHashSize {
		return fmt.Errorf("holder: it has %d bytes instead of %d", len(holder), HandleHashSize)
	}
	return nil
}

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

// existingTicket returns the user's existing ticket for a request, or nil. Only revision 0 of the rules
// reuses tickets. Later revisions give each request its own (rule Q5).
func (s *State) existingTicket(ask *fsmpb.Checkout) *Ticket {
	mayHaveTicket := ask.Queue || ask.Project != ""
	if s.Meta.Rules > 0 || !mayHaveTicket {
		return nil
	}
	return s.firstTicketFor(ask)
}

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

// Condition is the result of checking one condition of a checkout (rule K7).
type Condition struct {
	Name string
	// Checked is false if the condition was skipped because an earlier one failed.
	Checked bool
	// Refusal is nil if the condition holds.
	Refusal *fsmpb.Refusal
}

// ExplainCheckout reports which conditions a checkout would pass and fail, without granting it. It changes the state,
// so call it only on a private copy, as View.Explain does.
func (s *State) ExplainCheckout(cmd *fsmpb.Checkout, actor string, nowMs int64) ([]Condition, error) {
	ask, err := normaliseCheckout(cmd)
	if err != nil {
		return nil, err
	}
	s.prepareExplain(ask, cmd, nowMs)
	return s.explain(ask, actor), nil
}

// explain checks the conditions like Decide, but goes on after a failure where it can.
func (s *State) explain(ask *fsmpb.Checkout, actor string) []Condition {
	s.chooseBorrowDays(ask, actor)
	r := &Request{Tables: s.Tables, Ask: ask, apiToken: s.TokenWithLimits(actor)}
	list := make([]Condition, len(conditions))
	checkable := true
	for i, c := range conditions {
		list[i] = Condition{Name: c.name, Checked: checkable}
		if !checkable {
			continue
		}
		r.unitsPerSeat = 0 // a check may set the units per seat, which apply only to its own denial
		list[i].Refusal = r.restateInUnits(c.check(r))
		if list[i].Refusal != nil && c.blocksRest {
			checkable = false
		}
	}
	return list
}
