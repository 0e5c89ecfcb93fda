package noun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// UsesMayBeLowNote goes with each count of uses that a rebuild or a recovery may have lowered (rule X5).
const UsesMayBeLowNote = "The cluster was rebuilt or recovered, so its count of uses may be too low."

// DescribeBalance says in one or more sentences what is left of a counted product, and what comes next.
func DescribeBalance(product string, b apiv1.UseBalance) string {
	text := fmt.Sprintf("%d of %s of %s left.", b.Left, humanize.Plural(b.Quantity, "use"), product)
	if b.Quantity+b.Used+b.OverdraftLeft == 0 {
		text = "0 uses of " + product + " left: all have expired, were taken back, or have not started."
	}
	if b.Reserved > 0 {
		text += fmt.Sprintf(" %d reserved.", b.Reserved)
	}
	if b.Overage > 0 || b.OverdraftLeft > 0 && b.Left == 0 {
		text += fmt.Sprintf(" The overage is %d, and the overdraft allows %d more.", b.Overage, b.OverdraftLeft)
	}
	if b.Returns != nil {
		text += " More arrive on " + humanize.FirstDay(*b.Returns) + "."
	}
	if b.Expires != nil && !b.Expires.Equal(orZero(b.Returns)) {
		text += " Some or all of them expire after " + humanize.LastDay(*b.Expires) + "."
	}
	if b.MayBeLow {
		text += " " + UsesMayBeLowNote
	}
	return text
}

// DescribeAllowance says what a contract grants of a counted product, apart from its orders.
func DescribeAllowance(product string, a apiv1.Allowance) string {
	if a.Quantity+a.Overdraft == 0 {
		return "uses of " + product
	}
	text := humanize.Plural(a.Quantity, "use") + " of " + product
	if a.Every != "" {
		text += " a " + a.Every
	}
	if a.Overdraft > 0 {
		text += fmt.Sprintf(" with an overdraft of %d", a.Overdraft)
	}
	return text
}

// DescribeUseTerms describes an allowance among the terms of its contract.
func DescribeUseTerms(product string, a apiv1.Allowance) (lines []string) {
	if a.Quantity+a.Overdraft > 0 {
		lines = append(lines, "the contract grants "+DescribeAllowance(product, a))
	}
	if a.Unsettled == signed.UnsettledSpent {
		lines = append(lines, "reserved uses of "+product+" count as spent unless they are settled")
	}
	return lines
}

// AllowanceOf converts the allowance of a signed contract.
func AllowanceOf(a signed.Allowance) apiv1.Allowance {
	return apiv1.Allowance{Quantity: a.Quantity, Overdraft: a.Overdraft, Every: a.Every, Unsettled: a.Unsettled}
}

// Balance is the balance of a counted product in one contract, or in all of a customer's.
type Balance struct {
	apiv1.UseForecast
	Contract string
}

// BalancesOf lists the counted products of some contracts.
func BalancesOf(contracts ...apiv1.Contract) (list []Balance) {
	for _, c := range contracts {
		for _, name := range slices.Sorted(maps.Keys(c.Products)) {
			if b := c.Products[name].Balance; b != nil {
				list = append(list, Balance{apiv1.UseForecast{Product: name, Balance: *b}, c.ID})
			}
		}
	}
	return list
}

// BalanceNotes returns the sentences that go with a table of balances.
func BalanceNotes(list []Balance) []string {
	if slices.ContainsFunc(list, func(x Balance) bool { return x.Balance.MayBeLow }) {
		return []string{UsesMayBeLowNote}
	}
	return nil
}

func optionalDay[T any](at *time.Time, day func(time.Time) T) any {
	if at == nil {
		return nil
	}
	return day(*at)
}

// BalanceColumns returns the columns of a contract's Balance.
func BalanceColumns() Table[Balance] {
	return Table[Balance]{
		{Name: "product", Title: "Product", Value: func(x Balance) any { return x.Product }},
		{Name: "uses", IfNarrow: Drop, Title: "Uses", Value: func(x Balance) any { return x.Balance.Quantity }},
		{Name: "of them used", IfNarrow: Drop, Title: "Of them used", Value: func(x Balance) any {
			return x.Balance.Used - x.Balance.Overage
		}},
		{Name: "reserved", In: IfUsed, Title: "Reserved", Value: func(x Balance) any {
			return ShowIf(x.Balance.Reserved > 0, x.Balance.Reserved)
		}},
		{Name: "left", IfNarrow: Keep, Title: "Left", Value: func(x Balance) any { return x.Balance.Left }},
		{Name: "overage", Title: "Overage", Value: func(x Balance) any { return x.Balance.Overage }},
		{Name: "overdraft left", In: IfUsed, IfNarrow: Drop, Title: "Overdraft left", Value: func(x Balance) any {
			return ShowIf(x.Balance.OverdraftLeft+x.Balance.Overage > 0, x.Balance.OverdraftLeft)
		}},
		{Name: "more on", IfNarrow: Drop, Title: "More on", Value: func(x Balance) any {
			return optionalDay(x.Balance.Returns, FirstDay)
		}},
		{Name: "contract", IfNarrow: Drop, Title: "Contract", Value: func(x Balance) any { return x.Contract }},
	}
}

// ForecastsOf lists the balances of a report.
func ForecastsOf(report apiv1.UseReport) (list []Balance) {
	for _, x := range report.Products {
		list = append(list, Balance{UseForecast: x})
	}
	return list
}

// ForecastColumns returns the columns of a report's Balance.
func ForecastColumns() Table[Balance] {
	columns := BalanceColumns()
	return append(columns[:len(columns)-1],
		Column[Balance]{Name: "runs out", Title: "Runs out", Value: func(x Balance) any {
			return optionalDay(x.RunsOut, FirstDay)
		}},
		Column[Balance]{
			Name: "customer", In: IfUsed, IfNarrow: Keep, Title: "Customer",
			Value: func(x Balance) any { return x.Customer },
		},
	)
}

// UseEntryColumns returns the columns of a report's entries, which are by day, user or department.
func UseEntryColumns(by string) Table[apiv1.UseEntry] {
	type entry = apiv1.UseEntry
	titles := map[string]string{"day": "Day", "user": "User", "department": "Department"}
	return Table[entry]{
		{Name: by, IfNarrow: Keep, Title: titles[by], Value: func(x entry) any { return cmp.Or(x.Of, "(none)") }},
		{Name: "product", Title: "Product", Value: func(x entry) any { return x.Product }},
		{Name: "used", Title: "Used", Value: func(x entry) any { return x.Used }},
		{Name: "overage", Title: "Overage", Value: func(x entry) any { return x.Overage }},
		{Name: "denied", Title: "Denied requests", Value: func(x entry) any { return x.Denied }},
		{Name: "customer", In: IfUsed, Title: "Customer", Value: func(x entry) any { return x.Customer }},
	}
}

// MonthOfUsesRows returns the product, the uses, the overage and what was left, for each line of a usage report.
func MonthOfUsesRows(usage apiv1.ContractUsage) (rows [][]any) {
	for _, name := range slices.Sorted(maps.Keys(usage.Uses)) {
		x := usage.Uses[name]
		rows = append(rows, []any{name, x.Used, x.Overage, ValueOr(x.Left, nil)})
	}
	return rows
}

// MonthsOfUses converts the uses of a signed usage report.
func MonthsOfUses(report *signed.Usage) map[string]apiv1.MonthOfUses {
	months := map[string]apiv1.MonthOfUses{}
	for name, x := range report.Uses {
		months[name] = apiv1.MonthOfUses{Used: x.Used, Overage: x.Overage, Left: x.Left}
	}
	return months
}
