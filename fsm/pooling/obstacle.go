package pooling

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/seats"
)

// Obstacle is the most likely reason why a customer can't use all the seats that they have bought (see Shortfall).
type Obstacle struct {
	// Cause is one of causes.
	Cause    string
	Contract string
	// Pool is nil if no pool takes the product from the contract.
	Pool *seats.Pool
}

// causes lists the values of Obstacle.Cause, with the most likely oversight first.
var causes = []string{
	"no_pool",  // no pool takes the product from the contract
	"inactive", // the pool is not active
	"cap",      // the product's cap is below the pool's size
	"size",     // the pool is too small
	"expired",  // the pool has expired
	"supply",   // the pool is sized automatically, but gets too few seats from its contracts
	"fixed",    // the vendor has limited the pool deliberately (rule M5)
}

// ObstacleOf returns the most likely reason for a shortfall. Every pool that takes the product from one of the
// contracts is a candidate. Pools that are certain to cause a part of the shortfall are preferred.
func ObstacleOf(t *seats.Tables, shortfall Shortfall) Obstacle {
	var candidates, certain []Obstacle
	for _, key := range shortfall.Contracts {
		ofContract := shortfallOf(t, []*contracts.Contract{t.ContractNamed(key)}, shortfall.Product, t.Now.WallMs)
		if len(ofContract.Pools) == 0 {
			return Obstacle{Cause: "no_pool", Contract: key}
		}
		fixed := slices.ContainsFunc(t.ContractPools(key), (*seats.Pool).GetFixed)
		for _, p := range ofContract.Pools {
			found := Obstacle{Cause: causeIn(t, p, shortfall.Product, fixed), Contract: key, Pool: p}
			candidates = append(candidates, found)
			// A pool can have room for each of its contracts, but not for all of them.
			tooSmall := len(p.MoreContracts) > 0 &&
				roomIn(p, shortfall.Product, false) < boughtFor(t, p, shortfall.Product)
			if ofContract.Usable < ofContract.Bought || tooSmall {
				certain = append(certain, found)
			}
		}
	}
	if certain == nil {
		certain = candidates
	}
	return slices.MinFunc(certain, func(a, b Obstacle) int {
		return slices.Index(causes, a.Cause) - slices.Index(causes, b.Cause)
	})
}

// causeIn says why a pool grants no more of a product. fixed says that only operators may enlarge or extend it.
func causeIn(t *seats.Tables, p *seats.Pool, product string, fixed bool) string {
	switch expired := t.PoolHasEnded(p); {
	case !expired && !p.Active:
		return "inactive"
	case !expired && roomIn(p, product, false) < p.Size:
		return "cap"
	case fixed:
		return "fixed"
	case expired:
		return "expired"
	case p.GetFollow():
		return "supply"
	}
	return "size"
}

// boughtFor returns how much of a product has been bought with a pool's contracts.
func boughtFor(t *seats.Tables, p *seats.Pool, product string) (n uint64) {
	for _, c := range t.ContractsOfPool(p) {
		if t.Serves(p, c, product) {
			n += boughtAt(c, product, t.Now.WallMs)
		}
	}
	return n
}
