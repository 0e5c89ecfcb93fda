package report

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
)

// Money writes an amount such as "12,400 EUR", with cents only if it has some.
func Money(amount float64, currency string) string {
	whole, cents, _ := strings.Cut(strconv.FormatFloat(amount, 'f', 2, 64), ".")
	for i := len(whole) - 3; i > 0; i -= 3 {
		whole = whole[:i] + "," + whole[i:]
	}
	return strings.TrimSuffix(whole+"."+cents, ".00") + " " + currency
}

// prices returns those that the reader may know, and notes their currency in the answer.
func (r *reading) prices() base.Quantities {
	if len(r.source.Prices) > 0 {
		r.Currency = r.settings().Currency
	}
	return r.source.Prices
}

// lineOf names what a seat is paid as: its product in its pool, or the product whose units it takes.
func (r *reading) lineOf(pool, product string) place {
	return place{pool, cmp.Or(r.unitPools[pool].GetUnits(), product)}
}

// rates returns the cents for a millisecond of use. Those who used a pool pay for its idle time, too.
func (r *reading) rates() (map[place]float64, error) {
	if len(r.prices()) == 0 {
		return nil, nil
	}
	span := Span{Pool: r.q.Pool, Product: r.q.Product, From: r.From, To: r.q.To}
	levels := PerPoolProduct
	if len(r.unitPools) > 0 {
		// All products of such a pool share its units.
		span.Product = ""
		levels = PerPool | PerPoolProduct
	}
	type cost struct {
		hours, had, used float64
		peak, cents      uint64
	}
	costs := map[place]*cost{}
	whole := &reading{source: r.source, q: Question{Span: span}, percent: r.percent}
	err := whole.hours(span.From, levels, func(h *Hour) {
		// A pool of units is priced as a whole, and any other pool by product.
		if (h.Level == PerPool) != (r.unitPools[h.Pool] != nil) {
			return
		}
		line := r.lineOf(h.Pool, h.Product)
		x := costs[line]
		hours := h.known().Hours()
		if x == nil {
			x = &cost{cents: r.source.Prices.Get(base.ProductKey(contracts.VendorOf(h.Contract), line.Product))}
			costs[line] = x
		}
		x.hours += hours
		x.had += float64(h.Size) * hours
		x.used += float64(h.SeatMs)
		x.peak = max(x.peak, h.Peak)
	})
	rates := map[place]float64{}
	for line, x := range costs {
		if r.isShared(line.Pool) {
			// A shared pool has no seats of its own, so it pays for its peak.
			x.had = float64(x.peak) * x.hours
		}
		rates[line] = float64(x.cents) * x.had / (365 * 24) / max(x.used, 1)
	}
	return rates, err
}

func (r *reading) isShared(pool string) bool {
	if r.source.State == nil {
		return false
	}
	x, refused := r.source.State.Pool(pool)
	return refused == nil && x.Shared
}
