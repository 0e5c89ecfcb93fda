package support

import (
	"slices"
	"strings"
	"sync"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/internal/input/names"
)

// maxIndexedLeases limits the leases of one pool whose users and hosts are in the index.
const maxIndexedLeases = 1000

// Index finds customers by the beginning of a name of theirs. Commands don't maintain it: each search reads the
// customers that have changed since the last one. The zero value is ready to use, and safe for concurrent use.
type Index struct {
	mu        sync.Mutex
	customers store.Follower[string, *contracts.Customer]
	contracts store.Follower[string, *contracts.Contract]
	uses      store.Follower[uint64, *seats.PoolUse] // they change with a pool, and with its leases
	// byTerm has each term as an Owner, with the id of its customer as the Name.
	byTerm  store.Index[store.OwnedName]
	termsOf map[string][]string
}

// Find returns up to limit customers with a term that begins with a text. v must not be limited to a customer.
func (x *Index) Find(v *fsm.View, text string, limit int) (ids []string) {
	text = names.Fold(text)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.update(v)

	hasPrefix := func(k store.OwnedName) bool { return len(ids) < limit && strings.HasPrefix(k.Owner, text) }
	for k := range store.KeysWhile(x.byTerm, store.OwnedName{Owner: text}, hasPrefix) {
		if !slices.Contains(ids, k.Name) {
			ids = append(ids, k.Name)
		}
	}
	return ids
}

func (x *Index) update(v *fsm.View) {
	if x.termsOf == nil {
		x.termsOf, x.byTerm = map[string][]string{}, store.NewIndex(store.OwnedName.Less)
	}

	changed := map[string]bool{}
	for id := range x.customers.Changes(v.CustomerTable.Rows) {
		changed[id] = true
	}
	for _, c := range x.contracts.Changes(v.ContractTable.Rows) {
		changed[c.Customer()] = true
	}
	for _, use := range x.uses.Changes(v.PoolUses) {
		changed[v.CustomerOf(use.Pool.Contract)] = true
	}
	delete(changed, "") // a pool's contract is gone

	for id := range changed {
		old, terms := x.termsOf[id], searchTermsOf(v.ForCustomer(id))
		if slices.Equal(old, terms) {
			continue
		}
		for _, term := range old {
			store.UpdateIndex(&x.byTerm, store.Remove, store.OwnedName{Owner: term, Name: id})
		}
		for _, term := range terms {
			store.UpdateIndex(&x.byTerm, store.Add, store.OwnedName{Owner: term, Name: id})
		}
		x.termsOf[id] = terms
	}
}

// searchTermsOf returns the folded names in one customer's view, and what follows each space or @ in them. Most terms
// share their bytes with the state.
func searchTermsOf(v *fsm.View) (terms []string) {
	add := func(_, text string) {
		for text = names.Fold(text); text != ""; {
			terms = append(terms, text)
			end := strings.IndexAny(text, " @")
			if end < 0 {
				return
			}
			text = text[end+1:]
		}
	}
	for _, c := range v.CustomerContracts(v.Customer()) {
		VisitNames(v, c, add)
		add("contract", c.Doc.ID)
		for _, name := range c.ProductNames() {
			add("product", name)
		}
	}
	for _, p := range v.PoolDefinitions() {
		add("pool", p.Name)
		for _, l := range v.PoolLeases(p, maxIndexedLeases) {
			add("host", l.Client)
			add("user", l.User)
		}
	}

	slices.Sort(terms)
	return slices.Clone(slices.Compact(terms))
}

// VisitNames visits the texts that identify the customer of a contract.
func VisitNames(v *fsm.View, c *contracts.Contract, visit func(kind, text string)) {
	if x := v.HostedCustomer(c.Customer()); x != nil {
		visit("", x.Name)
		visit("id", x.Customer)
		visit("address", v.ContractContact(c.Key()))
	}
	visit("address", c.Doc.Email)
	for _, reference := range c.Order.GetReferences() {
		visit("order", reference)
	}
}
