package api

import (
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/seats"
)

// This file checks and shows the pools of an order, the request that sets up a hosted customer.

// pools returns the pools of the order's contract.
func (o *order) pools() []seats.PoolStatus {
	return o.plannedState.Pools(o.contract.Key(), "", math.MaxInt)
}

// checkPoolOptions checks that the requested size and expiry of the pool suit the contract.
func (o *order) checkPoolOptions() error {
	const sizeAdvice = "Leave out the size. You can change a pool afterwards with `licet pool update`."
	products := pooling.Products(o.contract.Doc)
	neededPools := pooling.GroupProducts(o.contract.Doc, products)
	granted := pooling.Peak(o.contract.Doc, products)
	options := o.poolOptions
	switch {
	case len(neededPools) == 0 && options.ValidUntilMs != 0:
		return invalidFieldProblem("valid_until",
			"Set the expiry date in the contract instead.",
			"The contract has only named users, so there is no pool to set an expiry for.")
	case !o.alreadyLoaded && options.ValidUntilMs != 0 && options.ValidUntilMs <= o.Node.Wall().UnixMilli():
		return invalidFieldProblem("valid_until", "Choose a later time, or leave out the expiry.",
			"The pool's expiry is in the past.")
	case options.Size == 0:
		// The order sets no size, so there is nothing more to check.
	case len(neededPools) != 1:
		return invalidFieldProblem("size", sizeAdvice,
			"You can set a size only if the contract needs exactly one pool, but it needs %d.", len(neededPools))
	case options.Size > granted:
		return invalidFieldProblem("size", sizeAdvice,
			"A size of %d is more than the %d that the contract grants.", options.Size, granted)
	}
	return nil
}

// withoutAccessRules takes the access rules, which name people, out of a pool.
func withoutAccessRules(status seats.PoolStatus) seats.PoolStatus {
	pool := *status.Pool
	pool.Pool = proto.CloneOf(pool.Pool)
	pool.Restriction = nil
	pool.Limits = nil
	pool.Note = ""
	for _, product := range pool.Products {
		product.Restriction = nil
		product.BorrowRestriction = nil
		product.Reservations = nil
	}
	status.Pool = &pool
	return status
}
