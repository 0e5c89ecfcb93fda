package reportnoun

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/system/lazy"
)

type (
	verdict  = report.Verdict
	weekHour = report.WeekHour
	charge   = report.Charge
)

// Verdicts are the columns of the recommendation.
var Verdicts = table([]column[verdict]{
	{"product", inList, "", func(x verdict) any { return Judged(x) }},
	{"advice|action", inList, "", func(x verdict) any { return x.Advice }},
	{"seats", inList, "", func(x verdict) any { return x.Seats }},
	{"peak", inList, "", func(x verdict) any { return x.Peak }},
	{"buy", inList, "", func(x verdict) any { return x.Buy }},
	{"move", inList, "", func(x verdict) any { return Moves(x.Moves) }},
	{"verdict|recommendation", inList, "", func(x verdict) any { return x.Sentence }},
	{"sure|certainty", inList, "", func(x verdict) any { return x.Sure }},
	{"why", inList, "", func(x verdict) any { return strings.Join(append(PoolWords(x), x.Why), " ") }},
	{"drop", inList, "", func(x verdict) any { return x.Drop }},
	{"unused", inList, "", func(x verdict) any { return x.Unused }},
	{"price", inList | ifUsed, "", func(x verdict) any { return only(x.Price > 0, exact(x.Price)) }},
	{"cost", inList | ifUsed, "", func(x verdict) any { return only(x.Price > 0, exact(x.Cost)) }},
	{"saving", inList | ifUsed, "", func(x verdict) any { return only(x.Price > 0, exact(x.Saving)) }},
	{"unused cost", inList | ifUsed, "", func(x verdict) any { return only(x.Price > 0, exact(x.UnusedCost)) }},
})

// exact has two decimals, because money is worked out from it.
func exact(x float64) string { return strconv.FormatFloat(x, 'f', 2, 64) }

// PoolWords says what a verdict has found in each pool.
func PoolWords(x report.Verdict) (lines []string) {
	for _, pool := range x.Pools {
		if pool.Why != "" {
			lines = append(lines, PoolSentence(pool))
		}
	}
	return lines
}

// PoolSentence says how often a pool was full, and how long users would wait with its seats.
func PoolSentence(x report.PoolVerdict) string {
	full := "never had all its seats in use"
	if x.FullDays != 0 {
		full = "was full on " + noun.Count(x.FullDays, "day")
	}
	return fmt.Sprintf("Pool %s %s. %s", x.Pool, full, x.Why)
}

// Aim states the target of the recommendations.
func Aim(t report.Target) string {
	return fmt.Sprintf("The target is that at most %g %% of requests wait for more than 10 minutes, "+
		"and that jobs wait for at most %s on average. The last 13 weeks must meet it too.",
		float64(t.MissedPerThousand)/10, noun.Count(t.JobWaitMinutes, "minute"))
}

var pricePattern = lazy.Regexp(`^(\d{1,9})(?:[.,](\d\d?))?$`)

// Cents reads a price. It refuses 4,200 and 4.200, which mean different things in different countries.
func Cents(typed string) (uint64, error) {
	found := pricePattern().FindStringSubmatch(strings.Join(strings.Fields(typed), ""))
	if found == nil {
		return 0, fmt.Errorf("%.40q is not a price such as 4200 or 4200.50, without a currency or a thousands separator", typed)
	}
	cents := (found[2] + "00")[:2]
	return strconv.ParseUint(found[1]+cents, 10, 64)
}

// Prices are the columns of a list of prices.
var Prices = table([]column[apiv1.Price]{
	{"product", inList, "", func(x apiv1.Price) any { return x.Product }},
	{"vendor", inList, "", func(x apiv1.Price) any { return x.Vendor }},
	{"a year|price per year", inList, "", func(x apiv1.Price) any { return exact(float64(x.Cents) / 100) }},
	{"currency", inList, "", func(x apiv1.Price) any { return x.Currency }},
})

// Judged names the product of a verdict, with its vendor if others use the name, too.
func Judged(x report.Verdict) string { return noun.Joined(" of ", x.Product, x.Vendor) }

// Moves says which seats to move, such as "6 from paris to lyon".
func Moves(list []report.Transfer) string {
	parts := make([]string, len(list))
	for i, x := range list {
		parts[i] = fmt.Sprintf("%d from %s to %s", x.Seats, cmp.Or(x.From, "the contract's unallocated seats"), x.To)
	}
	return strings.Join(parts, ", ")
}

// WeekHours are the columns of the report week, with a row for each hour of the week.
var WeekHours = table([]column[weekHour]{
	{"weekday", inList, "", func(x weekHour) any { return x.Weekday }},
	{"hour", inList, "", func(x weekHour) any { return x.Hour }},
	{"hours", inList, "", func(x weekHour) any { return x.Hours }},
	{"average", inList, "", func(x weekHour) any { return x.Average }},
	{"peak", inList, "", func(x weekHour) any { return x.Peak }},
	{"denials", inList, "", func(x weekHour) any { return x.Denials }},
})

// WeekGrid has the averages of a week, with a row for each hour and a column for each day. A star
// marks an hour with denials.
func WeekGrid(week []report.WeekHour) (header []string, rows [][]string) {
	header = []string{"HOUR"}
	rows = make([][]string, 24)
	for hour := range rows {
		rows[hour] = []string{fmt.Sprintf("%02d:00", hour)}
	}
	for i, x := range week {
		if i%24 == 0 {
			header = append(header, strings.ToUpper(x.Weekday))
		}
		cell := noun.Text(only(x.Hours > 0, x.Average))
		if x.Denials > 0 {
			cell += "*"
		}
		rows[i%24] = append(rows[i%24], cell)
	}
	return header, rows
}

// Charges has the columns of the report seat-hours.
func Charges(by string) noun.Table[charge] {
	return table([]column[charge]{
		{strings.ReplaceAll(by, "-", " "), inList, "", func(x charge) any { return x.Of }},
		{"product", inList, "", func(x charge) any { return x.Product }},
		{"seat hours", inList, "", func(x charge) any { return exact(x.SeatHours) }},
		{"percent", inList, "", func(x charge) any { return exact(x.Percent) }},
		{"amount", inList | ifUsed, "", func(x charge) any { return only(x.Amount > 0, exact(x.Amount)) }},
	})
}

// Curves lists the curves of verdicts in the columns of what-if.
func Curves(list []report.Verdict) (header []string, rows [][]string) {
	var points []report.Scenario
	var whose [][]string
	for _, x := range list {
		for _, pool := range x.Pools {
			for _, point := range cmp.Or(pool.Trial, new(report.Trial)).Curve {
				points = append(points, point)
				whose = append(whose, []string{Judged(x), pool.Pool, mark(pool, point, "advised"), Mark(pool, point)})
			}
		}
	}
	header, rows = Scenarios.List(points)
	for i := range rows {
		rows[i] = append(whose[i], rows[i]...)
	}
	return append([]string{"PRODUCT", "POOL", "POINT|", "|SCENARIO"}, header...), rows
}

// Mark names the points of a curve that matter.
func Mark(pool report.PoolVerdict, x report.Scenario) string { return mark(pool, x, "recommended") }

func mark(pool report.PoolVerdict, x report.Scenario, recommended string) string {
	var labels []string
	if x.More == 0 {
		labels = append(labels, "today")
	}
	if x.More == pool.Change() {
		labels = append(labels, recommended)
	}
	return strings.Join(labels, ", ")
}
