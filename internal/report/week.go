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
	// "Local" would mean the node's zone to a node, and the asker's to the asker.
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
	r.Week = weekOf(sums, zone)
	if minute := r.Until.Truncate(time.Hour).In(zone).Minute(); minute != 0 {
		r.note("licet counts in whole UTC hours, so in %s each hour begins %d minutes later than shown", zone, minute)
	}
	if len(sums) == 0 && r.q.Product != "" {
		r.note("there was no product %s in this period", r.q.Product)
	}
	return nil
}

// weekOf sorts hours into the 168 of a week, from Monday 0:00 on.
func weekOf(sums []*Hour, zone *time.Location) []WeekHour {
	const hours = week * 24
	var seatMs [hours]uint64
	var covered [hours]time.Duration
	list := make([]WeekHour, hours)
	for _, x := range sums {
		at := x.From.Truncate(time.Hour).In(zone)
		i := (int(at.Weekday())+week-1)%week*24 + at.Hour()
		seatMs[i], covered[i] = seatMs[i]+x.SeatMs, covered[i]+x.known()
		list[i].Peak, list[i].Denials = max(list[i].Peak, x.Peak), list[i].Denials+x.Denials
	}
	for i := range list {
		x := &list[i]
		x.Weekday, x.Hour, x.Hours = time.Weekday((i/24 + 1) % week).String()[:3], i%24, covered[i].Hours()
		if ms := covered[i].Milliseconds(); ms > 0 {
			x.Average = float64(seatMs[i]) / float64(ms)
		}
	}
	return list
}
