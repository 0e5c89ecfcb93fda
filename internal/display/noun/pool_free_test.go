package noun

import (
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func TestPoolWithOneFreeProductHasNoReason(t *testing.T) {
	for last, want := range map[string]string{"": "", "offered": "the reason differs by product"} {
		var pool apiv1.Pool
		pool.Use.Products = map[string]apiv1.ProductUse{
			"cad": {NoneFree: "in_use"}, "cam": {NoneFree: "offered"}, "sim": {NoneFree: last},
		}
		if got := PoolNoneFreeReason(pool); got != want {
			t.Errorf("with none_free %q for the last product: got %q, want %q", last, got, want)
		}
	}
}
