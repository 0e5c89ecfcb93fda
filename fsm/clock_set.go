package fsm

import (
	"cmp"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

const (
	// ClockTolerance is the smallest difference between the state's time and the nodes' clocks that
	// SetClock corrects.
	ClockTolerance = time.Minute
	// maxClockContracts is the maximum number of contracts that the outcome of a SetClock lists.
	maxClockContracts = 100
)

// setClock sets the wall clock to the entry's timestamp (rule D5).
func (s *State) setClock(cmd *fsmpb.SetClock) (fsmpb.Result, *fsmpb.Refusal) {
	now := s.clock.WallMs
	done := &fsmpb.ClockSet{FromMs: now, ToMs: now}
	switch {
	case cmd.Forward && now-s.stamp.beforeMs >= ClockTolerance.Milliseconds():
		// The entry's timestamp has already moved the clock forward.
		done.FromMs, done.Contracts = s.stamp.beforeMs, s.endingBetween(s.stamp.beforeMs, now, maxClockContracts)
	case !cmd.Forward && s.stamp.ms > 0 && now-s.stamp.ms >= ClockTolerance.Milliseconds():
		var back *fsmpb.ClockSetback
		done, back = s.setClockBack(s.stamp.ms)
		s.noteClockSetback(back)
	}
	return &fsmpb.Outcome_ClockSet{ClockSet: done}, nil
}

// endingBetween returns up to limit contracts that end or start their next revision in (fromMs,
// toMs].
func (t *tables) endingBetween(fromMs, toMs int64, limit int) []string {
	between := func(ms int64) bool { return fromMs < ms && ms <= toMs }
	turning := rowsWhere(t.contracts, func(c *Contract) bool { return between(c.endsMs()) || c.Next != nil && between(c.Next.startMs()) })
	return mapped(upTo(limit, turning), (*Contract).Key)
}

// EndsContract reports whether a jump of the wall clock would end a contract or start its next
// revision (rule D3). The times are in Unix milliseconds.
func (v *View) EndsContract(fromMs, toMs int64) bool {
	return len(v.endingBetween(fromMs, toMs, 1)) > 0
}

// setClockBack sets the wall clock back and undoes the effects of the wrong time. The lease clock
// does not change. It scans all tables, which is acceptable for such a rare command.
func (s *State) setClockBack(toMs int64) (*fsmpb.ClockSet, *fsmpb.ClockSetback) {
	from := s.clock
	s.clock = Clock{WallMs: toMs, PauseMs: toMs - from.LeaseMs()}
	back := &fsmpb.ClockSetback{FromMs: from.WallMs, ToMs: toMs, Months: s.foldMeters()}
	s.foldUsage()
	s.redateRows()
	s.reopenPools()
	done := &fsmpb.ClockSet{FromMs: from.WallMs, ToMs: toMs}
	for _, c := range s.contracts.rows.Values() {
		if s.reopenContract(c, from) && len(done.Contracts) < maxClockContracts {
			done.Contracts = append(done.Contracts, c.Key())
		}
	}
	s.restockAll()
	s.revise(s.contracts.rows.Keys()...)
	s.wakePassing()
	for _, l := range s.leases.rows.Scan {
		// A borrow keeps its dates and its seats, because its signed token will be valid on those
		// dates.
		if l.Borrow && l.SinceMs > toMs {
			done.Borrows++
		}
	}
	return done, back
}

// reopenContract restores a contract to its state at the corrected time, and reports whether it is
// in force again.
func (s *State) reopenContract(old *Contract, from Clock) bool {
	now, next := s.clock.WallMs, edit(old)
	switch former := s.formerRevision(old); {
	case former != nil:
		waits := &Contract{Vendor: old.Vendor, key: old.key, Doc: old.Doc, Document: old.Document, Users: old.Users, Signer: old.Signer, Binding: old.Binding, boundTo: old.boundTo}
		former.Next = cmp.Or(old.Next, s.asLoaded(waits))
		s.replaceContract(old, former)
		return !former.Ended
	case old.trialMs > max(now, old.startMs()):
		next = s.asLoaded(next)
		next.beginTrial(max(now, next.startMs()))
	case old.linesMs <= now && (!old.Ended || old.endsMs() <= now):
		return false
	}
	s.replaceContract(old, next)
	return old.ended(from) && !next.Ended
}

// asLoaded resets a trial's expiry to the one in its document. It changes c, which must not be
// stored yet.
func (s *State) asLoaded(c *Contract) *Contract {
	if fresh, err := s.newContract(c.Document, c.Binding); err == nil {
		c.Doc = fresh.Doc
	}
	return c
}

// formerRevision returns the previous revision if c has not started at the corrected time. It
// returns nil if there is none or its key is revoked.
func (s *State) formerRevision(c *Contract) *Contract {
	if c.former == nil || c.startMs() <= s.clock.WallMs {
		return nil
	}
	former, err := s.newContract(c.former.Document, c.former.Binding)
	if err != nil || s.signerRevoked(former) {
		return nil
	}
	if c.former.TrialMs != 0 {
		former.beginTrial(c.former.TrialMs)
	}
	return former
}

// keepFormer stores in next the last revision with an earlier start, in case the clock turns out to
// be wrong.
func (s *State) keepFormer(old, next *Contract) {
	switch {
	case !s.follows(backupsKeepTheClock) || next.former != nil || max(next.Doc.Revision, next.highest.number) < old.Doc.Revision:
	case old.startMs() < next.startMs() && next.startMs() <= s.clock.WallMs:
		next.former = &fsmpb.ContractRecord{Document: old.Document, Binding: old.Binding, TrialMs: old.trialMs}
	case old.startMs() == next.startMs():
		next.former = old.former
	}
}

func (s *State) reopenPools() {
	for _, old := range s.pools.rows.Values() {
		if !old.Ended || old.ValidUntilMs <= s.clock.WallMs {
			continue
		}
		p := edit(old)
		p.Ended = false
		s.setPool(p)
		s.due.keys.Set(poolDeadline(p))
		s.markEnding(p)
		s.widenQueues(p.Contract)
		s.wake(p)
	}
}
