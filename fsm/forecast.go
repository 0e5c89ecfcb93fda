package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// Losses tries a command that loads a contract or defines pools at wall time nowMs, and returns
// what pools lose by it (rule K7). A pending revision is judged at its start, with the seats that
// are in use now. A pool's own definition counts as a loss only if more is in use than it allows.
func (v *View) Losses(c *fsmpb.Command, body *fsmpb.Body, nowMs int64) (list []seats.Loss) {
	before, after := v.afterRecall(), v.afterRecall()
	before.base().Tick(nowMs, 0)
	after.base().Tick(nowMs, 0)
	o := after.Step(c, body)
	if o.Refusal != nil || o.Repeated {
		return nil
	}
	var (
		contractKeys []string
		redefined    = map[string]bool{}
		atMs         int64
	)
	for _, item := range withItems(o) {
		if x := item.GetPool(); x != nil {
			definition := &seats.Pool{Pool: x.Pool.Pool}
			redefined[definition.Name] = true
			contractKeys = append(contractKeys, definition.Contracts()...)
		}
	}
	if old, ok := before.ContractTable.Get(o.GetContract().GetId()); ok {
		contractKeys = []string{old.Key()}
		atMs = after.PendingRevisionStart(o.GetContract())
		if atMs != 0 {
			before.fastForward(min(atMs, old.EndsMs()) - 1)
			after.fastForward(atMs)
		}
	}
	for _, name := range after.seats().PoolsOfContracts(contractKeys) {
		old, _ := before.PoolTable.Get(name)
		p, _ := after.PoolTable.Get(name)
		if old == nil || !redefined[name] && (!p.Active || p.Ended) {
			continue
		}
		for _, x := range seats.LossesOf(before.PoolStatus(old), after.PoolStatus(p), redefined[name]) {
			x.AtMs = atMs
			list = append(list, x)
		}
	}
	return list
}

// fastForward takes a fork to a later date, on which contracts and pools have begun and ended as
// planned. The lease clock stands still, so that the same seats are in use.
func (s *State) fastForward(ms int64) {
	s.Now = s.Now.Tick(ms, ms)
	for next, ok := s.Deadlines.Keys.Min(); ok && next.Ms <= ms; next, ok = s.Deadlines.Keys.Min() {
		s.Deadlines.Keys.PopMin()
		if next.Kind != base.BorrowEnds && next.Kind != base.TicketWakes {
			s.applyDeadline(next, new(fsmpb.Expired))
		}
	}
	s.followContracts()
}
