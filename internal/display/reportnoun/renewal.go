package reportnoun

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
	"github.com/licet/licet/internal/system/lazy"
)

type (
	recommendation = recommend.Recommendation
	weekHour       = stats.WeekHour
	charge         = report.Charge
)

// Recommendations are the columns of the recommendations, with a row for each product.
var Recommendations = noun.Table[recommendation]{
	{Name: "product", Value: func(x recommendation) any { return ProductName(x) }},
	{Name: "action", Plain: "advice", Value: func(x recommendation) any { return x.Advice }},
	{Name: "seats", Value: func(x recommendation) any { return x.Seats }},
	{Name: "peak", Value: func(x recommendation) any { return x.Peak }},
	{Name: "buy", Value: func(x recommendation) any { return x.SeatsToBuy }},
	{Name: "move", Value: func(x recommendation) any { return Moves(x.Moves) }},
	{Name: "recommendation", Plain: "verdict", Value: func(x recommendation) any { return x.Sentence }},
	{Name: "certainty", Plain: "sure", Value: func(x recommendation) any { return x.Certainty }},
	{Name: "why", Value: func(x recommendation) any { return strings.Join(append(PoolSentences(x), x.Why), " ") }},
	{Name: "drop", Value: func(x recommendation) any { return x.SeatsToDrop }},
	{Name: "unused", Value: func(x recommendation) any { return x.UnusedSeats }},
	{Name: "price", In: ifUsed, Value: func(x recommendation) any { return ifPriced(x, x.Price) }},
	{Name: "cost", In: ifUsed, Value: func(x recommendation) any { return ifPriced(x, x.Cost) }},
	{Name: "saving", In: ifUsed, Value: func(x recommendation) any { return ifPriced(x, x.Saving) }},
	{Name: "unused cost", In: ifUsed, Value: func(x recommendation) any { return ifPriced(x, x.UnusedCost) }},
}

func ifPriced(x recommendation, amount float64) any {
	return showIf(x.Price > 0, noun.Money{Amount: amount, Currency: x.Currency})
}

// Order is the short form of Recommendations, for people.
var Order = noun.Table[recommendation]{
	{Name: "product", Value: func(x recommendation) any { return ProductName(x) }},
	{Name: "seats", Value: func(x recommendation) any { return cmp.Or(x.OwnedSeats, x.Seats) }},
	{Name: "peak", Value: func(x recommendation) any { return x.Peak }},
	{Name: "needed", Value: func(x recommendation) any { return Need(x) }},
	{Name: "move", In: ifUsed, Value: func(x recommendation) any {
		return showIf(len(x.Moves) > 0, Moves(x.Moves))
	}},
	{Name: "per year", In: ifUsed, Value: func(x recommendation) any {
		return showIf(x.Cost != x.Saving, TotalOf(x).Effect())
	}},
	{Name: "certainty", Value: func(x recommendation) any { return x.Certainty }},
	{Name: "reason", Value: func(x recommendation) any { return x.Reason }},
}

// Need returns the number of seats to order, or a range. It is "undecided" if the reader has to decide.
func Need(x recommendation) string {
	switch {
	case x.Advice == recommend.TooEarly, x.Advice == recommend.Check && x.SeatsToDrop == 0:
		return "undecided"
	case x.Advice == recommend.Keep && slices.ContainsFunc(x.Pools, recommend.PoolResult.Polled):
		return "unknown" // polling a monitored server misses its denials, so more seats may be needed
	case x.Range != nil:
		return x.Range.String()
	}
	return fmt.Sprint(x.SeatsNeeded())
}

func twoDecimals(x float64) string { return strconv.FormatFloat(x, 'f', 2, 64) }

// PoolSentences returns the PoolSentence of each pool that was simulated.
func PoolSentences(product recommendation) (lines []string) {
	for _, pool := range product.Pools {
		if pool.Why != "" {
			lines = append(lines, PoolSentence(pool))
		}
	}
	return lines
}

// PoolSentence says how often a pool was full, and how long users would wait with its seats.
func PoolSentence(pool recommend.PoolResult) string {
	full := "never had all its seats in use"
	if pool.FullDays != 0 {
		full = "was full on " + humanize.Plural(pool.FullDays, "day")
	}
	return fmt.Sprintf("Pool %s %s. %s", pool.Pool, full, pool.Why)
}

// DescribeTarget states the target of the recommendations.
func DescribeTarget(t replay.Target) string {
	return fmt.Sprintf("The target is that at most %g %% of a day's users wait for more than 10 minutes, "+
		"and that jobs wait for at most %s on average. The last 13 weeks must meet it too. "+
		"The numbers have no margin for growth.",
		float64(t.UnservedPerThousand)/10, humanize.Plural(t.JobWaitMinutes, "minute"))
}

var pricePattern = lazy.Regexp(`^(\d{1,9})(?:[.,](\d\d?))?$`)

// ParseCents parses a price. It rejects 4,200 and 4.200, which mean different things in different countries.
func ParseCents(text string) (uint64, error) {
	match := pricePattern().FindStringSubmatch(strings.Join(strings.Fields(text), ""))
	if match == nil {
		return 0, fmt.Errorf(
			"%.40q is not a price such as 4200 or 4200.50, without a currency or a thousands separator", text)
	}
	cents := (match[2] + "00")[:2] // pad to two digits: 4200.5 has 50 cents
	return strconv.ParseUint(match[1]+cents, 10, 64)
}

type price = apiv1.Price

// Prices are the columns of a list of prices.
var Prices = noun.Table[price]{
	{Name: "product", Value: func(x price) any { return x.Product }},
	{Name: "vendor", Value: func(x price) any { return x.Vendor }},
	{Name: "price per year", Plain: "a year", Value: func(x price) any {
		return noun.Money{Amount: float64(x.Cents) / 100, Currency: x.Currency}
	}},
	{Name: "currency", Terminal: noun.Hidden, Value: func(x price) any { return x.Currency }},
	{Name: "from", Value: func(x price) any { return timeOrNil(x.From) }},
}

func timeOrNil(t *time.Time) any {
	if t == nil {
		return nil
	}
	return *t
}

type billingTerm = apiv1.BillingTerm

// BillingTerms are the columns of the history of the prices, the currency and the departments.
var BillingTerms = noun.Table[billingTerm]{
	{Name: "setting", Value: func(x billingTerm) any { return x.Setting }},
	{Name: "product", Value: func(x billingTerm) any { return x.Product }},
	{Name: "vendor", Value: func(x billingTerm) any { return x.Vendor }},
	{Name: "from", Value: func(x billingTerm) any { return timeOrNil(x.From) }},
	{Name: "until", Value: func(x billingTerm) any { return timeOrNil(x.Until) }},
	{Name: "value", Value: func(x billingTerm) any {
		if x.Cents > 0 {
			return noun.Money{Amount: float64(x.Cents) / 100}
		}
		return x.Value
	}},
}

// ProductName names a recommendation's product, with its vendor if other vendors use the same name.
func ProductName(x recommendation) string {
	return humanize.JoinNonEmpty(" of ", x.Product, x.Vendor)
}

// Moves says which seats to move, such as "6 from paris to lyon".
func Moves(list []recommend.Transfer) string {
	var parts []string
	for _, move := range list {
		from := cmp.Or(move.From, "the contract's unallocated seats")
		parts = append(parts, fmt.Sprintf("%d from %s to %s", move.Seats, from, move.To))
	}
	return strings.Join(parts, ", ")
}

// WeekHours are the columns of the report week, with a row for each hour of the week.
var WeekHours = noun.Table[weekHour]{
	{Name: "weekday", Value: func(x weekHour) any { return x.Weekday }},
	{Name: "hour", Value: func(x weekHour) any { return x.Hour }},
	{Name: "hours", Value: func(x weekHour) any { return x.Hours }},
	{Name: "average", Value: func(x weekHour) any { return x.Average }},
	{Name: "peak", Value: func(x weekHour) any { return x.Peak }},
	{Name: "denials", Value: func(x weekHour) any { return x.Denials }},
}

// WeekGrid has the averages of a week, with a row for each hour and a column for each day. A star
// marks an hour with denials. week lists the hours in order, one day after another.
func WeekGrid(week []stats.WeekHour) (header []string, rows [][]any) {
	const hoursPerDay = 24
	header = []string{"HOUR"}
	rows = make([][]any, hoursPerDay)
	for hour := range rows {
		rows[hour] = []any{fmt.Sprintf("%02d:00", hour)}
	}
	for i, hour := range week {
		hourOfDay := i % hoursPerDay
		if hourOfDay == 0 {
			header = append(header, strings.ToUpper(hour.Weekday))
		}
		cell := noun.FormatValue(showIf(hour.Hours > 0, hour.Average))
		if hour.Denials > 0 {
			cell += "*"
		}
		rows[hourOfDay] = append(rows[hourOfDay], cell)
	}
	return header, rows
}

// Charges has the columns of the report seat-hours. by says what the payers are, and names the first column.
func Charges(by, currency string) noun.Table[charge] {
	if by == "reservation" {
		return noun.Table[charge]{
			{Name: by, Value: func(x charge) any { return x.Payer }},
			{Name: "pool", Value: func(x charge) any { return x.Pool }},
			{Name: "product", Value: func(x charge) any { return x.Product }},
			{Name: "reserved hours", Value: func(x charge) any { return noun.Decimal(x.ReservedHours) }},
			{Name: "seat hours", Value: func(x charge) any { return noun.Decimal(x.SeatHours) }},
			{Name: "percent used", Value: func(x charge) any { return noun.Decimal(x.Percent) }},
		}
	}
	return noun.Table[charge]{
		{Name: strings.ReplaceAll(by, "-", " "), Value: func(x charge) any { return Payer(x.Payer) }},
		{Name: "product", Value: func(x charge) any { return x.Product }},
		{Name: "seat hours", Value: func(x charge) any { return noun.Decimal(x.SeatHours) }},
		{Name: "percent", Value: func(x charge) any { return noun.Decimal(x.Percent) }},
		{Terminal: "rate", IfNarrow: drop, In: ifUsed, Value: func(x charge) any {
			return RateOf(x, currency)
		}},
		{Name: "amount", In: ifUsed, Value: func(x charge) any { return AmountOf(x, currency) }},
	}
}

// Payer is the cell for who pays. The name is empty for seats that belong to no site, group or cost centre.
func Payer(name string) any {
	if name == "" {
		return codeWithText("", NoPayer)
	}
	return name
}

// These stand in the place of a payer.
const (
	// NoPayer has the seat hours that belong to no site, group or cost centre.
	NoPayer = "(none)"
	// UnusedPayer has the part of a cost that nobody is charged.
	UnusedPayer = "(unused)"
)

// ChargesWithUnused returns a report's charges and then the unused costs, so that the amounts add up to the costs.
func ChargesWithUnused(answer *report.Answer) []report.Charge {
	rows := slices.Clip(answer.Charges)
	for _, cost := range answer.Costs {
		if cost.Unused > 0 {
			rows = append(rows, charge{Payer: UnusedPayer, Product: cost.Product, Amount: cost.Unused, Priced: true})
		}
	}
	return rows
}

// Curves returns a table of the simulations behind some recommendations. A scenario is a pool with one number of seats,
// and a curve is all scenarios of a pool. Each row has the product, the pool, a label and the columns of Scenarios.
// The label comes in two columns, because scripts and people get different words for the recommended scenario.
func Curves(list []recommend.Recommendation) (header []string, rows [][]any) {
	var scenarios []replay.Scenario
	var leadingCells [][]any
	for _, product := range list {
		for _, pool := range product.Pools {
			if pool.Simulation == nil {
				continue // the pool was not simulated
			}
			for _, scenario := range pool.Simulation.Curve {
				scenarios = append(scenarios, scenario)
				leadingCells = append(leadingCells, []any{
					ProductName(product),
					pool.Pool,
					scenarioLabel(pool, scenario, "advised"), // POINT, which only scripts see
					Mark(pool, scenario),                     // SCENARIO, which only people see
				})
			}
		}
	}
	header, rows = Scenarios.List(scenarios)
	for i := range rows {
		rows[i] = append(leadingCells[i], rows[i]...)
	}
	forScripts, forPeople := noun.Heading{Plain: "POINT"}, noun.Heading{Name: "SCENARIO", Plain: noun.Hidden}
	return append([]string{"PRODUCT", "POOL", forScripts.String(), forPeople.String()}, header...), rows
}

// Mark labels the scenarios with today's and with the recommended seats. It is empty for the others.
func Mark(pool recommend.PoolResult, x replay.Scenario) string {
	return scenarioLabel(pool, x, "recommended")
}

// scenarioLabel is Mark with a choice of the word for the recommended scenario.
func scenarioLabel(pool recommend.PoolResult, candidate replay.Scenario, recommendedWord string) string {
	var labels []string
	if candidate.SeatChange == 0 {
		labels = append(labels, "today")
	}
	if candidate.SeatChange == pool.SeatChange() {
		labels = append(labels, recommendedWord)
	}
	return strings.Join(labels, ", ")
}

type namedUsers = report.NamedUsers

// NamedUsers are the columns of the named users to renew.
var NamedUsers = noun.Table[namedUsers]{
	{Name: "contract", Title: "Contract", Value: func(x namedUsers) any { return x.Contract }},
	{Name: "area", Title: "Area", Value: func(x namedUsers) any { return x.Area }},
	{Name: "expiry", Title: "Expiry", Value: func(x namedUsers) any {
		due := noun.DescribeRenewalDue(apiv1.Contract{Expiry: x.RenewalDue, Replaced: x.Replaced})
		return codeWithText(humanize.FormatTime(x.RenewalDue), due)
	}},
	{Plain: "renewed", Value: func(x namedUsers) any { return x.Replaced }},
	{Name: "owned", Title: "You have", Value: func(x namedUsers) any { return x.Owned }},
	{Name: "peak", Title: "Peak", Value: func(x namedUsers) any { return x.Peak }},
	{Name: "active", Title: "Active", Value: func(x namedUsers) any { return x.Active }},
	{Name: "waiting", Title: "Waiting", Value: func(x namedUsers) any { return x.Waiting }},
	{Name: "needed", IfNarrow: keep, Title: "You need", Value: func(x namedUsers) any { return x.Needed }},
}

// ExplainNamedUsers says how to read the named users to renew.
const ExplainNamedUsers = "You need a license for each user who is active or waiting today. Add any growth that " +
	"you expect, and block dormant users first to need fewer. The peak covers the last 12 months."
