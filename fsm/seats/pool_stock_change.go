package seats

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// A pool can draw its seats from several contracts. For example, a pool of 30 editor seats may get 20 from contract A
// and 10 from contract B. This division is the pool's stock, and the 30 seats are its demand for the editor.
//
// This file checks a new definition of such a pool. In all functions, next is the pool's new definition, and old is the
// stored one, or nil for a new pool.

// checkAndAssignStock checks the definition of a pool that may need a stock, and sets next.Stock if it does (rules P1,
// P8, U1, U2). In the example, it requires that:
//
//  1. A and B exist
//  2. they agree on what counts as one seat (CountingRefusal)
//  3. they have 30 seats for the pool (demandRefusal)
//  4. the pool's site stays within its quota of each contract
//  5. if the pool gives up a contract C, the seats in use can move from C to A or B
func (s *State) checkAndAssignStock(old, next *Pool) *fsmpb.Refusal {
	if refusal := s.contractsRefusal(old, next); refusal != nil {
		return refusal
	}
	if refusal := s.CountingRefusal(old, next); refusal != nil {
		return refusal
	}
	stock, demands := s.allot(old, next)
	// If A has shrunk since, the pool may keep the 30 seats that were set aside for it, but may not grow. oldDemands
	// says what it had. The pool loses that right if it replaces all its contracts, or switches Shared on or off: a
	// shared pool has no seats set aside.
	var oldDemands []*demand
	if keepsAnyContract(old, next) && old.Shared == next.Shared {
		oldDemands = s.demands(old)
	}
	for _, newDemand := range demands {
		if refusal := s.demandRefusal(old, next, newDemand, oldDemands); refusal != nil {
			return refusal
		}
	}
	// NeedsStock covers the usual cases, such as several contracts. Without a stock, all 30 seats and all leases would
	// count towards the first contract. That would also be wrong if it supplies only 20, or if the leases came from
	// another contract.
	if s.NeedsStock(old, next) || fallsShort(next, demands) || s.changesFirstContractInUse(old, next) {
		next.Stock = stock
	}
	if refusal := s.poolQuotaRefusal(old, next); refusal != nil {
		return refusal
	}
	return s.droppedContractsRefusal(old, next)
}

func keepsAnyContract(old, next *Pool) bool {
	return old != nil && slices.ContainsFunc(old.Contracts(), next.DrawsOn)
}

// changesFirstContractInUse reports whether a pool gets another first contract while it has seats in use.
func (s *State) changesFirstContractInUse(old, next *Pool) bool {
	return old != nil && old.Contract != next.Contract && s.UseOf(old).Used > 0
}

// contractsRefusal checks that a pool's contracts exist, and that those which it gains have not ended.
func (s *State) contractsRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, key := range next.Contracts() {
		c, ok := s.ContractTable.Get(key)
		switch {
		case !ok:
			return refusals.New(refusals.ContractNotFound, "contract", key)
		case c.HasEnded(s.Now) && (old == nil || !old.DrawsOn(key)):
			return c.EndedRefusal()
		}
	}
	return nil
}

// checkMoreContracts validates the contracts that a pool lists after its first one.
func checkMoreContracts(p *fsmpb.Pool) error {
	if err := plain.CheckRange("number of more_contracts", uint64(len(p.MoreContracts)), 0,
		MaxMoreContracts); err != nil {
		return fmt.Errorf("%w; remove the expired contracts", err)
	}
	for i, key := range p.MoreContracts {
		switch err := signed.CheckContractName("more_contracts", key); {
		case err != nil:
			return err
		case key == p.Contract || slices.Contains(p.MoreContracts[:i], key):
			return fmt.Errorf("more_contracts: the pool has contract %s twice", key)
		case contracts.VendorOf(key) != contracts.VendorOf(p.Contract):
			return fmt.Errorf("more_contracts: %s and %s belong to different vendors; give each vendor its own pool",
				p.Contract, key)
		}
	}
	return nil
}
