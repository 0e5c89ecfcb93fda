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
	// Peak is the most seats in use at once. For several products, or for a reader with a scope,
	// it is a sum of peaks and can be higher.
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

func (r *reading) week() error {
	sums, err := r.hourSums()
	if err != nil {
		return err
	}
	zone := cmp.Or(r.q.Zone, time.UTC)
	var hours weekSums
	for _, h := range sums {
		hours.add(h, zone)
	}
	r.Week = hours.list()
	if minute := r.Until.Truncate(time.Hour).In(zone).Minute(); minute != 0 {
		r.note("licet counts in whole UTC hours, so in %s each hour begins %d minutes later than shown", zone, minute)
	}
	if len(sums) == 0 && r.q.Product != "" {
		r.note("there was no product %s in this period", r.q.Product)
	}
	return nil
}

// weekSums sorts hours into the 168 of a week, from Monday 0:00 on.
type weekSums [week * 24]struct {
	WeekHour
	seatMs  uint64
	covered time.Duration
}

func (w *weekSums) add(h *Hour, zone *time.Location) {
	at := h.From.Truncate(time.Hour).In(zone)
	daysSinceMonday := (int(at.Weekday()) + week - 1) % week
	x := &w[daysSinceMonday*24+at.Hour()]
	x.seatMs += h.SeatMs
	x.covered += h.known()
	x.Peak = max(x.Peak, h.Peak)
	x.Denials += h.Denials
}

func (w *weekSums) list() []WeekHour {
	list := make([]WeekHour, len(w))
	for i := range w {
		x := w[i].WeekHour
		x.Weekday = time.Weekday((i/24 + 1) % week).String()[:3]
		x.Hour = i % 24
		x.Hours = w[i].covered.Hours()
		if ms := w[i].covered.Milliseconds(); ms > 0 {
			x.Average = float64(w[i].seatMs) / float64(ms)
		}
		list[i] = x
	}
	return list
}
