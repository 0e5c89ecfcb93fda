package noun

import (
	"cmp"

	"github.com/licet/licet/api/apiv1"
)

// ShareOf returns how much of a product is in use in a pool, and the most that its definition
// allows. For the product that grants a pool's units, that is the whole pool.
func ShareOf(x apiv1.Pool, product string) (used, size uint64) {
	size = x.Definition.Size
	if x.Units == product {
		return x.Use.Used, size
	}
	return x.Use.Products[product].Used, min(size, cmp.Or(x.Definition.Products[product].Cap, size))
}
