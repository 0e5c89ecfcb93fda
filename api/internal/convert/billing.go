package convert

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
)

// BillingTerms returns the currencies, departments and prices of all times.
func BillingTerms(v *fsm.View) (list []apiv1.BillingTerm) {
	add := func(out apiv1.BillingTerm, terms base.Terms) {
		for _, x := range terms {
			out.From, out.Until, out.Cents, out.Value = termBound(x.FromMs), termBound(x.UntilMs), x.Cents, x.Text
			list = append(list, out)
		}
	}

	add(apiv1.BillingTerm{Setting: "currency"}, v.CurrencyTerms())
	add(apiv1.BillingTerm{Setting: "departments"}, v.DepartmentTerms())
	prices := v.PriceTerms()
	for _, key := range slices.Sorted(maps.Keys(prices)) {
		price := Price(v, key, 0)
		add(apiv1.BillingTerm{Setting: "price", Product: price.Product, Vendor: price.Vendor}, prices[key])
	}
	return list
}

// termBound returns nil for the beginning and the end of all time.
func termBound(ms int64) *time.Time {
	if ms == 0 || ms == math.MaxInt64 {
		return nil
	}
	return new(time.UnixMilli(ms).UTC())
}
