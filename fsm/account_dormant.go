package fsm

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
)

// MaxDormantDays is the longest period without a login that a command can specify (rule A9).
const MaxDormantDays = 3650

// idleFromMs returns the start of the first whole day (UTC) after the account last logged in, got its
// seat or was exempt. The state keeps only the day of a login, so it counts whole days.
func (a *Account) idleFromMs() int64 {
	return (max(a.CreatedMs, a.ActivatedMs, a.LoginMs, a.ExemptMs-1)/dayMs + 1) * dayMs
}

// Exempt reports whether the account is exempt from rule A9 at wall time nowMs. untilMs is 0 if it is so for good.
func (a *Account) Exempt(nowMs int64) (exempt bool, untilMs int64) {
	if a.ExemptMs <= nowMs || a.ExemptMs == maxDateMs {
		return a.ExemptMs > nowMs, 0
	}
	return true, a.ExemptMs
}

// exemptAccount begins or ends an exemption. A dormant account gets its seat back with it, if one is free.
func (s *State) exemptAccount(cmd *fsmpb.ExemptAccount) (fsmpb.Result, *fsmpb.Refusal) {
	if cmd.UntilMs != 0 && (!cmd.Exempt || cmd.UntilMs <= s.clock.WallMs || cmd.UntilMs > maxDateMs) {
		return nil, invalid(errors.New("exempt_until: an exemption must expire between now and the year 9900"))
	}
	i, a, refusal := s.namedAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	until := min(a.ExemptMs, s.clock.WallMs)
	if cmd.Exempt {
		until = cmp.Or(cmd.UntilMs, maxDateMs)
		a = s.wakeAccount(i, a)
	}
	next := edit(a)
	next.ExemptMs = until
	s.setAccount(next)
	return s.accountResult(i, next), nil
}

// wakeAccount gives a dormant account a free seat. It returns the account unchanged if there is none.
func (s *State) wakeAccount(i *Instance, a *Account) *Account {
	if !a.Dormant() {
		return a
	}
	if _, refusal := s.openManagedInstance(i.Serial); refusal != nil || s.seatLimit(i, a.Area) != nil {
		return a
	}
	return s.changeAccount(i, a, a.Area, notBlocked)
}

// KnowsLogins reports whether some account of an instance has a login on record.
func (t *tables) KnowsLogins(serial uint64) bool {
	first, ok := t.accountTerms.from(accountTerm{serial: serial, term: loggedIn})
	return ok && first.serial == serial && first.term == loggedIn
}

// ruleBlocks reports whether an instance has a standing rule that is at work. If its application never asks about
// logins, everybody would look dormant, and nobody would get a seat back.
func (t *tables) ruleBlocks(i *Instance) bool {
	return i.DormantDays != 0 && (!t.follows(DormancyNeedsLogins) || t.KnowsLogins(i.Serial))
}

// ruleBeginsMs returns when a rule that waited for the first login has seen its days go by. Before that, people
// look dormant only because nobody asked about them.
func (i *Instance) ruleBeginsMs() int64 {
	if i.firstLoginMs == 0 {
		return 0
	}
	return (i.firstLoginMs/dayMs + 1 + int64(i.DormantDays)) * dayMs
}

// Dormant reports whether the account is blocked only until its next login (rule A9).
func (a *Account) Dormant() bool { return a.Blocked == blockedAsDormant }

// IdleFor reports whether the account is active and, at wall time nowMs, has had no login for the
// given number of whole days (rule A9).
func (a *Account) IdleFor(days uint32, nowMs int64) bool {
	return a.Active() && a.idleFromMs() <= nowMs-int64(days)*dayMs
}

// idleTerm returns the index key for an instance's active accounts that have been idle since
// fromMs.
func idleTerm(serial uint64, fromMs int64) accountTerm {
	return accountTerm{serial: serial, term: idle, place: uint64(max(fromMs, 0))}
}

// longestIdle returns the active account of an instance that has been idle longest, or nil.
func (t *tables) longestIdle(serial uint64) *Account {
	return firstOf(t.FindAccounts(serial, idle, "", 0))
}

// blockDormant blocks the accounts that have not logged in for cmd.Days days (rule A9).
func (s *State) blockDormant(cmd *fsmpb.BlockDormant) (fsmpb.Result, *fsmpb.Refusal) {
	if cmd.Days == 0 || cmd.Days > MaxDormantDays {
		return nil, invalid(fmt.Errorf("days: %d is not between 1 and %d", cmd.Days, MaxDormantDays))
	}
	i, refusal := s.managedInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	return &fsmpb.Outcome_Dormant{Dormant: s.beginDormancy(edit(i), cmd.Days, expireLimit)}, nil
}

// putDormancyRule sets or removes an instance's standing rule. A new rule applies at once, so that
// its dry run shows whom it blocks (rule A9).
func (s *State) putDormancyRule(cmd *fsmpb.PutDormancyRule) (fsmpb.Result, *fsmpb.Refusal) {
	if cmd.Days > MaxDormantDays {
		return nil, invalid(fmt.Errorf("days: %d exceeds the limit of %d", cmd.Days, MaxDormantDays))
	}
	i, refusal := s.managedInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	next := edit(i)
	next.DormantDays = cmd.Days
	done := &fsmpb.DormantAccounts{Serial: i.Serial}
	if !s.ruleBlocks(next) || s.clock.WallMs < next.ruleBeginsMs() {
		s.setDormancy(next)
	} else {
		done = s.beginDormancy(next, cmd.Days, expireLimit)
	}
	return &fsmpb.Outcome_Dormant{Dormant: done}, nil
}

// beginDormancy creates one notice for all accounts that have been idle for the given days. It
// blocks the first batch of them, and Expire blocks the rest. next must be a copy of the instance,
// and is stored.
func (s *State) beginDormancy(next *Instance, days uint32, most int) *fsmpb.DormantAccounts {
	next.idleByMs = max(next.idleByMs, s.clock.WallMs-int64(days)*dayMs)
	total := uint64(s.termsBefore(idleTerm(next.Serial, next.idleByMs+1)) - s.termsBefore(idleTerm(next.Serial, 0))) //nolint:gosec // G115: a count is not negative
	if total > 0 {
		s.addNotice(&Notice{
			Kind: AccountsDormant, Contract: next.Contract, Address: s.responsible(next.Contract),
			Serial: next.Serial, Instance: next.Name, Blocked: total, Days: uint64(days),
		})
	}
	done := s.continueDormancy(next, most)
	done.Days, done.Total = days, total
	return done
}

// continueDormancy blocks the next batch of accounts, longest idle first. next must be a copy of
// the instance, and is stored.
func (s *State) continueDormancy(next *Instance, most int) *fsmpb.DormantAccounts {
	done := &fsmpb.DormantAccounts{Serial: next.Serial}
	for {
		a := s.longestIdle(next.Serial)
		if a == nil || a.idleFromMs() > next.idleByMs {
			next.idleByMs = 0
			break
		}
		if len(done.Names) == most {
			break
		}
		s.changeAccount(next, a, a.Area, blockedAsDormant)
		s.endEpisode(next, a.Area)
		done.Names = append(done.Names, a.Name)
	}
	s.setDormancy(next)
	return done
}

// expireDormant blocks up to expireLimit accounts that are due, over all instances.
func (s *State) expireDormant(done *fsmpb.Expired) {
	for left := expireLimit; left > 0; {
		due, ok := s.dormancyDue.keys.Min()
		if !ok || due.ms > s.clock.WallMs {
			return
		}
		i, _ := s.instances.get(due.id)
		var step *fsmpb.DormantAccounts
		if i.idleByMs == 0 {
			step = s.beginDormancy(edit(i), i.DormantDays, left)
		} else {
			step = s.continueDormancy(edit(i), left)
		}
		done.Dormant = append(done.Dormant, step)
		left -= max(len(step.Names), 1)
	}
}

func (s *State) setDormancy(next *Instance) {
	s.instances.set(&s.digest, next.Serial, next)
	s.scheduleDormancy(next.Serial)
}

// scheduleDormancy works out when an instance next has an account to block. It runs after each
// change to the instance's rule or accounts, so that the leader writes nothing until an account is
// due (rule D4).
func (t *tables) scheduleDormancy(serial uint64) {
	if ms, ok := t.dormancies.Delete(serial); ok {
		t.dormancyDue.keys.Delete(deadline{ms: ms, id: serial})
	}
	i, ok := t.instances.get(serial)
	if !ok || i.idleByMs == 0 && !t.ruleBlocks(i) {
		return
	}
	due := deadline{id: serial}
	if i.idleByMs == 0 {
		a := t.longestIdle(serial)
		if a == nil || a.ExemptMs == maxDateMs {
			return
		}
		due.ms = max(a.idleFromMs()+int64(i.DormantDays)*dayMs, i.ruleBeginsMs())
	}
	t.dormancies.Set(serial, due.ms)
	t.dormancyDue.keys.Set(due)
}

// nextDormancy returns when Expire next has an account to block.
func (t *tables) nextDormancy() (ms int64, ok bool) {
	due, ok := t.dormancyDue.keys.Min()
	return max(due.ms, t.clock.WallMs), ok
}
