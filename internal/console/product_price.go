package console

import (
	"cmp"
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/reportnoun"
)

func setPrice(v *visit) (*form, error) {
	name := v.r.PathValue("product")
	change := apiv1.PriceChange{Vendor: v.query.Get("vendor")}
	typed := ""
	settings, err := v.api.Settings(v.ctx, local)
	if err != nil {
		return nil, err
	}
	if price := v.priceOf(name, change.Vendor); price > 0 {
		typed = fmt.Sprintf("%.2f", price)
	}
	f := &form{
		Title: "Price of " + name,
		Lead:  "licet uses the price to show costs in recommendations and for seat hours.",
		Verb:  "Save",
		Back:  address("products", name) + asking("vendor", change.Vendor),
	}
	f.line("price", "Price per seat or unit per year, in "+settings.Value.Currency, &typed).
		hint("Leave empty for no price. You can change the currency in the cluster's settings.")
	f.do = func(ctx context.Context) (_ string, err error) {
		if change.Cents, err = reportnoun.ParseCents(cmp.Or(typed, "0")); err != nil {
			return "", wrong("price", "%s.", err)
		}
		_, err = v.api.PutPrice(ctx, name, change)
		return "The price was saved.", err
	}
	return f, nil
}

// priceOf returns 0 if a product has no price that the visitor may list. The vendor may be empty.
func (v *visit) priceOf(product, vendor string) float64 {
	if a, err := v.api.Prices(v.ctx, local); err == nil {
		for _, x := range a.Value.Prices {
			if x.Product == product && x.Vendor == cmp.Or(vendor, x.Vendor) {
				return float64(x.Cents) / 100
			}
		}
	}
	return 0
}
