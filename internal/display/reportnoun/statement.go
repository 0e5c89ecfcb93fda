package reportnoun

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/sheet"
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
		add(x.Payer, x.Product, noun.Decimal(x.SeatHours), exactRate(x), AmountOf(x, answer.Currency), nil)
	}
	if len(answer.Costs) == 0 {
		return header, rows
	}

	payers, all := report.Totals(charges)
	for _, x := range append(payers, report.PayerTotal{Payer: "(total)", Amount: all}) {
		add(x.Payer, "(all)", nil, nil, nil, noun.Money{Amount: x.Amount, Currency: answer.Currency})
	}
	return header, rows
}

// exactRate is the cell that gives a charge's amount when it is multiplied by the seat hours as they are printed.
func exactRate(x report.Charge) any {
	hours, _ := strconv.ParseFloat(noun.FormatValue(noun.Decimal(x.SeatHours)), 64)
	if hours == 0 || x.Rate == 0 {
		return RateOf(x, "")
	}
	const precision = 1e9
	return strconv.FormatFloat(math.Round(precision*x.Amount/hours)/precision, 'f', -1, 64)
}

// ExplainCharges says how to read the charges, in the console and in a spreadsheet.
func ExplainCharges(by string) []string {
	return []string{
		"A pool's users also pay for the hours in which its seats were free, so an hour costs more in a quiet pool.",
		NoPayer + " is for the hours that belong to no " + strings.ReplaceAll(by, "-", " ") + ", and " + UnusedPayer +
			" for the seats that are in no pool, or in a pool that nobody used.",
		"A product has amounts once you enter its price.",
	}
}

// StatementSheet is Statement for a workbook, whose notes are those of ExplainCharges.
func StatementSheet(month time.Time, by string, answer *report.Answer) sheet.Table {
	header, rows := Statement(month, by, answer)
	return noun.Sheet("Charges "+month.Format(MonthLayout), header, slices.Values(rows))
}

// StatementCSV is Statement with a last column for notes, which has a row for each explanation.
func StatementCSV(month time.Time, by string, answer *report.Answer) ([]string, [][]any) {
	header, rows := Statement(month, by, answer)
	for i := range rows {
		rows[i] = append(rows[i], nil)
	}
	for _, note := range ExplainCharges(by) {
		rows = append(rows, append(make([]any, len(header)), "note: "+note))
	}
	return append(header, "NOTES"), rows
}

// AmountOf is the cell for what a charge costs. It is nil for a product without a price.
func AmountOf(x report.Charge, currency string) any {
	return showIf(x.Priced, noun.Money{Amount: x.Amount, Currency: currency})
}

// RateOf is the cell for what a seat hour of a charge costs, or nil.
func RateOf(x report.Charge, currency string) any {
	return showIf(x.Rate > 0, noun.Money{Amount: x.Rate, Currency: currency})
}
