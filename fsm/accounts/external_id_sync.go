package accounts

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A sync (syncRun) makes an instance's accounts match a list of people from a company directory. This file handles
// changes of names, which it detects by each person's permanent id, the ExternalId (rule A3). A known id with a new
// name is a renamed person. A known name with a new id is a newcomer who has got a predecessor's name.

// renaming is an account that a sync lists under a new name.
type renaming struct {
	account   *Account
	listIndex int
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
		if len(owners) > 1 && !r.state.HasRule(rules.IdsTellPeopleApart) {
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

// renamesForAudit lists the old and new names for the audit trail, so that erasing a person also finds their
// former name.
func (r *syncRun) renamesForAudit() (list []*fsmpb.RenameAccount) {
	if !r.state.HasRule(rules.IdsTellPeopleApart) {
		return nil
	}
	shown := min(len(r.renamed), base.NamedAtOnce)
	for _, x := range r.renamed[:shown] {
		list = append(list, &fsmpb.RenameAccount{Name: x.account.Name, NewName: r.list[x.listIndex].Name})
	}
	return list
}
