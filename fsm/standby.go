package fsm

import (
	"cmp"
	"slices"
	"sort"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// A node holds standby seats so that it can grant them during a network partition. While the node is connected, they
// must not keep anybody from a seat. So a command that needs them recalls them, and queries count them as free.

// MayNeedStandby reports whether a command may need seats that nodes hold on standby (rule S9).
func MayNeedStandby(body *fsmpb.Body) bool {
	switch body.GetKind().(type) {
	case *fsmpb.Body_Checkout, *fsmpb.Body_ConvertProject, *fsmpb.Body_ConfirmBorrow,
		*fsmpb.Body_PutPool, *fsmpb.Body_PutPools, *fsmpb.Body_MoveSeats, *fsmpb.Body_DeletePool:
		return true
	}
	return slices.ContainsFunc(body.GetBulk().GetItems(), MayNeedStandby)
}

// recallStandby asks nodes to release the smallest number of standby seats that gives a command its best outcome. It
// returns nil if releasing seats wouldn't help. Otherwise the command stays undecided and leaves no audit entry, so its
// node can send it again with the same request id (rule S9).
func (s *State) recallStandby(c *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	if !c.MayRecall {
		return nil
	}
	checkout := body.GetCheckout()
	if checkout != nil && !s.seats().LacksPurchasedSeats(checkout) {
		return nil // free seats are not what this checkout lacks
	}
	// Only a checkout or the deletion of a pool narrows the search. For other commands, pool and product are empty.
	pool := cmp.Or(checkout.GetPool(), body.GetDeletePool().GetPool())
	leases := s.StandbyNear(pool, checkout.GetProduct())
	if len(leases) == 0 {
		return nil
	}
	v := s.View()
	// Releasing all the leases gives the best outcome. Search for the fewest that do as well.
	bestScore := v.forkWithout(leases).scoreDisadvantages(c, body)
	needed := sort.Search(len(leases), func(n int) bool {
		return v.forkWithout(leases[:n]).scoreDisadvantages(c, body) <= bestScore
	})
	if needed == 0 {
		return nil
	}
	recalled := new(fsmpb.StandbyRecalled)
	for _, l := range leases[:needed] {
		s.seats().Recall(l)
		recalled.Leases = append(recalled.Leases, l.ID)
	}
	result := &fsmpb.Outcome_StandbyRecalled{StandbyRecalled: recalled}
	return &fsmpb.Outcome{Index: s.LastIndex, Term: s.LastTerm, Result: result}
}

// forkWithout returns a fork (a scratch copy of the state) in which some standby leases have been released.
func (v *View) forkWithout(leases []*seats.Lease) *State {
	s := v.Fork()
	for _, l := range leases {
		s.seats().EndLease(l, seats.CauseReturned)
	}
	s.seats().ServeQueues()
	return s
}

// scoreDisadvantages runs a command on a fork, and rates the outcome; lower is better. Each item that fails or gets
// no seat counts 2, and each seat from an overdraft counts 1.
func (s *State) scoreDisadvantages(c *fsmpb.Command, body *fsmpb.Body) (score int) {
	s.Actor = c.Actor
	s.Command = c
	for _, o := range withItems(s.execute(c, store.Clone(body))) {
		queued := o.GetTicket() != nil
		onlyBorrowStatus := o.GetBorrow() != nil // ConfirmBorrow returns a lease instead if it takes seats
		if o.Refusal != nil || queued || onlyBorrowStatus {
			score += 2
		} else if s.IsOverdrawn(o.GetLease().GetLease()) {
			score++
		}
	}
	return score
}

// afterRecall returns a fork on which a command gets the outcome that it would get after a recall.
func (v *View) afterRecall() *State { return v.forkWithout(v.RecallableStandby()) }

// withStandbyFree returns the tables with recallable standby seats counted as free, as a checkout would find them.
func (v *View) withStandbyFree() *tables {
	if v.StandbyCount() == 0 {
		return &v.tables
	}
	v.freeOnce.Do(func() {
		s := v.afterRecall()
		s.OnlyCustomer = v.OnlyCustomer
		v.standbyFree = &s.tables
	})
	return v.standbyFree
}

// Pool is seats.Tables.Pool, with standby seats counted as free.
func (v *View) Pool(name string) (seats.PoolStatus, *fsmpb.Refusal) {
	return v.withStandbyFree().Pool(name)
}

// Pools is seats.Tables.Pools, with standby seats counted as free.
func (v *View) Pools(contract, after string, limit int) []seats.PoolStatus {
	return v.withStandbyFree().Pools(contract, after, limit)
}

// PlanStandby returns the standby leases that a node should keep at wall time nowMs, and the seats that it should take.
func (v *View) PlanStandby(node string, nowMs int64) (keep []*seats.Lease, take []*fsmpb.StandbySeat) {
	return v.At(nowMs).Fork().seats().PlanStandby(node)
}

// StandbyRequests runs seats.State.StandbyRequests for a checkout at an isolated node. grants lists what the node has
// already granted during the partition, which counts towards the pool's limits.
func (v *View) StandbyRequests(node string, c *fsmpb.Command, cmd *fsmpb.Checkout, grants []*fsmpb.OutageRequest) (
	[]*fsmpb.Checkout, *fsmpb.Refusal,
) {
	s := v.Fork()
	for _, grant := range grants {
		s.seats().AssignStandby(grant)
	}
	s.Actor = c.Actor
	s.Command = c
	site, _, _ := seats.SplitHomeNodeName(node) // node includes the name of its site
	return s.seats().StandbyRequests(cmd, site)
}
