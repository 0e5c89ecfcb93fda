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

// putContractOrOrder loads a contract. An order also gives its seats their pools, or changes nothing (rule M11).
func (s *State) putContractOrOrder(o *fsmpb.Outcome, cmd *fsmpb.PutContract) {
	if cmd.Order == nil {
		s.putContract(o, cmd)
		return
	}
	if err := pooling.CheckOrder(cmd.Order); err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	// Whether the requested pool can take the seats shows only once the contract is loaded.
	trial := s.View().Fork()
	trial.Command = s.Command
	o.Refusal = trial.placeOrder(new(fsmpb.Outcome), cmd)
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
	// A repeat must not undo what people have changed since.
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

// followContracts brings the following pools up to date with what the command has changed (rule P11).
func (s *State) followContracts() {
	if len(s.seats().FollowMarks) > 0 {
		// placeOrder reports the refusals of new orders. For earlier ones, the health checks show what is missing.
		_ = pooling.Settle(s.seats())
	}
}

// startFollowing migrates the pools of hosted customers, which orders enlarged before pools could follow.
func (s *State) startFollowing() {
	for _, customer := range s.CustomerTable.Rows.Keys() {
		pooling.StartFollowing(s.seats(), customer)
	}
}
