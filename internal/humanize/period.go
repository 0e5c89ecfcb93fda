package humanize

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/lazy"
)

// Reading says how a flag reads a period. The zero value takes the period's start, and counts a duration backwards.
type Reading struct {
	// End takes the end of the period.
	End bool
	// Ahead counts a duration forwards, unless it says otherwise, as "7 days ago" does.
	Ahead bool
	// Dates is for the dates of contracts. A duration such as "30d" then means a whole day, as its date does.
	Dates bool
	// Zone is where days and months begin, whether they are written as dates or as words. nil means UTC.
	Zone *time.Location
}

// period is the time from start until just before end. Both are the same for a moment.
type period struct{ start, end time.Time }

const (
	daysPerWeek      = 7
	monthsPerQuarter = 3
	monthsPerYear    = 12
	// maxYears bounds a duration.
	maxYears = 100
)

var (
	monthLayouts = []string{"2006-1", "2006/1", "Jan 2006", "January 2006"}
	namedPeriod  = lazy.Regexp(`^(last|this|next)[- ](week|month|quarter|year)$`)
	// stepsAway says how many days, weeks or months lie between a period and the current one.
	stepsAway = map[string]int{"yesterday": -1, "today": 0, "tomorrow": 1, "last": -1, "this": 0, "next": 1}
	monthsIn  = map[string]int{"month": 1, "quarter": monthsPerQuarter, "year": monthsPerYear}

	// directedDuration has four groups: a word for forwards, one for backwards, the duration, and "ago".
	directedDuration = lazy.Regexp(`^(?:(\+|in |next[- ])|(-|last[- ]))?(\d.*?[a-z])([- ]ago)?$`)
	countAndUnit     = lazy.Regexp(`^(\d{1,6})[- ]?([a-z]+)$`)
	// durationUnits are tried in order, so that "m" means minutes, as in other durations, and "mo" months.
	durationUnits = []struct {
		name         string
		length       time.Duration
		days, months int
	}{
		{name: "second", length: time.Second},
		{name: "minute", length: time.Minute},
		{name: "hour", length: time.Hour},
		{name: "day", days: 1},
		{name: "week", days: daysPerWeek},
		{name: "month", months: 1},
		{name: "year", months: monthsPerYear},
	}
)

// Parse is [ParseTime] for the command line. It also takes a month, words such as "yesterday" and "last-month", and a
// duration such as "7d". now is in the user's zone, which only decides which month is the current one for history.
// isRelative says that the result depends on now, which is why files must use ParseTime instead.
func (r Reading) Parse(input string, now time.Time) (at time.Time, isRelative bool, err error) {
	r.Zone = cmp.Or(r.Zone, time.UTC)
	if month, ok := r.parseMonth(input); ok {
		return r.pick(month), false, nil
	}

	text := strings.ToLower(input)
	if named, ok := r.parseWords(text, now); ok {
		return r.pick(named), true, nil
	}
	if moment, ok := r.parseDuration(text, now); ok {
		return r.pick(moment), true, nil
	}

	at, err = ParseTime(input, r.End)
	if isDate := !strings.Contains(input, ":"); err == nil && isDate && at.Before(signed.Never) {
		at = StartOfDay(at.Year(), at.Month(), at.Day(), r.Zone).UTC()
	}
	if err != nil && strings.HasSuffix(err.Error(), notATime) {
		err = fmt.Errorf("%w; you can also write %s", err, r.examples())
	}
	return at, false, err
}

// ParseMonth parses a month such as 2026-12 or last-month, and returns its start in UTC. now is in the user's zone.
func ParseMonth(input string, now time.Time) (time.Time, error) {
	r := Reading{Zone: time.UTC}
	month, ok := r.parseMonth(input)
	if text := strings.ToLower(input); strings.HasSuffix(text, "month") {
		month, ok = r.parseWords(text, now)
	}
	if !ok {
		return time.Time{}, fmt.Errorf("%.40q is not a month such as 2026-12, last-month or this-month", input)
	}
	return month.start, nil
}

func (r Reading) examples() string {
	days, duration := "today, yesterday, last-week, last-month", "a duration such as 12h or 7d"
	if r.Ahead {
		days = "today, tomorrow, next-month"
	}
	if r.Dates {
		duration = "whole days such as 30d or 1y"
	}
	return "a month (2026-12), " + days + ", or " + duration
}

func (r Reading) pick(p period) time.Time {
	switch {
	case !r.End:
		return p.start.UTC()
	case p.end.After(signed.Never):
		return signed.Never
	}
	return p.end.UTC()
}

func (r Reading) parseMonth(input string) (period, bool) {
	for _, layout := range monthLayouts {
		if start, err := time.Parse(layout, input); err == nil {
			return r.months(start.Year(), start.Month(), 1), true
		}
	}
	return period{}, false
}

// days returns count days, of which the first is offset days after now.
func (r Reading) days(now time.Time, offset, count int) period {
	now = now.In(r.Zone)
	return period{AddDays(now, offset), AddDays(now, offset+count)}
}

func (r Reading) months(year int, first time.Month, count int) period {
	return period{StartOfDay(year, first, 1, r.Zone), StartOfDay(year, first+time.Month(count), 1, r.Zone)}
}

// parseWords reads a period that has a name. A week begins on Monday.
func (r Reading) parseWords(text string, now time.Time) (period, bool) {
	// A job on the first of the month must get the month that has just ended for its owner, even if UTC is hours
	// behind. But a change must not take effect later than its words say.
	year, month, _ := now.Date()
	now = now.In(r.Zone)
	if r.Ahead || r.Dates {
		year, month, _ = now.Date()
	}

	match := namedPeriod().FindStringSubmatch(text)
	switch {
	case text == "now" && r.Ahead:
		return period{now.Truncate(time.Second), now.Truncate(time.Second)}, true
	case text == "now": // history until now includes the current second
		return period{now.Truncate(time.Second), now.Truncate(time.Second).Add(time.Second)}, true
	case text == "yesterday", text == "today", text == "tomorrow":
		return r.days(now, stepsAway[text], 1), true
	case match == nil:
		return period{}, false
	case match[2] == "week":
		sinceMonday := (int(now.Weekday()) + daysPerWeek - 1) % daysPerWeek
		return r.days(now, stepsAway[match[1]]*daysPerWeek-sinceMonday, daysPerWeek), true
	}

	length := monthsIn[match[2]]
	sinceJanuary := (int(month-time.January)/length + stepsAway[match[1]]) * length
	return r.months(year, time.January+time.Month(sinceJanuary), length), true
}

// parseDuration reads a moment that is some time before or after now.
func (r Reading) parseDuration(text string, now time.Time) (period, bool) {
	match := directedDuration().FindStringSubmatch(text)
	if match == nil {
		return period{}, false
	}
	forwards, duration, backwards := match[1] != "", match[3], match[2]+match[4] != ""
	sign := -1
	if forwards || r.Ahead && !backwards {
		sign = 1
	}

	origin, length := now.UTC().Truncate(time.Second), time.Duration(0)
	if r.Dates {
		origin, length = r.days(now, 0, 1).start, day
	}
	at, ok := shift(origin, sign, duration)
	isInRange := !at.Before(origin.AddDate(-maxYears, 0, 0)) && !at.After(origin.AddDate(maxYears, 0, 0))
	isContradiction := forwards && backwards
	return period{at, at.Add(length)}, ok && isInRange && !isContradiction && (!r.Dates || IsMidnight(at))
}

// shift adds a duration such as "7d", "3 months" or "1h30m" to a time in UTC, or subtracts it if sign is -1.
func shift(from time.Time, sign int, duration string) (time.Time, bool) {
	match := countAndUnit().FindStringSubmatch(duration)
	if match == nil {
		d, err := time.ParseDuration(duration)
		return from.Add(time.Duration(sign) * d), err == nil && d%time.Second == 0
	}

	n, _ := strconv.Atoi(match[1]) // it has at most six digits
	n *= sign
	word := match[2]
	if len(word) > len("ms") { // which is no plural
		word = strings.TrimSuffix(word, "s")
	}
	for _, unit := range durationUnits {
		if strings.HasPrefix(unit.name, word) {
			return addMonths(from, n*unit.months).AddDate(0, 0, n*unit.days).Add(time.Duration(n) * unit.length), true
		}
	}
	return from, false
}

// addMonths stops at the last day of a shorter month, where AddDate would go on into the following month.
func addMonths(t time.Time, months int) time.Time {
	result := t.AddDate(0, months, 0)
	if result.Day() != t.Day() {
		return result.AddDate(0, 0, -result.Day())
	}
	return result
}
