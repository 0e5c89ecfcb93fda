package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// PreviewLosses previews a command that loads a contract or defines pools. It runs the command on a copy of the state
// at wall time nowMs, and returns the seats that pools would lose (rule K7).
//
// For a contract revision that starts later, it compares the pools just before and at that start, assuming that the
// same seats are in use as now. If the command itself makes a pool smaller, that counts as a loss only if more seats
// are in use than the new definition allows.
func (v *View) PreviewLosses(c *fsmpb.Command, body *fsmpb.Body, nowMs int64) []seats.Loss {
	before := v.copyForForecast(nowMs)
	after := v.copyForForecast(nowMs)
	outcome := after.Step(c, body)
	if outcome.Refusal != nil || outcome.Repeated {
		return nil // a refused or retried command changes nothing
	}
	redefined, contractKeys := redefinedPoolsOf(outcome)
	var startMs int64 // 0 if the change takes effect at once
	oldContract, revisesContract := before.ContractTable.Get(outcome.GetContract().GetId())
	if revisesContract {
		contractKeys = []string{oldContract.Key()}
		startMs = after.PendingRevisionStart(outcome.GetContract())
	}
	if startMs != 0 {
		// Compare the last millisecond of the old revision with the first of the new one.
		before.fastForward(min(startMs, oldContract.EndsMs()) - 1)
		after.fastForward(startMs)
	}
	losses := poolLossesBetween(before, after, contractKeys, redefined)
	for i := range losses {
		losses[i].AtMs = startMs
	}
	return losses
}

// copyForForecast returns a scratch copy of the state at wall time nowMs. Seats that nodes hold on standby for a
// network partition are free in the copy, if licet can recall them.
func (v *View) copyForForecast(nowMs int64) *State {
	const noPause = 0
	s := v.forkWithStandbyFree()
	s.base().Tick(nowMs, noPause)
	return s
}

// poolLossesBetween compares the pools of some contracts in two states. redefined has the names of the pools that the
// command itself has changed. Other pools count only if they are in service.
func poolLossesBetween(before, after *State, contractKeys []string, redefined map[string]bool) (losses []seats.Loss) {
	for _, name := range after.seats().PoolsOfContracts(contractKeys) {
		old, _ := before.PoolTable.Get(name)
		p, _ := after.PoolTable.Get(name)
		if old == nil {
			continue // a new pool has nothing to lose
		}
		if !redefined[name] && !isInService(p) {
			continue
		}
		losses = append(losses, seats.LossesOf(before.PoolStatus(old), after.PoolStatus(p), redefined[name])...)
	}
	return losses
}

// redefinedPoolsOf returns the names of the pools that a command has defined, and the keys of their contracts.
func redefinedPoolsOf(outcome *fsmpb.Outcome) (names map[string]bool, contractKeys []string) {
	names = map[string]bool{}
	for _, item := range outcomeAndBulkItems(outcome) { // a bulk command has an outcome for each item
		if changed := item.GetPool(); changed != nil {
			definition := &seats.Pool{Pool: changed.Pool.Pool}
			names[definition.Name] = true
			contractKeys = append(contractKeys, definition.Contracts()...)
		}
	}
	return names, contractKeys
}

// fastForward takes a copy of the state to a later date, on which contracts and pools have begun and ended as planned.
// The same seats stay in use: no lease or borrow expires, and no queued request wakes up.
func (s *State) fastForward(ms int64) {
	// Count the whole step as a pause, during which leases don't age.
	pauseMs := ms - s.Now.WallMs
	s.Now = s.Now.Tick(ms, pauseMs)
	for {
		next, ok := s.Deadlines.Keys.Min()
		if !ok || next.Ms > ms {
			break
		}
		s.Deadlines.Keys.PopMin()
		if next.Kind != base.BorrowEnds && next.Kind != base.TicketWakes {
			s.applyDeadline(next, new(fsmpb.Expired))
		}
	}
	s.resizeFollowingPools()
}

// isInService reports whether a pool is active and has not ended.
func isInService(p *seats.Pool) bool { return p.Active && !p.Ended }
