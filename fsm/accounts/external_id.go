package accounts

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Accounts can come from a company directory, as a list with one entry for each person. An entry can have a permanent
// id, the ExternalId, which tells two people apart even if one has got the other's old name (rule A3). This file
// compares and stores these ids. Until a cluster has adopted rules.IdsTellPeopleApart, they serve only to detect
// renames.

// CheckExternalID validates the permanent id that a directory gives a person. The id may be empty.
func CheckExternalID(field, id string) error { return plain.CheckOptional(plain.CheckLine, field, id) }

// HasOtherExternalID reports whether the account has a permanent id that differs from id. The two are
// then different people, even if they have the same name (rule A3).
func (a *Account) HasOtherExternalID(id string) bool {
	storedID := a.Profile.GetExternalId()
	if id == "" || storedID == "" || storedID == base.ErasedName {
		return false // one of the ids is unknown
	}
	// Ignore case, because tools write the same GUID in different ways.
	return plain.Lower(storedID) != plain.Lower(id)
}

// belongsToPredecessor reports whether the account belongs to a different person who had the entry's name before.
func (t *Tables) belongsToPredecessor(a *Account, entry *fsmpb.ListedAccount) bool {
	return t.HasRule(rules.IdsTellPeopleApart) && a.HasOtherExternalID(entry.ExternalId)
}

// seenIdentities holds the names and permanent ids seen so far in a list. Use its maps for lookups
// only, because their iteration order is not deterministic (rule D1).
type seenIdentities struct {
	names map[string]bool
	// ids is nil under older rules, which allow a list to repeat an id.
	ids map[string]bool
}

func (t *Tables) newIdentities(entries int) seenIdentities {
	seen := seenIdentities{names: make(map[string]bool, entries)}
	if t.HasRule(rules.IdsTellPeopleApart) {
		seen.ids = map[string]bool{}
	}
	return seen
}

// addAndCheckDuplicate records an entry, and reports whether an earlier entry had the same name or permanent id.
func (seen seenIdentities) addAndCheckDuplicate(entry *fsmpb.ListedAccount) bool {
	name := plain.Lower(entry.Name)
	duplicate := seen.names[name] || seen.ids[entry.ExternalId]
	seen.names[name] = true
	if seen.ids != nil && entry.ExternalId != "" {
		seen.ids[entry.ExternalId] = true
	}
	return duplicate
}

// hasConflictingAccount reports whether an existing account prevents the creation of one for an entry. That is an
// account with the entry's name or permanent id. The exception is a blocked account of a different person who had the
// name before.
func (t *Tables) hasConflictingAccount(i *Instance, entry *fsmpb.ListedAccount) bool {
	a, taken := t.AccountTable.Get(AccountKey(i.Serial, entry.Name))
	if taken && (a.Active() || !t.belongsToPredecessor(a, entry)) {
		return true
	}
	return t.HasRule(rules.IdsTellPeopleApart) && len(t.accountsWithExternalID(i.Serial, entry.ExternalId)) > 0
}

// hasNewExternalID reports whether a list entry has a permanent id that is not yet stored in the account of that name.
func (t *Tables) hasNewExternalID(i *Instance, entry *fsmpb.ListedAccount) bool {
	if entry.ExternalId == "" {
		return false
	}
	a, ok := t.AccountTable.Get(AccountKey(i.Serial, entry.Name))
	return !ok || a.Profile.GetExternalId() != entry.ExternalId
}

// storeExternalIDs stores the permanent ids from a list. All listed accounts must exist.
func (s *State) storeExternalIDs(i *Instance, list []*fsmpb.ListedAccount) {
	for _, entry := range list {
		if !s.hasNewExternalID(i, entry) {
			continue
		}
		a, _ := s.AccountTable.Get(AccountKey(i.Serial, entry.Name))
		next := store.Edit(a)
		next.Profile = store.Clone(cmp.Or(a.Profile, new(fsmpb.Profile)))
		next.Profile.ExternalId = entry.ExternalId
		s.SetAccount(next)
	}
}
