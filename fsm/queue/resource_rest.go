package queue

import (
	"fmt"
	"iter"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Equally suitable resources take turns, so that the retry of a failed job doesn't meet the same broken rig (rule V5).
// For that, a resource has a row from the end of one lease until its next lease begins.

type resourceRest struct {
	*fsmpb.RestRecord
	store.Hashed
}

func (x *resourceRest) Message(*store.Encoder) store.Message { return x.RestRecord }

func (x *resourceRest) orderKey() leases.PoolKey {
	return leases.PoolKey{Pool: x.Pool, Group: x.Row, ID: uint64(x.Number)}
}

func restKey(pool uint64, number uint32) uint64 {
	return pool*(pools.MaxSharedResources+1) + uint64(number)
}

// restingSet has the resources of a pool that have a row.
type restingSet struct{ pools.ResourceSet }

// Equal lets a recount compare the index.
func (a restingSet) Equal(b restingSet) bool { return slices.Equal(a.ResourceSet, b.ResourceSet) }

// byTimeFree yields some of a pool's resources: those that were never used, and then the others as they became free.
func (t *Tables) byTimeFree(p *pools.Pool, among pools.ResourceSet) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		resting, _ := t.restingSets.Get(p.ID)
		for n := range among.Without(resting.ResourceSet).Numbers {
			if !yield(n) {
				return
			}
		}
		left := among.And(resting.ResourceSet).Len()
		for x := range t.restsOf(p.ID) {
			if among.Has(x.Number) {
				left--
				if !yield(x.Number) {
					return
				}
			}
			if left == 0 {
				return
			}
		}
	}
}

func (t *Tables) restsOf(pool uint64) iter.Seq[*resourceRest] {
	return store.RowsBy(t.restTable, t.restOrder, leases.PoolKey{Pool: pool}, func(k leases.PoolKey) (uint64, bool) {
		return restKey(pool, 0) + k.ID, k.Pool == pool
	})
}

// NoteTurn records that a lease on shared resources has begun or ended.
func (s *State) NoteTurn(l *leases.Lease, ended bool) {
	numbers := l.ResourceNumbers()
	if len(numbers) == 0 || !s.HasRule(rules.ResourcesTakeTurns) {
		return
	}
	for _, n := range numbers {
		s.deleteRest(l.PoolID, n)
		if ended {
			s.setRest(&fsmpb.RestRecord{Pool: l.PoolID, Number: n, Row: s.Counters.LastAuditRow + 1})
		}
	}
}

func (s *State) setRest(r *fsmpb.RestRecord) {
	x := &resourceRest{RestRecord: r}
	s.SetRow(&s.restTable, restKey(r.Pool, r.Number), x)
	s.AddKey(&s.restOrder, x.orderKey())
	resting, _ := s.restingSets.Get(r.Pool)
	s.SetEntry(&s.restingSets, r.Pool, restingSet{resting.Or(pools.SetOf(r.Number))})
}

func (s *State) deleteRest(pool uint64, number uint32) {
	x, exists := s.restTable.Get(restKey(pool, number))
	if !exists {
		return
	}
	s.DeleteRow(&s.restTable, restKey(pool, number))
	s.RemoveKey(&s.restOrder, x.orderKey())
	resting, _ := s.restingSets.Get(pool)
	others := resting.Without(pools.SetOf(number))
	s.SetOrDelete(len(others) > 0, &s.restingSets, pool, restingSet{others})
}

// loadRest adds a row from a snapshot. Its pool must be loaded already.
func (s *State) loadRest(r *fsmpb.RestRecord) error {
	if _, ok := s.FindUse(r.Pool); !ok || r.Number > pools.MaxSharedResources {
		return store.Damaged(fmt.Errorf("the last use of an unknown resource %d of pool %d", r.Number, r.Pool))
	}
	s.setRest(r)
	return nil
}
