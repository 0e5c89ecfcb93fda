package leases

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// Tables holds the leases and holdings, on top of the tables of package usage. Its methods answer queries.
type Tables struct {
	usage.Tables

	LeaseTable   store.Table[uint64, *Lease]
	HoldingTable store.Table[string, *Holding]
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

// Each visits all tables and indexes, beginning with the embedded ones.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("leaseTable", &t.LeaseTable))
	visit(store.PrimaryTable("holdingTable", &t.HoldingTable))
	visit(store.PrimaryTable("endingTable", &t.EndingTable))
	visit(store.DerivedIndex("leaseDue", &t.leaseDue, base.LeaseDeadline.Less))
	visit(store.DerivedIndex("leasesByPool", &t.leasesByPool, PoolKey.Less))
	visit(store.DerivedIndex("leaseNames", &t.leaseNames, leaseNameKey.less))
	visit(store.DerivedIndex("leasesByHomeNode", &t.leasesByHomeNode, homeNodeKey.less))
	visit(store.DerivedIndex("lingeringLeases", &t.lingeringLeases, lingerKey.less))
	visit(store.DerivedMap("lingeringSeats", &t.lingeringSeats))
	visit(store.DerivedIndex("reservers", &t.reservers, PoolKey.Less))
	visit(store.DerivedIndex("idlers", &t.idlers, PoolKey.Less))
	visit(store.DerivedIndex("lineClasses", &t.lineClasses, PoolKey.Less))
	visit(store.DerivedIndex("leaseClasses", &t.leaseClasses, PoolKey.Less))
	visit(store.DerivedMap("tokenLeases", &t.tokenLeases))
	visit(store.DerivedIndex("members", &t.members, sessionKey.less))
	visit(store.DerivedValue("openProjects", &t.openProjects))
	visit(store.DerivedIndex("projectPools", &t.projectPools, store.OwnedName.Less))
	visit(store.DerivedIndex("borrows", &t.borrows, PoolKey.Less))
	visit(store.DerivedIndex("borrowers", &t.borrowers, PoolKey.Less))
	visit(store.DerivedMap("sharedBorrows", &t.sharedBorrows))
	visit(store.DerivedIndex("standby", &t.standby, PoolKey.Less))
	visit(store.DerivedMap("standbyCounts", &t.standbyCounts))
	visit(store.DerivedIndex("endingAge", &t.endingAge, base.LeaseDeadline.Less))
	visit(store.DerivedIndex("endingsOf", &t.endingsOf, customerEnding.less))
	visit(store.DerivedIndex("endedBorrows", &t.endedBorrows, PoolKey.Less))
	visit(store.DerivedIndex("takenResources", &t.takenResources, resourceKey.less))
	visit(store.DerivedMap("resourceUses", &t.resourceUses))
}

// State applies commands to the tables.
type State struct {
	*Tables
	*base.Current
}

// LeaseState returns the State through which the current command changes t.
func (t *Tables) LeaseState(current *base.Current) *State { return &State{t, current} }

func (s *State) pools() *pools.State { return s.PoolState(s.Current) }

func (s *State) usage() *usage.State { return s.UsageState(s.Current) }

// LeaseTables returns the part of larger tables that this package has.
func (t *Tables) LeaseTables() *Tables { return t }
