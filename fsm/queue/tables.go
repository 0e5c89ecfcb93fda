package queue

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// Tables holds the tickets. Its methods answer queries.
type Tables struct {
	leases.Tables

	ticketTable       store.Table[uint64, *Ticket]
	CancellationTable store.Table[uint64, *cancellation]   // the last tickets that have left the queue on request
	PaceTable         store.Table[uint64, *queuePace]      // the speed of each queue, by pool id
	DemandTable       store.Table[uint64, *resourceDemand] // the recent selections, by pool id
	restTable         store.Table[uint64, *resourceRest]   // when each free resource was last used, by restKey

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
	restOrder       store.Index[leases.PoolKey] // the free resources, in the order in which they became free
	restingSets     store.Ordered[uint64, restingSet]
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor, loadTicket func(*fsmpb.TicketRecord) error) {
	v.Table("ticketTable", 43, &s.ticketTable, loadTicket)
	v.Table("cancellationTable", 55, &s.CancellationTable, store.Unchecked(s.SetCancellation))
	v.Table("paceTable", 45, &s.PaceTable, s.loadPace)
	v.Table("demandTable", 56, &s.DemandTable, s.loadDemand)
	v.Table("restTable", 124, &s.restTable, s.loadRest)
	v.Index("ticketDue", &s.ticketDue, base.LeaseDeadline.Less)
	v.Index("ticketsByPool", &s.ticketsByPool, leases.PoolKey.Less)
	v.Index("ticketUsers", &s.ticketUsers, userTicketKey.less)
	v.Index("choosers", &s.choosers, store.OwnedID.Less)
	v.Index("offers", &s.offers, leases.PoolKey.Less)
	v.Index("invitations", &s.invitations, ticketKey.less)
	v.Map("tokenTickets", &s.tokenTickets)
	v.Index("waitingTickets", &s.waitingTickets, ticketKey.less)
	v.Value("extraQueueEntries", &s.extraQueueEntries)
	v.Index("ticketProducts", &s.ticketProducts, ticketKey.less)
	v.Index("ticketPlaces", &s.ticketPlaces, ticketKey.less)
	v.Map("ticketSizes", &s.ticketSizes)
	v.Map("waitingUsers", &s.waitingUsers)
	v.Index("lanes", &s.lanes, LaneKey.less)
	v.Index("lanesBySize", &s.lanesBySize, LaneKey.less)
	v.Index("limitLists", &s.limitLists, listEntry.less)
	v.Map("tallies", &s.tallies)
	v.Index("holdingPlaces", &s.holdingPlaces, holdingPlace.less)
	v.Index("awaitedPlaces", &s.awaitedPlaces, leases.PoolKey.Less)
	v.Index("lingerWaits", &s.lingerWaits, leases.PoolKey.Less)
	v.Index("cancellationAge", &s.cancellationAge, leases.PoolKey.Less)
	v.Index("restOrder", &s.restOrder, leases.PoolKey.Less)
	v.Map("restingSets", &s.restingSets)
}

// TicketTable returns the tickets, for reading.
func (t *Tables) TicketTable() store.Table[uint64, *Ticket] { return t.ticketTable }

// State applies commands to the tables.
type State struct {
	*Tables
	*base.Current
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

func (s *State) pools() *pools.State { return pools.NewState(s.PoolTables(), s.Current) }

func (s *State) leases() *leases.State { return leases.NewState(s.LeaseTables(), s.Current) }

// QueueTables returns the part of larger tables that this package has.
func (t *Tables) QueueTables() *Tables { return t }

// ForgetPool deletes what the queue has learnt about a pool: its pace, its recent selections and its resources' turns.
func (s *State) ForgetPool(id uint64) {
	s.DeleteRow(&s.PaceTable, id)
	s.DeleteRow(&s.DemandTable, id)
	resting, _ := s.restingSets.Get(id)
	for n := range resting.Numbers {
		s.deleteRest(id, n)
	}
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
	for x := range other.restsOf(from) {
		s.deleteRest(to, x.Number)
		s.setRest(&fsmpb.RestRecord{Pool: to, Number: x.Number, Row: x.Row})
	}
}

// TrackTickets makes it cheap to follow the tickets. Call it before each copy of the tables.
func (s *State) TrackTickets() { store.Track(&s.ticketTable.Rows) }
