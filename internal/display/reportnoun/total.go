package reportnoun

import (
	"fmt"
	"math"

	"github.com/licet/licet/internal/report/recommend"
)

// Total is what it costs and saves in a year to follow some recommendations. The overview, the renewal page and the
// command line all take their amounts from it.
type Total struct {
	Cost, Saving float64
	Currency     string
	// Unpriced is true if the amounts leave out seats that have no price.
	Unpriced bool
}

// TotalOf adds up recommendations.
func TotalOf(list ...recommend.Recommendation) (total Total) {
	for _, product := range list {
		total.Cost += product.Cost
		total.Saving += product.Saving
		total.Currency = product.Currency
		if product.SeatsToBuy+product.SeatsToDrop > 0 && product.Price == 0 {
			total.Unpriced = true
		}
	}
	return total
}

// Net is the amount that is saved, or spent in addition.
func (t Total) Net() string { return recommend.Money(math.Abs(t.Saving-t.Cost), t.Currency) }

// Effect is "saves 4,200 EUR" or "costs 4,200 EUR", or empty if the amount stays the same.
func (t Total) Effect() string {
	if t.Cost == t.Saving {
		return ""
	}
	if t.Cost > t.Saving {
		return "costs " + t.Net()
	}
	return "saves " + t.Net()
}

// Parts explains a net amount that is made of both a saving and a cost. It is empty otherwise.
func (t Total) Parts() string {
	if t.Cost == 0 || t.Saving == 0 {
		return ""
	}
	return fmt.Sprintf("Dropping seats saves %s, and the additional seats cost %s.",
		recommend.Money(t.Saving, t.Currency), recommend.Money(t.Cost, t.Currency))
}
