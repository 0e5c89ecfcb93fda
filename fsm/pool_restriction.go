package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// maxEntries is the maximum length of each list in a restriction or reservation.
const maxEntries = 1000

// included returns whom a restriction lets in, apart from its addresses.
func included(r *fsmpb.Restriction) who {
	return who{r.GetIncludeUsers(), r.GetIncludeDomains(), r.GetIncludeGroups(), r.GetIncludeMachines(), r.GetIncludeNetworks()}
}

// excluded returns whom a restriction keeps out, apart from its addresses.
func excluded(r *fsmpb.Restriction) who {
	return who{r.GetExcludeUsers(), r.GetExcludeDomains(), r.GetExcludeGroups(), r.GetExcludeMachines(), r.GetExcludeNetworks()}
}

// normalRestriction validates a restriction (rule P5). It returns a copy whose lists are sorted and
// in one spelling.
func normalRestriction(field string, r *fsmpb.Restriction) (*fsmpb.Restriction, error) {
	if r == nil {
		return nil, nil
	}
	in, badIn := included(r).normal(field + ".include_")
	out, badOut := excluded(r).normal(field + ".exclude_")
	next := &fsmpb.Restriction{
		IncludeEmails: normalList(r.IncludeEmails), ExcludeEmails: normalList(r.ExcludeEmails),
		IncludeUsers: in.users, IncludeDomains: in.domains, IncludeGroups: in.groups, IncludeMachines: in.machines, IncludeNetworks: in.networks,
		ExcludeUsers: out.users, ExcludeDomains: out.domains, ExcludeGroups: out.groups, ExcludeMachines: out.machines, ExcludeNetworks: out.networks,
	}
	if err := cmp.Or(badIn, badOut,
		checkList(field+".include_emails", next.IncludeEmails, signed.CheckEmail),
		checkList(field+".exclude_emails", next.ExcludeEmails, signed.CheckEmail)); err != nil {
		return nil, err
	}
	for _, both := range [][2][]string{
		{in.domains, out.domains},
		{slices.Concat(next.IncludeEmails, in.users), normalList(slices.Concat(next.ExcludeEmails, out.users))},
		{in.groups, out.groups},
		{in.machines, out.machines},
		{in.networks, out.networks},
	} {
		for _, entry := range both[0] {
			if contains(both[1], entry) {
				return nil, fmt.Errorf("%s: %s is both included and excluded", field, entry)
			}
		}
	}
	if in.len()+out.len()+len(next.IncludeEmails)+len(next.ExcludeEmails) == 0 {
		return nil, nil
	}
	return next, nil
}

func normalList(list []string) []string { return sortedSet(mapped(list, lower)) }

func checkList(field string, list []string, check func(field, entry string) error) error {
	if len(list) > maxEntries {
		return fmt.Errorf("%s: %d entries exceed the limit of %d", field, len(list), maxEntries)
	}
	return checkEach(field, list, check)
}

func checkEach(field string, list []string, check func(field, entry string) error) error {
	for _, entry := range list {
		if err := check(field, entry); err != nil {
			return err
		}
	}
	return nil
}

func contains(sorted []string, entry string) bool {
	_, found := slices.BinarySearch(sorted, entry)
	return found
}

// lower converts only ASCII letters to lower case, because Unicode tables differ between builds
// (rule D1).
func lower(s string) string {
	for i := range len(s) {
		if 'A' <= s[i] && s[i] <= 'Z' {
			b := []byte(s)
			for ; i < len(b); i++ {
				if 'A' <= b[i] && b[i] <= 'Z' {
					b[i] += 'a' - 'A'
				}
			}
			return string(b)
		}
	}
	return s
}

// checkDomain validates a domain. A leading "*." stands for its subdomains.
func checkDomain(field, domain string) error {
	rest := strings.TrimPrefix(domain, "*.")
	bad := func(c rune) bool {
		return !('a' <= c && c <= 'z' || '0' <= c && c <= '9' || c == '-' || c == '.')
	}
	if rest == "" || len(domain) > 253 || strings.ContainsFunc(rest, bad) || strings.HasPrefix(rest, ".") || strings.HasSuffix(rest, ".") || strings.Contains(rest, "..") {
		return fmt.Errorf("%s: %.80q is not a domain (example.org, or *.example.org for its subdomains)", field, domain)
	}
	return nil
}

// domainOf returns the domain of an e-mail address, or "" if user has no @. It splits at the last
// @, because the local part may contain one, and drops a trailing dot.
func domainOf(user string) string {
	at := strings.LastIndexByte(user, '@')
	if at < 0 {
		return ""
	}
	return strings.TrimSuffix(user[at+1:], ".")
}

// matchDomain reports whether a sorted list contains the domain, or a "*." entry for one of its
// parents.
func matchDomain(list []string, domain string) bool {
	if domain == "" || len(list) == 0 {
		return false
	}
	if contains(list, domain) {
		return true
	}
	for {
		_, parent, ok := strings.Cut(domain, ".")
		if !ok {
			return false
		}
		if contains(list, "*."+parent) {
			return true
		}
		domain = parent
	}
}

// barred returns the rule of a restriction that keeps the asker out, or "" if there is none (rule
// P5). An unknown address may be in any network that is excluded.
func (a *asker) barred(r *fsmpb.Restriction) string {
	switch {
	case r == nil:
		return ""
	case a.isOneOf(r.ExcludeEmails):
		return "exclude_emails"
	case a.isOneOf(r.ExcludeUsers):
		return "exclude_users"
	case slices.ContainsFunc(r.ExcludeGroups, a.inGroup):
		return "exclude_groups"
	case a.onMachine(r.ExcludeMachines):
		return "exclude_machines"
	case a.inNetwork(r.ExcludeNetworks), a.ip == "" && len(r.ExcludeNetworks) > 0:
		return "exclude_networks"
	case a.isOneOf(r.IncludeEmails), a.isOneOf(r.IncludeUsers):
		return ""
	case matchDomain(r.ExcludeDomains, a.domain()):
		return "exclude_domains"
	case len(r.IncludeEmails)+included(r).len() > 0 && !a.matches(included(r)):
		return "not_included"
	}
	return ""
}

func (r *request) checkRestriction() *fsmpb.Refusal {
	if r.pool.Restriction == nil && r.product.Restriction == nil {
		return nil
	}
	a := r.t.asker(r.pool, r.ask)
	if refusal := a.barredBy(r.pool.Restriction, UserBarred, "user", r.ask.User, "of", "pool", "name", r.pool.Name); refusal != nil {
		return refusal
	}
	return a.barredBy(r.product.Restriction, UserBarred, "user", r.ask.User, "of", "product", "name", r.product.Name)
}

// checkBorrower checks who may borrow (rule W1).
func (r *request) checkBorrower() *fsmpb.Refusal {
	return r.t.asker(r.pool, r.ask).barredBy(r.product.BorrowRestriction, BorrowBarred, "user", r.ask.User, "pool", r.pool.Name, "product", r.product.Name)
}
