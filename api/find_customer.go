package api

import (
	"crypto/sha256"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/support"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// This part finds a hosted customer by what they send to a support desk (rule M15).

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
	if x := s.customers.Improve(rank, id); x != nil {
		*x = apiv1.FoundCustomer{ID: id, Name: s.view.HostedCustomer(id).Name, Exact: rank == 0}
		if text != x.Name {
			x.Match = humanize.JoinNonEmpty(" ", kind, text)
		}
	}
}

// searchKey finds the owner of a license key or token. It reports whether the text has one, whoever owns it.
func (s *nameSearch) searchKey(text string) bool {
	id, secret, isToken := connection.FindCredential(text)
	if !isToken {
		return false
	}

	key := s.view.KeyEvenIfRevoked(id, sha256.Sum256(secret))
	if key == nil || !s.hasRight(roles.MayReadTokens) || !s.seesCustomer(key.Scope.Customer) {
		return true
	}
	if x := s.view.HostedCustomer(key.Scope.Customer); x != nil {
		*s.customers.Improve(0, x.Customer) = apiv1.FoundCustomer{
			ID: x.Customer, Name: x.Name, Match: "key " + humanize.FormatUint(key.ID), Exact: true, Key: key.ID,
		}
	}
	return true
}

// viewsToSearch returns the caller's view, or else one view for each customer who may have a match.
func (s *nameSearch) viewsToSearch(text string) (views []*fsm.View) {
	if s.view.Customer() != "" || s.view.CustomerCount() <= contracts.ManyCustomers {
		return []*fsm.View{s.view}
	}

	ids := s.findInIndex(s.view, text, support.MaxMatches+1)
	for _, denial := range s.view.RecentDenials(s.nowMs()) { // a new computer has no lease yet
		if len(ids) < 2*support.MaxMatches && denial.Customer != "" && s.pattern.Matches(denial.Client) {
			ids = appendNew(ids, denial.Customer)
		}
	}
	for _, id := range ids {
		views = append(views, s.view.ForCustomer(id))
	}
	return views
}

// findInIndex brings the index of customers up to date, and returns up to limit of those that may have a match.
func (s *service) findInIndex(v *fsm.View, text string, limit int) []string {
	s.customerIndexMu.Lock()
	defer s.customerIndexMu.Unlock()

	s.customerIndex.Fold = names.Fold
	return s.customerIndex.Find(v, text, limit)
}

func appendNew(list []string, item string) []string {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}
