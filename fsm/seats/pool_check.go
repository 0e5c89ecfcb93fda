package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// This file checks that a pool's contracts can supply what an administrator defines. next is the new definition, and
// old is the stored pool, or nil for a new pool.
//
// A simple pool has one contract. If the contract has 10 seats and the pool's size is 6, the pool "promises" 6 seats to
// its users, and other pools can promise only 4. A shared pool promises nothing, and uses what is left.
//
// Other pools need a "stock", a record of how much each contract supplies, such as 4 seats from contract A and 2 from
// B. These are mainly pools with several contracts, or whose seats are paid for from a quantity of units.

// checkAndCompletePool checks a pool's new definition. It also fills in the fields of next that depend on the state,
// such as its stock.
func (s *State) checkAndCompletePool(cmd *fsmpb.PutPool, old, next *Pool) *fsmpb.Refusal {
	spec := next.Pool
	c, ok := s.ContractTable.Get(spec.Contract)
	switch {
	case !ok:
		return refusals.New(refusals.ContractNotFound, "contract", spec.Contract)
	case old != nil && (cmd.Create || old.Deleting):
		return s.existsRefusal(old)
	case old == nil && !cmd.Create:
		return refusals.New(refusals.PoolNotFound, "pool", spec.Name)
	case old != nil && cmd.Expected != 0 && cmd.Expected != old.Revision:
		return refusals.New(refusals.PoolChanged, "pool", spec.Name, "revision", old.Revision, "expected", cmd.Expected)
	}
	// resolveFollow sets next.Follow, which makes the pool's size track its contracts. It needs the definition as it
	// was sent (cmd.Pool), to see whether that gives a size. The second call checks which customer owns the pool.
	if refusal := cmp.Or(s.resolveFollow(cmd.Pool, old, next), s.checkAndResolveOwnership(old, next)); refusal != nil {
		return refusal
	}
	return s.checkAndAssignSupply(c, old, next)
}

// existsRefusal refuses to create a pool that exists, or to change one that is being deleted. It reveals nothing about
// another customer's pool.
func (s *State) existsRefusal(p *Pool) *fsmpb.Refusal {
	switch customer := s.Command.GetCustomer(); {
	case customer != "" && customer != s.CustomerOf(p.Contract):
		return PoolNameTaken(p.Name)
	case p.Deleting && contracts.IsResourceContract(p.Contract) && s.HasRule(rules.ResourcesAwaitHolders):
		// A deleted pool of shared resources, such as test rigs, remains until the jobs on them have stopped.
		return refusals.New(refusals.PoolExists, "pool", p.Name, "contract", p.Contract, "stopping", s.UseOf(p).Used)
	}
	return refusals.New(refusals.PoolExists, "pool", p.Name, "contract", p.Contract)
}

// checkAndAssignSupply checks that the contracts can supply a pool, and that the pool stays within quota. It checks a
// simple pool itself, and leaves all of that to checkAndAssignStock for the others. c is the first contract of next.
func (s *State) checkAndAssignSupply(c *contracts.Contract, old, next *Pool) *fsmpb.Refusal {
	switch {
	case old != nil && contracts.VendorOf(old.Contract) != c.Vendor:
		// Another vendor's products are different ones, even if their names are the same (rule V2).
		return refusals.New(refusals.VendorDiffers, "pool", old.Name, "contract", c.Key())
	case old != nil && (old.Stock != nil || s.moveChangesCustomValues(old, c)):
		// Even if next looks simple, its leases may have to move to c one by one, which checkAndAssignStock checks.
		// With a stock, they may be charged to other contracts. And if c has other vendor settings for the programs
		// (custom values), each lease must be marked as moved, so that its next renewal delivers them.
		return s.checkAndAssignStock(old, next)
	case s.NeedsStock(old, next):
		return s.checkAndAssignStock(old, next)
	case old != nil && old.Contract != next.Contract:
		// A simple pool moves to another contract as a whole, with its seats in use.
		return cmp.Or(s.contractSwitchRefusal(c, old, next), s.poolQuotaRefusal(old, next))
	case old == nil && c.HasEnded(s.Now):
		return c.EndedRefusal()
	}
	return cmp.Or(s.promiseRefusal(c, old, next), s.poolQuotaRefusal(old, next))
}

// promiseRefusal checks that the contract covers the seats that a simple pool promises (rule P1). If other pools
// promise 6 of 10 seats, this one can grow to 4. A reduction always passes.
func (s *State) promiseRefusal(c *contracts.Contract, old, next *Pool) *fsmpb.Refusal {
	for _, product := range next.Products {
		line, granted := c.ProductLine(product.Name)
		isNewInPool := old == nil || old.Product(product.Name) == nil
		if !granted && isNewInPool {
			return refusals.New(refusals.ProductNotGranted, "contract", c.Key(), "product", product.Name)
		}
		had := old.PromiseIn(c.Key(), product.Name)
		wants := next.PromiseIn(c.Key(), product.Name)
		promised := s.UseOfLine(c.Key(), product.Name).promised
		byOthers := promised - had
		if wants > had && byOthers+wants > line.Quantity {
			return refusals.New(refusals.ContractExhausted, "contract", c.Key(),
				"of", "product", "line", product.Name, "product", product.Name, "asked", wants,
				"free", contracts.Excess(line.Quantity, byOthers), "allocated", promised, "max", line.Quantity)
		}
	}
	return nil
}
