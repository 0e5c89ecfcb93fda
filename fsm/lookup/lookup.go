// Package lookup has a node's indexes of customers, which are no part of the replicated state. It is not a stable API.
package lookup

import (
	"slices"
	"sync"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// Customers finds customers by any spelling of their names, and contracts by the references of their orders. It is
// ready to use as the zero value, and safe for concurrent use. It takes the node's view itself, so it never goes back.
type Customers struct {
	mu         sync.Mutex
	spellings  index[*contracts.Customer]
	references index[*contracts.Contract]
	// early has the spellings in the contracts that have set no customer up, as when a refund comes first.
	early index[*contracts.Contract]
}

// Called returns the ids of the customers whom a name may mean in the view v (rule M1). An exact spelling wins, so
// customers whose names differ only in their spelling stay apart. fold must be the same in each call.
func (l *Customers) Called(latest func() *fsm.View, v *fsm.View, name string, fold func(string) string) []string {
	if id := v.CustomerID(name); v.IsHosted(id) || len(v.CustomerContracts(id)) > 0 {
		return []string{id}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.spellings.update(latest().CustomerTable.Rows, func(x *contracts.Customer) (keys []string) {
		for _, name := range x.Names() {
			keys = append(keys, fold(name))
		}
		return keys
	})
	ids := store.NamesOwnedBy(l.spellings.byTerm, fold(name))
	ids = slices.DeleteFunc(ids, func(id string) bool { return !v.IsHosted(id) })
	if len(ids) > 0 {
		return ids
	}

	l.early.update(latest().ContractTable.Rows, func(c *contracts.Contract) []string {
		if c.Order == nil || !c.Ended || c.UsedByPool {
			return nil
		}
		return []string{fold(c.Customer())}
	})
	for _, key := range store.NamesOwnedBy(l.early.byTerm, fold(name)) {
		if c := v.ContractNamed(key); c != nil {
			return []string{c.Customer()}
		}
	}
	return nil
}

// WithOrder returns up to limit of the contracts that have an order with a reference.
func (l *Customers) WithOrder(latest func() *fsm.View, reference string, limit int) (list []*contracts.Contract) {
	l.mu.Lock()
	defer l.mu.Unlock()

	v := latest()
	l.references.update(v.ContractTable.Rows, func(c *contracts.Contract) []string { return c.Order.GetReferences() })
	isWanted := func(k store.OwnedName) bool { return k.Owner == reference && len(list) < limit }
	for k := range store.KeysWhile(l.references.byTerm, store.OwnedName{Owner: reference}, isWanted) {
		list = append(list, v.ContractNamed(k.Name))
	}
	return list
}

// index finds the rows of a table by their terms. Each term is an Owner, with the key of its row as the Name.
type index[R comparable] struct {
	follower store.Follower[string, R]
	byTerm   store.Index[store.OwnedName]
	writer   store.Writer
}

// update reads the rows that have changed since the last call.
func (x *index[R]) update(rows store.Ordered[string, R], termsOf func(R) []string) {
	if x.byTerm.Keys == nil {
		x.byTerm = store.NewIndex(store.OwnedName.Less)
	}
	for key, row := range x.follower.Changes(rows) {
		current, _ := rows.Get(key)
		for _, term := range termsOf(row) {
			x.writer.UpdateIndex(&x.byTerm, store.AddIf(row == current), store.OwnedName{Owner: term, Name: key})
		}
	}
}
