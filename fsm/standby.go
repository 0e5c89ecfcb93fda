package fsm

import (
	"slices"
	"sort"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// A node holds standby seats so that it can grant them during a network partition. While the node is connected, they
// must not keep anybody from a seat. So a command that needs them recalls them, which asks the node to release them,
// and queries count them as free. To see what a recall would achieve, licet tries it on a fork, a scratch copy of the
// state.

// MayNeedStandby reports whether a command may need seats that nodes hold on standby (rule S9).
func MayNeedStandby(body *fsmpb.Body) bool {
	switch body.GetKind().(type) {
	case *fsmpb.Body_Checkout, *fsmpb.Body_ConvertProject, *fsmpb.Body_ConfirmBorrow,
		*fsmpb.Body_PutPool, *fsmpb.Body_PutPools, *fsmpb.Body_MoveSeats, *fsmpb.Body_DeletePool,
		*fsmpb.Body_Configure:
		return true
	}
	return slices.ContainsFunc(body.GetBulk().GetItems(), MayNeedStandby)
}

// recallStandby asks nodes to release the smallest number of standby seats that gives a command its best outcome. It
// returns nil if releasing seats wouldn't help. Otherwise the command stays undecided and leaves no audit entry, so its
// node can send it again with the same request id (rule S9).
func (s *State) recallStandby(c *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	if !c.MayRecall {
		return nil // the command's node would not send it again
	}
	leases := s.standbyRecallCandidates(body)
	if len(leases) == 0 {
		return nil
	}
	v := s.View()
	penaltyAfterReleasing := func(n int) int { return v.forkWithoutLeases(leases[:n]).runForPenalty(c, body) }
	// Releasing all the leases gives the best outcome. Search for the fewest that do as well.
	lowestPenalty := penaltyAfterReleasing(len(leases))
	needed := sort.Search(len(leases), func(n int) bool { return penaltyAfterReleasing(n) <= lowestPenalty })
	if needed == 0 {
		return nil
	}
	recalled := new(fsmpb.StandbyRecalled)
	for _, l := range leases[:needed] {
		s.seats().PutLease(l, s.Recalled(l))
		recalled.Leases = append(recalled.Leases, l.ID)
	}
	result := &fsmpb.Outcome_StandbyRecalled{StandbyRecalled: recalled}
	return &fsmpb.Outcome{Index: s.LastIndex, Term: s.LastTerm, Result: result}
}

// standbyRecallCandidates returns the standby leases that may be in a command's way, the most likely ones first.
func (s *State) standbyRecallCandidates(body *fsmpb.Body) []*leases.Lease {
	if checkout := body.GetCheckout(); checkout != nil {
		if !s.seats().LacksPurchasedSeats(checkout) {
			return nil // the checkout succeeds without an overdraft, or fails for another reason than a lack of seats
		}
		return s.StandbyToRecallFor(checkout.Pool, checkout.Product)
	}
	return s.StandbyToRecallFor(body.GetDeletePool().GetPool(), "") // for other commands, "" stands for any pool
}

// forkWithoutLeases returns a fork in which some standby leases have been released.
func (v *View) forkWithoutLeases(list []*leases.Lease) *State {
	s := v.Fork()
	for _, l := range list {
		s.seats().EndLease(l, leases.CauseReturned, leases.ByHolder)
	}
	s.seats().ServeQueues()
	return s
}

// runForPenalty runs a command on s, which must be a fork, and rates how bad the outcome is. The penalties for the
// items of a bulk command add up.
func (s *State) runForPenalty(c *fsmpb.Command, body *fsmpb.Body) (penalty int) {
	const overdraftPenalty, failurePenalty = 1, 2
	s.Actor = c.Actor
	s.Command = c
	outcome := s.execute(c, store.Clone(body))
	for _, o := range outcomeAndBulkItems(outcome) {
		// ConfirmBorrow returns a lease if it takes seats, and otherwise the status of the borrow.
		if o.Refusal != nil || o.GetTicket() != nil || o.GetBorrow() != nil {
			penalty += failurePenalty
		} else if s.IsOverdrawn(o.GetLease().GetLease()) {
			penalty += overdraftPenalty
		}
	}
	return penalty
}

// forkWithStandbyFree returns a fork in which all standby leases that can be recalled have been released.
func (v *View) forkWithStandbyFree() *State { return v.forkWithoutLeases(v.RecallableStandby()) }

// withStandbyFree returns the tables with recallable standby seats counted as free, as a checkout would find them.
func (v *View) withStandbyFree() *tables {
	if v.StandbyCount() == 0 {
		return &v.tables
	}
	v.standbyFreeOnce.Do(func() {
		s := v.forkWithStandbyFree()
		s.OnlyCustomer = v.OnlyCustomer // keep the view's restriction to one customer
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

// SeatTables returns the tables from which Pool and Pools read, for a caller that needs only a part of a status.
func (v *View) SeatTables() *seats.Tables { return &v.withStandbyFree().Tables }

// PlanStandby returns the standby leases that a node should keep at wall time nowMs, and the seats that it should take.
func (v *View) PlanStandby(node string, nowMs int64) (keep []*leases.Lease, take []*fsmpb.StandbySeat) {
	return v.At(nowMs).Fork().seats().PlanStandby(node)
}

// StandbyRequests tells an isolated node from which pools it may serve a checkout. It returns a copy of the checkout
// for each pool that has standby seats at the node's site, and whose rules allow it. grants lists what the node has
// already granted during the partition, which counts towards the pools' limits.
func (v *View) StandbyRequests(node string, c *fsmpb.Command, cmd *fsmpb.Checkout, grants []*fsmpb.OutageRequest) (
	[]*fsmpb.Checkout, *fsmpb.Refusal,
) {
	s := v.Fork()
	for _, grant := range grants {
		s.seats().AssignStandby(grant)
	}
	s.Actor = c.Actor
	s.Command = c
	site, _, _ := leases.SplitHomeNodeName(node) // node includes the name of its site
	return s.seats().StandbyRequests(cmd, site)
}
