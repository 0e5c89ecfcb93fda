package serverlog

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// This file reads the times in an RLM report log. A line may omit the year or the whole date, which then follows from
// the previous line.

// advanceClock sets p.lastLineTime to the first time of day among the fields, and reports whether it is valid. The
// field before the time may have a date, with or without a year.
func (p *reportParser) advanceClock(fields []string) bool {
	isTime := func(field string) bool { return strings.Contains(field, ":") && field[0] != '"' }
	i := slices.IndexFunc(fields, isTime)
	if i < 1 {
		return false // there is no time, or no field before it
	}
	withoutFraction, _, _ := strings.Cut(fields[i], ".")
	clock, count := parseNumbers(withoutFraction, ':') // hours, minutes and optional seconds
	if count < 2 || clock[0] > 23 {
		return false
	}
	var parsed line
	dated := parsed.readDate(fields[i-1])
	// readDate sets isRLM if the field has RLM's form, month/day[/year], even if the date is impossible. Reject such a
	// date, and a date in any other form.
	validRLMDate := dated && parsed.isRLM
	noDate := !dated && !parsed.isRLM
	if !validRLMDate && !noDate {
		return false
	}
	yearUnknown := p.lastLineTime.IsZero() && parsed.date.year == 0
	if yearUnknown {
		return false
	}
	p.lastLineTime = p.completeTime(parsed.date, dated, clock)
	return true
}

// completeTime returns a line's time, and takes the missing parts of its date from p.lastLineTime. dated is false if
// the line has no date. clock has the hours, minutes and seconds.
func (p *reportParser) completeTime(given date, dated bool, clock [3]int) time.Time {
	year, month, today := p.lastLineTime.Date()
	year = cmp.Or(given.year, year)
	month = cmp.Or(time.Month(given.month), month)
	dayOfMonth := cmp.Or(given.day, today)
	at := time.Date(year, month, dayOfMonth, clock[0], clock[1], clock[2], 0, time.UTC)
	switch secondsBack := p.lastLineTime.Unix() - at.Unix(); {
	case !dated && secondsBack > maxStepBack:
		at = at.AddDate(0, 0, 1) // midnight has passed
	case given.year == 0:
		// If the date seems to jump back by more than half a year, as from 12/31 to 01/01, it is in the next year. If
		// it jumps forward by that much, it is in the previous year. A smaller jump adds 0 years.
		const halfYear = yearDays * day / 2
		years := int(secondsBack / halfYear)
		at = at.AddDate(years, 0, 0)
	}
	return at
}
