package contracts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/online/directory"
	"github.com/licet/licet/internal/input/names"
)

// listing turns the entries of a directory into the list of a sync.
type listing struct {
	// entries has the enabled entries by the key of their name, and order those keys as they came.
	entries map[string][]areaEntry
	order   []string
	// seen are the DNs that were looked at.
	seen map[string]bool
	// byName and byID have the instance's accounts, by the key of their name and their id in lower case.
	byName, byID map[string]*apiv1.Account

	accounts []apiv1.StagedAccount
	// faults are the entries that were left out, and why. notes are about administrators' blocks.
	faults, notes []string
	// disabled counts the entries that are disabled or have expired.
	disabled int
	// emptied are the areas in which all entries are disabled.
	emptied []string
}

type areaEntry struct {
	directory.Person
	area string
}

func newListing() *listing {
	return &listing{
		entries: map[string][]areaEntry{}, seen: map[string]bool{},
		byName: map[string]*apiv1.Account{}, byID: map[string]*apiv1.Account{},
	}
}

// add takes an area's entries. An entry that is in several areas belongs to the first.
func (l *listing) add(area string, people []directory.Person) {
	if len(people) > 0 && !slices.ContainsFunc(people, func(p directory.Person) bool { return p.Enabled }) {
		l.emptied = append(l.emptied, area)
	}
	for _, p := range people {
		switch key := names.Key(p.Name); {
		case l.seen[p.DN]:
		case !p.Enabled:
			l.disabled++
		case p.Fault != nil:
			l.faults = append(l.faults, fmt.Sprintf("%s: %v", p.DN, p.Fault))
		default:
			if l.entries[key] == nil {
				l.order = append(l.order, key)
			}
			l.entries[key] = append(l.entries[key], areaEntry{p, area})
		}
		l.seen[p.DN] = true
	}
}

// know takes accounts that the instance has already.
func (l *listing) know(accounts []apiv1.Account) {
	for _, a := range accounts {
		l.byName[names.Key(a.Name)] = &a
		if a.ExternalID != "" {
			l.byID[strings.ToLower(a.ExternalID)] = &a
		}
	}
}

// settle lists one entry for each name. named finds all entries with a name.
func (l *listing) settle(named func(string) ([]directory.Person, error)) error {
	for _, key := range l.order {
		twins := l.entries[key]
		account := l.byName[key]
		chosen := slices.MaxFunc(twins, func(a, b areaEntry) int { return l.rank(a, account) - l.rank(b, account) })
		for _, twin := range twins {
			if twin.DN != chosen.DN {
				l.faults = append(l.faults, fmt.Sprintf("%s: %s has the same name: %s", twin.DN, chosen.DN, twin.Name))
			}
		}
		id, err := l.idFor(chosen, account, named)
		if err != nil {
			return err
		}
		l.accounts = append(l.accounts, apiv1.StagedAccount{Name: chosen.Name, Area: chosen.area, ExternalID: id})
	}
	return nil
}

// rank says how good an entry's claim to its name is, so that the directory's order doesn't decide.
// account has that name, and may be nil.
func (l *listing) rank(e areaEntry, account *apiv1.Account) int {
	switch own := l.byID[strings.ToLower(e.ID)]; {
	case own == nil:
		return 0
	case own == account:
		return 3
	case blockedByAdmin(own):
		return 2
	}
	return 1
}

// idFor returns the permanent id to list with an entry. Another id than the account's makes the cluster
// replace the account and its block (rule A3). That is wrong while the name has a second entry, which
// may be disabled or no longer match the filter. Without an id, the account stays what it is.
func (l *listing) idFor(
	e areaEntry, account *apiv1.Account, named func(string) ([]directory.Person, error),
) (string, error) {
	if !blockedByAdmin(account) || e.ID == "" || strings.EqualFold(e.ID, account.ExternalID) {
		return e.ID, nil
	}
	all, err := named(e.Name)
	switch {
	case err != nil:
		return "", err
	case len(all) > 1 || len(l.entries[names.Key(e.Name)]) > 1:
		l.notes = append(l.notes, fmt.Sprintf("%s stays blocked, because several entries have that name. "+
			"If %s is another person, run `licet account unblock`", e.Name, e.DN))
		return "", nil
	case account.ExternalID != "":
		l.notes = append(l.notes, fmt.Sprintf("an administrator has blocked %s, but that name now belongs to another "+
			"entry, %s, which doesn't inherit the block", e.Name, e.DN))
	}
	return e.ID, nil
}

func blockedByAdmin(a *apiv1.Account) bool { return a != nil && a.Reason == "admin" && !a.Dormant }
