package queue

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/store"
)

// Tables holds the tickets, on top of the tables of package leases. Its methods answer queries.
type Tables struct {
	leases.Tables

	TicketTable       store.Table[uint64, *Ticket]
	CancellationTable store.Table[uint64, *cancellation]   // the last tickets that have left the queue on request
	PaceTable         store.Table[uint64, *queuePace]      // the speed of each queue, by pool id
	DemandTable       store.Table[uint64, *resourceDemand] // the recent selections, by pool id

	// The remaining fields are derived from the rows.

	// These have all tickets.
	ticketDue     store.Index[base.LeaseDeadline] // by their ends
	ticketsByPool store.Index[leases.PoolKey]
	ticketUsers   store.Index[userTicketKey]
	choosers      store.Index[store.OwnedID]    // those that named no pool, by vendor and product
	offers        store.Index[leases.PoolKey]   // those that have an offer or an invitation
	invitations   store.Index[ticketKey]        // those that are invited, by each of their places
	tokenTickets  store.Ordered[uint64, uint64] // their number for each API token with limits

	// These have the waiting tickets, once for each pool in which they wait.
	waitingTickets    store.Index[ticketKey]
	extraQueueEntries int                           // how many more entries than tickets waitingTickets has
	ticketProducts    store.Index[ticketKey]        // by productHash
	ticketPlaces      store.Index[ticketKey]        // by each of their places
	ticketSizes       store.Ordered[uint64, uint64] // their number, by ticketSizeKey
	waitingUsers      store.Ordered[string, uint64] // their number, by waitingUserKey
	lanes             store.Index[LaneKey]          // in lanes
	lanesBySize       store.Index[LaneKey]          // likewise, for the pools that let small requests overtake
	limitLists        store.Index[listEntry]        // by their counters, as limit_index.go explains

	// These also depend on leases and holdings.
	tallies       store.Ordered[string, uint64] // the seats and sessions under each limit, as tally.go explains
	holdingPlaces store.Index[holdingPlace]
	awaitedPlaces store.Index[leases.PoolKey] // the places that have both a holding and a waiting ticket
	lingerWaits   store.Index[leases.PoolKey] // the people who have a lingering lease and a ticket in one pool

	cancellationAge store.Index[leases.PoolKey] // each cancellation, with its sequence number as the group
}

// Each visits all tables and indexes, beginning with the embedded ones.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("ticketTable", &t.TicketTable))
	visit(store.PrimaryTable("cancellationTable", &t.CancellationTable))
	visit(store.PrimaryTable("paceTable", &t.PaceTable))
	visit(store.PrimaryTable("demandTable", &t.DemandTable))
	visit(store.DerivedIndex("ticketDue", &t.ticketDue, base.LeaseDeadline.Less))
	visit(store.DerivedIndex("ticketsByPool", &t.ticketsByPool, leases.PoolKey.Less))
	visit(store.DerivedIndex("ticketUsers", &t.ticketUsers, userTicketKey.less))
	visit(store.DerivedIndex("choosers", &t.choosers, store.OwnedID.Less))
	visit(store.DerivedIndex("offers", &t.offers, leases.PoolKey.Less))
	visit(store.DerivedIndex("invitations", &t.invitations, ticketKey.less))
	visit(store.DerivedMap("tokenTickets", &t.tokenTickets))
	visit(store.DerivedIndex("waitingTickets", &t.waitingTickets, ticketKey.less))
	visit(store.DerivedValue("extraQueueEntries", &t.extraQueueEntries))
	visit(store.DerivedIndex("ticketProducts", &t.ticketProducts, ticketKey.less))
	visit(store.DerivedIndex("ticketPlaces", &t.ticketPlaces, ticketKey.less))
	visit(store.DerivedMap("ticketSizes", &t.ticketSizes))
	visit(store.DerivedMap("waitingUsers", &t.waitingUsers))
	visit(store.DerivedIndex("lanes", &t.lanes, LaneKey.less))
	visit(store.DerivedIndex("lanesBySize", &t.lanesBySize, LaneKey.less))
	visit(store.DerivedIndex("limitLists", &t.limitLists, listEntry.less))
	visit(store.DerivedMap("tallies", &t.tallies))
	visit(store.DerivedIndex("holdingPlaces", &t.holdingPlaces, holdingPlace.less))
	visit(store.DerivedIndex("awaitedPlaces", &t.awaitedPlaces, leases.PoolKey.Less))
	visit(store.DerivedIndex("lingerWaits", &t.lingerWaits, leases.PoolKey.Less))
	visit(store.DerivedIndex("cancellationAge", &t.cancellationAge, leases.PoolKey.Less))
}

// State applies commands to the tables.
type State struct {
	*Tables
	*base.Current
}

// QueueState returns the State through which the current command changes t.
func (t *Tables) QueueState(current *base.Current) *State { return &State{t, current} }

// QueueTables returns the part of larger tables that this package has.
func (t *Tables) QueueTables() *Tables { return t }

// ForgetPool deletes what the queue has learnt about a pool: its pace and its recent selections.
func (s *State) ForgetPool(id uint64) {
	s.PaceTable.Delete(&s.Checksum, id)
	s.DemandTable.Delete(&s.Checksum, id)
}

// CopyPool gives a pool what other tables have learnt about the pool with the id from.
func (s *State) CopyPool(other *Tables, from, to uint64) {
	if x, ok := other.PaceTable.Get(from); ok {
		record := store.Clone(x.PaceRecord)
		record.Pool = to
		s.setPace(record)
	}
	if x, ok := other.DemandTable.Get(from); ok {
		record := store.Clone(x.DemandRecord)
		record.Pool = to
		s.setDemand(record)
	}
}
