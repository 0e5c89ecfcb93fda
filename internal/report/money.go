package report

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm"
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
func (r *reading) prices() fsm.Quantities {
	if len(r.source.Prices) > 0 {
		r.Currency = r.settings().Currency
	}
	return r.source.Prices
}

// lineOf returns the key of the product whose price a seat has: its own, or the one whose units it takes.
func (r *reading) lineOf(pool, contract, product string) string {
	return fsm.ProductKey(fsm.VendorOf(contract), cmp.Or(r.unitPools[pool].GetUnits(), product))
}

// bought returns how many seats of a product the contracts in force grant, or 0 if that is not known.
func (r *reading) bought(line string) uint64 {
	if r.seatsBought == nil && r.source.State != nil && !r.scoped {
		r.seatsBought = map[string]uint64{}
		for _, c := range r.source.State.Contracts("", math.MaxInt) {
			for _, x := range r.source.State.Products(c.Contract) {
				r.seatsBought[fsm.ProductKey(fsm.VendorOf(c.Key()), x.Name)] += x.Quantity * one(!c.Ended && !c.Doc.Start.After(r.source.Now))
			}
		}
	}
	return r.seatsBought[line]
}

// rates returns the cents for a millisecond of use, by product. Those who used the seats pay for their idle time, too.
func (r *reading) rates() (map[string]float64, error) {
	if len(r.prices()) == 0 {
		return nil, nil
	}
	span, levels := Span{Pool: r.q.Pool, Product: r.q.Product, From: r.From, To: r.q.To}, PerPoolProduct
	if len(r.unitPools) > 0 {
		// All products of such a pool share its units.
		span.Product, levels = "", PerPool|PerPoolProduct
	}
	had, used, pools := map[string]float64{}, map[string]float64{}, map[string][]string{}
	var last Label
	var line string
	whole := &reading{source: r.source, q: Question{Span: span}, percent: r.percent}
	err := whole.hours(span.From, levels, func(h *Hour) {
		if (h.Level == PerPool) != (r.unitPools[h.Pool] != nil) {
			return
		}
		if h.Label != last {
			last, line = h.Label, r.lineOf(h.Pool, h.Contract, h.Product)
			if !slices.Contains(pools[line], h.Pool) {
				pools[line] = append(pools[line], h.Pool)
			}
		}
		had[line], used[line] = had[line]+float64(h.Size)*h.known().Hours(), used[line]+float64(h.SeatMs)
	})
	rates := map[string]float64{}
	for line, hours := range had {
		// Shared pools may together be larger than what was bought.
		if r.bought(line) > 0 && slices.ContainsFunc(pools[line], r.isShared) {
			hours = min(hours, float64(r.bought(line))*r.Until.Sub(r.From).Hours())
		}
		rates[line] = float64(r.prices().Get(line)) * hours / (365 * 24) / max(used[line], 1)
	}
	return rates, err
}

func (r *reading) isShared(pool string) bool {
	x, refused := r.source.State.Pool(pool)
	return refused == nil && x.Shared
}
