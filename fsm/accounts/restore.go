package accounts

import (
	"fmt"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/store"
)

// A restore gives an instance the backup's settings, but leaves its named users as they are. It only adds those who
// were deleted since, as blocked users (rule B2). In this file, the State is the restored backup, and present is the
// state that it replaces.

// SameInstance returns the tables' version of another state's instance, or nil. Its serial number alone doesn't
// identify an instance, because every cluster counts from 1. Setting the clock back can change its date (rule D5).
func (t *Tables) SameInstance(other *Instance) *Instance {
	i, ok := t.InstanceTable.Get(other.Serial)
	if ok && (i.CreatedMs == other.CreatedMs || i.Contract == other.Contract && i.Name == other.Name) {
		return i
	}
	return nil
}

// KeepUsersOf gives the instances their present users, and keeps those who were deleted since as blocked users. The
// present state must descend from the backup.
func (s *State) KeepUsersOf(present *Tables) {
	successors := s.successorsIn(present)
	for _, i := range s.InstanceTable.Values() {
		current := present.SameInstance(i)
		if current == nil || i.KeepsOwnAccounts {
			continue
		}

		i = s.fitInstanceToUsers(i, current, present.instanceCounts(current))
		for _, a := range s.replaceUsers(i, present) {
			isSuccessor := func(x *Account) bool { return x.Serial == a.Serial || x.CreatedMs == a.CreatedMs }
			if s.checkUnique(a) == nil && !slices.ContainsFunc(successors[plain.Lower(a.Name)], isSuccessor) {
				s.storeAndCountAccount(i, nil, s.asLeaver(a))
			}
		}
		s.ScheduleDormancy(i.Serial)
		s.MarkGroupForReview(i.Contract)
		s.endEpisodesIn(i, i.Allocation)
	}
}

// successorsIn returns the present accounts by the names and former names that they have gained since the backup. A
// user who was renamed, merged or moved to another instance lives on in such an account, and was not deleted.
func (s *State) successorsIn(present *Tables) map[string][]*Account {
	byName := map[string][]*Account{}
	for key, a := range present.AccountTable.Scan {
		var earlier []string
		if old, existed := s.AccountTable.Get(key); existed {
			earlier = old.FormerNames
		} else {
			byName[plain.Lower(a.Name)] = append(byName[plain.Lower(a.Name)], a)
		}
		for _, name := range a.FormerNames {
			if !slices.Contains(earlier, name) {
				byName[name] = append(byName[name], a)
			}
		}
	}
	return byName
}

// fitInstanceToUsers gives an instance what its present users need: their areas, and the day of their first login.
func (s *State) fitInstanceToUsers(i, current *Instance, users Counts) *Instance {
	next := store.Edit(i)
	next.FirstLoginMs = max(i.FirstLoginMs, current.FirstLoginMs)
	group := s.GroupOf(i.Contract)
	free := group.Users(s.Now).ExcessOver(s.groupAllocation(group))
	for _, area := range areaNames(users.Active.Plus(users.Blocked)) {
		if !i.Allocation.Has(area) {
			licenses := min(current.Allocation.Get(area), free.Get(area))
			next.Allocation = next.Allocation.With(base.Quantities{{Name: area, N: licenses}})
		}
	}
	if len(next.Allocation) > len(i.Allocation) {
		next.KeyRevisionOffset++
		s.updateAllocatedTotals(i.Contract, i.Allocation, next.Allocation)
	}
	s.setInstance(next)
	return next
}

// replaceUsers gives an instance exactly its present accounts. It returns the backup's whose names nobody has now.
func (s *State) replaceUsers(i *Instance, present *Tables) (missing []*Account) {
	for _, a := range slices.Collect(s.InstanceAccounts(i.Serial)) {
		current := present.accountNamed(a.Serial, a.Name)
		if current == nil {
			missing = append(missing, a)
		}
		if current == nil || current.RowHash() != a.RowHash() {
			s.dropAndUncountAccount(i, a)
		}
	}

	for a := range present.InstanceAccounts(i.Serial) {
		if s.accountNamed(a.Serial, a.Name) == nil {
			s.addAccountCounts(i, CountsOf(a))
			s.SetAccount(store.Edit(a))
		}
	}
	return missing
}

// asLeaver returns a blocked copy of a deleted user's account. Whoever could have created the user again can activate
// them: an administrator, or a directory that lists them. An administrator's block stays one.
func (s *State) asLeaver(a *Account) *Account {
	next := store.Edit(a)
	if a.Enabled() {
		next.ChangedMs = s.Now.WallMs
		s.setBlockReason(next, BlockedByDirectory)
	}
	next.scimEnabledAreas = nil
	return next
}

// RepeatBlocks is for a backup whose history has parted from the present one at a wall time, as after a recovery. Its
// users stay, but those whom the present state has blocked or deleted are blocked, unless the backup has later news.
func (s *State) RepeatBlocks(present *Tables, partedMs int64) {
	for _, i := range s.InstanceTable.Values() {
		if present.SameInstance(i) == nil {
			continue
		}
		for _, a := range slices.Collect(s.InstanceAccounts(i.Serial)) {
			switch current := present.accountNamed(a.Serial, a.Name); {
			case current == nil && a.ChangedMs <= partedMs:
				s.storeAndCountAccount(i, a, s.asLeaver(a))
			case current != nil && !current.Enabled() && current.ChangedMs >= a.ChangedMs:
				next := store.Edit(current)
				next.Name, next.Area = a.Name, a.Area
				next.CreatedMs, next.FixedDirectoryID = a.CreatedMs, a.FixedDirectoryID
				s.storeAndCountAccount(i, a, next)
			}
		}
	}
}

// DropInstance removes an instance and its users at once.
func (s *State) DropInstance(i *Instance) {
	s.RemoveInstance(&fsmpb.RemoveInstance{Serial: i.Serial})
	for _, a := range slices.Collect(s.InstanceAccounts(i.Serial)) {
		s.DropAccount(a)
	}
	s.DeleteEntry(&s.Orphans, i.Serial)
}

// RevokeEarlierKeys gives a removed instance that returns a new license key. Nothing says which revision its key had
// reached. The new one is the time in seconds plus the number of audit rows, which is higher than any count of changes.
func (s *State) RevokeEarlierKeys(i *Instance) {
	reached := i.keyRevision(s.ContractNamed(i.Contract))
	next := store.Edit(i)
	next.minKeyRevision = max(reached+1, uint64(max(s.Now.WallMs/1000, 0))+s.Counters.LastAuditRow)
	next.KeyRevisionOffset += int64(next.minKeyRevision - reached) //nolint:gosec // G115: far below 2^63
	s.setInstance(next)
}

// KeepLaterInstances copies the instances that were created since the backup, with their users (rule M12). lastSerial
// is the last serial number that the backup knows.
func (s *State) KeepLaterInstances(present *Tables, lastSerial uint64, onlyHosted bool) {
	for _, later := range store.RowsAfter(present.InstanceTable, lastSerial, present.InstanceTable.Len()) {
		c := s.ContractNamed(later.Contract)
		if c == nil || onlyHosted && !s.IsHosted(c.Customer()) {
			continue
		}
		s.makeRoomFor(later, present)
		i := store.Edit(later)
		//nolint:gosec // G115: the counts are far below 2^63
		i.KeyRevisionOffset += int64(present.ContractNamed(i.Contract).DateChanges) - int64(c.DateChanges)
		s.setInstance(i)
		s.IndexInstance(i)
		for a := range present.InstanceAccounts(i.Serial) {
			s.addAccountCounts(i, CountsOf(a))
			s.SetAccount(store.Edit(a))
		}
		s.ScheduleDormancy(i.Serial)
		s.MarkGroupForReview(i.Contract)
	}
}

// makeRoomFor takes from a backup's instances what they have since given up for a later one: licenses, and its name.
func (s *State) makeRoomFor(later *Instance, present *Tables) {
	group := s.GroupOf(later.Contract)
	for _, old := range s.InstancesOf(group, math.MaxInt) {
		var kept base.Quantities
		if current, exists := present.InstanceTable.Get(old.Serial); exists {
			kept = current.Allocation
		}
		lacking := s.groupAllocation(group).Plus(later.Allocation).ExcessOver(group.Users(s.Now))
		next := store.Edit(old)
		for _, givenUp := range old.Allocation.ExcessOver(kept) {
			left := old.Allocation.Get(givenUp.Name) - min(givenUp.N, lacking.Get(givenUp.Name))
			next.Allocation = next.Allocation.With(base.Quantities{{Name: givenUp.Name, N: left}})
		}
		if !next.Allocation.Equal(old.Allocation) {
			next.KeyRevisionOffset++
			s.updateAllocatedTotals(old.Contract, old.Allocation, next.Allocation)
		}
		if old.Contract == later.Contract && old.Name == later.Name {
			for n := old.Serial; s.checkInstanceName(next.Contract, next.Name) != nil; n++ {
				next.Name = fmt.Sprintf("%.40s.%d", old.Name, n)
			}
			s.SetEntry(&s.InstancesByName, store.NameKey(next.Contract, next.Name), next.Serial)
		}
		s.setInstance(next)
	}
}
