package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// Losses previews a command that loads a contract or defines pools. It runs the command on a copy of the state at wall
// time nowMs, and returns the seats that pools would lose (rule K7).
//
// For a contract revision that starts later, it compares the pools just before and at that start, assuming that the
// same seats are in use as now. If the command itself makes a pool smaller, that counts as a loss only if more seats
// are in use than the new definition allows.
func (v *View) Losses(c *fsmpb.Command, body *fsmpb.Body, nowMs int64) (losses []seats.Loss) {
	// Both are copies of the state in which the nodes have released the standby seats that licet can recall. Only
	// after gets the command.
	before, after := v.afterRecall(), v.afterRecall()
	before.base().Tick(nowMs, 0)
	after.base().Tick(nowMs, 0)
	outcome := after.Step(c, body)
	if outcome.Refusal != nil || outcome.Repeated {
		return nil
	}
	redefined, contractKeys := redefinedPoolsOf(outcome)
	var startMs int64 // 0 if the change takes effect at once
	if old, ok := before.ContractTable.Get(outcome.GetContract().GetId()); ok {
		// The command has loaded a revision of an existing contract.
		contractKeys = []string{old.Key()}
		startMs = after.PendingRevisionStart(outcome.GetContract())
		if startMs != 0 {
			lastUnchangedMs := min(startMs, old.EndsMs()) - 1
			before.fastForward(lastUnchangedMs)
			after.fastForward(startMs)
		}
	}
	for _, name := range after.seats().PoolsOfContracts(contractKeys) {
		old, _ := before.PoolTable.Get(name)
		p, _ := after.PoolTable.Get(name)
		if old == nil {
			continue // a new pool has nothing to lose
		}
		if !redefined[name] && !isInService(p) {
			continue
		}
		for _, loss := range seats.LossesOf(before.PoolStatus(old), after.PoolStatus(p), redefined[name]) {
			loss.AtMs = startMs
			losses = append(losses, loss)
		}
	}
	return losses
}

// redefinedPoolsOf returns the names of the pools that a command has defined, and the keys of their contracts.
func redefinedPoolsOf(outcome *fsmpb.Outcome) (names map[string]bool, contractKeys []string) {
	names = map[string]bool{}
	for _, item := range withItems(outcome) {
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
	// Leases don't age during a pause. Tick limits the pause to the length of the step, so this pauses for all of it.
	maxPauseMs := ms
	s.Now = s.Now.Tick(ms, maxPauseMs)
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
	s.followContracts()
}

// isInService reports whether a pool is active and has not ended.
func isInService(p *seats.Pool) bool { return p.Active && !p.Ended }
