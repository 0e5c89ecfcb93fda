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
// user.

// HolderSize is the number of bytes that the state keeps from the SHA-256 of a secret handle (rule
// K6).
const HolderSize = 16

// normaliseCheckout validates a checkout and returns a normalised copy.
func normaliseCheckout(ask *fsmpb.Checkout) (*fsmpb.Checkout, error) {
	if ask == nil {
		return nil, fmt.Errorf("checkout: the value is missing")
	}
	normal := PublicAsk(ask)
	normal.User = plain.Lower(ask.User)
	normal.Count = max(ask.Count, 1)
	normal.Holder = ask.Holder
	normal.Choice = ask.Choice
	normal.Replaces = ask.Replaces
	err := cmp.Or(
		checkPoolOrChoice(normal),
		signed.CheckName("product", normal.Product),
		plain.CheckLine("user", normal.User),
		plain.CheckLine("client", normal.Client),
		plain.CheckRange("count", normal.Count, 1, signed.MaxQuantity),
		plain.CheckRange("number of groups", uint64(len(normal.Groups)), 0, roles.MaxGroupsAsked),
		plain.CheckRange("number of seat_numbers", uint64(len(normal.Replaces.GetSeatNumbers())), 0, MaxListedSeats),
		checkHolder(normal.Holder),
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

func checkHolder(holder []byte) error {
	if len(holder) != HolderSize {
		return fmt.Errorf("holder: it has %d bytes instead of %d", len(holder), HolderSize)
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
		s.checkoutAnywhere(o, ask)
		return
	}
	s.resolveAndRecordDays(ask)
	r := &Request{Tables: s.Tables, Ask: ask, token: s.TokenWithLimits(s.Actor)}
	refusal := r.Decide(PhaseCheckout)
	s.recordOrigin(r.pool, ask)
	existing := s.existingTicket(ask)
	alreadyWaits := ask.Queue && s.ticketAlive(existing)
	switch {
	// A request that already has a ticket gets its seats by claiming the offer, unless it shares an open holding.
	case refusal == nil && (r.holding != nil || !alreadyWaits):
		s.recordLongRequest(ask, true)
		o.Result = r.grantResult(s.grant(r))
		if r.holding != nil && existing != nil && existing.Ask.Project == ask.Project {
			// The project is open now, so the user's ticket for its token is not needed.
			s.DropTicket(r.pool, existing, causeClaimed)
		}
		return
	case alreadyWaits:
		o.Result = s.askAgain(existing, ask)
		return
	case r.mayWait(refusal):
		// A ticket replaces nothing, so the lease that the request has named stays.
		ask.Replaces = nil
		r.staleTicket = existing
		if s.Follows(rules.TicketsSayWhy) {
			s.Recorder.queueReason = refusal.Code
		}
		o.Result, refusal = s.enqueue(r)
		if refusal == nil {
			s.noteQueued(r.pool, ask.Product, ask.User)
			return
		}
	}
	s.recordLongRequest(ask, false)
	r.mentionOwnBorrow(refusal)
	o.Refusal = refusal
	s.noteDenial(r.pool, ask, refusal, s.Now.WallMs)
}

// mayWait reports whether a denied request asks for a ticket, and lacks only seats (rule Q1).
func (r *Request) mayWait(refusal *fsmpb.Refusal) bool {
	return LacksSeats(refusal) && r.Ask.Queue && r.Ask.BorrowDays == 0
}

// resolveAndRecordDays works out the days of a request for the longest possible borrow, and records the request
// with those days.
func (s *State) resolveAndRecordDays(ask *fsmpb.Checkout) {
	if s.chooseBorrowDays(ask, s.Actor) && ask.Replaces == nil {
		// Otherwise reports would count a denial as ten years of demand. A request that replaces a lease is not
		// recorded, because reports find the replaced lease only in the command's body.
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
	return s.ticketOf(ask)
}

// grant takes the seats that the conditions found, and creates the lease.
func (s *State) grant(r *Request) *Lease {
	if r.replaced != nil {
		return s.grantReplacing(r)
	}
	if r.ownLease == nil || r.holding != nil {
		return s.createLease(r, r.seats)
	}
	s.RemoveLease(r.pool, r.ownLease, causeLingered)
	l := s.createLease(r, r.seats)
	// The lingering lease may have held more seats than the new one. Earlier rules offer the rest at once.
	s.WakePool(r.pool)
	return l
}

// createLease creates a lease with the given seats, or connects it to its holding.
func (s *State) createLease(r *Request, held SeatCount) *Lease {
	if r.holdingRef.key != "" && r.holding == nil {
		s.placeSession(r, held)
	}
	if r.holdingRef.key != "" {
		return s.connect(r, held)
	}
	l := s.addLease(r, held)
	if len(r.pool.Limits) > 0 && r.TicketID == 0 {
		// A ticket that this lease brings to its limit stops holding others back (rule W3). Earlier rules serve
		// the others at once.
		s.WakePool(r.pool)
	}
	return l
}

// Condition is the result of checking one condition of a checkout (rule K7).
type Condition struct {
	Name string
	// Checked is false if the condition was skipped because an earlier one failed.
	Checked bool
	// Refusal is nil if the condition holds.
	Refusal *fsmpb.Refusal
}

// ExplainCheckout implements View.Explain. It changes the state, which must be a fork.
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
	r := &Request{Tables: s.Tables, Ask: ask, token: s.TokenWithLimits(actor)}
	list := make([]Condition, len(conditions))
	checkable := true
	for i, c := range conditions {
		list[i] = Condition{Name: c.name, Checked: checkable}
		if !checkable {
			continue
		}
		r.cost = 0
		list[i].Refusal = r.restateInUnits(c.check(r))
		checkable = list[i].Refusal == nil || !c.blocksRest
	}
	return list
}
