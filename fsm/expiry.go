package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// expire ends everything that is due, up to the limits. It goes by the state's clocks and does not
// trust the proposer (rule D4).
func (s *State) expire(cmd *fsmpb.Expire) (fsmpb.Result, *fsmpb.Refusal) {
	done := new(fsmpb.Expired)
	if c := cmd.GetConfirmed(); c != nil {
		s.seats().ApplyConfirmation(c)
	}
	s.accounts().SweepAccounts()
	s.accounts().ExpireDormant(done)
	s.accounts().DropOldStagings()
	s.dropOldRestoration()
	s.continueErasure()
	s.seats().ExpireSightings(s.Now.LeaseMs())
	// Deadlines on the wall clock.
	for n := 0; n < base.ExpireLimit && !s.seats().Recorder.NearlyFull(); n++ {
		next, ok := s.Deadlines.Keys.Min()
		if !ok || next.Ms > s.Now.WallMs {
			break
		}
		s.Deadlines.Keys.PopMin()
		s.applyDeadline(next, done)
	}
	s.accounts().FollowContracts(done)
	s.accounts().ScheduleReviews()
	s.accounts().ReviewInstances(done)
	// The leases and tickets of pools that have ended.
	for left := base.ExpireLimit; left > 0 && !s.seats().Recorder.NearlyFull(); {
		name, _, ok := s.EndingPools.Min()
		if !ok {
			break
		}
		p, _ := s.PoolTable.Get(name)
		before := len(done.Leases) + len(done.Offers) + len(done.Tickets)
		withdrawn := s.seats().DrainPool(p, done, left)
		after := len(done.Leases) + len(done.Offers) + len(done.Tickets)
		left -= len(withdrawn) + after - before
	}
	// Deadlines on the lease clock.
	for n := 0; n < base.ExpireLimit && !s.seats().Recorder.NearlyFull(); n++ {
		next, ok := s.LeaseDue.Keys.Min()
		if !ok || next.Ms > s.Now.LeaseMs() {
			break
		}
		s.seats().ExpireLeaseOrTicket(next, done)
	}
	due, ok := s.nextDue()
	done.More = ok && due <= s.Now.WallMs
	return &fsmpb.Outcome_Expired{Expired: done}, nil
}

// applyDeadline applies one wall clock deadline.
func (s *State) applyDeadline(next base.Deadline, done *fsmpb.Expired) {
	switch next.Kind {
	case base.ContractRenews:
		old, _ := s.ContractTable.Get(next.Name)
		s.replaceContract(old, store.Edit(old.Next))
		done.Renewed = append(done.Renewed, next.Name)
	case base.ContractEnds:
		old, _ := s.ContractTable.Get(next.Name)
		c := store.Edit(old)
		c.Ended = true
		s.contracts().SetContract(c)
		for _, p := range s.ContractPools(next.Name) {
			s.UpdateEndingPools(s.seats().Restock(p))
		}
		s.seats().MarkFollowers(seats.FollowMark{Contract: next.Name})
		done.Contracts++
	case base.LineChanges:
		old, _ := s.ContractTable.Get(next.Name)
		c := store.Edit(old)
		c.ApplyExtras(next.Ms)
		s.contracts().SetContract(c)
		s.revisePools(c)
		done.Lines = append(done.Lines, next.Name)
	case base.StockChanges:
		p, _ := s.PoolTable.Get(next.Name)
		s.seats().SettleStock(p, done)
		s.seats().MarkFollowers(seats.FollowMark{Contract: p.Contract})
	case base.PoolEnds:
		old, _ := s.PoolTable.Get(next.Name)
		p := store.Edit(old)
		p.Ended = true
		s.seats().SetPool(p)
		s.UpdateEndingPools(p)
		done.Pools++
	case base.UsersChange:
		s.accounts().ClearGrantDeadline(next.Name)
	case base.TicketWakes:
		t, _ := s.TicketTable.Get(next.ID)
		s.seats().UpdateTicketQueues(t)
		s.seats().WakeChangedPools()
	case base.BorrowEnds:
		l, _ := s.LeaseTable.Get(next.ID)
		s.seats().EndLease(l, seats.CauseRanOut)
		done.Leases = append(done.Leases, next.ID)
	}
}

// nextDue returns the wall time at which an Expire command next has work to do.
func (t *tables) nextDue() (ms int64, ok bool) {
	if t.EndingPools.Len() > 0 || t.Orphans.Len() > 0 || t.Meta.Erasure.GetRunning() {
		return t.Now.WallMs, true
	}
	next, ok := t.Deadlines.Keys.Min()
	ms = next.Ms
	for _, due := range []func() (int64, bool){
		t.StagingsDue, t.restorationDue, t.retentionDue, t.NextDormancy, t.NextReview,
	} {
		if at, some := due(); some && (!ok || at < ms) {
			ms = at
			ok = true
		}
	}
	for _, due := range []store.Index[base.LeaseDeadline]{t.LeaseDue, t.StaleDue} {
		first, some := due.Keys.Min()
		// This is the earliest possible wall time. An outage would stop the lease clock and make it
		// later.
		at := first.Ms + t.Now.PauseMs
		if some && (!ok || at < ms) {
			ms = at
			ok = true
		}
	}
	return ms, ok
}

// NextDue returns when the next Expire command is due, in Unix milliseconds on the wall clock. It
// returns false if nothing is pending.
func (v *View) NextDue() (ms int64, ok bool) { return v.nextDue() }
