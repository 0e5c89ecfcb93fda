package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// checkAndAssignSupply checks that the contracts can supply a pool within its quota, and sets next.Stock.
func (s *State) checkAndAssignSupply(old, next *pools.Pool) *fsmpb.Refusal {
	c := s.ContractNamed(next.Contract)
	switch {
	case old != nil && contracts.VendorOf(old.Contract) != c.Vendor:
		// Another vendor's products are different ones, even if their names are the same (rule V2).
		return refusals.New(refusals.VendorDiffers, "pool", old.Name, "contract", c.Key())
	case old != nil && (old.Stock != nil || s.moveChangesCustomValues(old, c)), s.NeedsStock(old, next):
		// Even if next looks simple, its leases may have to move to c one by one.
		return s.checkAndAssignStock(old, next)
	case old != nil && old.Contract != next.Contract:
		return cmp.Or(s.contractSwitchRefusal(c, old, next), s.PoolQuotaRefusal(old, next))
	case old == nil && c.HasEnded(s.Now):
		return c.EndedRefusal()
	}
	return cmp.Or(s.PromiseRefusal(c, old, next), s.PoolQuotaRefusal(old, next))
}

// contractSwitchRefusal checks that another contract can take over a simple pool, so that nobody loses a seat (rule
// P1). If 6 of 10 seats are in use, it must have room for 6, be able to promise 10, and allow each of the 6 checkouts.
func (s *State) contractSwitchRefusal(to *contracts.Contract, old, next *pools.Pool) *fsmpb.Refusal {
	if s.Meta.Rules == 0 {
		return refusals.New(refusals.PoolExists, "pool", old.Name, "contract", old.Contract)
	}
	if _, refusal := s.StartedContract(to.Key()); refusal != nil {
		return refusal
	}
	from := s.ContractNamed(old.Contract)
	for _, counts := range s.UseOf(old).Products() {
		if counts.Used == 0 {
			continue
		}
		line, granted := to.ProductLine(counts.Product)
		oldModel := from.Doc.Products[counts.Product].Model
		if !granted || (oldModel != "" && oldModel != line.Model) {
			return refusals.New(refusals.ProductNotGranted, "contract", to.Key(), "product", counts.Product)
		}
		taken := s.UseOfLine(to.Key(), counts.Product).Used
		if limit := line.Quantity + line.Overdraft; taken+counts.Used > limit {
			return pools.ExhaustedRefusal(to.Key(), counts.Product,
				counts.Used, contracts.Excess(limit, taken), taken, limit)
		}
	}
	// None of the new contract's seats are set aside for the pool yet, so PromiseRefusal checks it like a new pool.
	return cmp.Or(s.PromiseRefusal(to, nil, next), s.takeoverRefusal(to, from, old))
}

func (t *Tables) takeoverRefusal(to, from *contracts.Contract, p *pools.Pool) *fsmpb.Refusal {
	if !t.HasRule(rules.SeatsMoveAsRequests) {
		return nil
	}
	inUse := func(product string) *fsmpb.Refusal {
		used := t.UseOf(p).OfProduct(product).Used
		return refusals.New(refusals.ContractInUse, "pool", p.Name, "contract", from.Key(), "line", product,
			"used", used)
	}
	for _, holder := range t.occupants(p, func(*contracts.Contract) bool { return true }) {
		granted := t.WouldGrant(to, to, t.requestOf(holder))
		// A borrow works offline and can't be stopped, so it must not outlast the new contract.
		if !granted || !holder.endsBy(to.EndsMs()) || !contracts.CanTakeOver(to, from, holder.product, "") {
			return inUse(holder.product)
		}
	}
	// Until a borrow ends, the contract needs room for it and for all that end later.
	var total base.Quantities
	for _, l := range slices.Backward(slices.Collect(t.BorrowsAfter(p, t.Now.WallMs))) {
		total = total.Plus(contractLinesOf(l.Product, l.Held.Charge, l.Held.Count))
		if t.roomUntilMs(to, total, l.EndsMs) < l.EndsMs {
			return inUse(l.Product)
		}
	}
	return nil
}
