package pooldef

import (
	"cmp"
	"context"
	"maps"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// Fit returns a new pool's definition with the size and the caps that it leaves out. The size defaults to the
// contract's unallocated seats. A product gets a cap if the contract has fewer of its seats left than the size.
func Fit(ctx context.Context, c *client.Client, d apiv1.PoolDefinition) (apiv1.PoolDefinition, error) {
	needsCaps := len(d.Products) > 1 && !d.Shared && !noun.HasOwnSeats(apiv1.Pool{Definition: d})
	if noun.Follows(d) || d.Size != 0 && !needsCaps {
		return d, nil
	}
	d.Products = maps.Clone(d.Products)
	if existing, err := c.Pool(ctx, d.Name); err == nil {
		return asCreated(d, existing.Value.Definition), nil
	}
	contract, err := c.Contract(ctx, d.Contract)
	switch {
	case err == nil:
		return fitInto(d, contract.Value), nil
	case d.Size != 0 && client.CodeOf(err) == apiv1.CodeForbidden:
		return d, nil
	}
	return d, err
}

// asCreated makes a retry equal to the request that has created the pool, and so has allocated the seats (rule E1).
func asCreated(d, existing apiv1.PoolDefinition) apiv1.PoolDefinition {
	d.Size = cmp.Or(d.Size, existing.Size)
	for name, x := range d.Products {
		x.Cap = cmp.Or(x.Cap, existing.Products[name].Cap)
		d.Products[name] = x
	}
	return d
}

func fitInto(d apiv1.PoolDefinition, c apiv1.Contract) apiv1.PoolDefinition {
	// A line is what the contract counts: the product itself, or the units that several products share (rule U2).
	byLine := map[string]uint64{}
	for name, x := range d.Products {
		line := cmp.Or(unitsOf(c.Products[name]), name)
		left := available(c.Products[line], d.Shared)
		byLine[line] = min(left, byLine[line]+cmp.Or(x.Cap, left))
	}
	var total uint64
	for _, n := range byLine {
		total += n
	}
	d.Size = cmp.Or(d.Size, min(total, signed.MaxQuantity))
	if d.Shared || d.Size > total {
		return d
	}
	for name, x := range d.Products {
		if x.Cap == 0 && byLine[name] < d.Size {
			x.Cap = byLine[name]
			d.Products[name] = x
		}
	}
	return d
}

// available returns how many seats of a product a new pool can have. It is at least 1, so that the cluster says why
// if there are none.
func available(x apiv1.Product, shared bool) uint64 {
	if shared {
		return max(1, x.Quantity+x.Overdraft)
	}
	return max(1, x.Quantity-min(x.Quantity, x.Promised))
}

func unitsOf(x apiv1.Product) string { return cmp.Or(x.Terms, new(apiv1.Terms)).Uses }

// Products returns the products of a contract that programs ask for, without the units in which they are priced.
func Products(c apiv1.Contract) map[string]apiv1.PoolProduct {
	products := map[string]apiv1.PoolProduct{}
	for name, x := range c.Products {
		if x.Model != "" || x.Quantity > 0 {
			products[name] = apiv1.PoolProduct{}
		}
	}
	for _, x := range c.Products {
		delete(products, unitsOf(x))
	}
	return products
}
