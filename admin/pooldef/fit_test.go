package pooldef

import (
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func TestFitCountsUnitsOnceAndOverdraftsOnlyIfShared(t *testing.T) {
	priced := apiv1.Product{Model: "floating", Terms: &apiv1.Terms{Uses: "units", Cost: 5}}
	c := apiv1.Contract{Products: map[string]apiv1.Product{
		"units":  {Model: "floating", Quantity: 100, Promised: 30, Overdraft: 10},
		"solver": priced,
		"mesher": priced,
	}}
	for shared, want := range map[bool]uint64{false: 70, true: 110} {
		d := fillFromContract(apiv1.PoolDefinition{Shared: shared, Products: Products(c)}, c)
		if d.Size != want || len(d.Products) != 2 || d.Products["solver"].Cap != 0 {
			t.Errorf("shared %t: got %d units for %+v, want %d for two uncapped products",
				shared, d.Size, d.Products, want)
		}
	}
}
