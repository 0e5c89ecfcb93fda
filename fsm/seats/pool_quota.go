package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A quota (contracts.Share) limits how much of a contract one site may use. A line is one product of a contract, and
// a pool's allotment is the most that the pool could grant of a line.

// UsedOfQuota returns how much of a site's quota is taken: named users by area, and seats by product. A pool counts
// with its allotment, or with its seats in use if those are more, and likewise an instance. Otherwise a site could fill
// a pool, shrink it while the seats stay in use, and open another pool with the freed quota.
func (t *Tables) UsedOfQuota(quota *contracts.SiteQuota) (areas, products base.Quantities) {
	for _, p := range t.ContractPools(quota.Contract) {
		products = products.Plus(t.usedOfQuotaByPool(quota, p))
	}
	return t.QuotaUsedByInstances(quota), products
}

// usedOfQuotaByPool returns the most seats that a pool could grant, or its current use if that is higher.
// This applies to shared pools too, although the contract sets no seats aside for them. p may be nil.
func (t *Tables) usedOfQuotaByPool(quota *contracts.SiteQuota, p *Pool) (total base.Quantities) {
	if p == nil || !p.DrawsOn(quota.Contract) || p.Site != quota.Site {
		return nil
	}
	for key, n := range p.allotments {
		if key.contract == quota.Contract {
			total = total.Plus(base.Quantities{{Name: key.line, N: n}})
		}
	}
	stored, exists := t.PoolTable.Get(p.Name)
	if !exists {
		return total // a new pool has no seats in use
	}
	// p may be a proposed definition that switches the stored pool from another contract to the quota's. If p has a
	// single contract and no Stock (a division among contracts), the seats in use would switch too, so they all count.
	allSeatsCount := p.Stock == nil
	t.UseOf(stored).eachUsedLine(func(contract, line string, used uint64) {
		if contract == quota.Contract || allSeatsCount {
			// Raise the line's total to the number in use, if that is higher.
			inUse := base.Quantities{{Name: line, N: used}}
			beyondAllotment := inUse.ExcessOver(total)
			total = total.Plus(beyondAllotment)
		}
	})
	return total
}

// poolQuotaRefusal refuses a change that would take a pool's site beyond its quota (rule P8).
func (t *Tables) poolQuotaRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, key := range next.Contracts() {
		if quota, ok := t.ShareTable.Get(store.NameKey(key, next.Site)); ok {
			_, taken := t.UsedOfQuota(quota)
			after := t.usedOfQuotaByPool(quota, next)
			before := t.usedOfQuotaByPool(quota, old)
			growth := after.ExcessOver(before)
			if refusal := quota.ExceededRefusal(quota.Products, taken, growth); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}
