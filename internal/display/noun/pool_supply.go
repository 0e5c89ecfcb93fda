package noun

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// A pool gets its seats from one or more contracts, which together are its supply. This file displays the supply.

// ContractsOf lists the contracts of a pool, in the order in which it draws on them.
func ContractsOf(d apiv1.PoolDefinition) []string {
	return append([]string{d.Contract}, d.MoreContracts...)
}

// UnitName returns the word for what a pool counts: "seat" or "unit". In a pool of units, a seat of each
// product costs a certain number of them.
func UnitName(x apiv1.Pool) string { return seatOrUnit(x.Units != "") }

func seatOrUnit(countsUnits bool) string {
	if countsUnits {
		return "unit"
	}
	return "seat"
}

// FormatAmount formats a quantity, with the word "units" if the pool counts units.
func FormatAmount(x apiv1.Pool, n uint64) string {
	return FormatValue(seatsOrUnits(n, x.Units != ""))
}

// PoolContractColumns defines how the contracts that supply a pool with seats are displayed. Each [Column] has a name
// for the command line, its visibility there, a title for the console, and a value. If a name has a "|", scripts see
// its left side and people its right. A [Code] has one text for the command line and one for the console.
var PoolContractColumns = Table[apiv1.PoolContract]{
	{"contract", inList, "Contract", func(x apiv1.PoolContract) any { return x.Contract }},
	{"gives|allocated", inList, "Allocated", func(x apiv1.PoolContract) any { return formatCounts(x.Allotted) }},
	{"used|in use", inList, "In use", func(x apiv1.PoolContract) any { return formatCounts(x.Used) }},
	{"start", inList, "Start", func(x apiv1.PoolContract) any {
		return Code{humanize.FormatTime(x.Start), humanize.FirstDay(x.Start)}
	}},
	{"ends", inList, "Valid until", func(x apiv1.PoolContract) any {
		return Code{humanize.FormatTime(x.Ends), contractTerm(x)}
	}},
}

// contractTerm formats the last day of a contract, with its grace period if it has one.
func contractTerm(x apiv1.PoolContract) string {
	expiry := x.Ends
	if x.Expiry != nil {
		expiry = *x.Expiry
	}
	return humanize.LastDayWithGrace(expiry, x.Ends)
}

func formatCounts(counts map[string]uint64) (list []string) {
	for _, name := range sortedKeys(counts) {
		list = append(list, humanize.FormatUint(counts[name])+" "+name)
	}
	return list
}

// PoolCapacity returns a pool's size, or less if the pool can grant less at present (rule P9).
func PoolCapacity(x apiv1.Pool) uint64 {
	if x.Use.Capacity != nil {
		return *x.Use.Capacity
	}
	return x.Definition.Size
}

// seatsOrUnits returns the value for a column of seats, with the word "units" if n counts units instead.
func seatsOrUnits(n uint64, countsUnits bool) any {
	if countsUnits {
		return humanize.Plural(n, "unit")
	}
	return n
}

// withCost appends a cost other than 0, as in "cad (5 units)".
func withCost(text string, units uint64) string {
	return withRemark(text, countIfAny(units, "unit"))
}

func productsAndCosts(x apiv1.Pool) (list []string) {
	for _, name := range sortedKeys(x.Definition.Products) {
		list = append(list, withCost(name, x.Use.Products[name].Cost))
	}
	return list
}
