// Package reportnoun defines the tables in which the command line and the console show reports. It is separate from
// package noun because reports depend on the state machine, which the desktop program must not link.
package reportnoun

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

type (
	point     = stats.Point
	denial    = *replay.DenialCount
	holder    = report.Holder
	forecast  = stats.Forecast
	scenario  = replay.Scenario
	selection = *report.SelectionUse
)

// Usage returns the columns of the usage report, whose rows are by "hour", "day" or "month". The console adds its own
// column for the pool or the time.
func Usage(split string, by string) noun.Table[point] {
	return slices.Concat(subjectColumns(split, samePoint), newTable([]column[point]{
		{by, inList, "", func(x point) any {
			switch by {
			case "day":
				return noun.Date(x.From)
			case "month":
				return codeWithText(x.From.Format("2006-01"), x.From.Format("Jan 2006"))
			}
			return noun.Hour(x.From)
		}},
		{"peak", inList, "Peak", func(x point) any { return x.Peak }},
		{"average", inList, "Average", func(x point) any { return x.Average }},
		{"size", inList, "", func(x point) any { return showIf(x.Size != 0, x.Size) }},
		{"", inConsole, "Seats", func(x point) any { return x.Size }},
		{"denials", inList, "Denials", func(x point) any { return x.Denials }},
		{"counted in", inList | ifUsed, "", func(x point) any { return showIf(x.Units != "", "units") }},
	}))
}

// UsageTotals returns the columns of the usage report for points that cover its whole period.
func UsageTotals(split string) noun.Table[point] {
	return Usage(split, "all").Without("all")
}

// SubjectOf names the pool, product or site of a point.
func SubjectOf(split string, x stats.Point) string {
	_, rows := subjectColumns(split, samePoint).List([]point{x})
	var names []string
	for _, cell := range rows[0] {
		names = append(names, noun.FormatValue(cell))
	}
	return noun.FormatValue(names)
}

func samePoint(x point) point { return x }

// subjectColumns returns the columns that say which pool, product or site a row is about. split says which of them the
// report distinguishes, and pointOf returns the point that has a row's pool, product and site.
func subjectColumns[T any](split string, pointOf func(T) point) noun.Table[T] {
	pool := column[T]{"pool", inList, "", func(x T) any { return cmp.Or(pointOf(x).Pool, "all") }}
	switch split {
	case stats.BySite:
		return newTable([]column[T]{{"site", inList, "", func(x T) any { return pointOf(x).Site }}})
	case stats.Total:
		return newTable([]column[T]{{"product", inList, "", func(x T) any {
			return cmp.Or(pointOf(x).Product, "all")
		}}})
	case stats.ByProduct, stats.ByPoolProduct:
		return newTable([]column[T]{pool, {"product", inList, "", func(x T) any { return pointOf(x).Product }}})
	}
	return newTable([]column[T]{pool})
}

// Denials returns the columns of the denials report. by says how its rows are grouped, such as by "reason".
func Denials(by string) noun.Table[denial] {
	groupShown := inList
	if by == "reason" {
		groupShown = inConsole // hides a column without a title; the next one already has the reason
	}
	return newTable([]column[denial]{
		{by, groupShown, "", func(x denial) any { return denialGroup(by, x.Group) }},
		{"reason", inList, "Reason", func(x denial) any { return noun.Words(x.Reason) }},
		{"requests|denials", inList, "Denials", func(x denial) any { return x.Attempts }},
		{"true|true denials", inList, "True denials", func(x denial) any { return x.TrueDenials }},
		{"later|served later", inList, "Served within 10 minutes", func(x denial) any { return x.ServedLater }},
		{"open|undecided?", inList, "Undecided", func(x denial) any { return x.Undecided }},
		{"users", inList, "Users", func(x denial) any { return x.Users }},
		{"scarce|seat shortage", inList, "Seat shortage", func(x denial) any { return x.IsShortage }},
		{"jobs", inList | ifUsed, "Jobs", func(x denial) any { return showIf(x.Jobs > 0, x.Jobs) }},
		{"setting", inList | ifUsed, "Setting to change", func(x denial) any {
			return showIf(x.Setting != "", codeWithText(x.Setting, humanize.CodeToWords(x.Setting)))
		}},
	})
}

// denialGroup returns the cell that says which hour, day, user or the like a row of denials is about.
func denialGroup(by, group string) any {
	if hour, err := time.Parse(time.RFC3339, group); err == nil && by == "hour" {
		return noun.Hour(hour)
	}
	if day, err := time.Parse(time.DateOnly, group); err == nil && by == "day" {
		return noun.Date(day)
	}
	return group
}

func roundedWait(seconds float64) any {
	return noun.Elapsed(uint32(min(math.Round(seconds), math.MaxUint32)))
}

// Selections are the columns of the denials report by selection.
var Selections = newTable([]column[selection]{
	{"pool", inList, "Pool", func(x selection) any { return x.Pool }},
	{"selection!", inList, "Selection", func(x selection) any {
		if x.Seat != "" {
			return humanize.JoinNonEmpty(" with ", "seat "+x.Seat, x.Where)
		}
		return cmp.Or(x.Where, "any")
	}},
	{"requests", inList, "Requests", func(x selection) any { return x.Requests }},
	{"waited?", inList, "Waited", func(x selection) any { return x.Waited }},
	{"mean wait", inList, "Mean wait", func(x selection) any { return roundedWait(x.MeanWaitSeconds) }},
	{"longest", inList, "Longest wait", func(x selection) any { return roundedWait(x.LongestWaitSeconds) }},
	{"gave up?", inList, "Gave up", func(x selection) any { return x.GaveUp }},
	{"denied", inList, "Denied", func(x selection) any { return x.Denied }},
	{"resources", inList, "Resources", func(x selection) any { return x.Resources }},
	{"busy", inList, "Busy", func(x selection) any {
		return codeWithText(fmt.Sprintf("%.3f", x.Busy), fmt.Sprintf("%.0f %%", 100*x.Busy))
	}},
})

// Holders returns the columns of the holders report, given the time at which it was made.
func Holders(at time.Time) noun.Table[holder] {
	return newTable([]column[holder]{
		{"", inConsole, "User", func(x holder) any { return x.User }},
		{"", inConsole, "Host", func(x holder) any { return x.Client }},
		{"lease", inList, "", func(x holder) any { return x.Lease }},
		{"pool", inList, "Pool", func(x holder) any { return x.Pool }},
		{"product?", inList, "Product", func(x holder) any { return x.Product }},
		{"user!", inList, "", func(x holder) any { return x.User }},
		{"client|host?", inList, "", func(x holder) any { return x.Client }},
		{"seats?", inList, "", func(x holder) any { return x.Seats }},
		{"since?", inList, "", func(x holder) any { return x.Since }},
		{"held|held for", inList, "", func(x holder) any {
			return codeWithText(shortDuration(at.Sub(x.Since)), noun.Reader{}.Format(at.Sub(x.Since)))
		}},
		{"", inConsole, "Hours held", func(x holder) any { return max(0, at.Sub(x.Since).Hours()) }},
		{"last sign|last renewed?", inList, "", func(x holder) any { return x.LastRenewal }},
		{"idle|why idle", inList, "Why it seems idle", idleReasonCell},
	})
}

func idleReasonCell(x holder) any {
	texts := map[report.Idleness]string{
		report.Unbroken:  "held for 12 hours without a break",
		report.Elsewhere: "the user has since checked out a seat on " + x.OtherHost,
		report.Lingers:   "checked in, but still kept for the user",
		report.Unused:    "the program reports that it is idle",
	}
	code := humanize.JoinNonEmpty(": ", string(x.Idle), x.OtherHost)
	return codeWithText(code, texts[x.Idle])
}

// shortDuration formats a duration briefly enough for a wide table, such as "3d 4h".
func shortDuration(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%dd %dh", d/(24*time.Hour), d%(24*time.Hour)/time.Hour)
	case d >= time.Hour:
		return fmt.Sprintf("%dh %dm", d/time.Hour, d%time.Hour/time.Minute)
	}
	return fmt.Sprintf("%dm", d/time.Minute)
}

// Forecasts returns the columns of the forecast report. Its dates are in UTC, whatever the reader's time zone.
func Forecasts(split string) noun.Table[forecast] {
	date := func(t *time.Time) any {
		if t == nil {
			return ""
		}
		return noun.Date(*t)
	}
	subject := func(x forecast) point { return point{Pool: x.Pool, Product: x.Product} }
	return slices.Concat(subjectColumns(split, subject), newTable([]column[forecast]{
		{"", inConsole, "Pool", func(x forecast) any { return x.Pool }},
		{"outlook|forecast", inList, "Forecast", outlookCell},
		{"size", inList, "Seats", func(x forecast) any { return showIf(x.Size != 0, x.Size) }},
		{"peak|recent peak", inList, "Recent peak", func(x forecast) any { return x.Peak }},
		{"full days|days at capacity", inList, "Recent days at capacity", func(x forecast) any { return x.FullDays }},
		{"days|days of data?", inList, "", func(x forecast) any { return x.Days }},
		{"a week|weekly growth?", inList, "Weekly growth", weeklyGrowthCell},
		{"exhausted|runs out on", inList, "Runs out on", func(x forecast) any { return date(x.RunsOutAt) }},
		{"earliest?", inList, "At the earliest", func(x forecast) any { return date(x.EarliestRunOut) }},
		{"latest?", inList, "At the latest", func(x forecast) any { return date(x.LatestRunOut) }},
		{"|growth so far", inList, "Growth so far", func(x forecast) any {
			return showIf(x.GrowthPercent != 0, fmt.Sprintf("%+.0f %%", x.GrowthPercent))
		}},
	}))
}

func outlookCell(x forecast) any {
	texts := map[stats.Outlook]string{
		stats.Unknown: "not enough data",
		stats.Full:    "already full at times",
		stats.Grows:   "will run out of seats",
		stats.Enough:  "enough seats",
	}
	return codeWithText(string(x.Outlook), texts[x.Outlook])
}

func weeklyGrowthCell(x forecast) any {
	if x.GrowthPerWeek != 0 && math.Abs(x.GrowthPerWeek) < 0.1 {
		// Such growth can reach five seats a year, so it must not be rounded to zero.
		return twoDecimals(x.GrowthPerWeek)
	}
	hasTrend := x.Outlook != stats.Unknown && x.Outlook != stats.Full
	return showIf(hasTrend, x.GrowthPerWeek)
}

// Scenarios are the columns of the what-if report. A scenario has its waiting times in seconds.
var Scenarios = newTable([]column[scenario]{
	{"more|change", inList, "", func(x scenario) any { return fmt.Sprintf("%+d", x.SeatChange) }},
	{"size", inList, "Seats", func(x scenario) any { return x.Size }},
	{"", inConsole, "Change", func(x scenario) any { return x.SeatChange }},
	{"needs|requests?", inList, "Requests", func(x scenario) any { return x.RequestCount }},
	{"unmet|unserved", inList, "Unserved", func(x scenario) any { return x.Unserved }},
	{"denials", inList, "Denials", func(x scenario) any { return x.Denials }},
	{"vanished|denials avoided?", inList, "", func(x scenario) any { return x.DenialsAvoided }},
	{"waited|served from queue", inList, "Served from the queue", func(x scenario) any { return x.ServedFromQueue }},
	{"average wait", inList, "", func(x scenario) any {
		return time.Duration(x.AverageWaitSeconds * float64(time.Second)).Round(time.Second)
	}},
	{"", inConsole, "Average wait in minutes", func(x scenario) any { return x.AverageWaitSeconds / 60 }},
	{"hours lost|hours waited", inList, "Hours that users wait", func(x scenario) any {
		return x.PeopleWaitSeconds / 3600
	}},
	{"held|blocked by rules", inList | ifUsed, "Blocked by rules", func(x scenario) any {
		return showIf(x.BlockedByRules > 0, x.BlockedByRules)
	}},
	{"jobs", inList | ifUsed, "Jobs", func(x scenario) any { return showIf(x.Jobs > 0, x.Jobs) }},
	{"job minutes|job wait (min)", inList | ifUsed, "Average job wait in minutes", func(x scenario) any {
		return showIf(x.Jobs > 0, x.JobWaitSeconds/60)
	}},
	{"jobs lost|jobs not run", inList | ifUsed, "Jobs that never run", func(x scenario) any {
		return showIf(x.JobsLost > 0, x.JobsLost)
	}},
})

// column is a [noun.Column] that this package can write without field names.
type column[T any] noun.Column[T]

const (
	inConsole = noun.InConsole
	ifUsed    = noun.IfUsed
	inList    = noun.InList
)

func newTable[T any](columns []column[T]) noun.Table[T] {
	all := make(noun.Table[T], len(columns))
	for i, c := range columns {
		all[i] = noun.Column[T](c)
	}
	return all
}

// codeWithText returns a value that scripts see as a code, and people as a text.
func codeWithText(code, text string) noun.Code { return noun.Code{Code: code, Words: text} }

// showIf returns value if the condition is true, and otherwise nil, which leaves the cell empty.
func showIf(condition bool, value any) any {
	if !condition {
		return nil
	}
	return value
}

// Total is what it costs and saves in a year to follow some recommendations. The overview, the renewal page and the
// command line all take their amounts from it.
type Total struct {
	Cost, Saving float64
	Currency     string
	// Unpriced is true if the amounts leave out seats that have no price.
	Unpriced bool
}

// TotalOf adds up recommendations.
func TotalOf(list ...recommend.Recommendation) (total Total) {
	for _, product := range list {
		total.Cost += product.Cost
		total.Saving += product.Saving
		total.Currency = product.Currency
		if product.SeatsToBuy+product.SeatsToDrop > 0 && product.Price == 0 {
			total.Unpriced = true
		}
	}
	return total
}

// Net is the amount that is saved, or spent in addition.
func (t Total) Net() string { return recommend.Money(math.Abs(t.Saving-t.Cost), t.Currency) }

// Effect is "saves 4,200 EUR" or "costs 4,200 EUR", or empty if the amount stays the same.
func (t Total) Effect() string {
	switch {
	case t.Cost == t.Saving:
		return ""
	case t.Cost > t.Saving:
		return "costs " + t.Net()
	}
	return "saves " + t.Net()
}

// Parts explains a net amount that is made of both a saving and a cost. It is empty otherwise.
func (t Total) Parts() string {
	if t.Cost == 0 || t.Saving == 0 {
		return ""
	}
	return fmt.Sprintf("Dropping seats saves %s, and the additional seats cost %s.",
		recommend.Money(t.Saving, t.Currency), recommend.Money(t.Cost, t.Currency))
}
