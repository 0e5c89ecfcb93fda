package stats

import (
	"time"

	"github.com/licet/licet/internal/report/internal/calc"
)

// WeekHour is the use of seats in one hour of the week, such as all Mondays from 9 to 10.
type WeekHour struct {
	// Weekday is Mon to Sun. It and Hour are in the question's time zone.
	Weekday string `json:"weekday"`
	Hour    int    `json:"hour"`
	// Hours is how many such hours the report covers.
	Hours   float64 `json:"hours"`
	Average float64 `json:"average"`
	// Peak is the most seats in use at once. For several products, or for a user who may see only some pools, it is a
	// sum of peaks and can be too high.
	Peak    uint64 `json:"peak"`
	Denials uint64 `json:"denials"`
}

// WeekSums adds up Hours by the 168 hours of the week, from Monday 0:00 on.
type WeekSums [calc.DaysPerWeek * 24]struct {
	WeekHour
	seatMs  uint64
	covered time.Duration
}

// Add counts an hour under its weekday and time in a zone.
func (w *WeekSums) Add(hour *Hour, zone *time.Location) {
	at := hour.From.Truncate(time.Hour).In(zone)
	daysSinceMonday := (int(at.Weekday()) + calc.DaysPerWeek - 1) % calc.DaysPerWeek
	sum := &w[daysSinceMonday*24+at.Hour()]
	sum.seatMs += hour.SeatMs
	sum.covered += hour.CoveredTime()
	sum.Peak = max(sum.Peak, hour.Peak)
	sum.Denials += hour.Denials
}

// List returns all hours of the week in order.
func (w *WeekSums) List() []WeekHour {
	list := make([]WeekHour, len(w))
	for i := range w {
		hour := w[i].WeekHour
		daysSinceMonday := i / 24
		weekday := (time.Monday + time.Weekday(daysSinceMonday)) % calc.DaysPerWeek
		hour.Weekday = weekday.String()[:len("Mon")]
		hour.Hour = i % 24
		hour.Hours = w[i].covered.Hours()
		if ms := w[i].covered.Milliseconds(); ms > 0 {
			hour.Average = float64(w[i].seatMs) / float64(ms)
		}
		list[i] = hour
	}
	return list
}
