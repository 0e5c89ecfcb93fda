package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A ticket whose request named no pool waits in the queue of every pool that could serve it, with the same turn in
// each, until one of them offers it seats (rule Q7). It is stored once, under its home pool. The other pools count and
// index it as they do their own tickets.

// ticketChoice holds the extra data of a ticket whose request named no pool. It is immutable.
type ticketChoice struct {
	// scope limits the pools to choose among: to those that the caller may use, and to one vendor.
	scope *fsmpb.Choice
	// otherPoolIDs holds the pools in which the ticket waits besides its home pool, in ascending order. It is empty
	// once the ticket has an offer.
	otherPoolIDs []uint64
	// nextContractStartMs is the wall time at which one more pool can serve the ticket because its contract starts, or
	// 0.
	nextContractStartMs int64
}

// PoolIDs returns the ids of the pools in which a ticket waits, its home pool first.
func (t *Ticket) PoolIDs() []uint64 {
	if t.choice == nil {
		return []uint64{t.PoolID}
	}
	return append([]uint64{t.PoolID}, t.choice.otherPoolIDs...)
}

// isQueuedIn reports whether a pool is among a ticket's PoolIDs. The ticket must have a choice.
func (t *Ticket) isQueuedIn(pool uint64) bool {
	_, found := slices.BinarySearch(t.choice.otherPoolIDs, pool)
	return found || t.PoolID == pool
}

// AskIn returns a ticket's request as it would be in one of its pools.
func (t *Ticket) AskIn(p *Pool) *fsmpb.Checkout {
	if t.PoolID == p.ID {
		return t.Ask
	}
	ask := store.Clone(t.Ask)
	ask.Pool = p.Name
	return ask
}

// vendorProductKey returns the key under which Tables.choosers lists the tickets for a vendor's product.
func vendorProductKey(vendor, product string) string { return vendor + "\x00" + product }

// indexChoice adds a ticket to the queues of its other pools, or removes it from them.
func (t *Tables) indexChoice(d store.Direction, ticket *Ticket) {
	owner := vendorProductKey(ticket.choice.scope.GetVendor(), ticket.Ask.Product)
	store.UpdateIndex(&t.choosers, d, store.OwnedID{Owner: owner, ID: ticket.ID})
	if ticket.choice.nextContractStartMs != 0 {
		deadline := base.Deadline{Ms: ticket.choice.nextContractStartMs, Kind: base.TicketWakes, ID: ticket.ID}
		store.UpdateIndex(&t.Deadlines, d, deadline)
	}
	t.ExtraQueueEntries += int(d) * len(ticket.choice.otherPoolIDs)
	for _, id := range ticket.choice.otherPoolIDs {
		p := t.PoolByID(id)
		t.indexTicketInPool(d, id, ticket)
		t.indexWaiting(d, p, ticket)
		t.addUse(p, ticket.Ask.Product, useDelta{waiting: int64(d)})
	}
}

// shortestQueue returns the pool in which the fewest tickets wait before this one, and their number. An active
// pool goes before an inactive one.
func (t *Tables) shortestQueue(ticket *Ticket) (p *Pool, ahead uint64) {
	p = t.PoolByID(ticket.PoolID)
	ahead = t.aheadIn(p, ticket)
	if ticket.choice == nil {
		return p, ahead
	}
	for _, id := range ticket.choice.otherPoolIDs {
		other := t.PoolByID(id)
		aheadInOther := t.aheadIn(other, ticket)
		if other.Active && (aheadInOther < ahead || !p.Active) {
			p = other
			ahead = aheadInOther
		}
	}
	return p, ahead
}

// inviteArrivedTickets invites each ticket that has just entered a pool's queue, if its holding is in that pool (rule
// H3).
func (s *State) inviteArrivedTickets() {
	for len(s.arrivedTickets) > 0 {
		k := s.arrivedTickets[0]
		s.arrivedTickets = s.arrivedTickets[1:]
		if ticket, _ := s.TicketTable.Get(k.ID); ticket.IsWaiting() && ticket.isQueuedIn(k.Pool) {
			p := s.PoolByID(k.Pool)
			s.updateInvitations(p, ticket.AskIn(p))
		}
	}
}

// switchToOpenHolding turns an offer into an invitation if its holding has opened in another pool
// meanwhile, so that a project or person doesn't take a second seat. It returns the ticket and its current pool.
func (s *State) switchToOpenHolding(ticket *Ticket, from *Pool) (*Ticket, *Pool) {
	joinsHolding := func(p *Pool) bool {
		d := s.decideOffer(p, ticket)
		return d.Refusal() == nil && d.joins != nil
	}
	if s.HoldingTable.Len() == 0 || joinsHolding(from) {
		return ticket, from
	}
	pools := s.candidatePools(ticket.choice.scope, ticket.Ask)
	i := slices.IndexFunc(pools, joinsHolding)
	if i < 0 {
		return ticket, from
	}
	return s.makeOffer(pools[i], s.withdrawOffer(from, ticket), placement{}), pools[i]
}

// waitInAllPools lets a new ticket wait in all pools of a choice. The ticket keeps to the vendor of its first pool,
// even if another vendor later sells a product of the same name.
func (s *State) waitInAllPools(ticket *Ticket, c *fsmpb.Choice) *Ticket {
	vendor := contracts.VendorOf(s.PoolByID(ticket.PoolID).Contract)
	scope := &fsmpb.Choice{Pools: c.Pools, Site: c.Site, Customer: c.Customer, Vendor: &vendor}
	for _, id := range c.VendorKeys {
		// A program sends vendor keys if it needs a proof that its seat comes from that vendor. One of the keys is
		// enough to remember this.
		if owner, known := s.VendorOfKey(id); known && owner == vendor {
			scope.VendorKeys = []string{id}
		}
	}
	pools, nextStartMs := s.queuesFor(ticket, scope)
	return s.requeue(ticket, scope, pools, nextStartMs)
}

// queuesFor returns the pools that could serve a ticket, active or not, in the order in which a checkout tries them. It
// leaves out pools whose contract has not started. nextStartMs is the earliest of those starts, or 0 if there is none.
func (t *Tables) queuesFor(ticket *Ticket, scope *fsmpb.Choice) (pools []uint64, nextStartMs int64) {
	// Check a copy without an offer, because ticketRefusal doesn't check the number of seats for an offer.
	ticket = store.Edit(ticket)
	ticket.Offered = false
	for _, p := range t.candidatePools(scope, ticket.Ask) {
		switch refusal := t.ticketRefusal(p, ticket); {
		case refusal == nil:
			pools = append(pools, p.ID)
		case refusal.Code == string(refusals.ContractPending):
			startMs := t.leadContract(p, ticket.Ask).StartMs()
			if nextStartMs == 0 || startMs < nextStartMs {
				nextStartMs = startMs
			}
		}
	}
	return pools, nextStartMs
}

// UpdateTicketQueues puts a waiting ticket that named no pool into the queues that could serve it now.
func (s *State) UpdateTicketQueues(t *Ticket) {
	pools, nextStartMs := s.queuesFor(t, t.choice.scope)
	s.requeue(t, t.choice.scope, pools, nextStartMs)
}

// requeue makes a ticket wait in exactly the given pools. It keeps its home pool if that is among them, and moves
// to the first one otherwise. If pools is empty, the ticket stays where it is until its pools reject it.
func (s *State) requeue(old *Ticket, scope *fsmpb.Choice, pools []uint64, nextStartMs int64) *Ticket {
	if len(pools) == 0 {
		pools = old.PoolIDs()
	}
	oldQueues := old.PoolIDs()
	next := store.Edit(old)
	oldHome := s.PoolByID(old.PoolID)
	newHome := oldHome
	if !slices.Contains(pools, oldHome.ID) {
		newHome = s.PoolByID(pools[0])
		next.PoolID = newHome.ID
		next.Ask = old.AskIn(newHome)
	}
	isNewHome := func(id uint64) bool { return id == newHome.ID }
	others := slices.DeleteFunc(slices.Sorted(slices.Values(pools)), isNewHome)
	next.choice = &ticketChoice{scope: scope, otherPoolIDs: others, nextContractStartMs: nextStartMs}
	for _, id := range pools {
		if !slices.Contains(oldQueues, id) {
			s.arrivedTickets = append(s.arrivedTickets, PoolKey{Pool: id, ID: old.ID})
			lists.AddOnce(&s.changedPools, id)
			if p := s.PoolByID(id); s.UseOf(p).Waiting == 0 {
				s.startTimingQueue(p)
			}
		}
	}
	s.reindexTicket(oldHome, old, nil)
	s.addUse(oldHome, old.Ask.Product, useDelta{waiting: -1})
	s.TicketTable.Set(&s.Checksum, next.ID, next)
	s.reindexTicket(newHome, nil, next)
	s.addUse(newHome, next.Ask.Product, useDelta{waiting: 1})
	s.markLeftQueues(slices.DeleteFunc(oldQueues, next.isQueuedIn))
	if newHome != oldHome {
		s.recordTicketMove(next)
	}
	return next
}

// markLeftQueues marks the pools that a ticket has left as changed, because it may have held others back there.
func (s *State) markLeftQueues(pools []uint64) {
	for _, id := range pools {
		lists.AddOnce(&s.changedPools, id)
		s.recheckEndingPool(s.PoolByID(id))
	}
}

// rejectTicket takes a ticket out of a pool that can't serve it, and reports whether that ended it. A
// ticket whose request named no pool keeps its place in the others, unless it has let an offer expire.
func (s *State) rejectTicket(p *Pool, ticket *Ticket, cause fsmpb.SeatCause) (ended bool) {
	missedOffer := ticket.Offered && s.ticketExpired(ticket)
	if ticket.choice != nil && !missedOffer {
		pools, nextStartMs := s.queuesFor(ticket, ticket.choice.scope)
		pools = slices.DeleteFunc(pools, func(id uint64) bool { return id == p.ID })
		if len(pools) > 0 {
			if ticket.Offered {
				ticket = s.withdrawOffer(p, ticket)
			}
			s.requeue(ticket, ticket.choice.scope, pools, nextStartMs)
			return false
		}
	}
	s.removeTicket(p, ticket, cause)
	return true
}

// WidenQueues adds the tickets that named no pool to each pool of a contract that has become able to serve them.
// It makes no offers.
func (s *State) WidenQueues(contract string) {
	if s.choosers.Keys.Len() == 0 {
		return
	}
	for _, p := range s.ContractPools(contract) {
		s.widenQueue(p)
	}
}

// widenQueue is like WidenQueues, for one pool.
func (s *State) widenQueue(p *Pool) {
	for _, product := range p.Products {
		owner := vendorProductKey(contracts.VendorOf(p.Contract), product.Name)
		for _, ticket := range store.RowsOwned(s.TicketTable, s.choosers, []string{owner}, 0, math.MaxInt) {
			if s.isMissingFromQueue(p, ticket) {
				s.UpdateTicketQueues(ticket)
			}
		}
	}
}

// isMissingFromQueue reports whether a ticket is not yet in a pool that could serve it, now or from the
// start of its contract.
func (t *Tables) isMissingFromQueue(p *Pool, ticket *Ticket) bool {
	if ticket.Offered || ticket.isQueuedIn(p.ID) || !t.choiceIncludes(ticket.choice.scope, p) {
		return false
	}
	refusal := t.ticketRefusal(p, ticket)
	return refusal == nil || refusal.Code == string(refusals.ContractPending)
}
