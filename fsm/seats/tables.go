package seats

import (
	"fmt"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// Tables holds pools, leases, queues and usage, on top of the tables of package accounts. Its methods answer queries.
type Tables struct {
	accounts.Tables

	PoolTable       store.Table[string, *Pool]
	FormerPoolTable store.Table[string, *formerPool] // the names of deleted pools
	GroupTable      store.Table[string, *Group]
	LeaseTable      store.Table[uint64, *Lease]
	HoldingTable    store.Table[string, *Holding]
	EndingTable     store.Table[uint64, *ending] // why leases have ended
	TicketTable     store.Table[uint64, *Ticket]
	UsageTable      store.Table[string, *Usage] // the hourly usage of pools
	MeterTable      store.Table[string, *Meter] // the monthly usage of contracts
	DenialTable     store.Table[string, *Denial]
	ShortageTable   store.Table[string, *ProductShortage]
	// CancellationTable has the last tickets that have left the queue on request, by their ids.
	CancellationTable store.Table[uint64, *cancellation]
	// ObservationTable and PaceTable are keyed by pool id.
	ObservationTable store.Table[uint64, *observation] // the last observation of each monitored pool
	PaceTable        store.Table[uint64, *queuePace]   // the speed of each queue

	// The remaining fields are derived from the tables above. The first group is about pools.

	poolsOf        store.Index[store.OwnedName]    // the pools of each contract
	dependentPools store.Index[store.OwnedName]    // those of them that DependentPools returns
	formerPoolsOf  store.Index[store.OwnedName]    // the former pool names of each customer
	byProduct      store.Index[store.OwnedName]    // the pools of each product
	standbyPools   store.Index[store.OwnedName]    // the pools that want standby seats at each site
	queues         store.Index[store.OwnedName]    // each contract's pools with waiting tickets
	productQueues  store.Index[store.OwnedID]      // the same pools, by productQueueKey
	EndingPools    store.Ordered[string, struct{}] // the pools that have ended but still have leases or tickets
	StaleDue       store.Index[base.LeaseDeadline] // monitored pools, by the time at which they become stale
	PoolUses       store.Ordered[uint64, *PoolUse] // the seats in use, by pool id
	Draws          store.Ordered[string, *LineUse] // the seats charged to each contract and product, by NameKey
	usageRows      store.Ordered[string, uint64]   // the number of usage rows of each pool
	usageAge       store.Index[usageAge]
	denialAge      store.Index[denialAge]
	groupPools     store.Index[store.OwnedID]   // the pools that name a group, by that name in lower case
	groupSpellings store.Index[store.OwnedName] // the names of the stored groups, by groupKey in lower case
	// clusterGroups counts the cluster's own groups, and customerGroups those of all customers.
	clusterGroups, customerGroups groupCount
	// links counts the pools that join two contracts, under both orders of their keys.
	links store.Ordered[string, uint64]
	// linePools counts the pools that have an allotment of each contract and line, even an empty one, by NameKey.
	linePools  store.Ordered[string, uint64]
	guestPools store.Ordered[string, struct{}] // the pools that have guests
	// Tallies counts the seats and sessions under each limit, as who_limit.go explains.
	Tallies    store.Ordered[string, uint64]
	LimitCount int // the limits of all pools; Tallies are kept only while there are any

	// The second group is about leases and tickets.

	// LeaseDue orders leases and tickets by their ends on the lease clock. Borrows are in Deadlines instead.
	LeaseDue         store.Index[base.LeaseDeadline]
	leasesByPool     store.Index[PoolKey]
	leaseTerms       store.Index[leaseNameKey] // leases by login or project
	leasesByHomeNode store.Index[homeNodeKey]
	LingeringLeases  store.Index[lingerKey]
	lingeringSeats   store.Ordered[string, uint64] // by the NameKey of pool and product
	lingerWaits      store.Index[PoolKey]          // the people who have a lingering lease and a ticket in one pool
	reservers        store.Index[PoolKey]          // the leases and holdings that match reservations, by reserverKey
	idlers           store.Index[PoolKey]          // leases that are idle for too long, those with a warning first
	members          store.Index[sessionKey]       // the leases of each holding
	leaseClasses     store.Index[PoolKey]          // for earlierClassesOn
	lineClasses      store.Index[PoolKey]          // the leases that could move, by a hash of contract and line
	OpenProjects     int                           // the number of holdings of projects
	projectPools     store.Index[store.OwnedName]  // the pools in which a project of each name is open
	borrows          store.Index[PoolKey]          // the borrows of each pool, by their ends
	Borrowers        store.Index[PoolKey]          // the borrows of each pool, by user and machine
	sharedBorrows    store.Ordered[uint64, string] // the key of the holding that shares a borrow, by the borrow's id
	standby          store.Index[PoolKey]
	standbyCounts    store.Ordered[string, uint64] // the standby leases that are not abandoned, by standbyKey
	endingAge        store.Index[base.LeaseDeadline]
	endingsOf        store.Index[customerEnding] // the endings of each customer, by their time
	endedBorrows     store.Index[PoolKey]        // the endings of borrows, by borrower

	TicketsByPool  store.Index[PoolKey]
	ticketUsers    store.Index[userTicketKey]
	ticketPlaces   store.Index[ticketKey] // waiting tickets by each of their places
	invitations    store.Index[ticketKey] // invited tickets, likewise
	holdingPlaces  store.Index[holdingPlace]
	awaitedPlaces  store.Index[PoolKey]          // the places that have both a holding and a waiting ticket
	ticketSizes    store.Ordered[uint64, uint64] // the number of waiting tickets, by ticketSizeKey
	limitLists     store.Index[listEntry]        // waiting tickets by their counters, as queue_limit_index.go explains
	ticketProducts store.Index[ticketKey]        // waiting tickets by productHash
	choosers       store.Index[store.OwnedID]    // the tickets that named no pool, by vendor and product
	WaitingTickets store.Index[ticketKey]        // the tickets that have no offer yet
	waiters        store.Index[waiterKey]        // the same, in lanes
	// WaiterCounts has the lanes of the pools that let small requests overtake, ordered by the seats requested.
	WaiterCounts store.Index[waiterKey]
	// cancellationAge has each cancellation with its sequence number as the group.
	cancellationAge store.Index[PoolKey]
	// A ticket can wait in several pools. ExtraQueueEntries counts the additional entries in WaitingTickets.
	ExtraQueueEntries int
	// TakenSeatNumbers holds the numbers of the shared resources that leases and offers have.
	TakenSeatNumbers store.Index[resourceKey]
	// SeatNumberGaps holds each free number that follows a taken one, to find the lowest free number quickly.
	SeatNumberGaps store.Index[resourceKey]
	// TokenLeases and tokenTickets count what each API token with limits has, including lingering leases and offers.
	TokenLeases, tokenTickets store.Ordered[uint64, uint64]
}

// Each visits all tables and indexes, beginning with those of the embedded accounts.Tables.
//
//nolint:funlen // it is a list, with one line for each field
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("poolTable", &t.PoolTable))
	visit(store.PrimaryTable("formerPoolTable", &t.FormerPoolTable))
	visit(store.PrimaryTable("groupTable", &t.GroupTable))
	visit(store.PrimaryTable("leaseTable", &t.LeaseTable))
	visit(store.PrimaryTable("holdingTable", &t.HoldingTable))
	visit(store.PrimaryTable("endingTable", &t.EndingTable))
	visit(store.PrimaryTable("ticketTable", &t.TicketTable))
	visit(store.PrimaryTable("cancellationTable", &t.CancellationTable))
	visit(store.PrimaryTable("usageTable", &t.UsageTable))
	visit(store.PrimaryTable("denialTable", &t.DenialTable))
	visit(store.PrimaryTable("shortageTable", &t.ShortageTable))
	visit(store.PrimaryTable("meterTable", &t.MeterTable))
	visit(store.PrimaryTable("observationTable", &t.ObservationTable))
	visit(store.PrimaryTable("paceTable", &t.PaceTable))
	visit(store.DerivedIndex("poolsOf", &t.poolsOf, store.OwnedName.Less))
	visit(store.DerivedIndex("dependentPools", &t.dependentPools, store.OwnedName.Less))
	visit(store.DerivedIndex("formerPoolsOf", &t.formerPoolsOf, store.OwnedName.Less))
	visit(store.DerivedMap("poolUses", &t.PoolUses))
	visit(store.DerivedMap("draws", &t.Draws))
	visit(store.DerivedMap("links", &t.links))
	visit(store.DerivedMap("linePools", &t.linePools))
	visit(store.DerivedMap("guestPools", &t.guestPools))
	visit(store.DerivedMap("tallies", &t.Tallies))
	visit(store.DerivedValue("limitCount", &t.LimitCount))
	visit(store.DerivedIndex("queues", &t.queues, store.OwnedName.Less))
	visit(store.DerivedMap("endingPools", &t.EndingPools))
	visit(store.DerivedIndex("staleDue", &t.StaleDue, base.LeaseDeadline.Less))
	visit(store.DerivedMap("usageRows", &t.usageRows))
	visit(store.DerivedIndex("usageAge", &t.usageAge, usageAge.less))
	visit(store.DerivedIndex("denialAge", &t.denialAge, denialAge.less))
	visit(store.DerivedIndex("groupPools", &t.groupPools, store.OwnedID.Less))
	visit(store.DerivedIndex("groupSpellings", &t.groupSpellings, store.OwnedName.Less))
	visit(store.DerivedValue("clusterGroups", &t.clusterGroups))
	visit(store.DerivedValue("customerGroups", &t.customerGroups))
	visit(store.DerivedIndex("projectPools", &t.projectPools, store.OwnedName.Less))
	visit(store.DerivedValue("openProjects", &t.OpenProjects))
	visit(store.DerivedValue("extraQueueEntries", &t.ExtraQueueEntries))
	visit(store.DerivedIndex("endingsOf", &t.endingsOf, customerEnding.less))
	visit(store.DerivedIndex("leaseDue", &t.LeaseDue, base.LeaseDeadline.Less))
	visit(store.DerivedIndex("leasesByPool", &t.leasesByPool, PoolKey.less))
	visit(store.DerivedIndex("leaseTerms", &t.leaseTerms, leaseNameKey.less))
	visit(store.DerivedIndex("lingeringLeases", &t.LingeringLeases, lingerKey.less))
	visit(store.DerivedMap("lingeringSeats", &t.lingeringSeats))
	visit(store.DerivedIndex("lingerWaits", &t.lingerWaits, PoolKey.less))
	visit(store.DerivedIndex("leaseClasses", &t.leaseClasses, PoolKey.less))
	visit(store.DerivedIndex("members", &t.members, sessionKey.less))
	visit(store.DerivedMap("sharedBorrows", &t.sharedBorrows))
	visit(store.DerivedIndex("reservers", &t.reservers, PoolKey.less))
	visit(store.DerivedIndex("idlers", &t.idlers, PoolKey.less))
	visit(store.DerivedIndex("borrows", &t.borrows, PoolKey.less))
	visit(store.DerivedIndex("endedBorrows", &t.endedBorrows, PoolKey.less))
	visit(store.DerivedIndex("borrowers", &t.Borrowers, PoolKey.less))
	visit(store.DerivedIndex("leasesByHomeNode", &t.leasesByHomeNode, homeNodeKey.less))
	visit(store.DerivedIndex("standby", &t.standby, PoolKey.less))
	visit(store.DerivedMap("standbyCounts", &t.standbyCounts))
	visit(store.DerivedIndex("standbyPools", &t.standbyPools, store.OwnedName.Less))
	visit(store.DerivedIndex("endingAge", &t.endingAge, base.LeaseDeadline.Less))
	visit(store.DerivedIndex("ticketPlaces", &t.ticketPlaces, ticketKey.less))
	visit(store.DerivedIndex("invitations", &t.invitations, ticketKey.less))
	visit(store.DerivedIndex("holdingPlaces", &t.holdingPlaces, holdingPlace.less))
	visit(store.DerivedIndex("awaitedPlaces", &t.awaitedPlaces, PoolKey.less))
	visit(store.DerivedMap("ticketSizes", &t.ticketSizes))
	visit(store.DerivedIndex("limitLists", &t.limitLists, listEntry.less))
	visit(store.DerivedIndex("productQueues", &t.productQueues, store.OwnedID.Less))
	visit(store.DerivedIndex("lineClasses", &t.lineClasses, PoolKey.less))
	visit(store.DerivedIndex("ticketsByPool", &t.TicketsByPool, PoolKey.less))
	visit(store.DerivedIndex("waitingTickets", &t.WaitingTickets, ticketKey.less))
	visit(store.DerivedIndex("ticketProducts", &t.ticketProducts, ticketKey.less))
	visit(store.DerivedIndex("ticketUsers", &t.ticketUsers, userTicketKey.less))
	visit(store.DerivedIndex("waiters", &t.waiters, waiterKey.less))
	visit(store.DerivedIndex("waiterCounts", &t.WaiterCounts, waiterKey.less))
	visit(store.DerivedIndex("cancellationAge", &t.cancellationAge, PoolKey.less))
	visit(store.DerivedIndex("choosers", &t.choosers, store.OwnedID.Less))
	visit(store.DerivedIndex("byProduct", &t.byProduct, store.OwnedName.Less))
	visit(store.DerivedIndex("takenSeatNumbers", &t.TakenSeatNumbers, resourceKey.less))
	visit(store.DerivedIndex("seatNumberGaps", &t.SeatNumberGaps, resourceKey.less))
	visit(store.DerivedMap("tokenLeases", &t.TokenLeases))
	visit(store.DerivedMap("tokenTickets", &t.tokenTickets))
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
	marks
	FollowMarks []FollowMark   // empty between commands
	Recorder    ChangeRecorder // what the current command does to seats; not replicated
	OfferWaits  []int64        // the milliseconds waited for each offer of the log entry; not replicated
	postponed   *postponedWork // set only within PostponeQueues
}

// fork returns a copy of the state on which to try something out. It has no current command.
func (s *State) fork() *State {
	t := *s.Tables
	t.Detach(t.Each)
	return &State{Tables: &t, Current: new(base.Current)}
}

func (s *State) contracts() *contracts.State { return s.ContractState(s.Current) }

func (s *State) tokens() *tokens.State { return s.TokenState(s.Current) }

// LoadPool adds a pool from a snapshot. Its contracts must be loaded already.
func (s *State) LoadPool(r *fsmpb.PoolRecord) error {
	p := &Pool{
		Pool:          r.Pool,
		ID:            r.Id,
		Active:        r.Active,
		Ended:         r.Ended,
		CreatedMs:     r.CreatedMs,
		Deleting:      r.Deleting,
		Revision:      r.Revision,
		Stock:         r.Stock,
		Monitoring:    r.Watch,
		Oversized:     r.Oversized,
		CompanyDomain: person.Domain(r.CompanyDomain),
		privateGroups: r.PrivateGroups,
	}
	if _, ok := s.ContractTable.Get(p.GetContract()); !ok {
		return store.Damaged(fmt.Errorf("pool %q of an unknown contract %q", p.GetName(), p.GetContract()))
	}
	for _, key := range p.MoreContracts {
		if _, ok := s.ContractTable.Get(key); !ok || p.Stock == nil {
			return store.Damaged(fmt.Errorf("pool %q of an unknown contract %q, or without a stock", p.Name, key))
		}
	}
	if _, ok := s.PoolTable.Get(p.Name); ok {
		return store.Damaged(fmt.Errorf("pool %s appears twice", p.Name))
	}
	if s.UseOf(p) != nil || p.ID == 0 || p.ID > s.Counters.LastPool { // every stored pool has seat counts under its id
		return store.Damaged(fmt.Errorf("pool %s has the number %d, which is 0 or already in use", p.Name, p.ID))
	}
	s.addPool(p)
	return nil
}

// PoolOfRecord returns the pool that a snapshot's record names. what and id identify the record in the error.
func (s *State) PoolOfRecord(what string, id any, pool string) (*Pool, error) {
	p, ok := s.PoolTable.Get(pool)
	if !ok {
		return nil, store.Damaged(fmt.Errorf("%s %v of an unknown pool %q", what, id, pool))
	}
	return p, nil
}

// LoadLease adds a lease from a snapshot. Its pool must be loaded already.
func (s *State) LoadLease(r *fsmpb.LeaseRecord) error {
	p, err := s.PoolOfRecord("lease", r.Id, r.Pool)
	if err != nil {
		return err
	}
	if len(r.Holder) != HandleHashSize {
		return store.Damaged(fmt.Errorf("the holder of lease %d has %d bytes", r.Id, len(r.Holder)))
	}
	if r.Count == 0 && r.Project == "" {
		return store.Damaged(fmt.Errorf("lease %d has neither seats nor a project", r.Id))
	}
	l := leaseFromProto(r, p)
	s.LeaseTable.Set(&s.Checksum, l.ID, l)
	s.CountLease(p, l)
	return nil
}

// CountLease adds a loaded lease to the indexes and seat counts.
func (t *Tables) CountLease(p *Pool, l *Lease) {
	t.indexLease(store.Add, l)
	if l.Held.Count > 0 { // LoadHolding counts a shared seat
		t.addUse(p, l.Product, l.useDelta())
	}
}

// LoadHolding adds a holding of any kind from a snapshot. Its pool must be loaded already.
func (s *State) LoadHolding(r *fsmpb.ProjectRecord) error {
	p, err := s.PoolOfRecord("project", r.Project, r.Pool)
	if err != nil {
		return err
	}
	holding := &Holding{
		Pool: r.Pool, Project: r.Project, Product: r.Product, Connections: r.Connections, SinceMs: r.SinceMs,
		User: r.User, Machine: r.Machine, seatsPerSession: r.Count, Number: r.Number, Borrow: r.Borrow,
	}
	if holding.Borrow == 0 {
		holding.Held = newSeatCount(max(r.Count, 1), r.Reserved, r.Reservation, r.Charge)
	} else if s.borrowUnder(holding) == nil {
		return store.Damaged(fmt.Errorf("a seat of pool %s shares an unknown lease %d", p.Name, holding.Borrow))
	}
	s.setHolding(holding)
	s.addUse(p, holding.Product, holding.Held.takenDelta())
	return nil
}

// LoadTicket adds a ticket from a snapshot. All its pools must be loaded already.
func (s *State) LoadTicket(r *fsmpb.TicketRecord) error {
	p, err := s.PoolOfRecord("ticket", r.Id, r.GetAsk().GetPool())
	if err != nil {
		return err
	}
	// Until it is offered a seat, a ticket can also wait in the queues of other pools, whose ids it lists in order.
	for i, id := range r.OtherPools {
		_, exists := s.PoolUses.Get(id)
		if !exists || r.Offered || id == p.ID || i > 0 && id <= r.OtherPools[i-1] {
			return store.Damaged(fmt.Errorf("ticket %d can't wait in pool %d", r.Id, id))
		}
	}
	t := ticketFromProto(r, p)
	s.TicketTable.Set(&s.Checksum, t.ID, t)
	s.reindexTicket(p, nil, t)
	s.addUse(p, t.Ask.Product, t.useDelta())
	return nil
}

// LoadPace adds the speed of a queue from a snapshot. Its pool must be loaded already.
func (s *State) LoadPace(r *fsmpb.PaceRecord) error {
	if _, ok := s.PoolUses.Get(r.Pool); !ok {
		return store.Damaged(fmt.Errorf("the pace of an unknown pool %d", r.Pool))
	}
	s.setPace(r)
	return nil
}
