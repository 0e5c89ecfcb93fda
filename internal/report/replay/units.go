package replay

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Some pools count units instead of seats: their products draw on one stock of units, and a seat of each product costs
// a certain number of them (rule U2). This file converts between the two.

// replayUnitsProduct is the product that grants the units in a replay.
const replayUnitsProduct = "replay.units"

// unitsPerSeat returns the units that a seat of a product takes in a replay, or 0 if it takes none. It uses the
// last cost in the audit entries, because the question is what to buy at today's terms.
func (d *Demand) unitsPerSeat(product string) uint64 {
	if d.Definition.GetStock().GetUnits() == "" {
		return 0
	}
	if terms := d.termsByProduct[product]; terms != nil && terms.unitsPerSeat != 0 {
		return terms.unitsPerSeat
	}
	return base.QuantitiesFromProto(d.Definition.Stock.Costs).Get(product)
}

// quantityOf returns how many of the pool's seats or units a checkout takes.
func (d *Demand) quantityOf(checkout *fsmpb.Checkout) uint64 {
	return max(checkout.Count, 1) * max(d.unitsPerSeat(checkout.Product), 1)
}

// DefaultChanges returns the numbers of additional seats that the what-if report tries by default.
func DefaultChanges() []int64 { return []int64{1, 2, 5, 10} }

// WithWholeSeats extends the default changes for a pool of units, where a few more units would serve nobody. It adds
// the units for the same numbers of seats of the most expensive product.
func (d *Demand) WithWholeSeats(changes []int64) []int64 {
	// If any default is missing, the user has chosen the changes, so leave them alone.
	if slices.ContainsFunc(DefaultChanges(), func(n int64) bool { return !slices.Contains(changes, n) }) {
		return changes
	}
	var cost uint64
	for product := range d.termsByProduct {
		if d.includesProduct(product) {
			cost = max(cost, d.unitsPerSeat(product))
		}
	}
	changes = slices.Clone(changes)
	for _, n := range DefaultChanges() {
		// Larger sizes would be refused.
		if units := n * int64(cost); units <= signed.MaxQuantity/2 {
			changes = append(changes, units)
		}
	}
	return changes
}

// includesProduct reports whether the report is about a product, or about the units that the product takes.
func (d *Demand) includesProduct(product string) bool {
	return d.Product == "" || d.Product == product || d.Definition.GetStock().GetUnits() == d.Product
}
