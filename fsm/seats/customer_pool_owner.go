package seats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// A cluster can host several customers. This file finds out which of them owns a pool or an API token. A pool belongs
// to the customer of its first contract.

// CustomerPools returns a customer's pools, sorted by name.
func (t *Tables) CustomerPools(customer string) (list []*Pool) {
	for _, key := range store.NamesOwnedBy(t.ContractsByCustomer, customer) {
		// A pool can have several contracts. List it only under its first, p.Contract.
		list = append(list, slices.DeleteFunc(t.ContractPools(key), func(p *Pool) bool { return p.Contract != key })...)
	}
	slices.SortFunc(list, func(a, b *Pool) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// CustomerOfPool returns the customer who has or last had a pool's name, or "".
func (t *Tables) CustomerOfPool(name string) string {
	if p, exists := t.PoolTable.Get(name); exists {
		c, ok := t.ContractOrShelved(p.Contract)
		if !ok {
			return ""
		}
		return c.Customer()
	}
	if former, ok := t.FormerPoolTable.Get(name); ok {
		return former.Customer
	}
	return ""
}

// customerOfPools returns the customer who has or last had all of these pools, or "".
func (t *Tables) customerOfPools(names []string) (customer string) {
	for i, name := range names {
		owner := t.CustomerOfPool(name)
		if i > 0 && owner != customer {
			return ""
		}
		customer = owner
	}
	return customer
}

// CallerQuotaCustomer returns the customer whose quota a caller uses, or "" if there is none (rule M6).
func (t *Tables) CallerQuotaCustomer(scope roles.Scope) string {
	customer := scope.Customer
	if customer == "" && t.hostsAnyCustomer() {
		customer = t.CustomerOfScope(scope)
	}
	if !t.QuotasApplyTo(customer, scope) {
		return ""
	}
	return customer
}

// hostsAnyCustomer reports whether any customer has a token, a group or a customer record.
func (t *Tables) hostsAnyCustomer() bool {
	return t.CustomerRefs.Len() > 0 || t.CustomerTable.Len() > 0
}

// TokensForCustomer returns a customer's tokens, and other tokens that give access only to the customer's pools
// or to one of their instances. It reads all tokens.
func (t *Tables) TokensForCustomer(customer string) []*tokens.Token {
	return slices.Collect(store.RowsWhere(t.TokenTable, func(x *tokens.Token) bool {
		return cmp.Or(x.Scope.Customer, t.CustomerOfScope(x.Scope)) == customer
	}))
}

// CustomerOfScope returns the customer who owns everything that a token's scope names: its instance, or all of its
// pools. It returns "" if there is no single owner. Unlike customerOfPools, it ignores deleted pools.
func (t *Tables) CustomerOfScope(scope roles.Scope) (customer string) {
	if i, ok := t.InstanceTable.Get(scope.Instance); ok {
		return t.CustomerOf(i.Contract)
	}
	for _, name := range scope.Pools {
		if roles.IsWildcard(name) {
			return "" // it could match anybody's pools
		}
		p, exists := t.PoolTable.Get(name)
		if !exists {
			continue
		}
		owner := t.CustomerOf(p.Contract)
		if customer != "" && owner != customer {
			return ""
		}
		customer = owner
	}
	return customer
}
