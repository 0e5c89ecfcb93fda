package leases

import (
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// inferHeardMs is LastHeardMs for a lease from before rules.LeasesKeepTheirOrigin, which has only its end.
func (t *Tables) inferHeardMs(l *Lease) int64 {
	seconds := l.TTL
	if l.Lingering {
		seconds = t.PoolByID(l.PoolID).Linger
	}
	return min(max(t.WallEndMs(l)-int64(seconds)*1000, l.SinceMs), t.Now.WallMs)
}

// earlierClassesOn is ClassesOfLines before rules.CommandsReachFewTickets. It has the classes of all products.
func (t *Tables) earlierClassesOn(contract string) (classes []LeaseClass) {
	for _, p := range t.ContractPools(contract) {
		for key := range FirstOfEachGroup(t.leaseClasses, p.ID) {
			classes = append(classes, LeaseClass{key})
		}
	}
	return classes
}

// ReindexEarlierClasses empties the index behind earlierClassesOn when the cluster adopts
// rules.CommandsReachFewTickets, and fills it again after a rollback.
func (s *State) ReindexEarlierClasses() {
	s.leaseClasses = store.NewIndex(PoolKey.Less)
	if !s.HasRule(rules.CommandsReachFewTickets) {
		for _, l := range s.leaseTable.Scan {
			s.indexClass(store.Add, l)
		}
	}
}

func (s *State) indexEarlierClass(d store.Direction, l *Lease, class uint64) {
	if !s.HasRule(rules.CommandsReachFewTickets) {
		s.UpdateIndex(&s.leaseClasses, d, PoolKey{l.PoolID, class, l.ID})
	}
}

// classIndex returns lineClasses, or the index behind earlierClassesOn.
func (t *Tables) classIndex() store.Index[PoolKey] {
	if !t.HasRule(rules.CommandsReachFewTickets) {
		return t.leaseClasses
	}
	return t.lineClasses
}
