package seats

import (
	"bytes"
	"cmp"
	"iter"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Ticket is a checkout that waits for seats or has an offer (rules Q1 to Q5). It is immutable.
type Ticket struct {
	ID             uint64
	Ask            *fsmpb.Checkout
	SinceMs        int64
	TurnMs         int64 // see turn
	EndsMs         int64 // when the ticket is dropped or its offer ends, on the lease clock
	Offered        bool
	Held           SeatCount     // the seats that are kept for the offer
	ResourceNumber uint32        // the shared resource that is kept for it, or 0 if any will do (rule V6)
	PoolID         uint64        // its home pool, even if it also waits in others
	apiToken       uint64        // as in Lease
	choice         *ticketChoice // set if the request named no pool (rule Q7)
	store.Hashed
}

// queueRefusal returns why a claim can't get a ticket, or nil: the pool, the user, the API token and a hosted customer
// each have a limit (rules Q1, Q5). The ticket would take the place of expired, which is normally nil.
func (c *Claim) queueRefusal(expired *Ticket) *fsmpb.Refusal {
	t := c.tables
	waiting := t.UseOf(c.pool).Waiting
	if expired.IsWaiting() {
		waiting--
	}
	if waiting >= uint64(c.pool.QueueLimit) {
		return c.queueFullRefusal(waiting, uint64(c.pool.QueueLimit))
	}
	if limit := int(c.pool.QueueLimitEach); limit != 0 {
		own := lists.Where(t.ticketsOfUser(c.pool, c.Ask.User), t.ticketAlive)
		if len(lists.UpTo(limit, own)) == limit {
			return refusals.New(refusals.UserQueueFull,
				"user", c.Ask.User, "pool", c.pool.Name, "tickets", int64(limit), "limit", int64(limit))
		}
	}
	if c.token != nil {
		held, _ := t.tokenTickets.Get(c.token.ID)
		replaces := expired != nil && expired.apiToken == c.token.ID
		if refusal := c.token.CheckLimit("tickets", held, replaces, c.token.MaxTickets); refusal != nil {
			return refusal
		}
	}
	// Whoever asks, a customer's quota gives the denial of a full queue, so that jobs try again and reports count it.
	customer := c.contract.Customer()
	if t.WaitingTickets.Keys.Len() < contracts.MaxCustomerTickets || !t.QuotasApplyTo(customer, roles.Scope{}) {
		return nil
	}
	waiting = lists.Sum(t.CustomerPools(customer), func(p *Pool) uint64 { return t.UseOf(p).Waiting })
	if waiting < contracts.MaxCustomerTickets {
		return nil
	}
	return addFacts(c.queueFullRefusal(waiting, contracts.MaxCustomerTickets), "of", "customer")
}

func (c *Claim) queueFullRefusal(tickets, limit uint64) *fsmpb.Refusal {
	total := c.tables.UseOf(c.pool)
	return refusals.New(refusals.QueueFull, "pool", c.pool.Name, "product", c.product.Name, "ahead", tickets,
		"limit", limit, "asked", c.Ask.Count, "used", total.Used, "offered", total.Offered)
}

// enqueue creates a ticket for a claim that has no queueRefusal.
func (s *State) enqueue(c *Claim, expired *Ticket) fsmpb.Result {
	ahead := s.UseOf(c.pool).Waiting
	s.Counters.LastTicket++
	ticket := &Ticket{
		ID: s.Counters.LastTicket, PoolID: c.pool.ID, Ask: c.Ask, apiToken: c.token.IDOrZero(),
		SinceMs: s.Now.WallMs, TurnMs: s.turnMsOf(c.Ask), EndsMs: s.newTicketEndMs(c.pool),
	}
	if expired != nil {
		s.removeTicket(c.pool, expired, CauseRanOut)
	}
	s.setTicket(c.pool, nil, ticket)
	if c.Ask.HeadStart > 0 {
		s.markInvitationsStale(c.pool, c.Ask) // the ticket may be ahead of one that is invited to the same holding
	} else if expired == nil {
		return &fsmpb.Outcome_Ticket{Ticket: s.ticketStatusAt(c.pool, ticket, ahead)} // it is last in the queue
	}
	s.WakePool(c.pool)
	return s.ticketResult(ticket)
}

// makeOffer keeps seats of a pool for a waiting ticket, or invites it. The ticket leaves all other queues.
func (s *State) makeOffer(p *Pool, ticket *Ticket, placed placement) *Ticket {
	s.makeMoves(placed.moves)
	if ticket.choice != nil {
		ticket = s.requeue(ticket, ticket.choice.scope, []uint64{p.ID}, 0)
	}
	next := store.Edit(ticket)
	next.Offered = true
	next.Held = placed.seats
	next.ResourceNumber = p.findResource(ticket.Ask.Seat).GetNumber()
	next.EndsMs = s.Now.LeaseMs() + int64(p.OfferTtl)*1000
	s.setTicket(p, ticket, next)
	if !next.IsInvited() {
		old := s.paceOf(p.ID)
		mean := s.Now.LeaseMs() - old.SinceMs
		if old.Offers > 0 {
			mean = old.MeanMs + (mean-old.MeanMs)/paceWeight
		}
		s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: mean, Offers: old.Offers + 1})
	}
	s.OfferWaits = append(s.OfferWaits, max(0, s.Now.WallMs-ticket.SinceMs))
	return next
}

func (s *State) newTicketEndMs(p *Pool) int64 { return s.Now.LeaseMs() + int64(p.TicketTtl)*1000 }

// KeepTicket extends a waiting ticket (rule Q3). It does not extend an offer.
func (s *State) KeepTicket(cmd *fsmpb.KeepTicket) (fsmpb.Result, *fsmpb.Refusal) {
	ticket, p, refusal := s.ticketOfHolder(cmd.Ticket, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if !ticket.Offered {
		// Only the expiry changes, so setTicket's counting and recording are not needed.
		next := store.Edit(ticket)
		next.EndsMs = s.newTicketEndMs(p)
		s.TicketTable.Set(&s.Checksum, ticket.ID, next)
		s.reindexTicket(p, ticket, next)
	}
	return s.ticketResult(ticket), nil
}

// ClaimOffer turns an offer into a lease (rule Q2).
func (s *State) ClaimOffer(cmd *fsmpb.ClaimOffer) (fsmpb.Result, *fsmpb.Refusal) {
	ticket, p, refusal := s.ticketOfHolder(cmd.Ticket, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if !ticket.Offered {
		return nil, refusals.New(refusals.NotOffered, "ticket", ticket.ID, "ahead", s.TicketStatus(ticket).Ahead)
	}
	if ticket.choice != nil && !ticket.IsInvited() {
		ticket, p = s.switchToOpenHolding(ticket, p)
	}
	d := s.decideOffer(p, ticket) // the pool may have changed since the offer
	if refusal = d.Refusal(); refusal != nil {
		s.noteDenial(p, ticket.Ask, refusal, s.Now.WallMs)
		s.recordRequest(ticket.Ask)
		return nil, refusal
	}
	if ticket.IsInvited() && d.joins == nil {
		return nil, refusals.New(refusals.NotOffered, "ticket", ticket.ID, "ahead", uint64(0))
	}
	s.removeTicket(p, ticket, causeClaimed)
	d.seats = ticket.Held
	l := s.createLease(d)
	if d.joins != nil {
		s.WakePool(p) // the offered seats are free again
	}
	return d.grantResult(l), nil
}

func (s *State) decideOffer(p *Pool, ticket *Ticket) *Decision {
	return s.Decide(Request{Ask: ticket.AskIn(p), Ticket: ticket, purpose: forOffer, token: s.TokenWithLimits(s.Actor)})
}

// LeaveQueue gives up a ticket or declines its offer (rule Q2). It also succeeds if the ticket is already gone.
func (s *State) LeaveQueue(cmd *fsmpb.LeaveQueue) (fsmpb.Result, *fsmpb.Refusal) {
	gone := &fsmpb.TicketStatus{Ticket: &fsmpb.TicketRecord{Id: cmd.Ticket}, Gone: true}
	ticket, p, refusal := s.ticketOfHolder(cmd.Ticket, cmd.Holder)
	if refusal == nil {
		s.DropTicket(p, ticket, CauseReturned)
		s.rememberCancellation(ticket)
		gone.Ticket = publicTicket(ticket)
	} else if refusals.Code(refusal.Code) != refusals.TicketGone {
		return nil, refusal
	}
	return &fsmpb.Outcome_Ticket{Ticket: gone}, nil
}

// DropTicket is removeTicket for a ticket that leaves without a lease. Its invitation can go to another ticket.
func (s *State) DropTicket(p *Pool, ticket *Ticket, cause fsmpb.SeatCause) {
	s.removeTicket(p, ticket, cause)
	if ticket.IsInvited() {
		s.markInvitationsStale(p, ticket.Ask)
	}
	s.WakePool(p)
}

// IsWaiting reports whether the ticket is still waiting for an offer. It returns false for nil.
func (t *Ticket) IsWaiting() bool { return t != nil && !t.Offered }

func (t *Ticket) useDelta() useDelta {
	if !t.Offered {
		return useDelta{waiting: 1}
	}
	return occupant{held: t.Held, offer: t}.useDelta()
}

// setTicket stores next in place of old, which may be nil. It updates the indexes and seat counts.
func (s *State) setTicket(p *Pool, old, next *Ticket) {
	delta := next.useDelta()
	if old != nil {
		delta = delta.plus(old.useDelta().negative())
	}
	s.markTicket(next)
	s.TicketTable.Set(&s.Checksum, next.ID, next)
	s.reindexTicket(p, old, next)
	if delta.waiting > 0 && s.UseOf(p).Waiting == 0 {
		s.startTimingQueue(p)
	}
	s.changeUse(p, next.Ask.Product, delta)
	switch {
	case s.Recorder.Outcome == nil:
	case old == nil:
		*s.Recorder.add() = fsmpb.SeatChange{Event: TicketBegan, Lacks: s.Recorder.queueReason}
	case next.Offered && !old.Offered:
		s.recordTicket(OfferMade, NoCause, next, delta.used)
	case old.Offered && !next.Offered:
		s.recordTicket(OfferWithdrawn, NoCause, next, delta.used)
	}
}

// RedateTicket stores a ticket with another SinceMs, on which its class may depend.
func (s *State) RedateTicket(next *Ticket) { s.replaceTicket(next, next) }

// replaceTicket stores a ticket whose index entries may all differ, but which has the same pools and seats.
func (s *State) replaceTicket(old, next *Ticket) {
	p := s.PoolByID(next.PoolID)
	s.reindexTicket(p, old, nil)
	s.TicketTable.Set(&s.Checksum, next.ID, next)
	s.reindexTicket(p, nil, next)
}

func (s *State) removeTicket(p *Pool, ticket *Ticket, cause fsmpb.SeatCause) {
	if ticket.choice != nil {
		p = s.PoolByID(ticket.PoolID) // the caller may have passed any of the pools in which the ticket waits
	}
	s.markTicket(ticket)
	s.TicketTable.Delete(&s.Checksum, ticket.ID)
	s.reindexTicket(p, ticket, nil)
	s.changeUse(p, ticket.Ask.Product, ticket.useDelta().negative())
	s.recordTicket(TicketEnded, cause, ticket, -ticket.useDelta().used)
	s.recheckEndingPool(p)
	if ticket.choice != nil {
		s.markLeftQueues(ticket, ticket.choice.otherPoolIDs)
	}
}

// ticketExpired reports whether a ticket has expired, even if no Expire command has removed it yet (rule Q3). It then
// gets no offer, and can't be kept alive.
func (t *Tables) ticketExpired(x *Ticket) bool { return t.Now.LeaseMs() >= x.EndsMs }

func (t *Tables) ticketAlive(x *Ticket) bool { return x != nil && !t.ticketExpired(x) }

func (s *State) ticketResult(t *Ticket) fsmpb.Result {
	stored, _ := s.TicketTable.Get(t.ID) // it may have received an offer in the meantime
	return &fsmpb.Outcome_Ticket{Ticket: s.TicketStatus(cmp.Or(stored, t))}
}

func (t *Ticket) deadline() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: t.EndsMs, TaggedID: t.ID<<1 | 1} // the lowest bit is 0 for a lease
}

// Message returns the ticket's record for snapshots and the checksum. The record is stored in e.
func (t *Ticket) Message(e *store.Encoder) (store.RecordKind, store.Message) {
	return store.KindTicket, t.record(&e.TicketRecord)
}

// Proto returns the ticket as a new record, which shares the ticket's request.
func (t *Ticket) Proto() *fsmpb.TicketRecord { return t.record(new(fsmpb.TicketRecord)) }

func (t *Ticket) record(into *fsmpb.TicketRecord) *fsmpb.TicketRecord {
	*into = fsmpb.TicketRecord{
		Id:          t.ID,
		Ask:         t.Ask,
		SinceMs:     t.SinceMs,
		TurnMs:      t.TurnMs,
		EndsMs:      t.EndsMs,
		Offered:     t.Offered,
		Reserved:    t.Held.reserved,
		Reservation: t.Held.reservation,
		Charge:      t.Held.Charge,
		ApiToken:    t.apiToken,
		Joins:       t.IsInvited(),
		SeatNumber:  t.ResourceNumber,
	}
	if c := t.choice; c != nil {
		into.Choice = c.scope
		into.OtherPools = c.otherPoolIDs
		into.WakeMs = c.nextContractStartMs
	}
	return into
}

func ticketFromProto(r *fsmpb.TicketRecord, p *Pool) *Ticket {
	ticket := &Ticket{
		ID: r.Id, PoolID: p.ID, Ask: r.Ask, apiToken: r.ApiToken,
		SinceMs: r.SinceMs, TurnMs: r.TurnMs, EndsMs: r.EndsMs, Offered: r.Offered, ResourceNumber: r.SeatNumber,
	}
	if r.Choice != nil {
		ticket.choice = &ticketChoice{scope: r.Choice, otherPoolIDs: r.OtherPools, nextContractStartMs: r.WakeMs}
	}
	if ticket.Offered && !r.Joins { // an offer to join a seat that is already in use holds no seats
		ticket.Held = newSeatCount(r.GetAsk().GetCount(), r.Reserved, r.Reservation, r.Charge)
	}
	return ticket
}

// withdrawOffers returns a pool's offers to their places in the queue, and deletes the expired ones (rule P6).
func (s *State) withdrawOffers(p *Pool, changed *fsmpb.PoolChanged) {
	for _, ticket := range s.PoolTickets(p, math.MaxInt) {
		switch {
		case !ticket.Offered:
		case s.ticketExpired(ticket):
			s.removeTicket(p, ticket, CauseRanOut)
			countAndListID(&changed.Tickets, &changed.TicketsTotal, ticket.ID)
		default:
			s.returnToQueues(p, ticket)
		}
	}
}

// withdrawDisallowedOffers withdraws what its contracts would no longer grant. Another may serve the ticket (rule U1).
func (s *State) withdrawDisallowedOffers(p *Pool) {
	if len(p.MoreContracts) == 0 || !s.HasRule(rules.SeatsMoveAsRequests) {
		return
	}
	for _, ticket := range s.PoolTickets(p, math.MaxInt) {
		if ticket.Held.Count > 0 && !s.ticketExpired(ticket) && !s.chargeAllows(p, ticket.Held, ticket.Ask) {
			s.returnToQueues(p, ticket)
		}
	}
}

// returnToQueues withdraws an offer. Its ticket waits again in its place, in all the queues that could serve it.
func (s *State) returnToQueues(p *Pool, ticket *Ticket) {
	ticket = s.withdrawOffer(p, ticket)
	if ticket.choice != nil {
		s.UpdateTicketQueues(ticket)
	}
}

// withdrawInvitation is returnToQueues for an invitation to share a seat. The pool may have changed since the ticket
// last needed a seat of its own, and a ticket that can never get one would block the queue.
func (s *State) withdrawInvitation(p *Pool, ticket *Ticket) {
	waiting := store.Edit(ticket)
	waiting.Offered = false
	if s.HasRule(rules.UninvitedTicketsAreChecked) && s.ticketRefusal(p, waiting) != nil {
		s.rejectTicket(p, ticket, causeImpossible)
		return
	}
	s.returnToQueues(p, ticket)
}

func (s *State) withdrawOffer(p *Pool, ticket *Ticket) *Ticket {
	next := store.Edit(ticket)
	next.Offered = false
	next.Held = SeatCount{}
	next.ResourceNumber = 0
	next.EndsMs = s.newTicketEndMs(p)
	s.setTicket(p, ticket, next)
	return next
}

// TicketStatus returns a ticket's status, with its position in the queue in which it is furthest ahead. An active pool
// goes before an inactive one.
func (t *Tables) TicketStatus(x *Ticket) *fsmpb.TicketStatus {
	p := t.PoolByID(x.PoolID)
	ahead := t.aheadIn(p, x)
	for _, id := range x.PoolIDs()[1:] {
		other := t.PoolByID(id)
		if n := t.aheadIn(other, x); other.Active && (n < ahead || !p.Active) {
			p, ahead = other, n
		}
	}
	return t.ticketStatusAt(p, x, ahead)
}

func (t *Tables) statusWithoutPosition(ticket *Ticket) *fsmpb.TicketStatus {
	p := t.PoolByID(ticket.PoolID)
	endsMs := min(ticket.EndsMs+t.Now.PauseMs, p.endsMs(t.LastContract(p)))
	return &fsmpb.TicketStatus{Ticket: publicTicket(ticket), EndsMs: endsMs, Units: t.unitsOf(p, ticket)}
}

func (t *Tables) ticketStatusAt(queuePool *Pool, ticket *Ticket, ahead uint64) *fsmpb.TicketStatus {
	p := t.PoolByID(ticket.PoolID)
	status := t.statusWithoutPosition(ticket)
	status.Ahead = ahead
	if !ticket.Offered {
		if pace := t.paceOf(queuePool.ID); pace.Offers > 0 {
			intervalMs := max(pace.MeanMs, t.Now.LeaseMs()-pace.SinceMs, 1) // the current one may be longer already
			status.WaitMs = int64(ahead+1) * intervalMs                     //nolint:gosec // G115: it is far below 2^63
		}
		status.OutOfService = t.awaitedRepair(queuePool, ticket).GetOutOfService()
		status.MovedToFront = ticket.WasMovedToFront()
	}

	if t.HasRule(rules.TicketsStandAlone) {
		status.TicketTtl = p.TicketTtl
		status.TtlDefault = p.TtlDefault
		if !ticket.Offered {
			status.ProductPosition = ticket.aheadUnder(t.ticketProducts, queuePool, ticket.productHash()) + 1
		}
	}
	return status
}

// FindTicket finds a ticket that has not expired. A missing ticket with an issued id is reported as gone.
func (t *Tables) FindTicket(id uint64) (*Ticket, *fsmpb.Refusal) {
	ticket, ok := t.TicketTable.Get(id)
	if ok && !t.ticketExpired(ticket) {
		return ticket, nil
	}

	switch _, cancelled := t.CancellationTable.Get(id); {
	case cancelled:
		return nil, refusals.New(refusals.TicketGone, "ticket", id, "cause", "cancelled")
	case !ok && id != 0 && id <= t.Meta.LostLeases.GetLastTicket(): // rule K14
		return nil, refusals.New(refusals.TicketGone, "ticket", id, "cause", "forgotten")
	case id != 0 && id <= t.Counters.LastTicket:
		return nil, refusals.New(refusals.TicketGone, "ticket", id)
	}
	return nil, refusals.New(refusals.TicketNotFound, "ticket", id)
}

func (t *Tables) ticketOfHolder(id uint64, holder []byte) (*Ticket, *Pool, *fsmpb.Refusal) {
	if err := checkHandleHash(holder); err != nil {
		return nil, nil, refusals.BadInput(err)
	}
	ticket, refusal := t.FindTicket(id)
	if refusal != nil {
		return nil, nil, refusal
	}
	if !bytes.Equal(ticket.Ask.Holder, holder) {
		return nil, nil, refusals.New(refusals.NotTicketHolder, "ticket", id)
	}
	return ticket, t.PoolByID(ticket.PoolID), nil
}

func (t *Tables) ticketsOfUser(p *Pool, user string) iter.Seq[*Ticket] {
	samePerson := func(x *Ticket) bool { return t.personIn(p, x.Ask.User) == t.personIn(p, user) }
	from := userTicketKey{loginHash: loginHash(user), pool: p.ID}
	idWhileInRange := func(k userTicketKey) (uint64, bool) {
		return k.id, k.loginHash == from.loginHash && k.pool == p.ID
	}
	return lists.Where(store.RowsBy(t.TicketTable, t.ticketUsers, from, idWhileInRange), samePerson)
}

// poolsWithTicketsOf returns the names of the pools in which a user's login has tickets.
func (t *Tables) poolsWithTicketsOf(user string) (names []string) {
	login := loginHash(user)
	key, ok := store.FirstFrom(t.ticketUsers, userTicketKey{loginHash: login})
	for ok && key.loginHash == login {
		names = append(names, t.PoolByID(key.pool).Name)
		key, ok = store.FirstFrom(t.ticketUsers, userTicketKey{loginHash: login, pool: key.pool + 1})
	}
	return names
}

// ticketsUnder yields in queue order a pool's tickets under the hash of a name. The caller must compare the name.
func (t *Tables) ticketsUnder(index store.Index[ticketKey], p *Pool, nameHash uint64) iter.Seq[*Ticket] {
	idWhileInRange := func(k ticketKey) (uint64, bool) { return k.id, k.pool == p.ID && k.nameHash == nameHash }
	return store.RowsBy(t.TicketTable, index, ticketKey{pool: p.ID, nameHash: nameHash}, idWhileInRange)
}

// PoolTickets returns up to limit tickets of a pool in id order, including offers and expired tickets.
func (t *Tables) PoolTickets(p *Pool, limit int) []*Ticket {
	return lists.UpTo(limit, rowsIn(t.TicketTable, t.TicketsByPool, PoolKey{Pool: p.ID}))
}

// HasTickets reports whether a pool has any ticket, including offers and expired tickets.
func (t *Tables) HasTickets(p *Pool) bool { return len(t.PoolTickets(p, 1)) > 0 }

// Ticket looks up a ticket by its id. It returns a refusal if the ticket is gone or never existed.
func (t *Tables) Ticket(id uint64) (*fsmpb.TicketStatus, *fsmpb.Refusal) {
	ticket, refusal := t.FindTicket(id)
	if refusal != nil {
		return nil, refusal
	}
	return t.TicketStatus(ticket), nil
}

// Tickets returns up to limit tickets after an id, in id order, each as it stands in this pool.
func (t *Tables) Tickets(pool string, after uint64, limit int) []*fsmpb.TicketStatus {
	p, ok := t.PoolTable.Get(pool)
	if !ok {
		return nil
	}
	tickets := rowsIn(t.TicketTable, t.TicketsByPool, PoolKey{Pool: p.ID, ID: after + 1})
	return t.statusesIn(p, lists.UpTo(limit, tickets))
}

func (t *Tables) statusesIn(p *Pool, tickets []*Ticket) []*fsmpb.TicketStatus {
	return lists.Map(tickets, func(ticket *Ticket) *fsmpb.TicketStatus {
		status := t.ticketStatusAt(p, ticket, t.aheadIn(p, ticket))
		status.Ticket.Ask.Pool = p.Name
		return status
	})
}

func (t *Tables) aheadIn(p *Pool, ticket *Ticket) uint64 {
	if ticket.Offered {
		return 0
	}
	return ticket.aheadUnder(t.WaitingTickets, p, 0)
}

// aheadUnder counts a pool's earlier tickets under one hash of an index.
func (t *Ticket) aheadUnder(index store.Index[ticketKey], p *Pool, hash uint64) uint64 {
	return store.CountBetween(index, ticketKey{pool: p.ID, nameHash: hash}, ticketKey{p.ID, hash, t.turn()})
}

func (t *Ticket) productHash() uint64 { return store.Hash64(t.Ask.Product) }

// Prospect says how soon a waiting ticket could get an offer, in any of its pools. No decision depends on it.
type Prospect struct {
	// Ahead counts the earlier tickets for the same product, and Rivals estimates how many of them it can't pass.
	Ahead, Rivals uint64
	// OfferTTL is the shortest time that its holder would have to claim the offer, in seconds.
	OfferTTL uint32
}

// ProspectOf returns the prospect of a waiting ticket.
func (t *Tables) ProspectOf(ticket *Ticket) Prospect {
	best := Prospect{math.MaxUint64, math.MaxUint64, math.MaxUint32}
	for _, id := range ticket.PoolIDs() {
		p := t.PoolByID(id)
		best.Ahead = min(best.Ahead, ticket.aheadUnder(t.ticketProducts, p, ticket.productHash()))
		best.Rivals = min(best.Rivals, t.rivalsIn(p, ticket))
		best.OfferTTL = min(best.OfferTTL, p.OfferTtl)
	}
	return best
}

// rivalsIn counts the earlier tickets in a ticket's lane. Where a ticket can pass those of other users or hosts, only
// those of its own user or host count.
func (t *Tables) rivalsIn(p *Pool, ticket *Ticket) uint64 {
	own := t.waiterKeyOf(p, ticket)
	first := own
	first.turn = turn{}
	inLane := store.CountBetween(t.waiters, first, own)
	if len(p.Limits) == 0 && p.PassFor == 0 && p.Linger == 0 {
		return inLane
	}

	ofUser := ticket.aheadUnder(t.ticketPlaces, p, placesOf(ticket.Ask)[0])
	counters := t.RequesterOf(p, ticket.Ask).LimitCounters(ticket.Ask.Product)
	if len(counters) == 0 {
		return min(inLane, ofUser)
	}

	var atLimit uint64
	for _, counter := range counters {
		if counter.Each == EachMachine {
			onHost := placeOf(ticket.Ask.Product, "", machineOf(ticket.Ask), ticket.Ask.Count)
			atLimit = max(atLimit, ticket.aheadUnder(t.ticketPlaces, p, onHost))
		} else {
			atLimit = max(atLimit, ofUser)
		}
	}
	return min(inLane, atLimit)
}

func publicTicket(ticket *Ticket) *fsmpb.TicketRecord {
	record := ticket.Proto()
	record.Ask = PublicAsk(ticket.Ask)
	record.TurnMs = 0
	if isSet(record.Reservation) {
		record.Reservation = ""
	}
	if ticket.choice != nil {
		record.Choice = new(fsmpb.Choice) // shows only that the request named no pool
		record.OtherPools = nil
		record.WakeMs = 0
	}
	return record
}

func (t *Tables) unitsOf(p *Pool, ticket *Ticket) uint64 {
	switch {
	case p.Stock == nil:
		return 0
	case ticket.Offered:
		return ticket.Held.seats() * ticket.Held.Charge.GetCost()
	}
	return ticket.Ask.Count * t.leadContract(p, ticket.Ask).Doc.Terms[ticket.Ask.Product].Cost
}
