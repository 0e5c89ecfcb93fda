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
	old := s.ContractNamed(next.Key())
	// If the shop sends an order again, leave the pools alone: administrators may have changed them since.
	repeated := old.HasRevision(next.Doc.Revision) && old.Pooled
	if !repeated {
		pooling.StartFollowing(s.seats(), s.CustomerFor(next))
	}
	s.putContract(o, cmd)
	if o.Refusal != nil || repeated {
		return o.Refusal
	}
	pooling.MarkOrder(s.seats(), old, next, cmd.Order)
	return pooling.Settle(s.seats())
}

// followContracts resizes the pools whose sizes follow their contracts (rule P11). FollowMarks lists the contracts and
// pools that the current command has affected.
func (s *State) followContracts() {
	if len(s.seats().FollowMarks) > 0 {
		// placeOrder reports the refusals of new orders. For earlier ones, the health checks show what is missing.
		_ = pooling.Settle(s.seats())
	}
}

// startFollowing makes the existing pools of hosted customers follow their contracts. It runs when the cluster adopts
// the rules that allow this. Under the older rules, each order enlarged a pool once.
func (s *State) startFollowing() {
	for _, customer := range s.CustomerTable.Rows.Keys() {
		pooling.StartFollowing(s.seats(), customer)
	}
}
