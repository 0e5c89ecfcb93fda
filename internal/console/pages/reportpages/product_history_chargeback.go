package reportpages

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/recommend"
)

// This file adds the chargeback table to a product's page. It divides the usage among payers: cost centres, sites,
// groups or users.

// addSeatHoursTable lists the seat hours for chargeback, the largest share first.
func (h *productHistory) addSeatHoursTable() (*ui.Section, error) {
	hoursHeading := h.hoursLabel()
	payer := chargeLabels[h.chargeBy]
	table := h.page.AddTable(hoursHeading+" "+h.period.titleSuffix, "Nobody used this product in this period.",
		payer, hoursHeading, "Share")
	table.HalfWidth = true
	result, err := h.run(report.Question{Kind: "seat-hours", GroupBy: h.chargeBy})
	if err != nil {
		return table, err
	}
	sums := sumChargesByPayer(result.Charges)
	hasCosts := len(sums.costs) > 0
	if hasCosts {
		heading := "Cost"
		if h.Query.Has("download") {
			heading = result.Currency // a spreadsheet's cells are plain numbers
		}
		table.Head = append(table.Head, heading)
	}
	names := ui.SortedKeys(sums.hours)
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(sums.hours[b], sums.hours[a]) })
	for _, name := range names {
		payerCell := ui.Cell{Text: cmp.Or(name, "not specified")}
		if h.chargeBy == "user" {
			payerCell = reportedPersonCell(h.Request, name)
		}
		hoursCell := ui.Cell{Text: h.formatHours(sums.hours[name]), Number: true}
		shareCell := shareOfHoursCell(sums.hours[name], sums.totalHours, sums.largestHours)
		if hasCosts {
			table.AddRow(payerCell, hoursCell, shareCell, h.chargebackCostCell(sums.costs[name], result.Currency))
		} else {
			table.AddRow(payerCell, hoursCell, shareCell)
		}
	}
	if len(names) > 0 {
		table.Lead = "Total for chargeback: " + h.formatHours(sums.totalHours) + " hours."
		table.Footnote = h.footnote()
	}
	return table, nil
}

// payerSums has the seat hours and the costs of each payer. Payers without costs are missing from costs.
type payerSums struct {
	hours, costs             map[string]float64
	totalHours, largestHours float64
}

// sumChargesByPayer adds up each payer's charges. If several products share units, a payer has a charge for each.
func sumChargesByPayer(charges []report.Charge) payerSums {
	sums := payerSums{hours: map[string]float64{}, costs: map[string]float64{}}
	for _, charge := range charges {
		sums.hours[charge.Payer] += charge.SeatHours
		if charge.Amount > 0 {
			sums.costs[charge.Payer] += charge.Amount
		}
		sums.totalHours += charge.SeatHours
		sums.largestHours = max(sums.largestHours, sums.hours[charge.Payer])
	}
	return sums
}

// shareOfHoursCell shows a payer's hours as a percentage of the total, with a bar that is scaled to the largest payer.
func shareOfHoursCell(hours, total, largest float64) ui.Cell {
	// The longest bar stays short of full, which would look like a shortage.
	const longestBar, fullBar = 99, 100
	return ui.Cell{
		Text: fmt.Sprintf("%.1f %%", 100*hours/total),
		Used: uint64(math.Round(longestBar * hours / largest)),
		Size: fullBar,
	}
}

// chargebackCostCell shows an amount with its currency on the page, and as a plain number in a spreadsheet.
func (h *productHistory) chargebackCostCell(amount float64, currency string) ui.Cell {
	if h.Query.Has("download") {
		return ui.Cell{Text: fmt.Sprintf("%.2f", amount), Number: true}
	}
	return ui.Cell{Text: recommend.Money(amount, currency), Number: true}
}

// formatHours formats a number of hours: exact in a spreadsheet, and easy to read on the page.
func (h *productHistory) formatHours(hours float64) string {
	if h.Query.Has("download") || hours < 100 {
		return fmt.Sprintf("%.2f", hours)
	}
	return ui.GroupThousands(fmt.Sprintf("%.0f", hours))
}
