package report

import (
	"cmp"
	"fmt"
	"time"
	_ "time/tzdata" // a container has no time zones of its own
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

// Zone finds a time zone by its IANA name.
func Zone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	// "Local" would mean different zones to the node and to the client.
	if err != nil || name == "" || name == "Local" {
		return nil, fmt.Errorf("%.40q is not a time zone such as Europe/Paris or UTC", name)
	}
	return zone, nil
}

// answerWeek makes the report "week", which shows the usage in each hour of a typical week.
func (r *reportRun) answerWeek() error {
	sums, err := r.sumHours()
	if err != nil {
		return err
	}
	zone := cmp.Or(r.question.Zone, time.UTC)
	var hours weekSums
	for _, hour := range sums {
		hours.add(hour, zone)
	}
	r.Week = hours.list()
	if minute := r.Until.Truncate(time.Hour).In(zone).Minute(); minute != 0 {
		r.notef("licet counts in whole UTC hours, so in %s each hour begins %d minutes later than shown", zone, minute)
	}
	if len(sums) == 0 && r.question.Product != "" {
		r.notef("there was no product %s in this period", r.question.Product)
	}
	return nil
}

// weekSums adds up Hours by the 168 hours of the week, from Monday 0:00 on.
type weekSums [daysPerWeek * 24]struct {
	WeekHour
	seatMs  uint64
	covered time.Duration
}

// add counts an hour under its weekday and time in a zone.
func (w *weekSums) add(hour *Hour, zone *time.Location) {
	at := hour.From.Truncate(time.Hour).In(zone)
	daysSinceMonday := (int(at.Weekday()) + daysPerWeek - 1) % daysPerWeek
	sum := &w[daysSinceMonday*24+at.Hour()]
	sum.seatMs += hour.SeatMs
	sum.covered += hour.coveredTime()
	sum.Peak = max(sum.Peak, hour.Peak)
	sum.Denials += hour.Denials
}

// list returns all hours of the week in order.
func (w *weekSums) list() []WeekHour {
	list := make([]WeekHour, len(w))
	for i := range w {
		hour := w[i].WeekHour
		hour.Weekday = time.Weekday((i/24 + 1) % daysPerWeek).String()[:3]
		hour.Hour = i % 24
		hour.Hours = w[i].covered.Hours()
		if ms := w[i].covered.Milliseconds(); ms > 0 {
			hour.Average = float64(w[i].seatMs) / float64(ms)
		}
		list[i] = hour
	}
	return list
}
