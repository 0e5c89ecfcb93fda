package fsm

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// This file lets an operator correct the cluster's time. Suppose that in June 2026 the leader's clock jumps to June
// 2027. Pools and contracts end too early, and a renewal for 2027 replaces the contract's revision for 2026. Fixing the
// machine's clock is not enough, because the state's wall clock follows the log's timestamps only forward. So the
// operator sends SetClock, which sets the wall clock back and undoes these changes. The command sees these times:
//
//	Stamp.LeaderMs        the timestamp of its own log entry, which is correct: June 2026
//	Stamp.PreviousWallMs  the wall clock before that entry: June 2027
//	Now.WallMs            the wall clock, which is the later of the two: June 2027
//
// Leases are not affected. They expire by the lease clock, which is the wall clock minus PauseMs, the sum of all
// outages and jumps.
//
// A stored contract is one revision. Its Next is the pending revision, which waits for its start date, and its Former
// is the revision to go back to. Document is its signed text, and Doc is the parsed form.

// setClock sets the wall clock to the timestamp of the command's log entry (rule D5). A difference below ClockTolerance
// is not treated as a correction.
func (s *State) setClock(cmd *fsmpb.SetClock) (fsmpb.Result, *fsmpb.Refusal) {
	now := s.Now.WallMs
	result := &fsmpb.ClockSet{FromMs: now, ToMs: now}
	switch {
	case cmd.Forward && now-s.Stamp.PreviousWallMs >= base.ClockTolerance.Milliseconds():
		// The entry's timestamp has already moved the clock forward.
		result.FromMs = s.Stamp.PreviousWallMs
		result.Contracts = s.contractsChangingBetween(s.Stamp.PreviousWallMs, now, base.MaxClockContracts)
	case !cmd.Forward && s.Stamp.LeaderMs > 0 && now-s.Stamp.LeaderMs >= base.ClockTolerance.Milliseconds():
		var setback *fsmpb.ClockSetback
		result, setback = s.setClockBack(s.Stamp.LeaderMs)
		s.base().RecordClockSetback(setback)
	}
	return &fsmpb.Outcome_ClockSet{ClockSet: result}, nil
}

// contractsChangingBetween returns the keys of up to limit contracts that end or start their next revision in (fromMs,
// toMs].
func (t *tables) contractsChangingBetween(fromMs, toMs int64, limit int) []string {
	inRange := func(ms int64) bool { return fromMs < ms && ms <= toMs }
	affected := store.RowsWhere(t.ContractTable, func(c *contracts.Contract) bool {
		if inRange(c.EndsMs()) {
			return true
		}
		return c.Next != nil && inRange(c.Next.StartMs())
	})
	return lists.Map(lists.UpTo(limit, affected), (*contracts.Contract).Key)
}

// JumpAffectsContract reports whether a jump of the wall clock would end a contract or start its next
// revision (rule D3). The times are in Unix milliseconds.
func (v *View) JumpAffectsContract(fromMs, toMs int64) bool {
	return len(v.contractsChangingBetween(fromMs, toMs, 1)) > 0
}

// setClockBack sets the wall clock back and undoes the effects of the wrong time. It returns the command's result, and
// a record of the setback for the state to keep. It scans all tables, which is acceptable for such a rare command.
func (s *State) setClockBack(toMs int64) (*fsmpb.ClockSet, *fsmpb.ClockSetback) {
	wrongClock := s.Now
	// PauseMs falls by as much as the wall clock, so that the lease clock does not change.
	s.Now = base.Clock{WallMs: toMs, PauseMs: toMs - wrongClock.LeaseMs()}
	// Move what was recorded in the future to the present: monthly usage for billing (meters), hourly statistics, and
	// the dates in other rows, such as when a notification is due.
	mergedMonths := s.mergeFutureMeters()
	setback := &fsmpb.ClockSetback{FromMs: wrongClock.WallMs, ToMs: toMs, Months: mergedMonths}
	s.mergeFutureUsage()
	s.redateRows()
	s.reopenPools()
	result := &fsmpb.ClockSet{FromMs: wrongClock.WallMs, ToMs: toMs}
	for _, c := range s.ContractTable.Rows.Values() {
		reopened := s.reopenContract(c, wrongClock)
		if reopened && len(result.Contracts) < base.MaxClockContracts {
			result.Contracts = append(result.Contracts, c.Key())
		}
	}

	// Bring instances, pools and queues up to date with the restored contracts.
	s.accounts().UpdateAllGroups()
	s.seats().RestockAll() // works out again what each pool gets from its contracts
	s.seats().MarkContractsChanged(s.ContractTable.Rows.Keys()...)
	// A pool may let later requests overtake a queued one during its first seconds, which may now apply again.
	s.seats().WakePassing()
	for _, l := range s.LeaseTable.Rows.Scan {
		// Borrows that now begin in the future are only counted. They keep their dates and their seats, because their
		// signed tokens will be valid on those dates.
		if l.Borrow && l.SinceMs > toMs {
			result.Borrows++
		}
	}
	return result, setback
}

// reopenContract restores a contract to its state at the corrected time, and reports whether it is in force again. If
// the renewal for 2027 has started, the revision for 2026 comes back. Otherwise the revision stays, and only what
// depends on the time is worked out again. For example, a trial of 30 days that began in "June 2027" begins now.
func (s *State) reopenContract(old *contracts.Contract, wrongClock base.Clock) bool {
	now := s.Now.WallMs
	corrected := store.Edit(old)
	if former := s.formerRevision(old); former != nil {
		s.undoEarlyRevision(old, former)
		return !former.Ended
	}
	trialBeganInFuture := old.TrialStartMs > max(now, old.StartMs())
	// Extra seats are granted for a part of the term. Their starts and ends have been applied up to ExtrasAppliedMs.
	extraSeatsChangedTooEarly := old.ExtrasAppliedMs > now
	endedTooEarly := old.Ended && old.EndsMs() > now
	if !trialBeganInFuture && !extraSeatsChangedTooEarly && !endedTooEarly {
		return false
	}
	if trialBeganInFuture {
		s.resetTrialExpiry(corrected)
		corrected.BeginTrial(max(now, corrected.StartMs()))
	}
	// replaceContract works out corrected.Ended and the extra seats for the new time.
	s.replaceContract(old, corrected)
	return old.HasEnded(wrongClock) && !corrected.Ended
}

// undoEarlyRevision puts the former revision back in place of one that started too early. The early revision becomes
// pending again, unless another one is already pending.
func (s *State) undoEarlyRevision(early, former *contracts.Contract) {
	pending := &contracts.Contract{
		Vendor:    early.Vendor,
		CachedKey: early.CachedKey,
		Doc:       early.Doc,
		Document:  early.Document,
		Users:     early.Users,
		Signer:    early.Signer,
		Binding:   early.Binding,
		BoundKey:  early.BoundKey,
	}
	s.resetTrialExpiry(pending)
	former.Next = cmp.Or(early.Next, pending)
	s.replaceContract(early, former)
}

// resetTrialExpiry parses the signed document again, because BeginTrial has overwritten the expiry in c.Doc with the
// end of the trial. It changes c, which must not be stored yet.
func (s *State) resetTrialExpiry(c *contracts.Contract) {
	if verified, err := s.VerifyContract(c.Document, c.Binding); err == nil {
		c.Doc = verified.Doc
	}
}

// formerRevision returns the previous revision if c has not started at the corrected time. It
// returns nil if there is none or its key is revoked.
func (s *State) formerRevision(c *contracts.Contract) *contracts.Contract {
	if c.Former == nil || c.StartMs() <= s.Now.WallMs {
		return nil
	}
	former, err := s.VerifyContract(c.Former.Document, c.Former.Binding)
	if err != nil || s.SignerRevoked(former) {
		return nil
	}
	if c.Former.TrialMs != 0 {
		former.BeginTrial(c.Former.TrialMs)
	}
	return former
}

// rememberFormerRevision prepares for a later setback whenever the revision next replaces old. It sets next.Former to
// the last revision that started before next: in the example, the renewal remembers the revision for 2026.
func (s *State) rememberFormerRevision(old, next *contracts.Contract) {
	// Former was introduced with BackupsKeepTheClock, which is false only for log entries under earlier rules.
	if !s.HasRule(rules.BackupsKeepTheClock) || next.Former != nil {
		return
	}
	// A setback also gets here, when it puts revision 1 back in place of 2. Revision 2 must not become Former then. But
	// a falling number doesn't prove a setback: renewal 2 may have been signed in advance, and start after revision 3
	// has added seats for this year. Such a renewal has the 3 in HighestReplaced.
	//
	//	old  next  next.HighestReplaced
	//	1    2     0    an ordinary renewal
	//	2    1     0    a setback undoes old
	//	3    2     3    a renewal that was signed in advance
	undoesOld := max(next.Doc.Revision, next.HighestReplaced.Number) < old.Doc.Revision
	if undoesOld {
		return
	}
	switch {
	case old.StartMs() < next.StartMs() && next.StartMs() <= s.Now.WallMs:
		next.Former = &fsmpb.ContractRecord{Document: old.Document, Binding: old.Binding, TrialMs: old.TrialStartMs}
	case old.StartMs() == next.StartMs():
		next.Former = old.Former // with the same start, both have the same predecessor
	}
}

// reopenPools reopens the pools that have ended only because the clock was wrong.
func (s *State) reopenPools() {
	for _, old := range s.PoolTable.Rows.Values() {
		if !old.Ended || old.ValidUntilMs <= s.Now.WallMs {
			continue
		}
		p := store.Edit(old)
		p.Ended = false
		s.seats().SetPool(p)
		s.Deadlines.Keys.Set(seats.PoolDeadline(p))
		s.UpdateEndingPools(p)
		// Add the waiting requests that accept any pool to this pool's queue, and then offer them its free seats.
		s.seats().WidenQueues(p.Contract)
		s.seats().WakePool(p)
	}
}
