package pools

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// A pool says who may have the uses of a counted product, and limits them. It allocates none (rule X6).

// CountsUses reports whether a pool's product is sold by the number of uses.
func (t *Tables) CountsUses(p *Pool, product string) bool {
	return t.DefiningContract(p, product).Doc.Counts(product)
}

func hasUseLimits(p *fsmpb.Pool) bool {
	return slices.ContainsFunc(p.Limits, func(limit *fsmpb.Limit) bool { return limit.GetUses() > 0 })
}

// useLimitRefusal refuses a limit on the seats of a counted product, or on the uses of any other.
func (t *Tables) useLimitRefusal(p *Pool) *fsmpb.Refusal {
	if slices.Contains(t.ContractsOfPool(p), nil) {
		return nil // another check reports the missing contract
	}
	for _, limit := range p.Limits {
		switch counted := limit.Product != "" && t.CountsUses(p, limit.Product); {
		case counted && limit.Uses == 0:
			return refusals.BadInputf("limits.%s: %s is a counted product; give the limit uses in place of seats",
				limit.Name, limit.Product)
		case !counted && limit.Uses > 0:
			return refusals.BadInputf("limits.%s.uses: the limit must name a counted product", limit.Name)
		}
	}
	return nil
}
