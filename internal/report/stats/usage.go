package stats

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
)

// MaxPoints bounds how many points a report of usage has.
const MaxPoints = 1_000_000

// The ways to break usage down.
const (
	ByPool        = "pool"
	ByProduct     = "product"
	ByPoolProduct = "pool-product"
	BySite        = "site"
	Total         = "total"
)

// Month stands for a calendar month as the length of a step.
const Month = 31 * core.Day

// StepAround returns the start and the end of the hour, day or Month that contains a time. Days and months are those of
// the time's zone. Hours are those of UTC, like the statistics.
func StepAround(at time.Time, step time.Duration) (start, end time.Time) {
	year, month, _ := at.Date()
	switch step {
	case Month:
		return humanize.StartOfDay(year, month, 1, at.Location()), humanize.StartOfDay(year, month+1, 1, at.Location())
	case core.Day:
		return humanize.AddDays(at, 0), humanize.AddDays(at, 1)
	}
	return at.Truncate(step), at.Truncate(step).Add(step)
}

// Point is the usage of a pool, product or site in one hour, day or month.
type Point struct {
	Pool    string    `json:"pool,omitempty"`
	Product string    `json:"product,omitempty"`
	Site    string    `json:"site,omitempty"`
	From    time.Time `json:"from"`
	// Units is the product whose units the numbers are, if they aren't seats. Only ByProduct has it.
	Units string `json:"units,omitempty"`
	// Peak is the most seats in use at once, including offers and lingering seats. Average is weighted by time.
	Peak    uint64  `json:"peak"`
	Average float64 `json:"average"`
	// Size is the pool's size or the product's cap at the end. Sites have none.
	Size    uint64 `json:"size,omitempty"`
	Denials uint64 `json:"denials"`
	// SizeNow is set on the last day of a forecast, if the size has changed since.
	SizeNow uint64 `json:"size_now,omitempty"`
	// FullDays counts the days on which all seats were in use at some moment of the point's time.
	FullDays int `json:"full_days,omitempty"`
}

// Usage turns Hours into a series of points for each pool, product or site.
type Usage struct {
	// Step is an hour, a day or a Month.
	Step time.Duration
	// SinglePoint asks for one point over the whole period for each pool, product or site.
	SinglePoint bool
	// Zone has the days and months, and nil means UTC. An hour belongs to the day on which it begins, or to that of
	// From, the start of the report, if that is later.
	Zone *time.Location
	From time.Time
	// Until is where the report will end, if that is known. It lets CheckSize detect an oversized report early.
	Until time.Time

	series map[seriesKey]*pointSeries
	// pointCount counts the points so far. expectedCount estimates how many there will be at Until.
	pointCount, expectedCount int
}

type seriesKey struct{ pool, product, site string }

// pointSeries has the points of one pool, product or site. Its last point is still being summed up.
type pointSeries struct {
	seriesKey
	points []Point
	// existsSince is where the current unbroken history starts. deleted is true if the pool or product didn't exist at
	// lastHourEnd.
	existsSince, lastHourEnd time.Time
	deleted                  bool
	// The rest is about the last point. coveredTime is the time for which it has statistics, and staleTime the part of
	// that without current data from a monitored server.
	pointStart, pointEnd, fullDayEnd time.Time
	seatMs                           uint64
	coveredTime, staleTime           time.Duration
}

// Add adds an hour to its series, and starts a new point if necessary. The hours of a series must come in order.
func (u *Usage) Add(hour *Hour) {
	series := u.findOrAddSeries(hour)
	if series.deleted && hour.From.After(series.lastHourEnd) {
		series.existsSince = hour.From // it was deleted, and later created again
	}
	if len(series.points) == 0 || (!u.SinglePoint && !hour.From.Before(series.pointEnd)) {
		u.pointCount++
		if u.pointCount > MaxPoints {
			return // CheckSize reports this
		}
		u.finishPoint(series, series.pointEnd)
		from, to := u.stepOf(hour, u.Step)
		point := Point{Pool: series.pool, Product: series.product, Site: series.site, From: from}
		series.points = append(series.points, point)
		series.pointStart = hour.From
		series.pointEnd = to
		series.seatMs = 0
		series.coveredTime = 0
		series.staleTime = 0
	}
	point := &series.points[len(series.points)-1]
	point.Peak = max(point.Peak, hour.Peak)
	point.Denials += hour.Denials
	if hour.Level&(PerSite|PerSiteProduct) == 0 {
		point.Size = hour.Size
	}
	if hour.WasFull() && (point.FullDays == 0 || !hour.From.Before(series.fullDayEnd)) {
		point.FullDays++
		_, series.fullDayEnd = u.stepOf(hour, core.Day)
	}
	series.coveredTime += hour.To.Sub(core.Later(hour.From, series.lastHourEnd)) // the two hours may overlap
	series.seatMs += hour.SeatMs
	series.lastHourEnd = hour.To
	series.deleted = hour.Deleted
	series.staleTime += hour.StaleTime()
}

// stepOf returns the start of the step that an hour belongs to, and the end of the step's last hour.
func (u *Usage) stepOf(hour *Hour, step time.Duration) (start, end time.Time) {
	start, end = StepAround(core.Later(hour.From, u.From).In(cmp.Or(u.Zone, time.UTC)), step)
	return start.UTC(), core.CeilHour(end).UTC()
}

func (u *Usage) findOrAddSeries(hour *Hour) *pointSeries {
	key := seriesKey{pool: hour.Pool, product: hour.Product}
	if hour.Level&(PerSite|PerSiteProduct) != 0 {
		key = seriesKey{site: hour.Site}
	}
	series := core.Entry(&u.series, key)
	if series.existsSince.IsZero() {
		series.seriesKey = key
		series.existsSince = hour.From
		if !u.SinglePoint && u.Until.After(hour.From) {
			u.expectedCount += int(u.Until.Sub(hour.From) / u.Step)
		}
	}
	return series
}

// SpansGaps reports whether a point is long enough to be shown although some of its time is missing.
func (u *Usage) SpansGaps() bool { return u.SinglePoint || u.Step == Month }

// finishPoint computes the last point's average over the time for which there was current data.
func (u *Usage) finishPoint(series *pointSeries, end time.Time) {
	if len(series.points) == 0 {
		return
	}
	length := series.coveredTime
	if !u.SpansGaps() {
		length = end.Sub(series.pointStart)
	}
	length -= series.staleTime
	switch {
	case series.staleTime > 0 && length.Milliseconds() <= 0:
		// The pool was stale throughout. The point would suggest that nobody worked, so drop it. A forecast
		// needs an unbroken history, which now begins after this point.
		series.points = series.points[:len(series.points)-1]
		series.existsSince = series.pointEnd
	case length.Milliseconds() > 0:
		series.points[len(series.points)-1].Average = float64(series.seatMs) / float64(length.Milliseconds())
	}
}

// CheckSize returns an error if the report has, or will have, more than MaxPoints.
func (u *Usage) CheckSize() error {
	if n := max(u.pointCount, u.expectedCount); n > MaxPoints {
		return core.Faultf(core.TooLong, "the report is too long: it would have at least %d rows; %d is the limit",
			n, MaxPoints)
	}
	return nil
}

// Points returns the points by pool, product, site and time. The last ones end at until.
func (u *Usage) Points(until time.Time) ([]Point, error) {
	if err := u.CheckSize(); err != nil {
		return nil, err
	}
	all := make([]Point, 0, u.pointCount)
	sorted := slices.SortedFunc(maps.Values(u.series), func(a, b *pointSeries) int {
		return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.product, b.product), cmp.Compare(a.site, b.site))
	})
	for _, series := range sorted {
		u.finishPoint(series, core.TimeFromMs(min(series.pointEnd.UnixMilli(), until.UnixMilli())))
		all = append(all, series.points...)
		series.points = nil
	}
	return all, nil
}

// WholeDays returns the points for a forecast: only days that were recorded from start to end, of pools and products
// that still exist. Step must be a day.
func (u *Usage) WholeDays(until time.Time) ([]Point, error) {
	points, err := u.Points(until)
	if err != nil {
		return nil, err
	}
	isUnfinished := func(point Point) bool { return point.From.Add(u.Step).After(until) }
	// The unfinished last day will be dropped. If the size changed on that day, keep it in the previous day's SizeNow.
	for i, point := range points {
		if i == 0 || !isUnfinished(point) {
			continue
		}
		previous := &points[i-1]
		if previous.Pool == point.Pool && previous.Product == point.Product && previous.Size != point.Size {
			previous.SizeNow = point.Size
		}
	}
	return slices.DeleteFunc(points, func(point Point) bool {
		series := u.series[seriesKey{point.Pool, point.Product, point.Site}]
		return series.deleted || point.From.Before(series.existsSince) || isUnfinished(point)
	}), nil
}

// WeekHour is the use of seats in one hour of the week, such as all Mondays from 9 to 10.
type WeekHour struct {
	// Weekday is Mon to Sun. It and Hour are in the question's time zone.
	Weekday string `json:"weekday"`
	Hour    int    `json:"hour"`
	// Hours is how many such hours the report covers.
	Hours   float64 `json:"hours"`
	Average float64 `json:"average"`
	Peak    uint64  `json:"peak"`
	Denials uint64  `json:"denials"`
}

// WeekSums adds up Hours by the 168 hours of the week, from Monday 0:00 on.
type WeekSums [core.DaysPerWeek * 24]struct {
	WeekHour
	seatMs  uint64
	covered time.Duration
}

// Add counts an hour under its weekday and time in a zone.
func (w *WeekSums) Add(hour *Hour, zone *time.Location) {
	at := hour.From.Truncate(time.Hour).In(zone)
	daysSinceMonday := (int(at.Weekday()) + core.DaysPerWeek - 1) % core.DaysPerWeek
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
		weekday := (time.Monday + time.Weekday(i/24)) % core.DaysPerWeek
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
