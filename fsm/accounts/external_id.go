package accounts

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A sync (syncRun) makes an instance's accounts match a list of people from a company directory. The directory can give
// each person a permanent id, the ExternalId. With these ids, a sync can tell a renamed person from a new person who
// has got somebody's old name (rule A3). Before rules.IdsTellPeopleApart, the ids served only to detect renames.

// CheckExternalID validates the permanent id that a directory gives a person. The id may be empty.
func CheckExternalID(field, id string) error { return plain.CheckOptional(plain.CheckLine, field, id) }

// renaming is an account that a sync lists under a new name.
type renaming struct {
	account   *Account
	listIndex int
}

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
	return t.Follows(rules.IdsTellPeopleApart) && a.HasOtherExternalID(entry.ExternalId)
}

// collectRenamed uses permanent ids to find the accounts that are listed under a new name (rule A3).
// It collects them in r.renamed. It ignores an id that two entries share. Before rules.IdsTellPeopleApart, it also
// ignores an id that two accounts share.
func (r *syncRun) collectRenamed() {
	// Use this map for lookups only. Its iteration order is not deterministic (rule D1).
	entriesWithID := map[string]int{}
	for _, entry := range r.list {
		entriesWithID[entry.ExternalId]++
	}
	for index, entry := range r.list {
		if entriesWithID[entry.ExternalId] > 1 {
			continue
		}
		owners := r.state.accountsWithExternalID(r.instance.Serial, entry.ExternalId)
		if len(owners) > 1 && !r.state.Follows(rules.IdsTellPeopleApart) {
			continue
		}
		for _, a := range owners {
			if plain.Lower(a.Name) != plain.Lower(entry.Name) {
				r.renamed = append(r.renamed, renaming{a, index})
			}
		}
	}
}

// applyRenames renames accounts, and returns their indexes in the list. It frees all old names first, because
// two people may swap names. If a new name is already taken, it merges the two accounts, or deletes the other
// account if that belongs to a different person.
func (r *syncRun) applyRenames() (indexes []uint32) {
	for _, rename := range r.renamed {
		r.state.dropAndUncountAccount(r.instance, rename.account)
	}
	for _, rename := range r.renamed {
		entry := r.list[rename.listIndex]
		next := store.Edit(rename.account)
		if other, taken := r.findAccount(rename.listIndex); taken {
			if !r.state.belongsToPredecessor(other, entry) {
				next = mergeAccounts(rename.account, other)
			}
			r.state.dropAndUncountAccount(r.instance, other)
			lists.AddOnce(&r.vacatedAreas, other.Area)
		}
		next.Name = entry.Name
		next.ChangedMs = r.state.Now.WallMs
		// DirectoryID is licet's own id for the account, not the permanent id. It is derived from the name, so store it
		// to make it survive the rename.
		next.FixedDirectoryID = rename.account.DirectoryID()
		r.state.storeAndCountAccount(r.instance, nil, next)
		indexes = append(indexes, uint32(rename.listIndex)) //nolint:gosec // G115: the index is below MaxListed
	}
	// An index repeats if several accounts had the same permanent id.
	return slices.Compact(indexes)
}

// reassignNames handles the names that have passed to a new person: the list has the name of an existing account, but
// with another permanent id (rule A3). A blocked account is deleted, so that the newcomer starts afresh. An active
// account loses its profile, exemption and last login, but keeps its license. The reason is that every id changes when
// a company moves to another directory, and all active users would then lose their licenses to the waiting accounts.
func (r *syncRun) reassignNames() {
	for index, entry := range r.list {
		a, exists := r.findAccount(index)
		if !exists || !r.state.belongsToPredecessor(a, entry) {
			continue
		}
		if !a.Active() {
			r.state.dropAndUncountAccount(r.instance, a)
			continue
		}
		next := store.Edit(a)
		next.Profile = nil
		next.ExemptUntilMs = 0
		next.LastLoginDayMs = 0
		next.ActivatedMs = r.state.Now.WallMs
		next.ChangedMs = r.state.Now.WallMs
		r.state.SetAccount(next)
	}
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
	if t.Follows(rules.IdsTellPeopleApart) {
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
	return t.Follows(rules.IdsTellPeopleApart) && len(t.accountsWithExternalID(i.Serial, entry.ExternalId)) > 0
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

// renamesForAudit lists the old and new names for the audit trail, so that erasing a person also finds their
// former name.
func (r *syncRun) renamesForAudit() (list []*fsmpb.RenameAccount) {
	if !r.state.Follows(rules.IdsTellPeopleApart) {
		return nil
	}
	shown := min(len(r.renamed), base.NamedAtOnce)
	for _, x := range r.renamed[:shown] {
		list = append(list, &fsmpb.RenameAccount{Name: x.account.Name, NewName: r.list[x.listIndex].Name})
	}
	return list
}
