package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// CheckExternalID refuses what is no permanent id of a person in a directory. An empty one is none.
func CheckExternalID(field, id string) error {
	if id == "" {
		return nil
	}
	return CheckLine(field, id)
}

// renaming is an account that a sync lists under another name, at a place of its list.
type renaming struct {
	account *Account
	place   int
}

// recognise finds the accounts that are listed under another name, by their permanent ids (rule A3). An id that two entries or two
// accounts have identifies nobody.
func (r *syncRun) recognise() {
	if !slices.ContainsFunc(r.list, func(x *fsmpb.ListedAccount) bool { return r.s.idIsNew(r.i, x) }) {
		return
	}
	// Looked up only, never walked: the order of maps differs (rule D1).
	listed, owners := make(map[string]int, len(r.list)), make(map[string][]*Account)
	for _, x := range r.list {
		listed[x.ExternalId]++
	}
	r.s.eachAccount(r.i.Serial, func(a *Account) {
		if id := a.Profile.GetExternalId(); id != "" && listed[id] == 1 {
			owners[id] = append(owners[id], a)
		}
	})
	for place, x := range r.list {
		if found := owners[x.ExternalId]; len(found) == 1 && lower(found[0].Name) != lower(x.Name) {
			r.renamed = append(r.renamed, renaming{found[0], place})
		}
	}
}

// rename gives up all old names before it takes the new ones, as people may swap them. An account that has a new name already is merged.
func (r *syncRun) rename() (places []uint32) {
	for _, x := range r.renamed {
		r.s.dropAccount(x.account)
		r.s.dropCounts(r.i, countsOf(x.account))
	}
	for _, x := range r.renamed {
		next := edit(x.account)
		other, taken := r.existing(x.place)
		if taken {
			next = merged(x.account, other)
			r.s.dropAccount(other)
			r.left = withArea(r.left, other.Area)
		}
		next.Name, next.ChangedMs, next.fixedID = r.list[x.place].Name, r.s.clock.WallMs, x.account.DirectoryID()
		r.s.putAccount(r.i, other, next)
		places = append(places, uint32(x.place)) //nolint:gosec // G115: a length or a place in what is bounded far below 2^32
	}
	return places
}

// idIsNew reports whether an entry has a permanent id that the account of its name lacks.
func (t *tables) idIsNew(i *Instance, x *fsmpb.ListedAccount) bool {
	if x.ExternalId == "" {
		return false
	}
	a, ok := t.accounts.get(accountKey(i.Serial, x.Name))
	return !ok || a.Profile.GetExternalId() != x.ExternalId
}

// keepIDs stores the permanent ids of a list whose accounts all exist.
func (s *State) keepIDs(i *Instance, list []*fsmpb.ListedAccount) {
	for _, x := range list {
		if !s.idIsNew(i, x) {
			continue
		}
		a, _ := s.accounts.get(accountKey(i.Serial, x.Name))
		next := edit(a)
		next.Profile = new(fsmpb.Profile)
		if a.Profile != nil {
			next.Profile = clone(a.Profile)
		}
		next.Profile.ExternalId = x.ExternalId
		s.setAccount(next)
	}
}
