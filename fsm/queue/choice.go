package queue

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// A ticket whose request named no pool waits in the queue of every pool that could serve it, with the same turn in
// each, until one of them offers it seats (rule Q7). It is stored once, under its home pool. The other pools count and
// index it as they do their own tickets.

// Choice says where else a ticket waits. It is immutable.
type Choice struct {
	Scope               *fsmpb.Choice // the pools that the caller may use, of one vendor
	OtherPoolIDs        []uint64      // ascending, without its home pool; empty once the ticket has an offer
	NextContractStartMs int64         // when the start of a contract lets one more pool serve the ticket, or 0
}

// PoolIDs returns the ids of the pools in which a ticket waits, its home pool first.
func (t *Ticket) PoolIDs() []uint64 {
	if t.Choice == nil {
		return []uint64{t.PoolID}
	}
	return append([]uint64{t.PoolID}, t.Choice.OtherPoolIDs...)
}

// IsQueuedIn reports whether a pool is among a ticket's PoolIDs. The ticket must have a choice.
func (t *Ticket) IsQueuedIn(pool uint64) bool {
	_, found := slices.BinarySearch(t.Choice.OtherPoolIDs, pool)
	return found || t.PoolID == pool
}

// AskIn returns a ticket's request as it would be in one of its pools.
func (t *Ticket) AskIn(p *pools.Pool) *fsmpb.Checkout {
	if t.PoolID == p.ID {
		return t.Ask
	}
	ask := store.Clone(t.Ask)
	ask.Pool = p.Name
	return ask
}

func (s *State) indexChoice(d store.Direction, ticket *Ticket) {
	c := ticket.Choice
	if c == nil {
		return
	}
	owner := store.NameKey(c.Scope.GetVendor(), ticket.Ask.Product)
	s.UpdateIndex(&s.choosers, d, store.OwnedID{Owner: owner, ID: ticket.ID})
	if ms := c.NextContractStartMs; ms != 0 {
		s.UpdateIndex(&s.Deadlines, d, base.Deadline{Ms: ms, Kind: base.TicketWakes, ID: ticket.ID})
	}
	s.extraQueueEntries += int(d) * len(c.OtherPoolIDs)
	for _, id := range c.OtherPoolIDs {
		p := s.PoolByID(id)
		s.indexTicketInPool(d, id, ticket)
		s.indexWaiting(d, p, ticket)
		s.pools().AddUse(p, ticket.Ask.Product, pools.UseDelta{Waiting: int64(d)})
	}
}

// AnyTicketHasChoice reports whether any ticket is for a request that named no pool.
func (t *Tables) AnyTicketHasChoice() bool { return t.choosers.Keys.Len() > 0 }

// TicketsWithChoice returns in id order the tickets for a vendor's product whose requests named no pool.
func (t *Tables) TicketsWithChoice(vendor, product string) []*Ticket {
	return store.RowsOwned(t.ticketTable, t.choosers, []string{store.NameKey(vendor, product)}, 0, math.MaxInt)
}
