package noun

import (
	"cmp"

	"github.com/licet/licet/api/apiv1"
)

// ShareOf returns how much of a product is in use in a pool, and how much the pool's definition allows.
func ShareOf(x apiv1.Pool, product string) (used, size uint64) {
	size = x.Definition.Size
	if x.Units == product {
		// The pool counts units of this product, which all of its other products consume.
		return x.Use.Used, size
	}
	productCap := cmp.Or(x.Definition.Products[product].Cap, size)
	return x.Use.Products[product].Used, min(size, productCap)
}
