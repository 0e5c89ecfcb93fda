package accounts

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// An account is a named user of an instance, and belongs to an area, which is a class of users with its own licenses.
// An active account takes a license, and a blocked one doesn't. A dormant account is blocked for not logging in.

// The possible results of a sync for one account.
const (
	syncUnchanged      = fsmpb.SyncResult_SYNC_RESULT_UNCHANGED
	syncCreatedActive  = fsmpb.SyncResult_SYNC_RESULT_CREATED_ACTIVE
	syncCreatedBlocked = fsmpb.SyncResult_SYNC_RESULT_CREATED_BLOCKED
	syncActivated      = fsmpb.SyncResult_SYNC_RESULT_ACTIVATED
	syncStillBlocked   = fsmpb.SyncResult_SYNC_RESULT_STILL_BLOCKED
	syncAdminBlocked   = fsmpb.SyncResult_SYNC_RESULT_ADMIN_BLOCKED
	syncMoved          = fsmpb.SyncResult_SYNC_RESULT_MOVED
	syncNotMoved       = fsmpb.SyncResult_SYNC_RESULT_NOT_MOVED
	syncDormant        = fsmpb.SyncResult_SYNC_RESULT_DORMANT
)

// SyncAccounts updates an instance's accounts to match a directory's list, in one step (rule A3).
// Every directory sync goes through it, whatever the protocol.
//
// Accounts that are missing from the list stay unchanged, or are blocked up to a limit that the
// command sets. The limit keeps a partial answer from the directory from locking people out.
func (s *State) SyncAccounts(cmd *fsmpb.SyncAccounts) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.managedInstanceInForce(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	list, refusal := s.syncedList(i, cmd)
	if refusal != nil {
		return nil, refusal
	}
	run := &syncRun{state: s, instance: i, list: list, ceilings: s.ceilings(i), results: make([]byte, len(list))}
	run.collectRenamed()
	refusal = cmp.Or(
		run.collectMissing(cmd.BlockMissing, cmd.Areas),
		s.checkAccountQuota(i, run.renamed, list...),
	)
	if refusal != nil {
		return nil, refusal
	}
	// All checks have passed, and the changes begin here.
	renamed := run.applyRenames()
	run.reassignNames() // handles the names that now belong to another person
	run.apply()
	s.storeExternalIDs(i, list)
	s.dropAppliedStaging(i.Serial, cmd.Staged)
	counts, _ := s.AccountCounts.Get(i.Serial)
	return &fsmpb.Outcome_Synced{Synced: &fsmpb.SyncDone{
		Serial:       i.Serial,
		Results:      run.results,
		Active:       counts.Active.Proto(),
		Blocked:      counts.Blocked.Proto(),
		Missing:      run.missingNames(),
		MissingTotal: uint64(len(run.missing)),
		Renamed:      renamed,
		Renames:      run.renamesForAudit(),
	}}, nil
}

// syncedList returns the validated list of a sync. The list may be empty if the command names areas, because the
// directory may have no active users in those areas.
func (s *State) syncedList(i *Instance, cmd *fsmpb.SyncAccounts) ([]*fsmpb.ListedAccount, *fsmpb.Refusal) {
	if len(cmd.Areas) > signed.MaxAreas {
		return nil, refusals.BadInput(fmt.Errorf("areas: %d exceed the limit of %d", len(cmd.Areas), signed.MaxAreas))
	}
	for _, area := range cmd.Areas {
		if refusal := checkArea(i, area); refusal != nil {
			return nil, refusal
		}
	}
	if len(cmd.Areas) > 0 && len(cmd.Accounts) == 0 && cmd.Staged == nil {
		return nil, nil
	}
	list, refusal := s.accountList(cmd.Serial, cmd.Accounts, cmd.Staged)
	if refusal == nil {
		refusal = s.checkSync(i, list)
	}
	return list, refusal
}

// checkSync refuses a faulty list. A lack of licenses is never a reason to refuse (rule A3).
func (t *Tables) checkSync(i *Instance, list []*fsmpb.ListedAccount) *fsmpb.Refusal {
	seen := t.newIdentities(len(list))
	for n, a := range list {
		if a.Blocked {
			err := fmt.Errorf("line %d: a sync can't list a blocked user; list only active users", lineOf(n, a))
			return refusals.BadInput(err)
		}
		if refusal := checkArea(i, a.Area); refusal != nil {
			return refusal
		}
		duplicate := seen.addAndCheckDuplicate(a)
		if duplicate {
			return refusals.New(refusals.AccountTwice, "serial", i.Serial, "line", uint64(lineOf(n, a)))
		}
	}
	return nil
}

// syncRun holds the working state of one sync.
type syncRun struct {
	state    *State
	instance *Instance
	list     []*fsmpb.ListedAccount
	// ceilings holds the number of users up to which each area may grow.
	ceilings base.Quantities
	// results holds a SyncResult for each entry of list.
	results []byte
	// waiting holds the listed accounts that were blocked for lack of a license, or were missing in an earlier sync.
	waiting []waitingEntry
	// moving holds the indexes in list of the active accounts that change area.
	moving []int
	// newcomers holds the indexes in list of the entries that have no account yet.
	newcomers []int
	// missing holds the accounts to block because they are not in the list. Besides active accounts, it includes those
	// that could otherwise get a license back: dormant ones, and those that have been waiting since a trial ended.
	missing []*Account
	renamed []renaming
	// fullAreas holds the areas in which somebody got no license, without duplicates.
	fullAreas []string
	// vacatedAreas holds the areas that somebody left, without duplicates.
	vacatedAreas []string
}

// waitingEntry is an account that waits for a license. blockedSeq is lower for those who have waited longer.
type waitingEntry struct {
	listIndex  int
	blockedSeq uint64
}

// collectMissing collects the active and dormant accounts that are not in the list. It looks in the list's areas
// and in the extra areas given. It refuses the sync if more than limit are missing. With a limit of 0, it
// collects none.
func (r *syncRun) collectMissing(limit uint32, extraAreas []string) *fsmpb.Refusal {
	if limit == 0 {
		return nil
	}
	// Use these maps for lookups only. Their iteration order is not deterministic (rule D1).
	listed := make(map[string]bool, len(r.list))
	areas := map[string]bool{}
	for _, entry := range r.list {
		listed[AccountKey(r.instance.Serial, entry.Name)] = true
		areas[entry.Area] = true
	}
	for _, rename := range r.renamed {
		listed[rename.account.key()] = true
	}
	for _, area := range extraAreas {
		areas[area] = true
	}
	for a := range r.state.InstanceAccounts(r.instance.Serial) {
		mayUseLicense := a.Active() || a.Dormant() || a.waitsAfterTrial
		if mayUseLicense && areas[a.Area] && !listed[a.key()] {
			r.missing = append(r.missing, a)
		}
	}
	if len(r.missing) > int(limit) {
		return refusals.New(refusals.TooManyMissing,
			"serial", r.instance.Serial, "missing", uint64(len(r.missing)), "max", uint64(limit))
	}
	return nil
}

// missingNames returns the names of the first missing accounts, for the outcome.
func (r *syncRun) missingNames() []string {
	shown := min(len(r.missing), base.NamedAtOnce)
	return lists.Map(r.missing[:shown], func(a *Account) string { return a.Name })
}

// apply carries out the sync. It blocks the missing accounts first, then gives licenses to those who have
// waited longest, and creates the new accounts last.
func (r *syncRun) apply() {
	for _, a := range r.missing {
		r.state.changeAccount(r.instance, a, a.Area, BlockedByDirectory)
		lists.AddOnce(&r.vacatedAreas, a.Area)
	}
	for index := range r.list {
		r.applyOrDeferEntry(index)
	}
	slices.SortFunc(r.waiting, func(a, b waitingEntry) int { return cmp.Compare(a.blockedSeq, b.blockedSeq) })
	r.activateWaiting()
	r.moveAccounts()
	// The moves may have freed licenses.
	r.activateWaiting()
	for _, w := range r.waiting {
		r.setResult(w.listIndex, syncStillBlocked)
		r.noteShortage(r.list[w.listIndex].Area)
	}
	for _, index := range r.newcomers {
		r.createAccount(index)
	}
	r.updateEpisodes()
}

// updateEpisodes ends and begins episodes. An episode is a period in which an area denies users, and triggers one
// notification. This step comes last, so that a license that was only briefly free does not end an episode.
func (r *syncRun) updateEpisodes() {
	for _, area := range r.vacatedAreas {
		r.state.EndEpisodeIfLicenseFree(r.instance, area)
	}
	slices.Sort(r.fullAreas)
	for _, area := range r.fullAreas {
		r.state.beginEpisodeOnce(r.instance, area, refusals.SeatLimitReached)
	}
}

func (r *syncRun) setResult(index int, result fsmpb.SyncResult) {
	r.results[index] = byte(result) //nolint:gosec // G115: the numbers of an enumeration
}

// findAccount looks up the account that has the name of a list entry.
func (r *syncRun) findAccount(index int) (*Account, bool) {
	return r.state.AccountTable.Get(AccountKey(r.instance.Serial, r.list[index].Name))
}

// noteShortage records that somebody got no license in an area.
func (r *syncRun) noteShortage(area string) { lists.AddOnce(&r.fullAreas, area) }

// applyOrDeferEntry handles a list entry at once if it needs no license. Otherwise it adds the entry to waiting,
// moving or newcomers. A blocked account takes no license, so it moves to its listed area at once.
func (r *syncRun) applyOrDeferEntry(index int) {
	a, exists := r.findAccount(index)
	area := r.list[index].Area
	switch {
	case !exists:
		r.newcomers = append(r.newcomers, index)
	case a.Blocked == BlockedByAdmin:
		r.state.changeAccount(r.instance, a, area, a.Blocked)
		r.setResult(index, syncAdminBlocked)
	case a.Dormant():
		r.state.changeAccount(r.instance, a, area, a.Blocked)
		r.setResult(index, syncDormant)
	case !a.Active():
		// An account that is back in the directory waits for a license like any other.
		a = r.state.changeAccount(r.instance, a, area, BlockedByLimit)
		r.waiting = append(r.waiting, waitingEntry{index, a.BlockedSeq})
	case a.Area != area:
		r.moving = append(r.moving, index)
	default:
		r.setResult(index, syncUnchanged)
	}
}

// activateWaiting gives free licenses to the waiting accounts, first blocked first. The rest stay in waiting.
func (r *syncRun) activateWaiting() {
	var stillWaiting []waitingEntry
	for _, w := range r.waiting {
		area := r.list[w.listIndex].Area
		if r.state.freeBelowCeiling(r.ceilings, r.instance, area) == 0 {
			stillWaiting = append(stillWaiting, w)
			continue
		}
		a, _ := r.findAccount(w.listIndex)
		r.state.changeAccount(r.instance, a, area, NotBlocked)
		r.setResult(w.listIndex, syncActivated)
	}
	r.waiting = stillWaiting
}

// moveAccounts moves each active account to its new area if a license is free there. Otherwise the account stays
// active in its old area.
func (r *syncRun) moveAccounts() {
	for _, index := range r.moving {
		a, _ := r.findAccount(index)
		area := r.list[index].Area
		if r.state.freeBelowCeiling(r.ceilings, r.instance, area) == 0 {
			r.setResult(index, syncNotMoved)
			r.noteShortage(area)
			continue
		}
		r.state.changeAccount(r.instance, a, area, NotBlocked)
		lists.AddOnce(&r.vacatedAreas, a.Area)
		r.setResult(index, syncMoved)
	}
}

// createAccount adds an account. It is blocked if no license is free.
func (r *syncRun) createAccount(index int) {
	entry := r.list[index]
	reason := NotBlocked
	result := syncCreatedActive
	switch {
	case r.state.isNameOfBlockedPerson(r.instance, entry.Name):
		reason = BlockedByAdmin
		result = syncAdminBlocked
	case r.state.freeBelowCeiling(r.ceilings, r.instance, entry.Area) == 0:
		reason = BlockedByLimit
		result = syncCreatedBlocked
		r.noteShortage(entry.Area)
	}
	r.state.NewAccount(r.instance, entry.Name, entry.Area, reason)
	r.setResult(index, result)
}
