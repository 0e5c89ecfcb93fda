package report

import (
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
)

// tariff has a product's prices in a report's period (rule C14).
type tariff struct {
	terms base.Terms
	// highest is the highest of the prices, in cents for a year. It is 0 if the product had none.
	highest float64
}

// weighedMs returns the length of a time, in which each part counts by its share of the highest price.
func (t tariff) weighedMs(fromMs, untilMs int64) (ms float64) {
	for _, x := range t.terms {
		ms += float64(x.Cents) / t.highest * float64(max(min(untilMs, x.UntilMs)-max(fromMs, x.FromMs), 0))
	}
	return ms
}

// loadTariffs finds the products that had a price in the period, and sets the answer's currency to that of its end.
func (r *reportRun) loadTariffs() {
	if r.source.State == nil || !r.From.Before(r.Until) {
		return
	}
	fromMs, untilMs := r.From.UnixMilli(), r.Until.UnixMilli()
	currency := r.source.State.CurrencyTerms().Within(fromMs, untilMs).Latest()

	r.tariffs = map[string]tariff{}
	for product, all := range r.source.Prices {
		t := tariff{terms: all.Within(fromMs, untilMs)}
		if len(t.terms) > 1 { // a price that was replaced may be in the former currency, and can't be added
			t.terms = t.terms.Within(currency.FromMs, untilMs)
		}
		for _, x := range t.terms {
			t.highest = math.Max(t.highest, float64(x.Cents))
		}
		if t.highest > 0 {
			r.tariffs[product], r.Currency = t, currency.Text
		}
	}
	if r.Currency != "" && currency.FromMs > fromMs {
		r.notef("the currency has been %s only since %s; a product whose price changed too has no amounts "+
			"before then, so report on that time separately",
			r.Currency, humanize.FormatTime(core.TimeFromMs(currency.FromMs)))
	}
}

func (r *reportRun) tariffOf(key pricedProduct) tariff {
	return r.tariffs[base.ProductKey(key.vendor, key.product)]
}

// loadLatestCurrency is for recommendations, which look ahead, and so use the latest prices.
func (r *reportRun) loadLatestCurrency() {
	for _, terms := range r.source.Prices {
		if terms.Latest().Cents > 0 {
			r.Currency = r.settings().Currency
		}
	}
}
