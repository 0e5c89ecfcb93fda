package fsm

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// An order is a contract that a vendor's shop loads for a hosted customer, with a request to put its seats into
// pools. This file connects the loading of contracts with package pooling, which chooses and resizes the pools.
//
// A pool "follows" its contracts if it grows and shrinks with them automatically (rule P11). A command first marks the
// contracts and pools that it affects, in FollowMarks. pooling.Settle then updates the pools, and clears the marks.

// rulesForPutContract returns the revision of the rules that the command needs.
func rulesForPutContract(cmd *fsmpb.PutContract) uint32 {
	if cmd.GetOrder() != nil {
		return max(cmd.Rules, uint32(rules.PoolsFollowContracts))
	}
	return cmd.GetRules()
}

// putContractOrOrder loads a contract. For an order it also puts the seats into pools, and changes nothing if either
// step fails (rule M11).
func (s *State) putContractOrOrder(o *fsmpb.Outcome, cmd *fsmpb.PutContract) {
	if cmd.Order == nil {
		s.putContract(o, cmd)
		return
	}
	if err := pooling.CheckOrder(cmd.Order); err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	// Try the order on a copy first, because the requested pool can only be checked after the contract is loaded.
	dryRun := s.View().Fork()
	dryRun.Command = s.Command
	o.Refusal = dryRun.placeOrder(new(fsmpb.Outcome), cmd)
	if o.Refusal == nil {
		o.Refusal = s.placeOrder(o, cmd)
	}
}

// placeOrder loads an order's contract and updates the pools. It may have changed the state even if it fails.
func (s *State) placeOrder(o *fsmpb.Outcome, cmd *fsmpb.PutContract) *fsmpb.Refusal {
	next, err := s.VerifyContract(cmd.Document, cmd.Binding)
	if err != nil {
		return contracts.RefuseDocument(refusals.DocumentInvalid, err)
	}
	old := s.ContractNamed(next.Key()) // nil for a new contract
	alreadyPlaced := old != nil && old.HasRevision(next.Doc.Revision) && old.UsedByPool
	if alreadyPlaced {
		// The shop has sent the order again. Leave the pools alone: administrators may have changed them since.
		s.putContract(o, cmd)
		return o.Refusal
	}
	// A pool starts to follow only if it has all seats of its contracts, so decide that before the contracts change.
	pooling.StartFollowing(s.seats(), s.CustomerFor(next))
	s.putContract(o, cmd)
	if o.Refusal != nil {
		return o.Refusal
	}
	pooling.MarkOrder(s.seats(), old, next, cmd.Order)
	return pooling.Settle(s.seats())
}

// resizeFollowingPools updates the pools for any marks that the current command has left.
func (s *State) resizeFollowingPools() {
	if len(s.seats().FollowMarks) > 0 {
		// Settle fails only if an order can't have its pool. placeOrder has settled any new order, so a failure here
		// concerns an earlier one, and must not fail this command. The health checks show what is missing.
		_ = pooling.Settle(s.seats())
	}
}

// makeHostedPoolsFollow makes the existing pools of hosted customers follow their contracts. It runs when the cluster
// adopts the rules that allow this. Under the older rules, each order enlarged a pool once.
func (s *State) makeHostedPoolsFollow() {
	for _, customer := range s.CustomerTable.Rows.Keys() {
		pooling.StartFollowing(s.seats(), customer)
	}
}
