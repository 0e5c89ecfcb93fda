package accounts

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// An active account is idle while its user doesn't log in. After enough idle days it can be blocked as dormant, which
// frees its license until the next login (rule A9). An administrator does this once with BlockDormant, or sets a
// standing rule (Instance.DormantDays).
//
// Either way starts a sweep, which blocks in batches all accounts that have been idle since a cutoff time.
// Instance.SweepCutoffMs holds that time during the sweep, and is 0 otherwise.

// MaxDormantDays is the longest period without a login that a command can specify (rule A9).
const MaxDormantDays = 3650

// idleSinceMs returns the start of the first whole day (UTC) after the account last logged in, got its license
// or was exempt. The state keeps only the day of a login, so it counts whole days.
func (a *Account) idleSinceMs() int64 {
	lastExemptMs := a.ExemptUntilMs - 1
	return startOfNextDay(max(a.CreatedMs, a.ActivatedMs, a.LastLoginDayMs, lastExemptMs))
}

// startOfNextDay returns the first midnight (UTC) after wall time ms.
func startOfNextDay(ms int64) int64 { return (ms/base.DayMs + 1) * base.DayMs }

// Exempt reports whether the account is exempt from being blocked as dormant at wall time nowMs (rule A9).
// untilMs is the end of a temporary exemption, and otherwise 0.
func (a *Account) Exempt(nowMs int64) (exempt bool, untilMs int64) {
	if a.ExemptUntilMs <= nowMs {
		return false, 0
	}
	if a.ExemptUntilMs == base.MaxDateMs { // the exemption is permanent
		return true, 0
	}
	return true, a.ExemptUntilMs
}

// ExemptAccount begins or ends an exemption (rule A9). A dormant account that becomes exempt gets a license,
// if one is free.
func (s *State) ExemptAccount(cmd *fsmpb.ExemptAccount) (fsmpb.Result, *fsmpb.Refusal) {
	inRange := s.Now.WallMs < cmd.UntilMs && cmd.UntilMs <= base.MaxDateMs
	if cmd.UntilMs != 0 && (!cmd.Exempt || !inRange) {
		err := errors.New("exempt_until: an exemption must expire between now and the year 9900")
		return nil, refusals.BadInput(err)
	}
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	// A running exemption ends now. Its end stays on record, because the idle days count from there.
	until := min(a.ExemptUntilMs, s.Now.WallMs)
	if cmd.Exempt {
		until = cmp.Or(cmd.UntilMs, base.MaxDateMs) // without a date, the exemption is permanent
		a = s.reactivateDormant(i, a)
	}
	next := store.Edit(a)
	next.ExemptUntilMs = until
	s.SetAccount(next)
	return s.accountResult(i, next), nil
}

// reactivateDormant gives a dormant account a free license, and returns the updated account. It changes no
// account if this one isn't dormant or can't get a license.
func (s *State) reactivateDormant(i *Instance, a *Account) *Account {
	if !a.Dormant() || s.denyUnlessActivatable(i, a.Area) != nil {
		return a
	}
	return s.changeAccount(i, a, a.Area, NotBlocked)
}

// HasRecordedLogins reports whether some account of an instance has a login on record.
func (t *Tables) HasRecordedLogins(serial uint64) bool { return t.hasAccountsWith(serial, withLogin) }

// dormancyRuleApplies reports whether an instance has a standing rule that may block accounts. The rule waits
// for the first recorded login. If the application never reported logins, everybody would look dormant, and
// nobody would get a license back.
func (t *Tables) dormancyRuleApplies(i *Instance) bool {
	return i.DormantDays != 0 && (!t.HasRule(rules.DormancyNeedsLogins) || t.HasRecordedLogins(i.Serial))
}

// dormancyRuleStartMs returns the earliest time at which a rule that waited for the first login may block
// anybody: DormantDays whole days after that login. It returns 0 if the rule didn't have to wait.
func (i *Instance) dormancyRuleStartMs() int64 {
	if i.FirstLoginMs == 0 {
		return 0
	}
	return startOfNextDay(i.FirstLoginMs) + int64(i.DormantDays)*base.DayMs
}

// Dormant reports whether the account is blocked only until its next login (rule A9).
func (a *Account) Dormant() bool { return a.Blocked == BlockedAsDormant }

// IdleFor reports whether the account is active and, at wall time nowMs, has had no login for the
// given number of whole days (rule A9).
func (a *Account) IdleFor(days uint32, nowMs int64) bool {
	return a.Active() && a.idleSinceMs() <= nowMs-int64(days)*base.DayMs
}

// idleSearchEntry returns the index key for an instance's active accounts that have been idle since fromMs.
func idleSearchEntry(serial uint64, fromMs int64) searchEntry {
	return searchEntry{serial: serial, term: byIdleTime, order: uint64(max(fromMs, 0))}
}

// longestIdleAccount returns the active account of an instance that has been idle longest, or nil.
func (t *Tables) longestIdleAccount(serial uint64) *Account {
	return lists.First(t.FindAccounts(serial, byIdleTime, "", 0))
}

// HasIdleAccounts reports whether some active account of an instance has had no login for the given number of days.
func (t *Tables) HasIdleAccounts(serial uint64, days uint32, nowMs int64) bool {
	a := t.longestIdleAccount(serial)
	return a != nil && a.IdleFor(days, nowMs)
}

// BlockDormant blocks the accounts that have not logged in for cmd.Days days (rule A9).
func (s *State) BlockDormant(cmd *fsmpb.BlockDormant) (fsmpb.Result, *fsmpb.Refusal) {
	if cmd.Days == 0 || cmd.Days > MaxDormantDays {
		return nil, refusals.BadInput(fmt.Errorf("days: %d is not between 1 and %d", cmd.Days, MaxDormantDays))
	}
	i, refusal := s.managedInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	return &fsmpb.Outcome_Dormant{Dormant: s.beginDormancySweep(store.Edit(i), cmd.Days, base.ExpireLimit)}, nil
}

// PutDormancyRule sets or removes an instance's standing rule. A new rule applies at once, so that
// its dry run shows whom it blocks (rule A9).
func (s *State) PutDormancyRule(cmd *fsmpb.PutDormancyRule) (fsmpb.Result, *fsmpb.Refusal) {
	if cmd.Days > MaxDormantDays {
		return nil, refusals.BadInput(fmt.Errorf("days: %d exceeds the limit of %d", cmd.Days, MaxDormantDays))
	}
	i, refusal := s.managedInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Edit(i)
	next.DormantDays = cmd.Days
	if s.dormancyRuleApplies(next) && s.Now.WallMs >= next.dormancyRuleStartMs() {
		return &fsmpb.Outcome_Dormant{Dormant: s.beginDormancySweep(next, cmd.Days, base.ExpireLimit)}, nil
	}
	s.SetInstanceAndDormancy(next)
	return &fsmpb.Outcome_Dormant{Dormant: &fsmpb.DormantAccounts{Serial: i.Serial}}, nil
}

// beginDormancySweep creates one notification for all accounts that have been idle for the given days. It blocks
// up to limit of them, and BlockDueDormantAccounts blocks the rest. It changes and stores next, which must be a copy of
// the instance.
func (s *State) beginDormancySweep(next *Instance, days uint32, limit int) *fsmpb.DormantAccounts {
	cutoffMs := s.Now.WallMs - int64(days)*base.DayMs
	next.SweepCutoffMs = max(next.SweepCutoffMs, cutoffMs) // a running sweep may already cover more accounts
	// Count the accounts that have been idle since the cutoff or longer.
	total := s.countEntriesBetween(idleSearchEntry(next.Serial, 0), idleSearchEntry(next.Serial, next.SweepCutoffMs+1))
	if total > 0 {
		s.notices().AddNotice(&notices.Notice{
			Kind:     notices.AccountsDormant,
			Contract: next.Contract,
			Address:  s.instanceContact(next),
			Serial:   next.Serial,
			Instance: next.Name,
			Blocked:  total,
			Days:     uint64(days),
		})
	}
	result := s.continueDormancySweep(next, limit)
	result.Days = days
	result.Total = total
	return result
}

// continueDormancySweep blocks up to limit more accounts, longest idle first. It changes and stores next, which
// must be a copy of the instance.
func (s *State) continueDormancySweep(next *Instance, limit int) *fsmpb.DormantAccounts {
	result := &fsmpb.DormantAccounts{Serial: next.Serial}
	for {
		a := s.longestIdleAccount(next.Serial)
		if a == nil || a.idleSinceMs() > next.SweepCutoffMs {
			next.SweepCutoffMs = 0 // the sweep is complete
			break
		}
		if len(result.Names) == limit {
			break
		}
		s.changeAccount(next, a, a.Area, BlockedAsDormant)
		s.EndEpisodeIfLicenseFree(next, a.Area)
		result.Names = append(result.Names, a.Name)
	}
	s.SetInstanceAndDormancy(next)
	return result
}

// BlockDueDormantAccounts blocks up to base.ExpireLimit accounts that are due, over all instances, and lists them in
// done.
func (s *State) BlockDueDormantAccounts(done *fsmpb.Expired) {
	for budget := base.ExpireLimit; budget > 0; {
		due, ok := s.dormancyDue.Keys.Min()
		if !ok || due.Ms > s.Now.WallMs {
			return
		}
		i := s.InstanceTable.Row(due.ID)
		var batch *fsmpb.DormantAccounts
		if i.SweepCutoffMs == 0 {
			batch = s.beginDormancySweep(store.Edit(i), i.DormantDays, budget)
		} else {
			batch = s.continueDormancySweep(store.Edit(i), budget)
		}
		done.Dormant = append(done.Dormant, batch)
		budget -= max(len(batch.Names), 1) // an empty batch counts too, so that the loop is bounded
	}
}

// SetInstanceAndDormancy stores a changed instance, and works out when it next has a dormant account to block.
func (s *State) SetInstanceAndDormancy(next *Instance) {
	s.setInstance(next)
	s.ScheduleDormancy(next.Serial)
}

// ScheduleDormancy works out when an instance next has an account to block. It runs after each
// change to the instance's rule or accounts, so that the leader writes nothing until an account is due (rule D4).
func (s *State) ScheduleDormancy(serial uint64) {
	// The schedule is kept twice: by instance in Dormancies, and in order of time in dormancyDue.
	if ms, ok := s.DeleteEntry(&s.Dormancies, serial); ok {
		s.RemoveKey(&s.dormancyDue, base.Deadline{Ms: ms, ID: serial})
	}
	i, ok := s.InstanceTable.Get(serial)
	if !ok {
		return
	}
	if dueMs, ok := s.nextDormantBatchMs(i); ok {
		s.SetEntry(&s.Dormancies, serial, dueMs)
		s.AddKey(&s.dormancyDue, base.Deadline{Ms: dueMs, ID: serial})
	}
}

// nextDormantBatchMs returns the wall time at which an instance next has an account to block, or false if it has none.
func (t *Tables) nextDormantBatchMs(i *Instance) (dueMs int64, ok bool) {
	if i.SweepCutoffMs != 0 {
		return 0, true // the sweep's next batch is due at once
	}
	if !t.dormancyRuleApplies(i) {
		return 0, false
	}
	a := t.longestIdleAccount(i.Serial)
	// Permanently exempt accounts sort last. If the first account is one of them, they all are.
	if a == nil || a.ExemptUntilMs == base.MaxDateMs {
		return 0, false
	}
	dormantMs := a.idleSinceMs() + int64(i.DormantDays)*base.DayMs
	return max(dormantMs, i.dormancyRuleStartMs()), true
}

// NextDormancyMs returns the wall time at which BlockDueDormantAccounts next has an account to block, or false if there
// is none.
func (t *Tables) NextDormancyMs() (ms int64, ok bool) {
	due, ok := t.dormancyDue.Keys.Min()
	return max(due.Ms, t.Now.WallMs), ok
}
