package stats

import (
	"cmp"
	"math"
	"time"

	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/internal/calc"
)

const (
	// MinTrendDays is how many whole days a trend needs: three of each day of the week.
	MinTrendDays = 3 * calc.DaysPerWeek
	// recentDays is the number of latest days that decide whether a pool is already full.
	recentDays = 4 * calc.DaysPerWeek
	// HorizonFactor limits how far a forecast looks ahead, as a multiple of the length of its history.
	HorizonFactor = 2
)

// Outlook says whether a pool is expected to run out of seats.
type Outlook string

// The outlooks.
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
	// Days is the number of whole days that the forecast is based on. Peak is the highest usage in the last 28 days,
	// and FullDays counts those of them on which the pool was full.
	Days     int    `json:"days"`
	Peak     uint64 `json:"peak"`
	FullDays int    `json:"full_days"`
	// GrowthPercent is by how many percent the daily peak has grown, from the first weeks to the last.
	GrowthPercent float64 `json:"change_percent,omitempty"`
	// GrowthPerWeek is in seats of the daily peak. The slowest and the fastest growth are one standard error away.
	GrowthPerWeek float64 `json:"per_week"`
	SlowestGrowth float64 `json:"slowest"`
	FastestGrowth float64 `json:"fastest"`
	// RunsOutAt assumes GrowthPerWeek, EarliestRunOut the fastest growth, and LatestRunOut the slowest. A date beyond
	// the Horizon is nil.
	RunsOutAt      *time.Time `json:"exhausted,omitempty"`
	EarliestRunOut *time.Time `json:"earliest,omitempty"`
	LatestRunOut   *time.Time `json:"latest,omitempty"`
}

// Horizon is how far the forecast looks ahead.
func (f Forecast) Horizon() time.Duration { return time.Duration(HorizonFactor*f.Days) * calc.Day }

// Forecasts returns a forecast for each pool or product. days must be sorted as Usage.WholeDays returns them.
func Forecasts(days []Point) []Forecast {
	list := []Forecast{}
	for len(days) > 0 {
		n := 1
		for n < len(days) && days[n].Pool == days[0].Pool && days[n].Product == days[0].Product {
			n++
		}
		list = append(list, forecastSeries(days[:n]))
		days = days[n:]
	}
	return list
}

// forecastSeries makes the forecast for the days of one pool or product.
func forecastSeries(days []Point) Forecast {
	last := days[len(days)-1]
	forecast := Forecast{
		Pool:    last.Pool,
		Product: last.Product,
		Size:    cmp.Or(last.SizeNow, last.Size),
		Outlook: Unknown,
		Days:    len(days),
	}
	for _, point := range days[max(0, len(days)-recentDays):] {
		forecast.Peak = max(forecast.Peak, point.Peak)
		forecast.FullDays += point.FullDays
		// A pool that has grown since is not full any more.
		fullAtCurrentSize := point.FullDays > 0 && point.Size >= forecast.Size
		if seats.Full(point.Peak, forecast.Size) || fullAtCurrentSize {
			forecast.Outlook = Full
		}
	}
	if forecast.Outlook == Full || forecast.Days < MinTrendDays || forecast.Size == 0 {
		return forecast
	}
	growth := TrendOf(days)
	forecast.Outlook = Enough
	forecast.GrowthPercent = growth.GrowthPercent()
	forecast.GrowthPerWeek = growth.GrowthPerWeek
	forecast.SlowestGrowth = growth.GrowthPerWeek - growth.stdErr
	forecast.FastestGrowth = growth.GrowthPerWeek + growth.stdErr
	if growth.IsSignificant() {
		forecast.RunsOutAt = forecast.runOutDate(days, growth, forecast.GrowthPerWeek)
		forecast.EarliestRunOut = forecast.runOutDate(days, growth, forecast.FastestGrowth)
		forecast.LatestRunOut = forecast.runOutDate(days, growth, forecast.SlowestGrowth)
	}
	if forecast.RunsOutAt != nil {
		forecast.Outlook = Grows
	}
	return forecast
}

// runOutDate returns the day on which the weekly peak reaches the size, or nil if that is too far away.
func (f Forecast) runOutDate(days []Point, growth Trend, perWeek float64) *time.Time {
	if perWeek <= 0 {
		return nil
	}
	// weeklyPeaks projects each week's peak to today, the latest week first. Use as many weeks as the trend does.
	currentPeak := typicalPeak(weeklyPeaks(days, perWeek)[:growth.WeeksPerPeak])
	daysAhead := math.Ceil(max(0, calc.DaysPerWeek*(float64(f.Size)-currentPeak)/perWeek))
	if daysAhead > float64(HorizonFactor*len(days)) {
		return nil
	}
	return new(days[len(days)-1].From.Add(time.Duration(daysAhead) * calc.Day))
}
