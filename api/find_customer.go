package api

import (
	"crypto/sha256"
	"slices"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// This part finds a hosted customer by what they send to a support desk (rule M15).

const (
	// maxScannedCustomers is the most hosted customers for which a search reads all names. With more, it reads only
	// the names of the customers that the customerIndex suggests.
	maxScannedCustomers = 1000
	// maxIndexedLeases limits the leases of one pool whose users and hosts are in the index.
	maxIndexedLeases = 1000
)

func (s *nameSearch) seesCustomer(id string) bool {
	return s.hasRight(roles.MayReadContracts) && s.call.principal.Role != roles.Vendor &&
		(s.call.customer == "" || s.call.customer == id)
}

// matchCustomer adds a hosted customer to the results if a text matches. kind says what the text is, unless it is the
// customer's name.
func (s *nameSearch) matchCustomer(id, kind, text string) {
	rank, found := s.pattern.Rank(text)
	if !found || !s.seesCustomer(id) || !s.view.IsHosted(id) {
		return
	}
	if x := s.customers.improve(rank, id); x != nil {
		*x = apiv1.FoundCustomer{ID: id, Name: s.view.HostedCustomer(id).Name, Exact: rank == 0}
		if text != x.Name {
			x.Match = humanize.JoinNonEmpty(" ", kind, text)
		}
	}
}

// visitCustomerNames visits the texts that identify the customer of a contract.
func visitCustomerNames(v *fsm.View, c *contracts.Contract, visit func(kind, text string)) {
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

// searchKey finds the owner of a license key or token. It reports whether the text is one, whoever owns it.
func (s *nameSearch) searchKey(text string) bool {
	id, secret, isToken := connection.ParseCredential(text)
	if !isToken {
		return false
	}

	key := s.view.KeyEvenIfRevoked(id, sha256.Sum256(secret))
	if key == nil || !s.hasRight(roles.MayReadTokens) || !s.seesCustomer(key.Scope.Customer) {
		return true
	}
	if x := s.view.HostedCustomer(key.Scope.Customer); x != nil {
		*s.customers.improve(0, x.Customer) = apiv1.FoundCustomer{
			ID: x.Customer, Name: x.Name, Match: "key " + humanize.FormatUint(key.ID), Exact: true, Key: key.ID,
		}
	}
	return true
}

// viewsToSearch returns the caller's view, or else one view for each customer who may have a match.
func (s *nameSearch) viewsToSearch(text string) (views []*fsm.View) {
	if s.view.Customer() != "" || s.view.CustomerTable.Len() <= maxScannedCustomers {
		return []*fsm.View{s.view}
	}

	ids := s.customerIndex.find(s.view, names.Fold(text))
	for _, denial := range s.view.RecentDenials(s.nowMs()) { // a new computer has no lease yet
		if len(ids) < 2*maxMatches && denial.Customer != "" && s.pattern.Matches(denial.Client) {
			ids = appendNew(ids, denial.Customer)
		}
	}
	for _, id := range ids {
		views = append(views, s.view.ForCustomer(id))
	}
	return views
}

func appendNew(list []string, item string) []string {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// customerIndex finds customers by the beginning of a name of theirs. Commands don't maintain it: each search reads the
// customers that have changed since the last one. The zero value is ready to use, and safe for concurrent use.
type customerIndex struct {
	mu        sync.Mutex
	customers store.Follower[string, *contracts.Customer]
	contracts store.Follower[string, *contracts.Contract]
	uses      store.Follower[uint64, *seats.PoolUse] // they change with a pool, and with its leases
	// byTerm has each term as an Owner, with the id of its customer as the Name.
	byTerm  store.Index[store.OwnedName]
	termsOf map[string][]string
}

// find returns the customers with a term that begins with a folded text, and one more than a search lists.
func (x *customerIndex) find(v *fsm.View, text string) (ids []string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.update(v)

	hasPrefix := func(k store.OwnedName) bool { return len(ids) <= maxMatches && strings.HasPrefix(k.Owner, text) }
	for k := range store.KeysWhile(x.byTerm, store.OwnedName{Owner: text}, hasPrefix) {
		ids = appendNew(ids, k.Name)
	}
	return ids
}

func (x *customerIndex) update(v *fsm.View) {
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
		visitCustomerNames(v, c, add)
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
