package reportnoun

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/noun"
	"github.com/licet/licet/internal/report"
)

type (
	point    = report.Point
	denial   = *report.DenialCount
	holder   = report.Holder
	forecast = report.Forecast
	scenario = report.Scenario
)

// Usage has the columns of the report of that name. The console adds whose use it is, or when.
func Usage(split report.Split, by string) noun.Table[point] {
	return slices.Concat(whose(split, func(x point) point { return x }), table([]column[point]{
		{by, inList, "", func(x point) any { return either[any](by == "day", noun.Day(x.From), x.From) }},
		{"peak", inList, "Most in use", func(x point) any { return x.Peak }},
		{"average", inList, "Average", func(x point) any { return x.Average }},
		{"size", inList, "", func(x point) any { return only(x.Size != 0, x.Size) }},
		{"", inConsole, "Seats", func(x point) any { return x.Size }},
		{"denials", inList, "Refusals", func(x point) any { return x.Denials }},
	}))
}

// Whose says which pool, product or site a point is of.
func Whose(split report.Split, x report.Point) string {
	_, rows := whose(split, func(x point) point { return x }).List([]point{x})
	return noun.Text(rows[0])
}

func whose[T any](split report.Split, of func(T) point) noun.Table[T] {
	pool := column[T]{"pool", inList, "", func(x T) any { return of(x).Pool }}
	switch split {
	case report.BySite:
		return table([]column[T]{{"site", inList, "", func(x T) any { return of(x).Site }}})
	case report.Total:
		return table([]column[T]{{"product", inList, "", func(x T) any { return cmp.Or(of(x).Product, "all") }}})
	case report.ByProduct:
		return table([]column[T]{pool, {"product", inList, "", func(x T) any { return of(x).Product }}})
	}
	return table([]column[T]{pool})
}

// Denials has the columns of the report of that name.
func Denials(by string) noun.Table[denial] {
	return table([]column[denial]{
		{by, either(by == "reason", inConsole, inList), "", func(x denial) any { return x.Of }},
		{"reason", inList, "Reason", func(x denial) any { return code(string(x.Reason), noun.Spoken(x.Reason)) }},
		{"requests", inList, "Requests", func(x denial) any { return x.Requests }},
		{"true", inList, "Missed", func(x denial) any { return x.True }},
		{"later", inList, "Got one within 10 minutes", func(x denial) any { return x.Later }},
		{"open", inList, "Too early to say", func(x denial) any { return x.Open }},
		{"users", inList, "People", func(x denial) any { return x.Users }},
		{"scarce", inList, "For want of seats", func(x denial) any { return x.Scarce }},
		{"jobs", inList | ifUsed, "Jobs", func(x denial) any { return only(x.Jobs > 0, x.Jobs) }},
		{"setting", inList | ifUsed, "Setting to change", func(x denial) any { return only(x.Setting != "", code(x.Setting, noun.Spoken(x.Setting))) }},
	})
}

// Holders has the columns of the report of that name, which was made at a time.
func Holders(at time.Time) noun.Table[holder] {
	return table([]column[holder]{
		{"", inConsole, "Person", func(x holder) any { return x.User }},
		{"", inConsole, "Machine", func(x holder) any { return x.Client }},
		{"lease", inList, "", func(x holder) any { return x.Lease }},
		{"pool", inList, "Pool", func(x holder) any { return x.Pool }},
		{"product", inList, "Product", func(x holder) any { return x.Product }},
		{"user", inList, "", func(x holder) any { return x.User }},
		{"client", inList, "", func(x holder) any { return x.Client }},
		{"seats", inList, "", func(x holder) any { return x.Seats }},
		{"since", inList, "", func(x holder) any { return x.Since }},
		{"held", inList, "", func(x holder) any { return held(at.Sub(x.Since)) }},
		{"", inConsole, "Hours held", func(x holder) any { return max(0, at.Sub(x.Since).Hours()) }},
		{"last sign", inList, "", func(x holder) any { return x.Sign }},
		{"idle", inList, "Why it seems idle", func(x holder) any {
			return code(noun.Joined(": ", string(x.Idle), x.Elsewhere), map[report.Idleness]string{
				report.Unbroken: "held for 12 hours without a break", report.Elsewhere: "has since taken a seat on " + x.Elsewhere, report.Lingers: "given back, and still kept",
				report.Unused: "its program says that nobody uses it",
			}[x.Idle])
		}},
	})
}

// held is short enough for a wide table.
func held(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%dd %dh", d/(24*time.Hour), d%(24*time.Hour)/time.Hour)
	case d >= time.Hour:
		return fmt.Sprintf("%dh %dm", d/time.Hour, d%time.Hour/time.Minute)
	}
	return fmt.Sprintf("%dm", d/time.Minute)
}

// Forecasts has the columns of the report forecast. Its dates are those of UTC for every reader.
func Forecasts(split report.Split) noun.Table[forecast] {
	date := func(t *time.Time) any {
		if t == nil {
			return ""
		}
		return noun.Text(noun.Day(*t))
	}
	return slices.Concat(whose(split, func(x forecast) point { return point{Pool: x.Pool, Product: x.Product} }), table([]column[forecast]{
		{"", inConsole, "Pool", func(x forecast) any { return x.Pool }},
		{"outlook", inList, "Outlook", func(x forecast) any {
			return code(string(x.Outlook), map[report.Outlook]string{
				report.Unknown: "too few days to say", report.Full: "is full at times", report.Grows: "will run out", report.Enough: "has enough",
			}[x.Outlook])
		}},
		{"size", inList, "Seats", func(x forecast) any { return only(x.Size != 0, x.Size) }},
		{"peak", inList, "Most in use lately", func(x forecast) any { return x.Peak }},
		{"full days", inList, "Days full lately", func(x forecast) any { return x.FullDays }},
		{"days", inList, "", func(x forecast) any { return x.Days }},
		{"a week", inList, "Growth a week", func(x forecast) any { return only(x.Outlook != report.Unknown && x.Outlook != report.Full, x.PerWeek) }},
		{"exhausted", inList, "Runs out", func(x forecast) any { return date(x.Exhausted) }},
		{"earliest", inList, "At the earliest", func(x forecast) any { return date(x.Earliest) }},
		{"latest", inList, "At the latest", func(x forecast) any { return date(x.Latest) }},
	}))
}

// Scenarios are the columns of the report what-if.
var Scenarios = table([]column[scenario]{
	{"more", inList, "", func(x scenario) any { return fmt.Sprintf("%+d", x.More) }},
	{"size", inList, "Seats", func(x scenario) any { return x.Size }},
	{"", inConsole, "Difference", func(x scenario) any { return x.More }},
	{"needs", inList, "Needed a seat", func(x scenario) any { return x.Needs }},
	{"unmet", inList, "Missed", func(x scenario) any { return x.Unmet }},
	{"denials", inList, "Refusals", func(x scenario) any { return x.Denials }},
	{"vanished", inList, "", func(x scenario) any { return x.Vanished }},
	{"waited", inList, "Waited", func(x scenario) any { return x.Waited }},
	{"average wait", inList, "", func(x scenario) any { return time.Duration(x.Wait * float64(time.Second)).Round(time.Second) }},
	{"", inConsole, "Average wait in minutes", func(x scenario) any { return x.Wait / 60 }},
	{"hours lost", inList, "Hours that people wait", func(x scenario) any { return x.PeopleWait / 3600 }},
	{"held", inList | ifUsed, "Missed by a rule", func(x scenario) any { return only(x.Held > 0, x.Held) }},
	{"jobs", inList | ifUsed, "Jobs", func(x scenario) any { return only(x.Jobs > 0, x.Jobs) }},
	{"job minutes", inList | ifUsed, "Minutes that a job waits", func(x scenario) any { return only(x.Jobs > 0, x.JobWait/60) }},
	{"jobs lost", inList | ifUsed, "Jobs that never run", func(x scenario) any { return only(x.JobsLost > 0, x.JobsLost) }},
})
