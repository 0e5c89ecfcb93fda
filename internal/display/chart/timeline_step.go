package chart

import (
	"time"

	"github.com/licet/licet/internal/report/stats"
)

// This file divides time into the columns of a usage chart: hours, days, weeks or months.

// Step is the time that a column stands for, in the reader's calendar.
type Step string

// The steps.
const (
	Hourly  Step = "hour"
	Daily   Step = "day"
	Weekly  Step = "week"
	Monthly Step = "month"
)

// stepFor returns the finest step whose columns are still distinguishable on a phone.
func stepFor(length time.Duration) Step {
	const maxColumns = 70
	switch days := length.Hours() / 24; {
	case days <= 3:
		return Hourly
	case days <= maxColumns:
		return Daily
	case days <= maxColumns*7:
		return Weekly
	}
	return Monthly
}

// start returns when the step around a moment begins.
func (s Step) start(t time.Time) time.Time {
	year, month, day := t.Date()
	switch s {
	case Hourly:
		// The statistics are for whole hours of UTC, even in a zone whose offset has half an hour.
		return t.Truncate(time.Hour)
	case Weekly:
		daysSinceMonday := (int(t.Weekday()) + 6) % 7
		day -= daysSinceMonday
	case Monthly:
		day = 1
	}
	// Where summer time begins at midnight, 0:00 doesn't exist, and time.Date may return 23:00 of the day before.
	at := time.Date(year, month, day, 0, 0, 0, 0, t.Location())
	if isEveningBefore := at.Hour() > 12; isEveningBefore {
		at = at.Add(time.Hour)
	}
	return at
}

// next returns the start of the following step. It jumps well into that step and rounds down, because days and months
// differ in length.
func (s Step) next(start time.Time) time.Time {
	hours := map[Step]int{Hourly: 1, Daily: 36, Weekly: 8 * 24, Monthly: 32 * 24}[s]
	return s.start(start.Add(time.Duration(hours) * time.Hour))
}

func (s Step) title(start time.Time) string {
	layouts := map[Step]string{
		Hourly:  "Mon 2 Jan, 15:04",
		Daily:   "Mon 2 Jan 2006",
		Weekly:  "Week of 2 Jan 2006",
		Monthly: "January 2006",
	}
	return start.Format(layouts[s])
}

// Sum adds hourly points up to steps in a time zone. A step's Size, which is the capacity, is that of its last hour.
func (s Step) Sum(hours []stats.Point, zone *time.Location) (sums []stats.Point) {
	hoursInStep := 0.0
	for _, point := range hours {
		stepStart := s.start(point.From.In(zone))
		beginsStep := len(sums) == 0 || !stepStart.Equal(sums[len(sums)-1].From)
		if beginsStep {
			sums = append(sums, stats.Point{From: stepStart})
			hoursInStep = 0
		}
		last := &sums[len(sums)-1]
		hoursInStep++
		last.Peak = max(last.Peak, point.Peak)
		last.Size = point.Size
		last.Denials += point.Denials
		last.Average += (point.Average - last.Average) / hoursInStep // the running mean of the step's hours
	}
	return sums
}
