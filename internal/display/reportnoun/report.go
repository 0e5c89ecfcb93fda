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
	return slices.Concat(subjectColumns(split, samePoint), noun.Table[point]{
		{Name: by, Value: func(x point) any {
			switch by {
			case "day":
				return noun.Date(x.From)
			case "month":
				return codeWithText(x.From.Format("2006-01"), x.From.Format("Jan 2006"))
			}
			return noun.Hour(x.From)
		}},
		{Name: "peak", Title: "Peak", Value: func(x point) any { return x.Peak }},
		{Name: "average", Title: "Average", Value: func(x point) any { return x.Average }},
		{Name: "size", Value: func(x point) any { return noun.UnlessZero(x.Size) }},
		{Title: "Seats", Value: func(x point) any { return x.Size }},
		{Name: "denials", Title: "Denials", Value: func(x point) any { return x.Denials }},
		{Name: "counted in", In: ifUsed, Value: func(x point) any { return showIf(x.Units != "", "units") }},
	})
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
	pool := noun.Column[T]{Name: "pool", Value: func(x T) any { return cmp.Or(pointOf(x).Pool, "all") }}
	switch split {
	case stats.BySite:
		return noun.Table[T]{{Name: "site", Value: func(x T) any { return pointOf(x).Site }}}
	case stats.Total:
		return noun.Table[T]{{Name: "product", Value: func(x T) any {
			return cmp.Or(pointOf(x).Product, "all")
		}}}
	case stats.ByProduct, stats.ByPoolProduct:
		return noun.Table[T]{pool, {Name: "product", Value: func(x T) any { return pointOf(x).Product }}}
	}
	return noun.Table[T]{pool}
}

// Denials returns the columns of the denials report. by says how its rows are grouped, such as by "reason".
func Denials(by string) noun.Table[denial] {
	groupName := by
	if by == "reason" {
		groupName = "" // hides the column, because the next one already has the reason
	}
	return noun.Table[denial]{
		{Name: groupName, Value: func(x denial) any { return denialGroup(by, x.Group) }},
		{Name: "reason", Title: "Reason", Value: func(x denial) any { return noun.Words(x.Reason) }},
		{Name: "denials", Plain: "requests", Title: "Denials", Value: func(x denial) any { return x.Attempts }},
		{Name: "true denials", Plain: "true", Title: "True denials", Value: func(x denial) any {
			return x.TrueDenials
		}},
		{Name: "served later", Plain: "later", Title: "Served within 10 minutes", Value: func(x denial) any {
			return x.ServedLater
		}},
		{Name: "undecided", Plain: "open", IfNarrow: drop, Title: "Undecided", Value: func(x denial) any {
			return x.Undecided
		}},
		{Name: "users", Title: "Users", Value: func(x denial) any { return x.Users }},
		{Name: "seat shortage", Plain: "scarce", Title: "Seat shortage", Value: func(x denial) any {
			return x.IsShortage
		}},
		{Name: "jobs", In: ifUsed, Title: "Jobs", Value: func(x denial) any {
			return noun.UnlessZero(x.Jobs)
		}},
		{Name: "setting", In: ifUsed, Title: "Setting to change", Value: func(x denial) any {
			return showIf(x.Setting != "", codeWithText(x.Setting, humanize.CodeToWords(x.Setting)))
		}},
	}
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
var Selections = noun.Table[selection]{
	{Name: "pool", Title: "Pool", Value: func(x selection) any { return x.Pool }},
	{Name: "selection", IfNarrow: keep, Title: "Selection", Value: func(x selection) any {
		return noun.DescribeSelection(x.Seat, x.Where)
	}},
	{Name: "requests", Title: "Requests", Value: func(x selection) any { return x.Requests }},
	{Name: "waited", IfNarrow: drop, Title: "Waited", Value: func(x selection) any { return x.Waited }},
	{Name: "mean wait", Title: "Mean wait", Value: func(x selection) any { return roundedWait(x.MeanWaitSeconds) }},
	{Name: "longest", Title: "Longest wait", Value: func(x selection) any { return roundedWait(x.LongestWaitSeconds) }},
	{Name: "gave up", IfNarrow: drop, Title: "Gave up", Value: func(x selection) any { return x.GaveUp }},
	{Name: "denied", Title: "Denied", Value: func(x selection) any { return x.Denied }},
	{Name: "resources", Title: "Resources", Value: func(x selection) any { return x.Resources }},
	{Name: "busy", Title: "Busy", Value: func(x selection) any {
		return codeWithText(fmt.Sprintf("%.3f", x.Busy), fmt.Sprintf("%.0f %%", 100*x.Busy))
	}},
}

// Holders returns the columns of the holders report, given the time at which it was made.
func Holders(at time.Time) noun.Table[holder] {
	return noun.Table[holder]{
		{Title: "User", Value: func(x holder) any { return x.User }},
		{Title: "Host", Value: func(x holder) any { return x.Client }},
		{Name: "lease", Value: func(x holder) any { return x.Lease }},
		{Name: "pool", Title: "Pool", Value: func(x holder) any { return x.Pool }},
		{Name: "product", IfNarrow: drop, Title: "Product", Value: func(x holder) any { return x.Product }},
		{Name: "user", IfNarrow: keep, Value: func(x holder) any { return x.User }},
		{Name: "host", Plain: "client", IfNarrow: drop, Value: func(x holder) any { return x.Client }},
		{Name: "seats", IfNarrow: drop, Value: func(x holder) any { return x.Seats }},
		{Name: "since", IfNarrow: drop, Value: func(x holder) any { return x.Since }},
		{Name: "held for", Plain: "held", Value: func(x holder) any {
			return codeWithText(shortDuration(at.Sub(x.Since)), noun.Reader{}.Format(at.Sub(x.Since)))
		}},
		{Title: "Hours held", Value: func(x holder) any { return max(0, at.Sub(x.Since).Hours()) }},
		{Name: "last renewed", Plain: "last sign", IfNarrow: drop, Value: func(x holder) any {
			return x.LastRenewal
		}},
		{Name: "why idle", Plain: "idle", Title: "Why it seems idle", Value: idleReasonCell},
	}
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
	return slices.Concat(subjectColumns(split, subject), noun.Table[forecast]{
		{Title: "Pool", Value: func(x forecast) any { return x.Pool }},
		{Name: "forecast", Plain: "outlook", Title: "Forecast", Value: outlookCell},
		{Name: "size", Title: "Seats", Value: func(x forecast) any { return noun.UnlessZero(x.Size) }},
		{Name: "recent peak", Plain: "peak", Title: "Recent peak", Value: func(x forecast) any { return x.Peak }},
		{Name: "days at capacity", Plain: "full days", Title: "Recent days at capacity", Value: func(x forecast) any {
			return x.FullDays
		}},
		{Name: "days of data", Plain: "days", IfNarrow: drop, Value: func(x forecast) any { return x.Days }},
		{Name: "weekly growth", Plain: "a week", IfNarrow: drop, Title: "Weekly growth", Value: weeklyGrowthCell},
		{Name: "runs out on", Plain: "exhausted", Title: "Runs out on", Value: func(x forecast) any {
			return date(x.RunsOutAt)
		}},
		{Name: "earliest", IfNarrow: drop, Title: "At the earliest", Value: func(x forecast) any {
			return date(x.EarliestRunOut)
		}},
		{Name: "latest", IfNarrow: drop, Title: "At the latest", Value: func(x forecast) any {
			return date(x.LatestRunOut)
		}},
		{Name: "growth so far", Plain: noun.Hidden, Title: "Growth so far", Value: func(x forecast) any {
			return showIf(x.GrowthPercent != 0, fmt.Sprintf("%+.0f %%", x.GrowthPercent))
		}},
	})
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
var Scenarios = noun.Table[scenario]{
	{Name: "change", Plain: "more", Value: func(x scenario) any { return fmt.Sprintf("%+d", x.SeatChange) }},
	{Name: "size", Title: "Seats", Value: func(x scenario) any { return x.Size }},
	{Title: "Change", Value: func(x scenario) any { return x.SeatChange }},
	{Name: "requests", Plain: "needs", IfNarrow: drop, Title: "Requests", Value: func(x scenario) any {
		return x.RequestCount
	}},
	{Name: "unserved", Plain: "unmet", Title: "Unserved", Value: func(x scenario) any { return x.Unserved }},
	{Name: "denials", Title: "Denials", Value: func(x scenario) any { return x.Denials }},
	{Name: "denials avoided", Plain: "vanished", IfNarrow: drop, Value: func(x scenario) any {
		return x.DenialsAvoided
	}},
	{Name: "served from queue", Plain: "waited", Title: "Served from the queue", Value: func(x scenario) any {
		return x.ServedFromQueue
	}},
	{Name: "average wait", Value: func(x scenario) any {
		return time.Duration(x.AverageWaitSeconds * float64(time.Second)).Round(time.Second)
	}},
	{Title: "Average wait in minutes", Value: func(x scenario) any { return x.AverageWaitSeconds / 60 }},
	{Name: "hours waited", Plain: "hours lost", Title: "Hours that users wait", Value: func(x scenario) any {
		return x.PeopleWaitSeconds / 3600
	}},
	{
		Name: "blocked by rules", Plain: "held", In: ifUsed, Title: "Blocked by rules",
		Value: func(x scenario) any {
			return noun.UnlessZero(x.BlockedByRules)
		},
	},
	{Name: "jobs", In: ifUsed, Title: "Jobs", Value: func(x scenario) any {
		return noun.UnlessZero(x.Jobs)
	}},
	{
		Name: "job wait (min)", Plain: "job minutes", In: ifUsed, Title: "Average job wait in minutes",
		Value: func(x scenario) any {
			return showIf(x.Jobs > 0, x.JobWaitSeconds/60)
		},
	},
	{
		Name: "jobs not run", Plain: "jobs lost", In: ifUsed, Title: "Jobs that never run",
		Value: func(x scenario) any {
			return noun.UnlessZero(x.JobsLost)
		},
	},
}

const (
	ifUsed = noun.IfUsed
	keep   = noun.Keep
	drop   = noun.Drop
)

// codeWithText returns a value that scripts see as a code, and people as a text.
func codeWithText(code, text string) noun.Code { return noun.Code{Code: code, Words: text} }

var showIf = noun.ShowIf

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
