package queue

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Ticket is a checkout that waits for seats or has an offer (rules Q1 to Q5). It is immutable.
type Ticket struct {
	ID        uint64
	Ask       *fsmpb.Checkout
	SinceMs   int64
	TurnMs    int64 // see Turn
	EndsMs    int64 // when the ticket is dropped or its offer ends, on the lease clock
	Offered   bool
	Held      pools.SeatCount   // the seats that are kept for the offer
	Resources pools.ResourceSet // which shared resources those are (rule V10)
	PoolID    uint64            // its home pool, even if it also waits in others
	APIToken  uint64            // as in Lease
	Choice    *Choice           // set if the request named no pool (rule Q7)
	store.Hashed
}

// NewTicketEndMs returns when a ticket expires if it begins or is kept alive now.
func (t *Tables) NewTicketEndMs(p *pools.Pool) int64 {
	return t.Now.LeaseMs() + int64(p.TicketTtl)*1000
}

// IsWaiting reports whether the ticket is still waiting for an offer. It returns false for nil.
func (t *Ticket) IsWaiting() bool { return t != nil && !t.Offered }

// UseDelta returns what the ticket adds to its pool's counts. The ticket may be nil.
func (t *Ticket) UseDelta() pools.UseDelta {
	switch {
	case t == nil:
		return pools.UseDelta{}
	case !t.Offered:
		return pools.UseDelta{Waiting: 1}
	}
	return t.Held.OfferedDelta()
}

// TicketExpired reports whether a ticket has expired, even if no Expire command has removed it yet (rule Q3). It then
// gets no offer, and can't be kept alive.
func (t *Tables) TicketExpired(x *Ticket) bool { return t.Now.LeaseMs() >= x.EndsMs }

// TicketAlive reports whether a ticket exists and has not expired.
func (t *Tables) TicketAlive(x *Ticket) bool { return x != nil && !t.TicketExpired(x) }

// TicketResult returns a ticket's present status as a command's result.
func (t *Tables) TicketResult(x *Ticket) fsmpb.Result {
	stored := t.ticketTable.Row(x.ID) // it may have received an offer in the meantime
	return &fsmpb.Outcome_Ticket{Ticket: t.TicketStatus(cmp.Or(stored, x))}
}

func (t *Ticket) deadline() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: t.EndsMs, TaggedID: t.ID<<1 | 1} // the lowest bit is 0 for a lease
}

// NextEnd returns the first end of a lease or a ticket on the lease clock.
func (t *Tables) NextEnd() (_ base.LeaseDeadline, found bool) {
	lease, hasLease := t.NextLeaseEnd()
	if ticket, ok := t.ticketDue.Keys.Min(); ok && (!hasLease || ticket.Less(lease)) {
		return ticket, true
	}
	return lease, hasLease
}

// Message returns the ticket's record for snapshots and the checksum. The record is stored in e.
func (t *Ticket) Message(e *store.Encoder) store.Message { return t.record(&e.TicketRecord) }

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
		Reserved:    t.Held.Reserved,
		Reservation: t.Held.Reservation,
		Charge:      t.Held.Charge,
		ApiToken:    t.APIToken,
		Joins:       t.IsInvited(),
	}
	if t.Resources.Len() == 1 {
		into.SeatNumber = lists.First(t.Resources.Numbers)
	} else if len(t.Resources) > 0 {
		into.SeatNumbers = slices.Collect(t.Resources.Numbers)
	}
	if c := t.Choice; c != nil {
		into.Choice = c.Scope
		into.OtherPools = c.OtherPoolIDs
		into.WakeMs = c.NextContractStartMs
	}
	return into
}

func ticketFromProto(r *fsmpb.TicketRecord, p *pools.Pool) *Ticket {
	ticket := &Ticket{
		ID: r.Id, PoolID: p.ID, Ask: r.Ask, APIToken: r.ApiToken,
		SinceMs: r.SinceMs, TurnMs: r.TurnMs, EndsMs: r.EndsMs, Offered: r.Offered,
		Resources: pools.SetOf(r.SeatNumbers...),
	}
	if r.SeatNumber != 0 {
		ticket.Resources = pools.SetOf(r.SeatNumber)
	}
	if r.Choice != nil {
		ticket.Choice = &Choice{Scope: r.Choice, OtherPoolIDs: r.OtherPools, NextContractStartMs: r.WakeMs}
	}
	if ticket.Offered && !r.Joins { // an offer to join a seat that is already in use holds no seats
		ticket.Held = pools.NewSeatCount(r.GetAsk().GetCount(), r.Reserved, r.Reservation, r.Charge)
	}
	return ticket
}

// TicketStatus returns a ticket's status, with its position in the queue in which it is furthest ahead. An active pool
// goes before an inactive one.
func (t *Tables) TicketStatus(x *Ticket) *fsmpb.TicketStatus {
	p := t.PoolByID(x.PoolID)
	ahead := t.AheadIn(p, x)
	for _, id := range x.PoolIDs()[1:] {
		other := t.PoolByID(id)
		if n := t.AheadIn(other, x); other.Active && (n < ahead || !p.Active) {
			p, ahead = other, n
		}
	}
	return t.TicketStatusAt(p, x, ahead)
}

func (t *Tables) statusWithoutPosition(ticket *Ticket) *fsmpb.TicketStatus {
	p := t.PoolByID(ticket.PoolID)
	endsMs := min(ticket.EndsMs+t.Now.PauseMs, p.EndsMs(t.LastContract(p)))
	return &fsmpb.TicketStatus{Ticket: PublicTicket(ticket), EndsMs: endsMs, Units: t.unitsOf(p, ticket)}
}

// TicketStatusAt returns the status of a ticket whose position in a queue is known.
func (t *Tables) TicketStatusAt(queuePool *pools.Pool, ticket *Ticket, ahead uint64) *fsmpb.TicketStatus {
	p := t.PoolByID(ticket.PoolID)
	status := t.statusWithoutPosition(ticket)
	status.Ahead = ahead
	if !ticket.Offered {
		if pace := t.paceOf(queuePool.ID); pace.Offers > 0 {
			intervalMs := max(pace.MeanMs, t.Now.LeaseMs()-pace.SinceMs, 1) // the current one may be longer already
			status.WaitMs = int64(ahead+1) * intervalMs                     //nolint:gosec // G115: it is far below 2^63
		}
		if outage := t.OutageAwaitedBy(queuePool, ticket); outage != nil {
			status.OutOfService, status.OutOfServiceUntilMs = outage.Reason, outage.UntilMs
			if t.HasRule(rules.OutagesArePlanned) {
				status.WaitMs = 0 // the pace of the queue says nothing about the end of an outage
			}
		}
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
	ticket, ok := t.ticketTable.Get(id)
	if ok && !t.TicketExpired(ticket) {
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

// TicketOfHolder is FindTicket, and checks the hash of the handle. It also returns the home pool.
func (t *Tables) TicketOfHolder(id uint64, holder []byte) (*Ticket, *pools.Pool, *fsmpb.Refusal) {
	if err := leases.CheckHandleHash(holder); err != nil {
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

// TicketsOfUser yields a person's tickets in a pool, in queue order.
func (t *Tables) TicketsOfUser(p *pools.Pool, user string) iter.Seq[*Ticket] {
	samePerson := func(x *Ticket) bool { return t.PersonIn(p, x.Ask.User) == t.PersonIn(p, user) }
	from := userTicketKey{loginHash: pools.LoginHash(user), pool: p.ID}
	idWhileInRange := func(k userTicketKey) (uint64, bool) {
		return k.ID, k.loginHash == from.loginHash && k.pool == p.ID
	}
	return lists.Where(store.RowsBy(t.ticketTable, t.ticketUsers, from, idWhileInRange), samePerson)
}

// poolsWithTicketsOf returns the names of the pools in which a user's login has tickets.
func (t *Tables) poolsWithTicketsOf(user string) (names []string) {
	login := pools.LoginHash(user)
	key, ok := store.FirstFrom(t.ticketUsers, userTicketKey{loginHash: login})
	for ok && key.loginHash == login {
		names = append(names, t.PoolByID(key.pool).Name)
		key, ok = store.FirstFrom(t.ticketUsers, userTicketKey{loginHash: login, pool: key.pool + 1})
	}
	return names
}

// ticketsUnder yields in queue order a pool's tickets under the hash of a name. The caller must compare the name.
func (t *Tables) ticketsUnder(index store.Index[ticketKey], p *pools.Pool, nameHash uint64) iter.Seq[*Ticket] {
	idWhileInRange := func(k ticketKey) (uint64, bool) { return k.ID, k.pool == p.ID && k.nameHash == nameHash }
	return store.RowsBy(t.ticketTable, index, ticketKey{pool: p.ID, nameHash: nameHash}, idWhileInRange)
}

// PoolTickets returns up to limit tickets of a pool in id order, including offers and expired tickets.
func (t *Tables) PoolTickets(p *pools.Pool, limit int) []*Ticket {
	return lists.UpTo(limit, leases.RowsIn(t.ticketTable, t.ticketsByPool, leases.PoolKey{Pool: p.ID}))
}

// Offers returns in id order a pool's tickets that have an offer or an invitation, even an expired one.
func (t *Tables) Offers(p *pools.Pool) []*Ticket {
	return slices.Collect(leases.RowsIn(t.ticketTable, t.offers, leases.PoolKey{Pool: p.ID}))
}

// HasTickets reports whether a pool has any ticket, including offers and expired tickets.
func (t *Tables) HasTickets(p *pools.Pool) bool { return len(t.PoolTickets(p, 1)) > 0 }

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
	p, ok := t.PoolTable().Get(pool)
	if !ok {
		return nil
	}
	tickets := leases.RowsIn(t.ticketTable, t.ticketsByPool, leases.PoolKey{Pool: p.ID, ID: after + 1})
	return t.statusesIn(p, lists.UpTo(limit, tickets))
}

func (t *Tables) statusesIn(p *pools.Pool, tickets []*Ticket) []*fsmpb.TicketStatus {
	return lists.Map(tickets, func(ticket *Ticket) *fsmpb.TicketStatus {
		status := t.TicketStatusAt(p, ticket, t.AheadIn(p, ticket))
		status.Ticket.Ask.Pool = p.Name
		return status
	})
}

// AheadIn counts the tickets that wait before one in a pool.
func (t *Tables) AheadIn(p *pools.Pool, ticket *Ticket) uint64 {
	if ticket.Offered {
		return 0
	}
	return ticket.aheadUnder(t.waitingTickets, p, 0)
}

// aheadUnder counts a pool's earlier tickets under one hash of an index.
func (t *Ticket) aheadUnder(index store.Index[ticketKey], p *pools.Pool, hash uint64) uint64 {
	return store.CountBetween(index, ticketKey{pool: p.ID, nameHash: hash}, ticketKey{p.ID, hash, t.Turn()})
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
func (t *Tables) rivalsIn(p *pools.Pool, ticket *Ticket) uint64 {
	own := t.laneKeyOf(p, ticket)
	first := own
	first.Turn = Turn{}
	inLane := store.CountBetween(t.lanes, first, own)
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
		if counter.Each == pools.EachMachine {
			onHost := leases.PlaceOf(ticket.Ask.Product, "", pools.MachineOf(ticket.Ask), ticket.Ask.Count)
			atLimit = max(atLimit, ticket.aheadUnder(t.ticketPlaces, p, onHost))
		} else {
			atLimit = max(atLimit, ofUser)
		}
	}
	return min(inLane, atLimit)
}

// PublicTicket returns a ticket's record without the fields that only the state machine needs.
func PublicTicket(ticket *Ticket) *fsmpb.TicketRecord {
	record := ticket.Proto()
	record.Ask = PublicAsk(ticket.Ask)
	record.TurnMs = 0
	if pools.IsSet(record.Reservation) {
		record.Reservation = ""
	}
	if ticket.Choice != nil {
		record.Choice = new(fsmpb.Choice) // shows only that the request named no pool
		record.OtherPools = nil
		record.WakeMs = 0
	}
	return record
}

func (t *Tables) unitsOf(p *pools.Pool, ticket *Ticket) uint64 {
	switch {
	case p.Stock == nil:
		return 0
	case ticket.Offered:
		return ticket.Held.Seats() * ticket.Held.Charge.GetCost()
	}
	return ticket.Ask.Count * t.LeadContract(p, ticket.Ask).Doc.Terms[ticket.Ask.Product].Cost
}

// WaitingTicketCount returns the number of tickets that wait for an offer. A ticket that waits in several pools has an
// extra queue entry for each further pool, but counts once.
func (t *Tables) WaitingTicketCount() int { return t.waitingTickets.Keys.Len() - t.extraQueueEntries }

// QueueEntryCount returns the length of all queues together.
func (t *Tables) QueueEntryCount() int { return t.waitingTickets.Keys.Len() }

// PublicAsk copies the fields of a request that results may show, without the handle's hash and internal ones.
func PublicAsk(ask *fsmpb.Checkout) *fsmpb.Checkout {
	return &fsmpb.Checkout{
		Pool: ask.Pool, Product: ask.Product, Count: ask.Count, ReleasedMs: ask.ReleasedMs,
		Seat: ask.Seat, Where: ask.Where,
		User: ask.User, Client: ask.Client, Machine: ask.Machine, Groups: ask.Groups,
		Project: ask.Project, CostCentre: ask.CostCentre, Job: ask.Job,
		Ttl: ask.Ttl, Queue: ask.Queue, HeadStart: ask.HeadStart,
		BorrowDays: ask.BorrowDays, Fingerprint: ask.Fingerprint, Portable: ask.Portable,
		Move: ask.Move, MoveFrom: ask.MoveFrom, MayRevoke: ask.MayRevoke, ForAnyLogin: ask.ForAnyLogin,
	}
}

// OutageAwaitedBy returns the outage whose end a ticket waits for, or nil.
func (t *Tables) OutageAwaitedBy(p *pools.Pool, ticket *Ticket) *pools.Outage {
	if len(p.Lookup.OutOfService) == 0 {
		return p.Closure()
	}
	return t.AwaitedOutage(p, ticket.Ask, t.laneKeyOf(p, ticket).Reservation)
}

// TicketFromRecord reads a ticket from a snapshot. All its pools must be loaded already.
func (t *Tables) TicketFromRecord(r *fsmpb.TicketRecord) (*Ticket, error) {
	p, err := t.PoolOfRecord("ticket", r.Id, r.GetAsk().GetPool())
	if err != nil {
		return nil, err
	}
	// Until it is offered a seat, a ticket can also wait in the queues of other pools, whose ids it lists in order.
	for i, id := range r.OtherPools {
		_, exists := t.FindUse(id)
		if !exists || r.Offered || id == p.ID || i > 0 && id <= r.OtherPools[i-1] {
			return nil, store.Damaged(fmt.Errorf("ticket %d can't wait in pool %d", r.Id, id))
		}
	}
	return ticketFromProto(r, p), nil
}
