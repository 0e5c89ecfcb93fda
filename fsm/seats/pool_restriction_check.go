package seats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// A restriction says who may use a pool or a product, with lists that include and exclude users, domains, groups, hosts
// and networks. This file applies restrictions to a request, and explains their denials.

// checkRestriction denies a user who is blocked, or whom the pool or the product excludes (rules P5, R7).
func (r *Request) checkRestriction() *fsmpb.Refusal {
	if r.Tables.IsBlockedInPool(r.pool.Pool, r.Ask.User) {
		return refusals.New(refusals.PersonBlocked, "user", r.Ask.User)
	}
	if r.pool.Restriction == nil && r.product.Restriction == nil {
		return nil
	}
	requester := r.Tables.RequesterOf(r.pool, r.Ask)
	refusal := requester.exclusionRefusal(r.pool.Restriction, refusals.UserBarred,
		"user", r.Ask.User, "of", "pool", "name", r.pool.Name)
	if refusal != nil {
		return refusal
	}
	return requester.exclusionRefusal(r.product.Restriction, refusals.UserBarred,
		"user", r.Ask.User, "of", "product", "name", r.product.Name)
}

// checkBorrower checks who may borrow (rule W1).
func (r *Request) checkBorrower() *fsmpb.Refusal {
	a := r.Tables.RequesterOf(r.pool, r.Ask)
	return a.exclusionRefusal(r.product.BorrowRestriction, refusals.BorrowBarred,
		"user", r.Ask.User, "pool", r.pool.Name, "product", r.product.Name)
}

// exclusionRefusal returns a denial if a restriction excludes the requester, or else nil. facts are the denial's
// details, as pairs of a name and a value; the excluding rule is added to them. The denial's Hint is not part of the
// replicated state, so its wording may change between releases.
func (r *Requester) exclusionRefusal(restriction *fsmpb.Restriction, code refusals.Code, facts ...any) *fsmpb.Refusal {
	rule := r.ExcludedBy(restriction)
	if rule == "" {
		return nil
	}
	refusal := refusals.New(code, append(facts, "rule", rule)...)
	refusal.Hint = r.whyExcluded(restriction, rule)
	return refusal
}

// ExcludedBy returns the rule of a restriction that excludes the requester, or "" if there is none (rule
// P5). An unknown IP address counts as excluded if any network is.
func (r *Requester) ExcludedBy(restriction *fsmpb.Restriction) string {
	switch {
	case restriction == nil:
		return ""
	case r.IsOneOf(restriction.ExcludeEmails):
		return "exclude_emails"
	case r.IsOneOf(restriction.ExcludeUsers):
		return "exclude_users"
	case slices.ContainsFunc(restriction.ExcludeGroups, r.InGroup):
		return "exclude_groups"
	case r.onMachine(restriction.ExcludeMachines):
		return "exclude_machines"
	case r.inNetwork(restriction.ExcludeNetworks), r.ip == "" && len(restriction.ExcludeNetworks) > 0:
		return "exclude_networks"
	case r.IsOneOf(restriction.IncludeEmails), r.IsOneOf(restriction.IncludeUsers):
		// A user who is included by name is allowed even if their domain is excluded.
		return ""
	case matchDomain(restriction.ExcludeDomains, r.domain()):
		return "exclude_domains"
	case len(restriction.IncludeEmails)+Included(restriction).Len() > 0 && !r.Matches(Included(restriction)):
		// Once a restriction includes anybody, it denies everybody else.
		return "not_included"
	}
	return ""
}

// whyExcluded says why the user is excluded, unless the reason is simply their name or domain.
func (r *Requester) whyExcluded(restriction *fsmpb.Restriction, rule string) string {
	switch {
	case rule == "exclude_machines":
		return "machine " + r.machine + " is excluded"
	case rule == "exclude_networks" && r.ip == "":
		return "some networks are excluded, and this machine's address is unknown"
	case rule == "exclude_networks":
		return "the address " + r.ip + " is in an excluded network"
	case rule == "exclude_groups":
		i := slices.IndexFunc(restriction.ExcludeGroups, r.InGroup)
		return "group " + restriction.ExcludeGroups[i] + " is excluded"
	case rule == "not_included":
		return r.whyNotIncluded(restriction)
	}
	return ""
}

// whyNotIncluded returns a hint such as "access is limited to certain groups or machines, and this machine is ws-17".
// It never names the entries of the lists, which a client must not see. It returns "" if the reason is simply the
// user's name or domain.
func (r *Requester) whyNotIncluded(restriction *fsmpb.Restriction) string {
	included := Included(restriction)
	lacksEmail := len(included.domains) > 0 && r.domain() == ""
	if len(included.Groups)+len(included.Machines)+len(included.networks) == 0 && !lacksEmail {
		return ""
	}
	var kinds, facts []string
	for _, list := range []struct {
		entries    int
		kind, fact string
	}{
		{len(included.Users) + len(restriction.IncludeEmails), "users", ""},
		{len(included.domains), "domains", ""},
		{len(included.Groups), "groups", ""},
		{len(included.Machines), "machines", "this machine is " + r.machine},
		{len(included.networks), "networks", "this machine's address is " + cmp.Or(r.ip, "unknown")},
	} {
		if list.entries == 0 {
			continue
		}
		kinds = append(kinds, list.kind)
		if list.fact != "" {
			facts = append(facts, list.fact)
		}
	}
	if lacksEmail {
		facts = append(facts, r.User+" is not an e-mail address")
	}
	summary := "access is limited to certain " + strings.Join(kinds, " or ")
	return strings.Join(slices.Insert(facts, 0, summary), ", and ")
}
