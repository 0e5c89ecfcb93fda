package seats

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Checkout decides a request for seats. The result is a lease, a ticket or a denial.
func (s *State) Checkout(o *fsmpb.Outcome, cmd *fsmpb.Checkout) { s.checkout(o, cmd, false) }

func (s *State) checkout(o *fsmpb.Outcome, cmd *fsmpb.Checkout, chosen bool) {
	ask, err := s.receive(cmd)
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	if ask.Choice != nil {
		s.checkoutInAnyPool(o, ask)
		return
	}
	s.FollowMaintenance(s.PoolDefinition(ask.Pool))
	d := s.decideCheckout(Request{Ask: ask, token: s.tokens.TokenWithLimits(s.Actor), chosen: chosen})
	// Reports would count a denial of "as long as possible" as ten years of demand. But they find a replaced lease only
	// in the original command.
	if s.wantsLongestBorrow(ask) && d.pool != nil {
		ask.BorrowDays = d.Ask.BorrowDays
		if ask.Replaces == nil {
			s.recordRequest(ask)
		}
	}
	s.recordOrigin(d.pool, ask)
	if ask.Where != "" && (d.Refusal() == nil || LacksSeats(d.Refusal())) {
		s.queue().NoteSelection(d.pool, ask.Where)
	}
	switch {
	case s.answerWithOwnTicket(o, d, ask):
	case d.Refusal() == nil:
		s.answerWithLease(o, d, ask)
	case d.mayWait():
		s.answerWithTicket(o, d, ask, nil)
	default:
		s.answerWithDenial(o, d, ask, d.Refusal())
	}
}

func (s *State) answerWithLease(o *fsmpb.Outcome, d *Decision, ask *fsmpb.Checkout) {
	s.recordLongRequest(ask, true)
	o.Result = d.grantResult(s.grant(d))
}

// answerWithTicket queues a checkout, or denies it. The ticket takes the place of expired, which is normally nil.
func (s *State) answerWithTicket(o *fsmpb.Outcome, d *Decision, ask *fsmpb.Checkout, expired *queue.Ticket) {
	ask.Replaces = nil // a user who has to wait keeps the lease that they wanted to replace
	if s.HasRule(rules.TicketsSayWhy) {
		s.Recorder.queueReason = d.Refusal().Code
	}
	if refusal := d.queueRefusal(expired); refusal != nil {
		s.answerWithDenial(o, d, ask, refusal)
		return
	}
	o.Result = s.enqueue(d.Claim, expired)
	s.usage().MarkDenialsQueued(d.pool, ask)
}

func (s *State) answerWithDenial(o *fsmpb.Outcome, d *Decision, ask *fsmpb.Checkout, refusal *fsmpb.Refusal) {
	s.recordLongRequest(ask, false)
	// Tell Ann, who is denied a seat on her new laptop, that her old one has a borrow, and whether she could move it.
	// Only a fingerprint tells the machines apart.
	if isScarce(refusal) && d.Ask.Fingerprint != "" {
		if l := d.borrowOn(leases.AnyMachine); l != nil && d.replaced == nil {
			refusals.AddFacts(refusal, "own_lease", l.ID, "own_until", refusals.Time(l.EndsMs))
			if s.HasRule(rules.DenialsSayThatMovesAreSpent) && s.EarlyEndRefusal(l, s.unpaidSeats(l)) != nil {
				refusals.AddFacts(refusal, "own_fixed", uint64(1))
			}
		}
		if l := d.suggestedMove(); l != nil {
			refusals.AddFacts(refusal, "movable", l.ID)
		}
	}
	o.Refusal = refusal
	s.usage().NoteDenial(d.pool, ask, refusal, s.Now.WallMs)
}

// isScarce reports whether a request was denied for lack of seats, or of seats that can be borrowed.
func isScarce(refusal *fsmpb.Refusal) bool {
	return LacksSeats(refusal) || refusals.Code(refusal.GetCode()) == refusals.BorrowLowWater
}

// grant commits a decision without obstacles: it ends the leases that the claim gives up, and creates the new one.
func (s *State) grant(d *Decision) (l *leases.Lease) {
	s.undoReturn(d)
	switch {
	case d.sharers != nil:
		key := d.sharers.Key()
		s.endReplacedLeases(d.Claim) // if that ends a borrow, the holding gets seats again
		s.setSeatsOfHolding(d.pool, s.Holding(key), pools.SeatCount{})
		l = s.createLease(d)
		old := s.Holding(key)
		next := store.Edit(old)
		next.Borrow = l.ID
		s.PutHolding(old, next)
	case d.replaced != nil && d.givesBack != nil:
		s.endReplacedLeases(d.Claim)
		l = s.createLease(d)
	case d.replaced != nil:
		// The new lease may join the holding of the replaced one, so that holding must still be open.
		l = s.createLease(d)
		s.endReplacedLeases(d.Claim)
	case d.givesBack != nil && d.joins == nil:
		s.endReusedLeases(d.Claim)
		l = s.createLease(d)
	default:
		l = s.createLease(d)
	}
	return l
}

func (s *State) createLease(d *Decision) *leases.Lease {
	defer s.wakeAfterGrant(d, d.joins != nil)
	s.makeMoves(d.moves)
	if d.holdingRef.Key != "" && d.joins == nil {
		d.Claim = s.placeSession(d.Claim, d.seats) // it may get seats of its own
	}
	if d.holdingRef.Key != "" {
		return s.addSession(d)
	}
	return s.addLease(d, d.seats)
}

// receive validates a checkout, and returns a normalised copy with the origin of the current command.
func (s *State) receive(cmd *fsmpb.Checkout) (*fsmpb.Checkout, error) {
	ask, err := normaliseCheckout(cmd)
	if err == nil {
		s.pools().AddObservedOrigin(ask)
		tooNew := ask.Where != "" && !s.HasRule(rules.RequestsSelectResources) ||
			!s.HasRule(rules.SelectionsSayMore) && selection.Selection(ask.Where).NeedsRevision11()
		err = plain.ErrorIf(tooNew, "where: the cluster can't select like this until its upgrade is finalised")
	}
	return ask, err
}

func normaliseCheckout(ask *fsmpb.Checkout) (*fsmpb.Checkout, error) {
	if ask == nil {
		return nil, fmt.Errorf("checkout: the value is missing")
	}
	normal := queue.PublicAsk(ask)
	normal.Holder = ask.Holder
	normal.Choice = ask.Choice
	normal.Replaces = ask.Replaces
	normal.User = plain.Lower(ask.User)
	normal.Count = max(ask.Count, 1)
	where, whereErr := selection.Selection(ask.Where).Normalise("where", normal.Count)
	normal.Where = string(where)
	return normal, cmp.Or(
		checkPoolOrChoice(normal),
		whereErr,
		signed.CheckName("product", normal.Product),
		plain.CheckLine("user", normal.User),
		plain.CheckLine("client", normal.Client),
		plain.CheckRange("count", normal.Count, 1, signed.MaxQuantity),
		plain.CheckRange("number of groups", uint64(len(normal.Groups)), 0, roles.MaxRequestGroups),
		plain.CheckRange("number of seat_numbers",
			uint64(len(normal.Replaces.GetSeatNumbers())), 0, pools.MaxListedSeats),
		leases.CheckHandleHash(normal.Holder),
		plain.CheckOptional(plain.CheckLine, "project", normal.Project),
		plain.CheckOptional(plain.CheckLine, "machine", normal.Machine),
		plain.CheckOptional(signed.CheckName, "seat", normal.Seat),
		plain.ErrorIf(normal.Seat != "" && normal.Count > 1,
			"count: it must be 1 if the request names a seat, not %d", normal.Count),
		plain.CheckOptional(plain.CheckLine, "job", normal.Job),
		plain.CheckOptional(CheckCostCentre, "cost_centre", normal.CostCentre),
		plain.CheckEach("groups", normal.Groups, plain.CheckGroup),
		plain.CheckOptional(signed.CheckFingerprint, "fingerprint", ask.Fingerprint),
		plain.CheckOptional(plain.CheckLine, "move_from", ask.MoveFrom),
		plain.ErrorIf(ask.Fingerprint != "" && ask.BorrowDays == 0, "fingerprint: it is only allowed when borrowing"),
		plain.ErrorIf(ask.Fingerprint == "" && (ask.Move || ask.Portable), "fingerprint: move and portable require it"),
		plain.ErrorIf(normal.ReleasedMs < 0 || normal.ReleasedMs > base.MaxDateMs,
			"released: it is not between 1970 and 9900"))
}

// MaxCostCentre is the length of the longest cost centre, in characters.
const MaxCostCentre = 64

// CheckCostCentre accepts 1 to MaxCostCentre characters of text on one line.
func CheckCostCentre(field, text string) error { return signed.CheckText(field, text, MaxCostCentre) }

// receiveForExplaining is receive at nowMs, for a checkout that carries its own origin. s must be a copy of the state.
func (s *State) receiveForExplaining(cmd *fsmpb.Checkout, nowMs int64) (*fsmpb.Checkout, error) {
	s.Now = s.Now.Tick(nowMs, 0)
	s.Command = &fsmpb.Command{
		Ip: cmd.GetIp(), Groups: cmd.GetVouchedGroups(), ActorName: cmd.GetSignIn(),
		Proof: cmd.GetProof(), TrustedKeys: cmd.GetTrustedKeys(),
	}
	return s.receive(cmd)
}

// recordOrigin adds to the outcome the address and groups by which a pool judged a request, for reports to replay.
func (s *State) recordOrigin(p *pools.Pool, ask *fsmpb.Checkout) {
	if p == nil || !p.Lookup.NeedsOrigin || s.Recorder.Outcome == nil {
		return
	}
	requester := s.RequesterOf(p, ask)
	recorded := queue.PublicAsk(ask) // a copy without secrets and without the fields that AddObservedOrigin sets
	recorded.Ip = ask.Ip
	for _, name := range p.Lookup.Groups {
		if requester.InGroup(name) && len(recorded.VouchedGroups) < pools.MaxVouchedGroups {
			recorded.VouchedGroups = append(recorded.VouchedGroups, name)
		}
	}
	// Without an address or groups, the command's body already says everything.
	if recorded.Ip != "" || len(recorded.VouchedGroups) > 0 {
		s.Recorder.Outcome.Ask = recorded
	}
}
