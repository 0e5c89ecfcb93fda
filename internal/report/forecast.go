package report

import (
	"cmp"
	"math"
	"time"

	"github.com/licet/licet/fsm/seats"
)

const (
	day  = 24 * time.Hour
	week = 7
)

const (
	// leastDays is how many whole days a trend needs: three of each day of the week.
	leastDays = 3 * week
	// recent is the number of latest days that decide whether a pool is already full.
	recent = 4 * week
	// foresight is how many times as far as its history a forecast looks ahead.
	foresight = 2
)

// Outlook is what is to be expected of a pool.
type Outlook string

// What is to be expected.
const (
	// Unknown: there are too few days to tell.
	Unknown Outlook = "unknown"
	// Full: all seats were in use within the last four weeks. Usage can't grow further, so a trend would be
	// meaningless.
	Full Outlook = "full"
	// Grows: the seats will be used up.
	Grows Outlook = "grows"
	// Enough: usage isn't growing, or grows too slowly to predict from the available days when seats will
	// run out.
	Enough Outlook = "enough"
)

// Forecast is when a pool, or a product of it, will have no seats left on its busiest day of the week.
type Forecast struct {
	Pool    string  `json:"pool"`
	Product string  `json:"product,omitempty"`
	Size    uint64  `json:"size"`
	Outlook Outlook `json:"outlook"`
	// Days is how many whole days it rests on; Peak is the highest use of the last 28, and FullDays on how many of them
	// it was full.
	Days     int    `json:"days"`
	Peak     uint64 `json:"peak"`
	FullDays int    `json:"full_days"`
	// Change is by how many percent the daily peak has grown, from the first weeks to the last.
	Change float64 `json:"change_percent,omitempty"`
	// PerWeek is by how many seats it grows in a week. Slowest and Fastest are one standard error away.
	PerWeek float64 `json:"per_week"`
	Slowest float64 `json:"slowest"`
	Fastest float64 `json:"fastest"`
	// Exhausted is when the seats are used up; Earliest and Latest if use grows as fast, or as slowly, as those say. They are
	// nil where that is further away than twice the time that it rests on.
	Exhausted *time.Time `json:"exhausted,omitempty"`
	Earliest  *time.Time `json:"earliest,omitempty"`
	Latest    *time.Time `json:"latest,omitempty"`
}

// Horizon is how far the forecast looks ahead.
func (f Forecast) Horizon() time.Duration { return time.Duration(foresight*f.Days) * day }

// Forecasts looks ahead from the use of whole days, as Usage gives it, each pool or product in one piece.
func Forecasts(days []Point) []Forecast {
	list := []Forecast{}
	for len(days) > 0 {
		n := 1
		for n < len(days) && days[n].Pool == days[0].Pool && days[n].Product == days[0].Product {
			n++
		}
		list = append(list, forecast(days[:n]))
		days = days[n:]
	}
	return list
}

func forecast(days []Point) Forecast {
	last := days[len(days)-1]
	f := Forecast{Pool: last.Pool, Product: last.Product, Size: cmp.Or(last.SizeNow, last.Size), Outlook: Unknown, Days: len(days)}
	for _, p := range days[max(0, len(days)-recent):] {
		f.Peak = max(f.Peak, p.Peak)
		f.FullDays += p.FullDays
		// A pool that has grown since is not full any more.
		if seats.Full(p.Peak, f.Size) || p.FullDays > 0 && p.Size >= f.Size {
			f.Outlook = Full
		}
	}
	if f.Outlook == Full || f.Days < leastDays || f.Size == 0 {
		return f
	}
	t := trendOf(days)
	f.Outlook = Enough
	f.Change = t.percent()
	f.PerWeek = t.perWeek
	f.Slowest = t.perWeek - t.noise
	f.Fastest = t.perWeek + t.noise
	if t.isClear() {
		f.Exhausted = f.reach(days, t, f.PerWeek)
		f.Earliest = f.reach(days, t, f.Fastest)
		f.Latest = f.reach(days, t, f.Slowest)
	}
	if f.Exhausted != nil {
		f.Outlook = Grows
	}
	return f
}

// reach returns the day on which the weekly peak reaches the size, or nil if that is too far away.
func (f Forecast) reach(days []Point, t trend, perWeek float64) *time.Time {
	if perWeek <= 0 {
		return nil
	}
	today := typical(weeklyPeaks(days, perWeek)[:t.weeks])
	ahead := math.Ceil(max(0, week*(float64(f.Size)-today)/perWeek))
	if ahead > float64(foresight*len(days)) {
		return nil
	}
	return new(days[len(days)-1].From.Add(time.Duration(ahead) * day))
}
