package seats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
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

// This part creates the lease for a checkout that Request.Decide has approved. Leases that share a seat are the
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
	s.EndLease(r.reusedLease, causeLingerEnded, ByHolder)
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

// A program can demand a proof that its seat comes from its vendor. The proof is a chain of signed documents
// (ProofChain). It includes the binding, with which the vendor ties a contract to this cluster. ProofChain is nil for a
// contract that isn't bound. This file chooses the contract whose proof goes into a response.
//
// Vendors rotate their keys, and sign each new key with an older one. A key "vouches for" the contracts that it has
// signed, and for those of its successors.

// ProvingContract returns the contract whose binding proves the lease, project or ticket of an
// outcome, or "" (rule C6).
func (t *Tables) ProvingContract(o *fsmpb.Outcome) string {
	if ask := o.GetTicket().GetTicket().GetAsk(); ask != nil {
		return t.provingContractOfTicket(ask.Pool)
	}
	lease := o.GetLease().GetLease()
	project := o.GetProject().GetProject()
	if lease != nil && lease.Pool == "" {
		// The outcome of a renewal omits the lease's pool, so read the whole lease from the state.
		status, _ := t.Lease(lease.Id)
		lease = status.GetLease()
	}
	// The outcome has either a lease or a project. Its charge lists the contracts that its seats are charged to.
	pool := cmp.Or(lease.GetPool(), project.GetPool())
	charge := cmp.Or(lease.GetCharge(), project.GetCharge())
	if c := t.provingContractOf(t.findContractsOfCharge(pool, charge)); c != nil {
		return c.Key()
	}
	return ""
}

// provingContractOfTicket returns the contract that proves a ticket in a pool's queue, or "". A ticket grants nothing,
// so any bound contract of the pool will do.
func (t *Tables) provingContractOfTicket(pool string) string {
	p, refusal := t.findPool(pool)
	if refusal != nil {
		return ""
	}
	for _, c := range t.ContractsOfPool(p) {
		if t.ProofChain(c) != nil && !c.HasEnded(t.Now) {
			return c.Key()
		}
	}
	return ""
}

// provingContractOf chooses the contract for the proof of seats that are charged to several contracts, because a
// response has only one proof. A contract qualifies if all the others are bound, and the key that signed it vouches for
// them too. Without this check, one genuine seat would prove any number of seats that the vendor never sold. The
// result is the qualifying contract that ends first, or nil.
func (t *Tables) provingContractOf(list []*contracts.Contract) (chosen *contracts.Contract) {
	for _, c := range list {
		unproven := func(other *contracts.Contract) bool {
			return other != c && (t.ProofChain(other) == nil || !t.keyVouchesFor(c.Signer, other))
		}
		endsFirst := chosen == nil || c.EndsMs() < chosen.EndsMs()
		if endsFirst && !slices.ContainsFunc(list, unproven) {
			chosen = c
		}
	}
	return chosen
}

// keyVouchesFor reports whether a key has signed a contract, or key rotation records lead from it to the key that has.
func (t *Tables) keyVouchesFor(key string, c *contracts.Contract) bool {
	const forOlderProgram = false // older programs follow only one record of the chain
	signedByKey := func(record string) bool { return signed.SignerOf(record) == key }
	return c.Signer == key ||
		slices.ContainsFunc(t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, forOlderProgram), signedByKey)
}

// provesFor reports whether a request needs a proof, and a contract can give one that the program accepts.
func (t *Tables) provesFor(c *contracts.Contract, ask *fsmpb.Checkout) bool {
	if !ask.Proof || t.ProofChain(c) == nil {
		return false
	}
	acceptsAnyKey := len(ask.TrustedKeys) == 0
	vouches := func(key string) bool { return t.keyVouchesFor(key, c) }
	return acceptsAnyKey || slices.ContainsFunc(ask.TrustedKeys, vouches)
}

// knownVendorKeys returns the ids that belong to a known vendor key, without duplicates, and at most
// base.MaxVendorKeys.
func (t *Tables) knownVendorKeys(ids []string) (list []string) {
	for _, id := range ids {
		if _, known := t.VendorOfKey(id); known && len(list) < base.MaxVendorKeys {
			lists.AddOnce(&list, strings.Clone(id))
		}
	}
	return list
}
