package noun

import (
	"slices"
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

func TestFreeSeatsOfSeveralProducts(t *testing.T) {
	for _, c := range []struct {
		size, used, reserved, cad, cam uint64
		people, scripts                string
	}{
		{size: 27, used: 3, cad: 17, cam: 7, people: "17 cad, 7 cam", scripts: "17"},
		{size: 20, cad: 10, cam: 10, people: "10 cad, 10 cam", scripts: "10"},
		{size: 11, used: 3, cad: 7, cam: 7, people: "7 cad, 7 cam", scripts: "7"},
		{size: 10, used: 3, cad: 7, cam: 2, people: "7", scripts: "7"}, // cad can have all that is left
		{size: 10, reserved: 2, cad: 8, cam: 8, people: "8", scripts: "8"},
		{size: 27, used: 7, cad: 15, people: "15", scripts: "15"},
	} {
		var pool apiv1.Pool
		pool.Definition.Size = c.size
		pool.Use = apiv1.PoolUse{Used: c.used, Free: new(max(c.cad, c.cam)), Products: map[string]apiv1.ProductUse{
			"cad": {Free: &c.cad, Reserved: c.reserved}, "cam": {Free: &c.cam},
		}}
		header, rows := PoolColumns.List([]apiv1.Pool{pool})
		people, scripts := rows[0][slices.Index(header, "|FREE|FREE")], rows[0][slices.Index(header, "FREE||")]
		if people != c.people || scripts != c.scripts {
			t.Errorf("%+v: people see %q, and scripts %q", c, people, scripts)
		}
	}
}
