package pools

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// Tables holds the pools and their seat counts. Its methods answer queries.
type Tables struct {
	groups.Tables
	tokens   *tokens.Tables
	accounts *accounts.Tables

	poolTable        store.Table[string, *Pool]
	FormerPoolTable  store.Table[string, *formerPool]  // the names of deleted pools
	ObservationTable store.Table[uint64, *observation] // the last observation of each monitored pool, by its id

	// The remaining fields are derived from the rows.

	poolsOf        store.Index[store.OwnedName]    // the pools of each contract
	dependentPools store.Index[store.OwnedName]    // those of them that DependentPools returns
	reservingPools store.Index[store.OwnedName]    // those of them that are shared, and have reservations
	formerPoolsOf  store.Index[store.OwnedName]    // the former pool names of each customer
	byProduct      store.Index[store.OwnedName]    // the pools of each product
	standbyPools   store.Index[store.OwnedName]    // the pools that want standby seats at each site
	groupPools     store.Index[store.OwnedID]      // the pools that name a group, by that name in lower case
	guestPools     store.Ordered[string, struct{}] // the pools that have guests
	listingPools   store.Ordered[string, struct{}] // the pools that list their resources
	personalPools  store.Ordered[string, struct{}] // the pools that PoolsAboutPeople returns
	staleDue       store.Index[base.LeaseDeadline] // monitored pools, by the time at which they become stale
	limitCount     int                             // the limits of all pools
	// links counts the pools that join two contracts, under both orders of their keys.
	links store.Ordered[string, uint64]
	// linePools counts the pools that have an allotment of each contract and line, even an empty one, by NameKey.
	linePools store.Ordered[string, uint64]

	// AddUse maintains these.
	poolUses      store.Ordered[uint64, *PoolUse] // the seats in use, by pool id
	lineUses      store.Ordered[string, *LineUse] // the seats charged to each contract and product, by NameKey
	queues        store.Index[store.OwnedName]    // each contract's pools with waiting tickets
	productQueues store.Index[store.OwnedID]      // the same pools, by productQueueKey
}

// Link points t to the other tables that this package uses.
func Link(t *Tables, tokens *tokens.Tables, accounts *accounts.Tables) {
	t.tokens, t.accounts = tokens, accounts
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor, loadPool func(*fsmpb.PoolRecord) error) {
	v.Table("poolTable", 40, &s.poolTable, loadPool)
	v.Table("formerPoolTable", 49, &s.FormerPoolTable, store.Unchecked(s.SetFormerPool))
	v.Table("observationTable", 48, &s.ObservationTable, s.loadObservation)
	v.Index("poolsOf", &s.poolsOf, store.OwnedName.Less)
	v.Index("dependentPools", &s.dependentPools, store.OwnedName.Less)
	v.Index("reservingPools", &s.reservingPools, store.OwnedName.Less)
	v.Index("formerPoolsOf", &s.formerPoolsOf, store.OwnedName.Less)
	v.Index("byProduct", &s.byProduct, store.OwnedName.Less)
	v.Index("standbyPools", &s.standbyPools, store.OwnedName.Less)
	v.Index("groupPools", &s.groupPools, store.OwnedID.Less)
	v.Map("guestPools", &s.guestPools)
	v.Map("listingPools", &s.listingPools)
	v.Map("personalPools", &s.personalPools)
	v.Index("staleDue", &s.staleDue, base.LeaseDeadline.Less)
	v.Value("limitCount", &s.limitCount)
	v.Map("links", &s.links)
	v.Map("linePools", &s.linePools)
	v.Map("poolUses", &s.poolUses)
	v.Map("lineUses", &s.lineUses)
	v.Index("queues", &s.queues, store.OwnedName.Less)
	v.Index("productQueues", &s.productQueues, store.OwnedID.Less)
}

// PoolTable returns the pools, for reading.
func (t *Tables) PoolTable() store.Table[string, *Pool] { return t.poolTable }

// State applies commands to the tables.
type State struct {
	*Tables
	*base.Current
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

func (s *State) contracts() *contracts.State {
	return contracts.NewState(s.ContractTables(), s.Current)
}

func (s *State) tokens() *tokens.State { return tokens.NewState(s.Tables.tokens, s.Current) }

func (s *State) groups() *groups.State { return groups.NewState(s.GroupTables(), s.Current) }

// PoolTables returns the part of larger tables that this package has.
func (t *Tables) PoolTables() *Tables { return t }
