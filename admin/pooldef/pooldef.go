// Package pooldef creates pools that are ready for use. The command line and the console share it,
// so that their pools have the same defaults. It is not a stable API.
package pooldef

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// QueueLimit is how many requests can wait in a new pool.
const QueueLimit = 1000

// Defaults returns the settings of a new pool that differ from the API's defaults: a queue, and a
// partition grace period (RideOut) if the cluster has several sites.
func Defaults(ctx context.Context, c *client.Client) (apiv1.PoolDefinition, error) {
	pool := apiv1.PoolDefinition{QueueLimit: QueueLimit}
	switch members, err := c.Members(ctx); {
	case client.CodeOf(err) == apiv1.CodeForbidden:
		// A site's operator is not allowed to list the members, so assume that there are several sites.
	case err != nil || len(noun.Sites(members.Value.Members)) < 2:
		return pool, err
	}
	pool.RideOut = noun.DefaultPartitionGrace
	return pool, nil
}

// Create creates a pool and activates it. That takes two requests, and both can be repeated.
func Create(
	ctx context.Context, c *client.Client, pool apiv1.PoolDefinition,
) (*client.Answer[apiv1.PoolChange], error) {
	answer, err := c.CreatePool(ctx, pool)
	if err != nil || answer.Value.Pool.State != apiv1.PoolStateInactive {
		return answer, err
	}
	if answer.DryRun {
		// A dry run has created no pool to activate, so report the state that the pool would have.
		answer.Value.Pool.State = apiv1.PoolStateActive
	} else {
		// The creation has used the caller's request id, so the activation needs a new one.
		active, err := c.ActivatePool(client.WithRequestID(ctx, rand.Text()), pool.Name)
		if err != nil {
			return nil, explainNotActivated(pool.Name, err)
		}
		answer.Value.Pool = active.Value.Pool
	}
	// Raw is the response as JSON, which must show the new state too.
	answer.Raw, err = json.Marshal(answer.Value)
	return answer, err
}

// explainNotActivated rewrites the error of a failed activation. It clears the request id, so that the user isn't told
// to repeat the whole command with that id, and the raw response, which has the old text.
func explainNotActivated(pool string, err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok {
		e.Detail = "Pool " + pool + " was created, but may not be active yet. " + e.Detail
		e.Next = "Activate it in the console, or with `licet pool activate " + pool + "`."
		e.RequestID = ""
		e.Raw = nil
	}
	return err
}

// FillSizeAndCaps fills in the size and the product caps that a new pool's definition omits. The size defaults to the
// contract's unallocated seats. A product gets a cap if fewer of its seats are left than the pool's size.
func FillSizeAndCaps(ctx context.Context, c *client.Client, pool apiv1.PoolDefinition) (apiv1.PoolDefinition, error) {
	needsCaps := len(pool.Products) > 1 && !pool.Shared && !noun.HasResources(apiv1.Pool{Definition: pool})
	if noun.FollowsContracts(pool) || pool.Size != 0 && !needsCaps {
		return pool, nil
	}
	pool.Products = maps.Clone(pool.Products)
	if existing, err := c.Pool(ctx, pool.Name); err == nil {
		// A retry must equal the request that created the pool (rule E1). The contract would give other numbers, now
		// that the seats are allocated.
		pool.Size = cmp.Or(pool.Size, existing.Value.Definition.Size)
		for name, product := range pool.Products {
			product.Cap = cmp.Or(product.Cap, existing.Value.Definition.Products[name].Cap)
			pool.Products[name] = product
		}
		return pool, nil
	}
	contract, err := c.Contract(ctx, pool.Contract)
	switch {
	case err == nil:
		return fillFromContract(pool, contract.Value), nil
	case pool.Size != 0 && client.CodeOf(err) == apiv1.CodeForbidden:
		return pool, nil // the user may not read the contract, and caps are optional
	}
	return pool, err
}

// fillFromContract derives the missing size and caps from the seats that the contract has left.
func fillFromContract(pool apiv1.PoolDefinition, contract apiv1.Contract) apiv1.PoolDefinition {
	// Seats are counted per line item of the contract. That is usually the product itself, but several products can
	// consume the same item of shared units (rule U2).
	seatsByLine := map[string]uint64{}
	for name, product := range pool.Products {
		if contract.Products[name].Uses != nil {
			continue // a counted product has no seats
		}
		line := cmp.Or(unitsOf(contract.Products[name]), name)
		free := availableSeats(contract.Products[line], pool.Shared)
		wanted := cmp.Or(product.Cap, free)
		seatsByLine[line] = min(free, seatsByLine[line]+wanted)
	}
	var total uint64
	for _, n := range seatsByLine {
		total += n
	}
	pool.Size = cmp.Or(pool.Size, min(max(total, 1), signed.MaxQuantity))
	// A shared pool allocates no seats, so it needs no caps. Nor can caps help a pool that is larger than all the
	// available seats together.
	if pool.Shared || pool.Size > total {
		return pool
	}
	for name, product := range pool.Products {
		if product.Cap == 0 && seatsByLine[name] < pool.Size {
			product.Cap = seatsByLine[name]
			pool.Products[name] = product
		}
	}
	return pool
}

// availableSeats returns how many seats of a product a new pool can have. If none are left, it still returns 1, so that
// the cluster rejects the pool with an error that explains the shortage.
func availableSeats(product apiv1.Product, shared bool) uint64 {
	if shared {
		return max(1, product.Quantity+product.Overdraft)
	}
	allocated := min(product.Quantity, product.Promised)
	return max(1, product.Quantity-allocated)
}

// unitsOf returns the name of the shared units that a product consumes, or "".
func unitsOf(product apiv1.Product) string { return cmp.Or(product.Terms, new(apiv1.Terms)).Uses }

// Products returns the products of a contract that programs ask for, without the units in which they are priced.
func Products(contract apiv1.Contract) map[string]apiv1.PoolProduct {
	products := map[string]apiv1.PoolProduct{}
	for name, product := range contract.Products {
		// The API also lists products that only pools still have. They have neither a model nor a quantity.
		if product.Model != "" || product.Quantity > 0 {
			products[name] = apiv1.PoolProduct{}
		}
	}
	for _, product := range contract.Products {
		delete(products, unitsOf(product))
	}
	return products
}
