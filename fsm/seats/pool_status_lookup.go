package seats

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// This file looks up and lists pools. If the cluster hosts several customers, Tables.OnlyCustomer can name the one
// whose pools the reader may see.

// Pool looks up a pool by name. It returns a refusal if there is none.
func (t *Tables) Pool(name string) (PoolStatus, *fsmpb.Refusal) {
	p, refusal := t.findPool(name)
	if refusal != nil {
		return PoolStatus{}, refusal
	}
	return t.PoolStatus(p), nil
}

// QueueHasRoom reports whether one more ticket can wait in a pool.
func (t *Tables) QueueHasRoom(name string) bool {
	p, refusal := t.findPool(name)
	return refusal == nil && t.UseOf(p).Waiting < uint64(p.QueueLimit)
}

// MayQueue reports whether a request that is denied with this code could wait in a queue (rule Q1).
func MayQueue(code refusals.Code) bool { return code.Is(refusals.Queues) }

// ContractOfPool returns the id of a pool's contract, or "" if there is no such pool.
func (t *Tables) ContractOfPool(name string) string {
	p, refusal := t.findPool(name)
	if refusal != nil {
		return ""
	}
	return p.Contract
}

// Pools returns up to limit pools of a contract in name order, starting after the given name. An
// empty contract selects all contracts.
func (t *Tables) Pools(contract, after string, limit int) []PoolStatus {
	all := func(yield func(*Pool) bool) { t.ascendPools(after, yield) }
	if contract != "" {
		// The index poolsOf is sorted by contract (Owner) and pool name. Read it while the keys belong to the contract.
		start := store.OwnedName{Owner: contract, Name: after + "\x00"} // the lowest name greater than after
		poolName := func(k store.OwnedName) (name string, ofContract bool) { return k.Name, k.Owner == contract }
		all = store.RowsBy(t.PoolTable, t.poolsOf, start, poolName)
	}
	return lists.Map(lists.UpTo(limit, all), t.PoolStatus)
}

// PoolDefinition returns a pool without working out its use, or nil.
func (t *Tables) PoolDefinition(name string) *Pool {
	p, _ := t.PoolTable.Get(name)
	return p
}

// PoolDefinitions returns all pools in name order, without working out their use.
func (t *Tables) PoolDefinitions() []*Pool {
	if t.OnlyCustomer != "" {
		return t.CustomerPools(t.OnlyCustomer)
	}
	return t.PoolTable.Rows.Values()
}

// VisiblePoolNames returns the sorted names of a customer's pools, if the tables are filtered for one (OnlyCustomer).
// Otherwise it returns nil, which means all pools. A customer without pools therefore gets an empty list, never nil.
func (t *Tables) VisiblePoolNames() []string {
	if t.OnlyCustomer == "" {
		return nil
	}
	return append([]string{}, namesOfPools(t.PoolDefinitions())...)
}

// ascendPools visits in name order the pools that come after a name, until visit returns false. If OnlyCustomer is set,
// it visits only that customer's pools.
func (t *Tables) ascendPools(after string, visit func(*Pool) bool) {
	visitLater := func(p *Pool) bool {
		if p.Name <= after {
			return true
		}
		return visit(p)
	}
	contracts.AscendForCustomer(t.PoolTable, t.OnlyCustomer, t.CustomerPools, after, visitLater)
}
