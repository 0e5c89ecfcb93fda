package accounts

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
)

// ContractStatus is a contract with values derived from the rest of the state.
type ContractStatus struct {
	*contracts.Contract
	// Allocated is how many of the contract's named users are allocated to instances (installations of the
	// application), for each area (class of users).
	Allocated base.Quantities
	// Overallocated is the amount by which Allocated exceeds the contract's grant (rule C4).
	Overallocated base.Quantities
	// Ended is true if expiry and grace have passed (rule C5).
	Ended bool
	// KeyRevoked is true if the signer's key has been revoked. The contract stays in force.
	KeyRevoked bool
	// NotStarted is true if the contract has not started yet.
	NotStarted bool
	// BindingUnproven is true if the vendor has bound the contract to one cluster's signing key, and this cluster can't
	// prove that it is that cluster: no chain of key rotation records leads from that key to its current one.
	BindingUnproven bool
}

func (t *Tables) contractStatus(c *contracts.Contract) ContractStatus {
	// The named users of a customer's contracts can add up. Instances then draw on the whole group of contracts, and
	// the status has only this contract's part of the total.
	group := t.GroupOf(c.Key())
	groupTotal := t.groupAllocation(group)
	allocated := group.Charge(c.Key(), groupTotal)
	return ContractStatus{
		Contract:        c,
		Allocated:       allocated,
		Overallocated:   allocated.ExcessOver(c.Users),
		Ended:           c.HasEnded(t.Now),
		KeyRevoked:      t.SignerRevoked(c),
		NotStarted:      t.Now.WallMs < c.StartMs(),
		BindingUnproven: c.Binding != "" && t.ProofChain(c) == nil,
	}
}

// Proto converts the status for use in an outcome.
func (x ContractStatus) Proto() *fsmpb.ContractStatus {
	return &fsmpb.ContractStatus{
		Id:        x.Key(),
		Revision:  x.Doc.Revision,
		Allocated: x.Allocated.Proto(),
		Ended:     x.Ended,
	}
}

// ContractResult builds the outcome of a command on a contract.
func (s *State) ContractResult(c *contracts.Contract) *fsmpb.Outcome_Contract {
	return &fsmpb.Outcome_Contract{Contract: s.contractStatus(c).Proto()}
}

// Contract returns a contract by its id.
func (t *Tables) Contract(id string) (ContractStatus, bool) {
	c, ok := t.ContractTable.Get(id)
	if !ok {
		return ContractStatus{}, false
	}
	return t.contractStatus(c), true
}

// Contracts returns up to limit contracts in the order of their keys, starting after the given key. It leaves out the
// built-in contracts for the company's own shared resources, such as test rigs (rule V4).
func (t *Tables) Contracts(after string, limit int) []ContractStatus {
	vendorContracts := func(yield func(ContractStatus) bool) {
		t.AscendContracts(after, func(c *contracts.Contract) bool {
			if c.SharedResources != nil {
				return true // skip the built-in contract
			}
			return yield(t.contractStatus(c))
		})
	}
	return lists.UpTo(limit, vendorContracts)
}
