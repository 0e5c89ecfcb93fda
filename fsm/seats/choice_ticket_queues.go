package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A queued request (a ticket) that named no pool waits in the queue of every pool that could serve it, until one of
// them offers it seats (rule Q7). This file keeps that set of queues up to date as pools and contracts change.
//
// The ticket is stored under one of the pools, its home pool. Ticket.choice lists the others, and its scope says which
// pools the caller may use.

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
			startMs := t.contractStartMs(p, ticket.Ask)
			if nextStartMs == 0 || startMs < nextStartMs {
				nextStartMs = startMs
			}
		}
	}
	return pools, nextStartMs
}

// contractStartMs returns the start of the contract that would serve a request in a pool.
func (t *Tables) contractStartMs(p *Pool, ask *fsmpb.Checkout) int64 {
	return t.leadContract(p, ask).StartMs()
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
			s.markEnteredQueue(id, old.ID)
		}
	}
	s.replaceWaitingTicket(oldHome, old, newHome, next)
	leftQueues := slices.DeleteFunc(oldQueues, next.isQueuedIn)
	s.markLeftQueues(leftQueues)
	if newHome != oldHome {
		s.recordTicketMove(next)
	}
	return next
}

// replaceWaitingTicket replaces old with next in the table, the indexes and the counts of waiting tickets.
func (s *State) replaceWaitingTicket(oldHome *Pool, old *Ticket, newHome *Pool, next *Ticket) {
	s.reindexTicket(oldHome, old, nil)
	s.addUse(oldHome, old.Ask.Product, useDelta{waiting: -1})
	s.TicketTable.Set(&s.Checksum, next.ID, next)
	s.reindexTicket(newHome, nil, next)
	s.addUse(newHome, next.Ask.Product, useDelta{waiting: 1})
}

// markEnteredQueue marks a pool as changed because a ticket is entering its queue, and lists the ticket for
// inviteArrivedTickets. If the queue was empty, it starts measuring how fast the queue moves.
func (s *State) markEnteredQueue(poolID, ticketID uint64) {
	p := s.PoolByID(poolID)
	s.arrivedTickets = append(s.arrivedTickets, PoolKey{Pool: poolID, ID: ticketID})
	lists.AddOnce(&s.changedPools, poolID)
	if s.UseOf(p).Waiting == 0 {
		s.startTimingQueue(p)
	}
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
	// choosers is the index of the tickets that named no pool.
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
		const fromStart, noLimit = 0, math.MaxInt
		for _, ticket := range store.RowsOwned(s.TicketTable, s.choosers, []string{owner}, fromStart, noLimit) {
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
