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
		onlyThisContract := []*contracts.Contract{t.ContractNamed(key)}
		contractShortfall := shortfallOf(t, onlyThisContract, shortfall.Product, t.Now.WallMs)
		if len(contractShortfall.Pools) == 0 {
			return Obstacle{Cause: "no_pool", Contract: key}
		}
		fixed := slices.ContainsFunc(t.ContractPools(key), (*seats.Pool).GetFixed)
		for _, p := range contractShortfall.Pools {
			found := Obstacle{Cause: causeIn(t, p, shortfall.Product, fixed), Contract: key, Pool: p}
			candidates = append(candidates, found)
			// A pool with several contracts may be big enough for each one alone, yet too small for their sum.
			tooSmall := len(p.MoreContracts) > 0 &&
				presentRoomIn(p, shortfall.Product) < boughtFor(t, p, shortfall.Product)
			if contractShortfall.Usable < contractShortfall.Bought || tooSmall {
				certain = append(certain, found)
			}
		}
	}
	if len(certain) > 0 {
		return likeliestObstacle(certain)
	}
	return likeliestObstacle(candidates)
}

// likeliestObstacle returns the obstacle whose cause comes first in causes.
func likeliestObstacle(obstacles []Obstacle) Obstacle {
	return slices.MinFunc(obstacles, func(a, b Obstacle) int {
		return slices.Index(causes, a.Cause) - slices.Index(causes, b.Cause)
	})
}

// causeIn says why a pool grants no more of a product. fixed says that only operators may enlarge or extend it.
func causeIn(t *seats.Tables, p *seats.Pool, product string, fixed bool) string {
	switch expired := t.PoolHasEnded(p); {
	case !expired && !p.Active:
		return "inactive"
	case !expired && presentRoomIn(p, product) < p.Size:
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

// presentRoomIn returns how much of a product a pool's size and cap allow now.
func presentRoomIn(p *seats.Pool, product string) uint64 {
	const notFuture = false
	return roomIn(p, product, notFuture)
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
