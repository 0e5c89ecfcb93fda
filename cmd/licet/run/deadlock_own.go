package run

import (
	"context"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// A job that needs several products keeps the seats that it already has while it waits for the next product. This file
// detects when those seats are what keeps it waiting. A condition is the check that the request has failed. A weight is
// an amount of seats, or of units if the pool's products are paid for in units. check.ownWeight is what the job already
// holds in the request's pool.

// blockedByOwnSeats reports whether a limit, a reservation or a contract's units leave no room for the request beside
// the job's other seats.
func (check deadlockCheck) blockedByOwnSeats(
	ctx context.Context, c *client.Client, pool string, condition apiv1.Condition,
) bool {
	if len(check.ownLeases) == 0 {
		return false
	}
	current, err := c.Pool(ctx, pool)
	if err != nil {
		return false // the check runs again with the ticket's next update
	}
	switch condition.Code {
	case apiv1.CodeLimitReached:
		// The job's own seats are of other products, so they count only against a limit on all products.
		limitsAllProducts := slices.ContainsFunc(current.Value.Definition.Limits, func(l apiv1.SeatLimit) bool {
			return l.Name == condition.Facts["name"].String() && l.Product == ""
		})
		return limitsAllProducts && check.ownWeight > 0 &&
			check.ownWeight+check.requestedWeight(condition) > numericFact(condition, "max")
	case apiv1.CodeSeatsReserved:
		// The free seats are reserved for others. If only this job uses the pool, no further seat will become free.
		return check.ownWeight > 0 && current.Value.Use.Used <= check.ownWeight
	case apiv1.CodeQuantityReached:
		units := check.ownUnitsInSupplyOf(ctx, c, current.Value)
		return units > 0 && units+check.requestedWeight(condition) > numericFact(condition, "limit")
	}
	return false
}

// ownUnitsInSupplyOf adds up the units that the job holds from the supply that the given pool uses. A pool has a supply
// of its own, except that the Shared pools of a contract use a common one. Pool.Units names the kind of units, and is
// empty for a pool of seats. If several contracts are involved, the source of a lease's units is uncertain, and the
// lease doesn't count.
func (check deadlockCheck) ownUnitsInSupplyOf(ctx context.Context, c *client.Client, pool apiv1.Pool) (sum uint64) {
	definition := pool.Definition
	if pool.Units == "" || len(definition.MoreContracts) > 0 {
		return 0
	}
	for _, l := range check.ownLeases {
		if l.Contracts != definition.Contract {
			continue
		}
		other, err := c.Pool(ctx, l.Pool)
		if err != nil {
			continue // the job then keeps waiting, and asks again later
		}
		bothShared := definition.Shared && other.Value.Definition.Shared
		sameSupply := l.Pool == definition.Name || bothShared
		if other.Value.Units == pool.Units && sameSupply {
			sum += l.Units
		}
	}
	return sum
}
