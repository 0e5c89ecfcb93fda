package noun

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// U1: a pool grows by what a purchase has free, and asks it for no product that it lacks.
func TestWithContract(t *testing.T) {
	now := time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)
	ends := now.AddDate(1, 0, 0)
	type products = map[string]apiv1.PoolProduct
	for want, tt := range map[string]struct {
		products products
		supply   *apiv1.PoolSupply
		start    time.Time
	}{
		"5 cad=0 sim=0": {products: products{"cad": {}}, start: now},
		"5 cad=4 sim=3": {products: products{"cad": {Cap: 2}, "sim": {}}, start: now},
		"3 cad=0 sim=0": {products: products{"cad": {}}, start: ends},
		"4 cad=0 sim=0": {products: products{"cad": {}}, supply: &apiv1.PoolSupply{Now: 2}, start: now},
	} {
		x := apiv1.Pool{Definition: apiv1.PoolDefinition{Contract: "may", Size: 3, Products: tt.products}, Ends: &ends, Supply: tt.supply}
		d := WithContract(x, apiv1.Contract{
			ID: "oct", Start: tt.start, Products: map[string]apiv1.Product{"cad": {Quantity: 3, Promised: 1}},
		})
		got := fmt.Sprintf("%d cad=%d sim=%d", d.Size, d.Products["cad"].Cap, d.Products["sim"].Cap)
		if got != want || d.MoreContracts[0] != "oct" {
			t.Errorf("%s instead of %s", got, want)
		}
	}
}

// U1: the seats of an ended contract go with it, unless a later one will take their place.
func TestWithoutContract(t *testing.T) {
	now := time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)
	for want, start := range map[uint64]time.Time{2: now.AddDate(0, -1, 0), 5: now.AddDate(0, 1, 0)} {
		x := apiv1.Pool{
			Definition: apiv1.PoolDefinition{Contract: "may", MoreContracts: []string{"oct", "dec"}, Size: 5},
			Supply: &apiv1.PoolSupply{
				Now: 2, Contracts: []apiv1.PoolContract{
					{Contract: "may"}, {Contract: "oct"}, {Contract: "dec", Start: start},
				},
			},
		}
		if d, err := WithoutContract(x, "may", now); err != nil || d.Size != want || d.Contract != "oct" {
			t.Errorf("%+v, %v; want size %d", d, err, want)
		}
	}
}

// U2: numbers that are too small for one seat were meant as seats.
func TestUnitWarnings(t *testing.T) {
	for want, change := range map[string]func(*apiv1.PoolDefinition){
		"": func(d *apiv1.PoolDefinition) { d.Limits = []apiv1.SeatLimit{{Name: "each", Seats: 21}} },
		"limit each is 2 units, but a seat of viewer takes 21": func(d *apiv1.PoolDefinition) {
			d.Limits = []apiv1.SeatLimit{{Name: "each", Seats: 2}}
		},
		"limit few is 21 units, but a seat of solver takes 42": func(d *apiv1.PoolDefinition) {
			d.Limits = []apiv1.SeatLimit{{Name: "few", Seats: 21, Product: "solver"}}
		},
		"its size is 30 units, but a seat of solver takes 42": func(d *apiv1.PoolDefinition) { d.Size = 30 },
		"the cap is 5 units, but a seat of viewer takes 21": func(d *apiv1.PoolDefinition) {
			d.Products["viewer"] = apiv1.PoolProduct{Cap: 5}
		},
		"reservation boss is 1 unit, but a seat of viewer takes 21": func(d *apiv1.PoolDefinition) {
			d.Products["viewer"] = apiv1.PoolProduct{Reservations: []apiv1.Reservation{{Name: "boss", Seats: 1}}}
		},
	} {
		x := apiv1.Pool{
			Definition: apiv1.PoolDefinition{Name: "cae", Size: 100, Products: map[string]apiv1.PoolProduct{"solver": {}, "viewer": {}}},
			Units:      "tokens", Use: apiv1.PoolUse{Products: map[string]apiv1.ProductUse{"solver": {Cost: 42}, "viewer": {Cost: 21}}},
		}
		change(&x.Definition)
		got := PoolWarnings(x, time.Time{})
		if want == "" && got != nil || want != "" && (len(got) != 1 || got[0].What != "pool cae counts units: "+want) {
			t.Errorf("%v instead of %q", got, want)
		}
	}
}

// P11: a following pool loses the seats of the contract.
func TestWithoutContractOfFollowingPool(t *testing.T) {
	x := apiv1.Pool{
		Definition: apiv1.PoolDefinition{Contract: "may", MoreContracts: []string{"oct"}, Size: 9, Follow: new(true)},
		Supply: &apiv1.PoolSupply{Now: 9, Contracts: []apiv1.PoolContract{
			{Contract: "may", Allotted: map[string]uint64{"cad": 4, "sim": 2}},
			{Contract: "oct", Allotted: map[string]uint64{"cad": 3}},
		}},
	}
	if d, err := WithoutContract(x, "oct", time.Now()); err != nil || d.Size != 6 {
		t.Errorf("%+v, %v; want size 6", d, err)
	}
}
