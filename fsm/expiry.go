package fsm

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// expire handles an Expire command, which the leader proposes when a deadline has passed. It goes by the state's clocks
// and does not trust the proposer (rule D4). Its work is bounded, and result.More says that some is left.
//
// After some housekeeping, it works from cause to effect. Say that a contract ends at midnight. expire first marks the
// contract as ended. It then updates the instances whose named users came from that contract. Finally, it ends the
// leases and tickets of the pools that have no contract left.
func (s *State) expire(cmd *fsmpb.Expire) (fsmpb.Result, *fsmpb.Refusal) {
	result := new(fsmpb.Expired)
	if c := cmd.GetConfirmed(); c != nil {
		// A node that may extend leases during a network partition confirms that it has stopped doing so (rule S3).
		s.seats().ApplyConfirmation(c)
	}
	s.accounts().DeleteOrphanedAccounts()
	s.accounts().DeleteRemovedAccounts()
	s.accounts().BlockDueDormantAccounts(result)
	s.accounts().DropExpiredStagings()
	if due, ok := s.restorationExpiryMs(); ok && due <= s.Now.WallMs {
		s.dropRestorationParts() // their leader has failed or given up
	}
	s.continueErasure()
	s.seats().ExpireObservations(s.Now.LeaseMs())

	s.startDueBlock(result) // first, so that no seat or license that is freed below goes to that person
	s.applyDueDeadlines(result)
	// Contracts whose named users add up form a group. Apply each changed group's new total to its instances. That may
	// free licenses, which a "review" then gives to waiting accounts.
	s.accounts().UpdateChangedGroups(result)
	s.accounts().ScheduleReviews()
	s.accounts().ReviewInstances(result)

	s.drainEndedPools(result)
	s.expireLeasesAndTickets(result)
	s.uses().Expire()
	due, ok := s.NextDue()
	result.More = ok && due <= s.Now.WallMs
	return &fsmpb.Outcome_Expired{Expired: result}, nil
}

// applyDueDeadlines applies the wall clock deadlines that have passed. Like the next two functions, it stops after
// base.ExpireLimit items, or when the command's audit entry is nearly full. The next Expire command does the rest.
func (s *State) applyDueDeadlines(result *fsmpb.Expired) {
	defer s.restockPostponed()
	for n := 0; n < base.ExpireLimit && !s.seats().Recorder.NearlyFull(); n++ {
		next, ok := s.Deadlines.Keys.Min()
		if !ok || next.Ms > s.Now.WallMs {
			break
		}
		s.RemoveKey(&s.Deadlines, next)
		after, more := s.Deadlines.Keys.Min()
		s.postponesRestocks = s.HasRule(rules.PoolsChangeOnce)
		s.applyDeadline(next, result)
		if !more || after.Ms != next.Ms || after.Kind != next.Kind {
			s.restockPostponed()
		}
	}
}

// restock divides a pool's size among its contracts again, after one has ended or was revised. Hundreds of contracts
// can share a deadline, so a pool that has several waits for the last of them.
func (s *State) restock(p *pools.Pool, revised bool) {
	if s.postponesRestocks && len(p.MoreContracts) > 0 {
		lists.AddOnce(&s.postponedRestocks, postponedRestock{p.Name, revised})
		return
	}

	p = s.seats().Restock(p)
	s.seats().UpdateEndingPools(p) // if no contract remains, drainEndedPools will empty the pool
	if revised && s.HasTickets(p) {
		s.seats().DropImpossibleTickets(p, new(fsmpb.PoolChanged))
	}
}

type postponedRestock struct {
	pool    string
	revised bool
}

func (s *State) restockPostponed() {
	s.postponesRestocks = false
	for _, x := range s.postponedRestocks {
		if p, ok := s.PoolTable().Get(x.pool); ok {
			s.restock(p, x.revised)
		}
	}
	s.postponedRestocks = nil
}

func (s *State) drainEndedPools(result *fsmpb.Expired) {
	for budget := base.ExpireLimit; budget > 0 && !s.seats().Recorder.NearlyFull(); {
		p := s.NextPoolToDrain()
		if p == nil {
			break
		}
		endedBefore := countExpiredItems(result)
		// A lease that may still be in use is only withdrawn, and doesn't appear in result.
		withdrawn := s.seats().DrainPool(p, result, budget)
		budget -= countExpiredItems(result) - endedBefore + len(withdrawn)
	}
}

// countExpiredItems returns how many leases, offers and tickets the command has ended so far.
func countExpiredItems(result *fsmpb.Expired) int {
	return len(result.Leases) + len(result.Offers) + len(result.Tickets)
}

// expireLeasesAndTickets applies the deadlines that have passed on the lease clock.
func (s *State) expireLeasesAndTickets(result *fsmpb.Expired) {
	for n := 0; n < base.ExpireLimit && !s.seats().Recorder.NearlyFull(); n++ {
		next, ok := s.NextEnd()
		if !ok || next.Ms > s.Now.LeaseMs() {
			break
		}
		s.seats().ExpireLeaseOrTicket(next, result)
	}
}

func (s *State) applyDeadline(deadline base.Deadline, result *fsmpb.Expired) {
	switch deadline.Kind {
	case base.ContractRenews:
		old := s.ContractNamed(deadline.Name)
		s.replaceContract(old, store.Edit(old.Next))
		if s.HasRule(rules.RenewalsOutlastDisorder) {
			s.contracts().SetBacklog(deadline.Name, s.CopyOrStartBacklog(old)) // the clock may be wrong
		}
		result.Renewed = append(result.Renewed, deadline.Name)
	case base.ContractEnds:
		s.applyContractEnd(deadline.Name)
		result.Contracts++
	case base.ExtraSeatsChange:
		c := store.Edit(s.ContractNamed(deadline.Name))
		c.ApplyExtraSeats(deadline.Ms)
		s.contracts().SetContract(c)
		s.applyContractToPools(c)
		result.Lines = append(result.Lines, deadline.Name) // Lines lists the contracts whose extra seats changed
	case base.StockChanges: // one of a pool's contracts starts or ends
		p := s.PoolDefinition(deadline.Name)
		// Divide the pool's size among its contracts again, and move or end the leases of an ended contract.
		s.seats().SettleStock(p, result)
		s.seats().SchedulePoolUpdate(seats.FollowMark{Contract: p.Contract})
	case base.PoolEnds:
		s.seats().SetEnded(s.PoolDefinition(deadline.Name), true)
		result.Pools++
	case base.MaintenanceChanges:
		s.seats().FollowMaintenance(s.PoolDefinition(deadline.Name))
	case base.NamedUsersChange: // a contract's named users start, or those of an ended trial are blocked
		// This only marks the contract as changed. UpdateChangedGroups does the work after all deadlines.
		s.accounts().ClearGrantDeadline(deadline.Name)
	case base.TicketWakes: // a queued request that names no pool searches for one again
		t := s.TicketTable().Row(deadline.ID)
		s.seats().UpdateTicketQueues(t)
		s.seats().WakeChangedPools()
	case base.BorrowEnds:
		l := s.LeaseTable().Row(deadline.ID)
		s.seats().EndLease(l, leases.CauseRanOut, leases.ByHolder)
		result.Leases = append(result.Leases, deadline.ID)
	}
}

// applyContractEnd marks a contract as ended, and updates the pools that draw on it. It moves no leases to other
// contracts: Restock sets a StockChanges deadline for that.
func (s *State) applyContractEnd(key string) {
	c := store.Edit(s.ContractNamed(key))
	c.Ended = true
	s.contracts().SetContract(c)
	for _, p := range s.ContractPools(key) {
		s.restock(p, false)
	}
	// Pools whose size follows their contracts are resized at the end of the command.
	s.seats().SchedulePoolUpdate(seats.FollowMark{Contract: key})
}

// NextDue returns when an Expire command next has work to do, in Unix milliseconds, or false if nothing is pending.
func (t *tables) NextDue() (earliestMs int64, found bool) {
	// Unfinished work is due at once. Orphans are removed instances whose accounts have yet to be deleted.
	if t.NextPoolToDrain() != nil || t.Orphans.Len() > 0 || t.Meta.Erasure.GetRunning() {
		return t.Now.WallMs, true
	}
	next, found := t.Deadlines.Keys.Min()
	earliestMs = next.Ms
	consider := func(dueMs int64, pending bool) {
		if pending && (!found || dueMs < earliestMs) {
			earliestMs = dueMs
			found = true
		}
	}
	consider(t.NextStagingExpiryMs())
	consider(t.restorationExpiryMs())
	consider(t.nextErasureMs())
	consider(t.NextDormancyMs())
	consider(t.NextDeletionMs())
	consider(t.NextReviewMs())
	consider(t.NextBlockMs())
	consider(t.Uses.NextDueMs())

	// These deadlines are on the lease clock, which is PauseMs behind the wall clock.
	end, pending := t.NextEnd()
	consider(end.Ms+t.Now.PauseMs, pending)
	stale, pending := t.NextStale()
	consider(stale.Ms+t.Now.PauseMs, pending)
	return earliestMs, found
}

// linesOfPools returns the set of lines that some pools draw on, before or after a change.
func linesOfPools(names []string, before, after *State) map[string]bool {
	lines := map[string]bool{}
	for _, name := range names {
		for _, line := range append(before.linesOfPool(name), after.linesOfPool(name)...) {
			lines[line] = true
		}
	}
	return lines
}

// PreviewLosses previews a command that loads a contract or defines pools. It runs the command on a copy of the state
// at wall time nowMs, and returns the seats that pools would lose (rule K7).
//
// For a contract revision that starts later, it compares the pools just before and at that start, assuming that the
// same seats are in use as now. If the command itself makes a pool smaller, that counts as a loss only if more seats
// are in use than the new definition allows.
func (v *View) PreviewLosses(c *fsmpb.Command, body *fsmpb.Body, nowMs int64) []pooling.Loss {
	before := v.copyForForecast(nowMs)
	after := v.copyForForecast(nowMs)
	outcome := after.Step(c, body)
	if outcome.Refusal != nil || outcome.Repeated {
		return nil // a refused or retried command changes nothing
	}
	redefined, contractKeys := after.redefinedPoolsOf(outcome)
	var startMs int64 // 0 if the change takes effect at once
	oldContract := before.ContractNamed(outcome.GetContract().GetId())
	if oldContract != nil {
		contractKeys = []string{oldContract.Key()}
		startMs = after.PendingRevisionStart(outcome.GetContract())
	}
	if startMs != 0 {
		// Compare the last millisecond of the old revision with the first of the new one.
		before.fastForward(min(startMs, oldContract.EndsMs()) - 1)
		after.fastForward(startMs)
	}

	lines := linesOfPools(slices.Sorted(maps.Keys(redefined)), before, after)
	competes := func(name string) bool {
		return slices.ContainsFunc(before.linesOfPool(name), func(line string) bool { return lines[line] })
	}

	var losses []pooling.Loss
	for _, name := range after.seats().PoolsOfContracts(contractKeys) {
		// A new pool has nothing to lose. A pool that the command leaves alone counts only if it is in service.
		old, p := before.PoolDefinition(name), after.PoolDefinition(name)
		if old == p && oldContract == nil && !competes(name) {
			continue
		}
		if old != nil && (redefined[name] || p.Active && !p.Ended) {
			losses = append(losses, pooling.LossesOf(before.PoolStatus(old), after.PoolStatus(p), redefined[name])...)
		}
	}
	for i := range losses {
		losses[i].AtMs = startMs
	}
	return losses
}

// linesOfPool returns the products of a pool, if it exists, and the units in which they are priced.
func (t *tables) linesOfPool(name string) (lines []string) {
	p := t.PoolDefinition(name)
	if p == nil {
		return nil
	}
	for _, product := range p.Products {
		lines = append(lines, product.Name)
	}
	for _, allotment := range p.Stock.GetAllotments() {
		lines = append(lines, allotment.Line)
	}
	return lines
}

// copyForForecast returns a fork at wall time nowMs, in which the standby seats that licet can recall are free.
func (v *View) copyForForecast(nowMs int64) *State {
	s := v.forkWithStandbyFree()
	s.base().Tick(nowMs, 0)
	return s
}

// redefinedPoolsOf returns the names of the pools that a command has defined, and the keys of their contracts.
func (t *tables) redefinedPoolsOf(outcome *fsmpb.Outcome) (names map[string]bool, contractKeys []string) {
	names = map[string]bool{}
	for _, item := range t.outcomeAndSteps(outcome) {
		if changed := item.GetPool(); changed != nil {
			definition := &pools.Pool{Pool: changed.Pool.Pool}
			names[definition.Name] = true
			contractKeys = append(contractKeys, definition.Contracts()...)
		}
	}
	return names, contractKeys
}

// fastForward takes a copy of the state to a later date, on which contracts and pools have begun and ended as planned.
// The same seats stay in use: no lease or borrow expires, and no queued request wakes up.
func (s *State) fastForward(ms int64) {
	s.Now = s.Now.Tick(ms, ms-s.Now.WallMs) // the whole step is a pause, during which leases don't age
	for {
		next, ok := s.Deadlines.Keys.Min()
		if !ok || next.Ms > ms {
			break
		}
		s.RemoveKey(&s.Deadlines, next)
		if next.Kind != base.BorrowEnds && next.Kind != base.TicketWakes {
			s.applyDeadline(next, new(fsmpb.Expired))
		}
	}
	s.resizeFollowingPools()
}
