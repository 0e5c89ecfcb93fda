package leases

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// Tables holds the leases and holdings. Its methods answer queries.
type Tables struct {
	pools.Tables
	accounts *accounts.Tables
	usage    *usage.Tables

	leaseTable   store.Table[uint64, *Lease]
	holdingTable store.Table[string, *Holding]
	EndingTable  store.Table[uint64, *ending] // why leases have ended

	// The remaining fields are derived from the rows.

	leaseDue         store.Index[base.LeaseDeadline] // by their ends on the lease clock; borrows are in Deadlines
	leasesByPool     store.Index[PoolKey]
	leaseNames       store.Index[leaseNameKey] // by login or project
	leasesByHomeNode store.Index[homeNodeKey]
	lingeringLeases  store.Index[lingerKey]
	lingeringSeats   store.Ordered[string, uint64] // by the NameKey of pool and product
	reservers        store.Index[PoolKey]          // the leases and holdings that match reservations, by reserverKey
	idlers           store.Index[PoolKey]          // leases that are idle for too long, those with a warning first
	lineClasses      store.Index[PoolKey]          // the leases that could move, by a hash of contract and line
	leaseClasses     store.Index[PoolKey]          // for earlierClassesOn
	tokenLeases      store.Ordered[uint64, uint64] // the number of leases of each API token with limits

	members      store.Index[sessionKey]      // the leases of each holding
	openProjects int                          // the number of holdings of projects
	projectPools store.Index[store.OwnedName] // the pools in which a project of each name is open

	borrows       store.Index[PoolKey]          // the borrows of each pool, by their ends
	borrowers     store.Index[PoolKey]          // the borrows of each pool, by user and machine
	sharedBorrows store.Ordered[uint64, string] // the key of the holding that shares a borrow, by the borrow's id
	standby       store.Index[PoolKey]
	standbyCounts store.Ordered[string, uint64] // the standby leases that are not abandoned, by standbyKey

	endingAge    store.Index[base.LeaseDeadline]
	endingsOf    store.Index[customerEnding] // the endings of each customer, by their time
	endedBorrows store.Index[PoolKey]        // the endings of borrows, by borrower

	takenResources store.Index[resourceKey]           // the shared resources that leases and offers have
	resourceUses   store.Ordered[uint64, resourceUse] // the same as sets, by pool id
}

// Link points t to the other tables that this package uses.
func Link(t *Tables, accounts *accounts.Tables, usage *usage.Tables) {
	t.accounts, t.usage = accounts, usage
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(
	v store.Visitor, loadLease func(*fsmpb.LeaseRecord) error, loadHolding func(*fsmpb.ProjectRecord) error,
) {
	v.Table("leaseTable", 41, &s.leaseTable, loadLease)
	v.Table("holdingTable", 42, &s.holdingTable, loadHolding)
	v.Table("endingTable", 47, &s.EndingTable, store.Unchecked(s.SetEnding))
	v.Index("leaseDue", &s.leaseDue, base.LeaseDeadline.Less)
	v.Index("leasesByPool", &s.leasesByPool, PoolKey.Less)
	v.Index("leaseNames", &s.leaseNames, leaseNameKey.less)
	v.Index("leasesByHomeNode", &s.leasesByHomeNode, homeNodeKey.less)
	v.Index("lingeringLeases", &s.lingeringLeases, lingerKey.less)
	v.Map("lingeringSeats", &s.lingeringSeats)
	v.Index("reservers", &s.reservers, PoolKey.Less)
	v.Index("idlers", &s.idlers, PoolKey.Less)
	v.Index("lineClasses", &s.lineClasses, PoolKey.Less)
	v.Index("leaseClasses", &s.leaseClasses, PoolKey.Less)
	v.Map("tokenLeases", &s.tokenLeases)
	v.Index("members", &s.members, sessionKey.less)
	v.Value("openProjects", &s.openProjects)
	v.Index("projectPools", &s.projectPools, store.OwnedName.Less)
	v.Index("borrows", &s.borrows, PoolKey.Less)
	v.Index("borrowers", &s.borrowers, PoolKey.Less)
	v.Map("sharedBorrows", &s.sharedBorrows)
	v.Index("standby", &s.standby, PoolKey.Less)
	v.Map("standbyCounts", &s.standbyCounts)
	v.Index("endingAge", &s.endingAge, base.LeaseDeadline.Less)
	v.Index("endingsOf", &s.endingsOf, customerEnding.less)
	v.Index("endedBorrows", &s.endedBorrows, PoolKey.Less)
	v.Index("takenResources", &s.takenResources, resourceKey.less)
	v.Map("resourceUses", &s.resourceUses)
}

// LeaseTable returns the leases, for reading.
func (t *Tables) LeaseTable() store.Table[uint64, *Lease] { return t.leaseTable }

// HoldingTable returns the holdings, for reading.
func (t *Tables) HoldingTable() store.Table[string, *Holding] { return t.holdingTable }

// State applies commands to the tables.
type State struct {
	*Tables
	*base.Current
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

func (s *State) pools() *pools.State { return pools.NewState(s.PoolTables(), s.Current) }

func (s *State) usage() *usage.State { return usage.NewState(s.Tables.usage, s.Current) }

// LeaseTables returns the part of larger tables that this package has.
func (t *Tables) LeaseTables() *Tables { return t }
