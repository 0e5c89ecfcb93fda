package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A quota (contracts.Share) limits how much of a contract one site may use.

// UsedOfQuota returns how much of a site's quota its instances and pools use. It includes named users and
// seats above an allocation or pool size. Otherwise a site could fill a pool, shrink it, and open
// another.
func (t *Tables) UsedOfQuota(x *contracts.Share) (areas, products base.Quantities) {
	for _, p := range t.ContractPools(x.Contract) {
		products = products.Plus(t.usedOfQuotaByPool(x, p))
	}
	return t.QuotaUsedByInstances(x), products
}

// usedOfQuotaByPool returns the most seats that a pool could grant, or its current use if that is higher.
// This applies to shared pools too, although they promise nothing. p may be nil.
func (t *Tables) usedOfQuotaByPool(x *contracts.Share, p *Pool) (q base.Quantities) {
	if p == nil || !p.DrawsOn(x.Contract) || p.Site != x.Site {
		return nil
	}
	for of, n := range p.allotments {
		if of.contract == x.Contract {
			q = q.Plus(base.Quantities{{Name: of.line, N: n}})
		}
	}
	if now, ok := t.PoolTable.Get(p.Name); ok {
		t.UseOf(now).eachDrawn(func(contract, line string, used uint64) {
			// Without a stock, the seats follow the pool to its new contract.
			if contract == x.Contract || p.Stock == nil {
				beyondAllotment := base.Quantities{{Name: line, N: used}}.Above(q)
				q = q.Plus(beyondAllotment)
			}
		})
	}
	return q
}

// poolQuotaRefusal refuses a change that would take a pool's site beyond its quota (rule P8).
func (t *Tables) poolQuotaRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, key := range next.Contracts() {
		if x, ok := t.ShareTable.Get(store.NameKey(key, next.Site)); ok {
			_, taken := t.UsedOfQuota(x)
			growth := t.usedOfQuotaByPool(x, next).Above(t.usedOfQuotaByPool(x, old))
			if refusal := x.ExceededRefusal(x.Products, taken, growth); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}
