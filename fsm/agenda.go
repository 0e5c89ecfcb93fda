package fsm

import (
	"cmp"
	"math"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// Some answers depend on many tables and on the time, such as whether a pool needs a notification. Commands don't
// maintain them. Instead a reader follows the changes from view to view, and keeps an agenda of what to work out again.

// trackChanges prepares the tables that readers follow.
func (s *State) trackChanges() {
	store.Track(&s.ContractTable.Rows)
	store.Track(&s.CustomerTable.Rows)
	store.Track(&s.SiteQuotaTable.Rows)
	s.pools().TrackPools()
	s.queue().TrackTickets()
	store.Track(&s.ShortageTable.Rows)
	store.Track(&s.InstanceTable.Rows)
	store.Track(&s.AccountCounts)
	store.Track(&s.TokenTable.Rows)
	store.Track(&s.sentNotices.Rows)
}

// contractFollower finds the contracts that changes have touched. Checkouts, renewals and check-ins touch none.
type contractFollower struct {
	contracts store.Follower[string, *contracts.Contract]
	customers store.Follower[string, *contracts.Customer]
	quotas    store.Follower[string, *contracts.SiteQuota]
	pools     store.Follower[string, *pools.Pool]
	instances store.Follower[uint64, *accounts.Instance]
	counts    store.Follower[uint64, accounts.Counts]
}

// contractChanges has the keys of contracts, some of which may be gone.
type contractChanges struct {
	// terms has those whose seats, dates or replacement (pooling.IsReplaced) may have changed.
	terms []string
	// users has those too, and all that share named users with them or with a changed instance.
	users []string
	// customers has the present and former customers of the contracts whose rows have changed.
	customers []string
	// pools and instances have changed themselves.
	pools     []*pools.Pool
	instances []uint64
}

func (f *contractFollower) changes(t *tables) (x contractChanges) {
	for key, c := range f.contracts.Changes(t.ContractTable.Rows) {
		x.terms = append(x.terms, key)
		x.customers = append(x.customers, c.Customer())
	}
	for id := range f.customers.Changes(t.CustomerTable.Rows) {
		x.customers = append(x.customers, id)
	}
	for _, quota := range f.quotas.Changes(t.SiteQuotaTable.Rows) {
		x.terms = append(x.terms, quota.Contract)
	}
	for _, p := range f.pools.Changes(t.PoolTable().Rows) {
		x.pools = append(x.pools, p)
		x.terms = append(x.terms, p.Contracts()...)
	}
	x.terms = t.withReplaceable(lists.SortedSet(x.terms), x.customers)

	for serial, i := range f.instances.Changes(t.InstanceTable.Rows) {
		x.instances = append(x.instances, serial)
		x.users = append(x.users, i.Contract)
	}
	f.counts.Same = accounts.Counts.Equal
	for serial := range f.counts.Changes(t.AccountCounts) {
		if i, ok := t.InstanceTable.Get(serial); ok {
			x.users = append(x.users, i.Contract)
		}
	}
	x.users = lists.SortedSet(append(x.users, x.terms...))
	for _, key := range x.users {
		x.users = append(x.users, t.GroupOf(key).Keys()...)
	}
	x.users = lists.SortedSet(x.users)
	return x
}

// withReplaceable adds to some contracts those that they may replace, or that the contracts of some customers may.
func (t *tables) withReplaceable(keys, customers []string) []string {
	customers = append(lists.Map(keys, t.CustomerOf), customers...)
	for _, name := range t.PoolsOfContracts(keys) {
		keys = append(keys, t.PoolDefinition(name).Contracts()...)
	}
	for _, id := range lists.SortedSet(customers) {
		if id == contracts.OwnVendor {
			continue // shared resources and monitored pools stand alone
		}
		for _, c := range t.CustomerContracts(id) {
			if t.IsHosted(id) || c.UserGrant != nil || len(t.ContractPools(c.Key())) == 0 {
				keys = append(keys, c.Key())
			}
		}
	}
	return lists.SortedSet(keys)
}

// neverMs is the time of an event that doesn't come.
const neverMs = math.MaxInt64

// firstAfter returns the earliest of some times that is later than nowMs, or neverMs.
func firstAfter(nowMs int64, times ...int64) int64 {
	first := int64(neverMs)
	for _, ms := range times {
		if ms > nowMs {
			first = min(first, ms)
		}
	}
	return first
}

// agenda holds keys, each with the wall time at which it is due. The zero value is empty.
type agenda[K cmp.Ordered] struct {
	dueMs  map[K]int64
	order  store.Index[agendaEntry[K]]
	writer store.Writer
}

type agendaEntry[K cmp.Ordered] struct {
	ms  int64
	key K
}

func (a agendaEntry[K]) less(b agendaEntry[K]) bool {
	return a.ms < b.ms || a.ms == b.ms && a.key < b.key
}

// add makes a key due at ms, unless it is due earlier.
func (a *agenda[K]) add(key K, ms int64) {
	oldMs, listed := a.dueMs[key]
	if ms == neverMs || listed && oldMs <= ms {
		return
	}
	if a.dueMs == nil {
		a.dueMs = map[K]int64{}
		a.order = store.NewIndex(agendaEntry[K].less)
	}

	a.writer.RemoveKey(&a.order, agendaEntry[K]{oldMs, key})
	a.writer.AddKey(&a.order, agendaEntry[K]{ms, key})
	a.dueMs[key] = ms
}

// takeDue removes and returns up to limit keys that are due at nowMs, longest due first.
func (a *agenda[K]) takeDue(nowMs int64, limit int) (keys []K) {
	for len(keys) < limit && len(a.dueMs) > 0 {
		first, _ := a.order.Keys.Min()
		if first.ms > nowMs {
			break
		}
		a.writer.RemoveKey(&a.order, first)
		delete(a.dueMs, first.key)
		keys = append(keys, first.key)
	}
	return keys
}
