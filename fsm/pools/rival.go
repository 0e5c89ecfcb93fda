package pools

import (
	"strings"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// CountsSeats reports whether each seat of a pool weighs 1, and comes from its own product's line.
func (t *Tables) CountsSeats(p *Pool) bool {
	return p.Stock.GetUnits() == "" && t.HasRule(rules.CommandsReachFewTickets)
}

// productQueueKey returns the entry of Tables.productQueues for a pool in which tickets wait for a product. A pool that
// counts units is also listed under the empty name, because its tickets may compete with those for any product.
func productQueueKey(p *Pool, product string) store.OwnedID {
	return store.OwnedID{Owner: store.NameKey(product, p.Contract), ID: p.ID}
}

// indexQueue records that a pool has got its first waiting ticket, or has lost its last.
func (s *State) indexQueue(d store.Direction, p *Pool) {
	for _, key := range p.Contracts() {
		s.UpdateIndex(&s.queues, d, store.OwnedName{Owner: key, Name: p.Name})
	}
	if p.Stock.GetUnits() != "" {
		s.UpdateIndex(&s.productQueues, d, productQueueKey(p, ""))
	}
}

// RivalsFor returns the other pools whose tickets may compete with p for its contracts' seats of a product.
func (t *Tables) RivalsFor(p *Pool, product string) (list []*Pool) {
	for _, name := range []string{product, ""} {
		first, _ := store.FirstFrom(t.productQueues, store.OwnedID{Owner: name})
		if first.ID == p.ID {
			first, _ = store.FirstFrom(t.productQueues, store.OwnedID{Owner: first.Owner, ID: p.ID + 1})
		}
		if !strings.HasPrefix(first.Owner, store.NameKey(name, "")) {
			continue // this saves a search under each contract
		}

		for _, contract := range t.WithLinked(p.Contracts()) {
			owner := store.NameKey(name, contract)
			k, _ := store.FirstFrom(t.productQueues, store.OwnedID{Owner: owner})
			for ; k.Owner == owner; k, _ = store.FirstFrom(t.productQueues, store.OwnedID{Owner: owner, ID: k.ID + 1}) {
				if k.ID != p.ID {
					list = append(list, t.PoolByID(k.ID))
				}
			}
		}
	}
	return list
}

// PoolsWithQueue returns the pools of some contracts in which tickets wait.
func (t *Tables) PoolsWithQueue(contracts ...string) []*Pool {
	return t.poolsIn(t.queues, contracts...)
}

// ServesQueue reports whether a pool makes offers.
func (t *Tables) ServesQueue(p *Pool) bool { return p.Active && !t.PoolHasEnded(p) }

// WithLinked adds to some contracts all those that moves can reach, through pools that have several contracts.
func (t *Tables) WithLinked(keys []string) []string {
	if !t.AnyPoolJoinsContracts() || !t.HasRule(rules.LeasesMakeRoom) {
		return keys
	}
	known := lists.Set(keys)
	for i := 0; i < len(keys); i++ {
		for _, other := range store.KeysAfter(t.links, store.NameKey(keys[i], "")) {
			if !known[other] {
				keys, known[other] = append(keys, other), true
			}
		}
	}
	return keys
}
