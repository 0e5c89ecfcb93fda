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
	owned := len(s.tokensOwnedBy(customer))
	requested := owned + 1
	return s.contracts().CustomerQuotaRefusal("tokens", owned, requested, contracts.MaxCustomerTokens)
}

func (t *Tables) tokensOwnedBy(customer string) []*Token {
	const afterID, noLimit = 0, math.MaxInt
	return store.RowsOwned(t.TokenTable, t.tokensOf, []string{customer}, afterID, noLimit)
}

// tokenCountAndLimit returns the cluster-wide limit that applies to a new token, and how many tokens count towards it.
// The tokens of all customers share a separate limit, so that they can't crowd out the vendor's (rule M6).
func (s *State) tokenCountAndLimit(customer string) (count, limit int) {
	all := s.TokenTable.Len()
	if !s.HasRule(rules.CustomersAreApart) {
		return all, MaxTokens // until the cluster adopts that rule, all tokens share one limit
	}
	ofCustomers := s.tokensOf.Keys.Len() // this index has one key for each token that belongs to a customer
	if customer == "" {
		return all - ofCustomers, MaxTokens
	}
	return ofCustomers, contracts.MaxCustomers * contracts.MaxCustomerTokens
}

// SeparatesCustomers reports whether the current command must keep two customers apart, so that no contract
// or pool passes from one to the other. That is so if either is hosted, or if a customer sent the command.
func (s *State) SeparatesCustomers(a, b string) bool {
	if a == b || !s.HasRule(rules.CustomersAreApart) {
		return false
	}
	sentByCustomer := s.Command.GetCustomer() != ""
	return sentByCustomer || s.isOrWasHosted(a) || s.isOrWasHosted(b)
}

// isOrWasHosted reports whether the cluster hosts a customer, or has done so in the past.
func (t *Tables) isOrWasHosted(customer string) bool {
	if t.HasRule(rules.CustomersHaveRecords) {
		return t.IsHosted(customer) // the customer's record stays even after their removal
	}
	// Earlier rules keep no such record, so a revoked token is the only trace of a former customer.
	return t.IsHosted(customer) || t.hadToken(customer)
}

// hadToken reports whether a revoked token was for the customer as a whole, and not just for one site.
func (t *Tables) hadToken(customer string) bool {
	const afterID = 0
	revoked := store.RowsOwned(t.RevokedTokenTable, t.revokedOf, []string{customer}, afterID, MaxTokens)
	return slices.ContainsFunc(revoked, func(x *Token) bool { return x.Scope.Site == "" })
}
