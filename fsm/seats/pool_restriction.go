package seats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// A restriction says who may use a pool or a product, with lists that include and exclude users, domains, groups, hosts
// and networks. A Who holds five such lists. A restriction also has two lists of e-mail addresses, which are matched
// like its lists of users. This file validates and normalises restrictions, and matches domains.

// Included returns whom a restriction includes, apart from its e-mail addresses.
func Included(r *fsmpb.Restriction) Who {
	return Who{
		r.GetIncludeUsers(), r.GetIncludeDomains(), r.GetIncludeGroups(),
		r.GetIncludeMachines(), r.GetIncludeNetworks(),
	}
}

// excluded returns whom a restriction excludes, apart from its e-mail addresses.
func excluded(r *fsmpb.Restriction) Who {
	return Who{
		r.GetExcludeUsers(), r.GetExcludeDomains(), r.GetExcludeGroups(),
		r.GetExcludeMachines(), r.GetExcludeNetworks(),
	}
}

// normalRestriction validates a restriction (rule P5). It returns a copy whose lists are sorted and
// normalised, or nil if they are all empty.
func normalRestriction(field string, r *fsmpb.Restriction) (*fsmpb.Restriction, error) {
	if r == nil {
		return nil, nil
	}
	in, includeErr := Included(r).normalised(field + ".include_")
	out, excludeErr := excluded(r).normalised(field + ".exclude_")
	next := &fsmpb.Restriction{
		IncludeEmails: NormaliseList(r.IncludeEmails), ExcludeEmails: NormaliseList(r.ExcludeEmails),
		IncludeUsers: in.Users, ExcludeUsers: out.Users,
		IncludeDomains: in.domains, ExcludeDomains: out.domains,
		IncludeGroups: in.Groups, ExcludeGroups: out.Groups,
		IncludeMachines: in.Machines, ExcludeMachines: out.Machines,
		IncludeNetworks: in.networks, ExcludeNetworks: out.networks,
	}
	if err := cmp.Or(includeErr, excludeErr,
		plain.CheckList(field+".include_emails", next.IncludeEmails, signed.CheckEmail),
		plain.CheckList(field+".exclude_emails", next.ExcludeEmails, signed.CheckEmail)); err != nil {
		return nil, err
	}
	if err := checkIncludedNotExcluded(field, next); err != nil {
		return nil, err
	}
	if in.Len()+out.Len()+len(next.IncludeEmails)+len(next.ExcludeEmails) == 0 {
		return nil, nil
	}
	return next, nil
}

// checkIncludedNotExcluded returns an error if a normalised restriction both includes and excludes an entry.
func checkIncludedNotExcluded(field string, r *fsmpb.Restriction) error {
	includedPeople := slices.Concat(r.IncludeEmails, r.IncludeUsers)
	excludedPeople := NormaliseList(slices.Concat(r.ExcludeEmails, r.ExcludeUsers))
	for _, pair := range []struct{ includes, excludes []string }{
		{r.IncludeDomains, r.ExcludeDomains},
		{includedPeople, excludedPeople},
		{r.IncludeGroups, r.ExcludeGroups},
		{r.IncludeMachines, r.ExcludeMachines},
		{r.IncludeNetworks, r.ExcludeNetworks},
	} {
		for _, entry := range pair.includes {
			if sortedContains(pair.excludes, entry) {
				return fmt.Errorf("%s: %s is both included and excluded", field, entry)
			}
		}
	}
	return nil
}

// NormaliseList returns a list in lower case, sorted and without duplicates.
func NormaliseList(list []string) []string { return lists.SortedSet(lists.Map(list, plain.Lower)) }

func sortedContains(sorted []string, entry string) bool {
	_, found := slices.BinarySearch(sorted, entry)
	return found
}

// checkDomain validates a domain. A leading "*." stands for its subdomains.
func checkDomain(field, domain string) error {
	const maxDomainLength = 253
	rest := strings.TrimPrefix(domain, "*.")
	isInvalid := func(c rune) bool {
		return !('a' <= c && c <= 'z' || '0' <= c && c <= '9' || c == '-' || c == '.')
	}
	emptyLabel := rest == "" || strings.HasPrefix(rest, ".") || strings.HasSuffix(rest, ".") ||
		strings.Contains(rest, "..")
	if emptyLabel || len(domain) > maxDomainLength || strings.ContainsFunc(rest, isInvalid) {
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
	if sortedContains(list, domain) {
		return true
	}
	for {
		_, parent, ok := strings.Cut(domain, ".")
		if !ok {
			return false
		}
		if sortedContains(list, "*."+parent) {
			return true
		}
		domain = parent
	}
}
