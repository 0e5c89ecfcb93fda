package pooling

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/seats"
)

// Obstacle is the most likely reason why a customer can't use all the seats that they have bought (see Shortfall).
type Obstacle struct {
	// Cause is one of causesByLikelihood.
	Cause    string
	Contract string
	// Pool is nil if no pool takes the product from the contract.
	Pool *seats.Pool
}

// causesByLikelihood lists the values of Obstacle.Cause, with the most likely oversight first.
var causesByLikelihood = []string{
	"no_pool",  // no pool takes the product from the contract
	"inactive", // the pool is not active
	"cap",      // the product's cap is below the pool's size
	"size",     // the pool is too small
	"expired",  // the pool has expired
	"supply",   // the pool is sized automatically, but gets too few seats from its contracts
	"fixed",    // the vendor has limited the pool deliberately (rule M5)
}

// ObstacleOf returns the most likely reason for a shortfall, in which a customer has bought more of a product than
// their pools can grant.
//
// Every pool that takes the product from one of the contracts is a candidate. ObstacleOf prefers the pools that are
// certain to be part of the problem: those whose contract has a shortfall by itself, and those that are too small for
// their contracts together.
func ObstacleOf(t *seats.Tables, shortfall Shortfall) Obstacle {
	var candidates, certain []Obstacle
	for _, key := range shortfall.Contracts {
		onlyThisContract := []*contracts.Contract{t.ContractNamed(key)}
		contractShortfall := shortfallOf(t, onlyThisContract, shortfall.Product, t.Now.WallMs)
		if len(contractShortfall.Pools) == 0 {
			return Obstacle{Cause: "no_pool", Contract: key}
		}
		hasUnusableSeats := contractShortfall.Usable < contractShortfall.Bought
		// One fixed pool keeps the customer from enlarging any pool of the contract (rule M5).
		fixed := slices.ContainsFunc(t.ContractPools(key), (*seats.Pool).GetFixed)
		for _, p := range contractShortfall.Pools {
			found := Obstacle{Cause: causeIn(t, p, shortfall.Product, fixed), Contract: key, Pool: p}
			candidates = append(candidates, found)
			if isTooSmallForAllContracts(t, p, shortfall.Product) || hasUnusableSeats {
				certain = append(certain, found)
			}
		}
	}
	if len(certain) > 0 {
		return likeliestObstacle(certain)
	}
	return likeliestObstacle(candidates)
}

// isTooSmallForAllContracts reports whether a pool has several contracts, and can't grant the sum of their seats. For
// example, a pool of 10 is big enough for either of two contracts of 10 seats, but not for both.
func isTooSmallForAllContracts(t *seats.Tables, p *seats.Pool, product string) bool {
	return len(p.MoreContracts) > 0 && currentProductLimit(p, product) < boughtFor(t, p, product)
}

func likeliestObstacle(obstacles []Obstacle) Obstacle {
	return slices.MinFunc(obstacles, func(a, b Obstacle) int {
		return slices.Index(causesByLikelihood, a.Cause) - slices.Index(causesByLikelihood, b.Cause)
	})
}

// causeIn says why a pool grants no more of a product. fixed says that only operators may enlarge or extend it.
func causeIn(t *seats.Tables, p *seats.Pool, product string, fixed bool) string {
	expired := t.PoolHasEnded(p)
	sizedAutomatically := p.GetFollow()
	switch {
	case !expired && !p.Active:
		return "inactive"
	case !expired && isCappedBelowSize(p, product):
		return "cap"
	case fixed:
		return "fixed"
	case expired:
		return "expired"
	case sizedAutomatically:
		return "supply"
	}
	return "size"
}

// isCappedBelowSize reports whether a product's cap keeps it from using the whole pool.
func isCappedBelowSize(p *seats.Pool, product string) bool {
	return currentProductLimit(p, product) < p.Size
}

// currentProductLimit returns how much of a product a pool allows now: the pool's size, or the product's cap if that is
// lower.
func currentProductLimit(p *seats.Pool, product string) uint64 {
	const isFuture = false
	return capacityOf(p, product, isFuture)
}

// boughtFor returns how much of a product has been bought with a pool's contracts.
func boughtFor(t *seats.Tables, p *seats.Pool, product string) (n uint64) {
	for _, c := range t.ContractsOfPool(p) {
		if t.TakesProductFrom(p, c, product) {
			n += boughtAt(c, product, t.Now.WallMs)
		}
	}
	return n
}
