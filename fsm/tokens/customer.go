package tokens

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A vendor can host many customers on one cluster. This file keeps such hosted customers from affecting each other.

// CheckTokenQuota refuses a new token if the cluster or the customer has too many. customer is empty for a token of
// the vendor.
func (s *State) CheckTokenQuota(customer string) *fsmpb.Refusal {
	count, limit := s.tokenCountAndLimit(customer)
	if count >= limit {
		return refusals.New(refusals.TokenLimitReached, "max", int64(limit))
	}
	owned := len(store.RowsOwned(s.TokenTable, s.tokensOf, []string{customer}, 0, math.MaxInt))
	return s.contracts().CustomerQuotaRefusal("tokens", owned, owned+1, contracts.CustomerTokens)
}

// tokenCountAndLimit returns the cluster-wide limit that applies to a new token, and how many tokens count towards it.
// The tokens of all customers share a separate limit, so that they can't crowd out the vendor's (rule M6).
func (s *State) tokenCountAndLimit(customer string) (count, limit int) {
	all := s.TokenTable.Len()
	if !s.Follows(rules.CustomersAreApart) {
		return all, MaxTokens
	}
	ofCustomers := s.tokensOf.Keys.Len()
	if customer == "" {
		return all - ofCustomers, MaxTokens
	}
	return ofCustomers, contracts.MaxCustomers * contracts.CustomerTokens
}

// SeparatesCustomers reports whether the current command must keep two customers apart, so that no contract
// or pool passes from one to the other. That is so if either is hosted, or if a customer sent the command.
func (s *State) SeparatesCustomers(a, b string) bool {
	if a == b || !s.Follows(rules.CustomersAreApart) {
		return false
	}
	hosted := func(id string) bool {
		if s.IsHosted(id) {
			return true
		}
		// Under earlier rules there are no customer records, so only tokens show that a customer was hosted.
		return !s.Follows(rules.CustomersHaveRecords) && s.hadToken(id)
	}
	return s.Command.GetCustomer() != "" || hosted(a) || hosted(b)
}

// hadToken reports whether a customer has a revoked token that was not limited to a site.
func (t *Tables) hadToken(customer string) bool {
	revoked := store.RowsOwned(t.RevokedTokenTable, t.revokedOf, []string{customer}, 0, MaxTokens)
	return slices.ContainsFunc(revoked, func(x *Token) bool { return x.Scope.Site == "" })
}
