package fsm

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// maxIndexedLeases limits the leases of one pool whose users and hosts are in a CustomerIndex.
const maxIndexedLeases = 1000

// CustomerIndex finds customers by the beginning of a name of theirs (rule M15). Commands don't maintain it: each
// search reads the customers that have changed since the last one. It is not safe for concurrent use.
type CustomerIndex struct {
	// Fold gives all spellings of a name one form. It must be set before the first search.
	Fold func(string) string

	customers store.Follower[string, *contracts.Customer]
	contracts store.Follower[string, *contracts.Contract]
	uses      store.Follower[uint64, *pools.PoolUse] // they change with a pool, and with its leases
	// byTerm has each term as an Owner, with the id of its customer as the Name.
	byTerm  store.Index[store.OwnedName]
	writer  store.Writer
	termsOf map[string][]string
}

// Find returns up to limit customers with a term that begins with a text.
func (x *CustomerIndex) Find(v *View, text string, limit int) (ids []string) {
	x.update(v)

	text = x.Fold(text)
	hasPrefix := func(k store.OwnedName) bool { return len(ids) < limit && strings.HasPrefix(k.Owner, text) }
	for k := range store.KeysWhile(x.byTerm, store.OwnedName{Owner: text}, hasPrefix) {
		if !slices.Contains(ids, k.Name) {
			ids = append(ids, k.Name)
		}
	}
	return ids
}

func (x *CustomerIndex) update(v *View) {
	if x.termsOf == nil {
		x.termsOf, x.byTerm = map[string][]string{}, store.NewIndex(store.OwnedName.Less)
	}

	var changed []string
	for id := range x.customers.Changes(v.CustomerTable.Rows) {
		changed = append(changed, id)
	}
	for _, c := range x.contracts.Changes(v.ContractTable.Rows) {
		changed = append(changed, c.Customer())
	}
	for _, use := range v.ChangedUses(&x.uses) {
		changed = append(changed, v.CustomerOf(use.Pool.Contract))
	}

	for _, id := range lists.SortedSet(changed) {
		if id == "" {
			continue // a pool's contract is gone
		}
		old, terms := x.termsOf[id], x.readTerms(v.ForCustomer(id))
		for _, term := range lists.Difference(old, terms) {
			x.writer.RemoveKey(&x.byTerm, store.OwnedName{Owner: term, Name: id})
		}
		for _, term := range lists.Difference(terms, old) {
			x.writer.AddKey(&x.byTerm, store.OwnedName{Owner: term, Name: id})
		}
		x.termsOf[id] = terms
	}
}

// readTerms returns the folded names in one customer's view, and what follows each space or @ in them, sorted. Most
// terms share their bytes with the state.
func (x *CustomerIndex) readTerms(v *View) (terms []string) {
	add := func(_, text string) {
		for text = x.Fold(text); text != ""; {
			terms = append(terms, text)
			end := strings.IndexAny(text, " @")
			if end < 0 {
				return
			}
			text = text[end+1:]
		}
	}
	for _, c := range v.CustomerContracts(v.Customer()) {
		v.VisitCustomerNames(c, add)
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
	return slices.Clone(lists.SortedSet(terms)) // without the room that the duplicates took
}

// VisitCustomerNames visits the texts that identify the customer of a contract. kind is empty for their name.
func (v *View) VisitCustomerNames(c *contracts.Contract, visit func(kind, text string)) {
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

// CustomerCount returns the number of hosted customers, including removed ones.
func (v *View) CustomerCount() int { return v.CustomerTable.Len() }

// ContractCount returns the number of contracts, including the built-in ones of resource pools.
func (v *View) ContractCount() int { return v.ContractTable.Len() }

// TrialCustomers returns the customer of each trial contract, unless there are more than limit of them.
func (v *View) TrialCustomers(limit int) (ids []string, ok bool) {
	if v.Trials.Len() > limit {
		return nil, false
	}
	return lists.Map(v.Trials.Keys(), v.CustomerOf), true
}
