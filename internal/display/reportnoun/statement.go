package reportnoun

import (
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/report"
)

// MonthLayout is how a month appears in a statement, and in the name of its file.
const MonthLayout = "2006-01"

// Statement returns a month's charges for all products as one table, for finance. The totals come last and have a
// column of their own, so that a formula can add up the amounts without counting anything twice.
func Statement(month time.Time, by string, answer *report.Answer) (header []string, rows [][]any) {
	header = []string{
		"MONTH", strings.ToUpper(strings.ReplaceAll(by, "-", " ")), "PRODUCT", "SEAT HOURS", "RATE", "AMOUNT", "TOTAL",
		"CURRENCY",
	}
	add := func(payer string, cells ...any) {
		if payer == "" {
			payer = NoPayer
		}
		rows = append(rows, slices.Concat([]any{month.Format(MonthLayout), payer}, cells, []any{answer.Currency}))
	}

	charges := ChargesWithUnused(answer)
	for _, x := range charges {
		add(x.Payer, x.Product, noun.Decimal(x.SeatHours), RateOf(x, ""), AmountOf(x, ""), nil)
	}
	if len(answer.Costs) == 0 {
		return header, rows
	}

	payers, all := report.Totals(charges)
	for _, x := range append(payers, report.PayerTotal{Payer: "(total)", Amount: all}) {
		add(x.Payer, "(all)", nil, nil, nil, noun.Decimal(x.Amount))
	}
	return header, rows
}

// AmountOf is the cell for what a charge costs. It is nil for a product without a price.
func AmountOf(x report.Charge, currency string) any {
	priced := x.Priced || x.Amount > 0 // an older node doesn't set Priced
	return showIf(priced, noun.Money{Amount: x.Amount, Currency: currency})
}

// RateOf is the cell for what a seat hour of a charge costs, or nil.
func RateOf(x report.Charge, currency string) any {
	return showIf(x.Rate > 0, noun.Money{Amount: x.Rate, Currency: currency})
}
