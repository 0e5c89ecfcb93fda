package reportpages

import (
	"cmp"
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/reportnoun"
)

// PriceForm sets the yearly price of a product's seat.
func PriceForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("product")
	change := apiv1.PriceChange{Vendor: req.Query.Get("vendor")}
	input := ""
	settings, err := req.Client.Settings(req.Ctx, web.LocalRead)
	if err != nil {
		return nil, err
	}
	if price := priceOf(req, name, change.Vendor); price > 0 {
		input = fmt.Sprintf("%.2f", price)
	}

	form := &ui.Form{
		Title:  "Price of " + name,
		Lead:   "licet uses the price to show costs in recommendations and for seat hours.",
		Button: "Save",
		Back:   ui.Path("products", name) + ui.QueryString("vendor", change.Vendor),
	}
	form.AddText("price", "Price per seat or unit per year, in "+settings.Value.Currency, &input).
		SetHint("Leave empty for no price. You can change the currency in the cluster's settings.")

	form.Apply = func(ctx context.Context) (_ string, err error) {
		if change.Cents, err = reportnoun.ParseCents(cmp.Or(input, "0")); err != nil {
			return "", ui.FieldError("price", "%s.", err)
		}
		_, err = req.Client.PutPrice(ctx, name, change)
		return "The price was saved.", err
	}
	return form, nil
}

// priceOf returns a product's yearly price, or 0 if the user can see none. An empty vendor matches any vendor.
func priceOf(req *web.Request, product, vendor string) float64 {
	if resp, err := req.Client.Prices(req.Ctx, web.LocalRead); err == nil {
		for _, price := range resp.Value.Prices {
			vendorMatches := vendor == "" || price.Vendor == vendor
			if price.Product == product && vendorMatches {
				return float64(price.Cents) / 100
			}
		}
	}
	return 0
}
