package stats

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report/core"
)

const (
	// MinTrendDays is how many whole days a trend needs: three of each day of the week.
	MinTrendDays = 3 * core.DaysPerWeek
	// recentDays is the number of latest days that decide whether a pool is already full.
	recentDays = 4 * core.DaysPerWeek
	// HorizonFactor limits how far a forecast looks ahead, as a multiple of the length of its history.
	HorizonFactor = 2
)

// Outlook says whether a pool is expected to run out of seats.
type Outlook string

// The outlooks.
const (
	Unknown Outlook = "unknown" // there are too few days to tell
	Full    Outlook = "full"    // all seats were in use in the last four weeks, so usage can't show a trend
	Grows   Outlook = "grows"   // the seats will be used up
	Enough  Outlook = "enough"  // usage isn't growing, or grows too slowly to predict when seats will run out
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
func (f Forecast) Horizon() time.Duration { return time.Duration(HorizonFactor*f.Days) * core.Day }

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
		if pools.Full(point.Peak, forecast.Size) || fullAtCurrentSize {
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
	daysAhead := math.Ceil(max(0, core.DaysPerWeek*(float64(f.Size)-currentPeak)/perWeek))
	if daysAhead > float64(HorizonFactor*len(days)) {
		return nil
	}
	return new(days[len(days)-1].From.Add(time.Duration(daysAhead) * core.Day))
}

// significantStdErrs is the number of standard errors above which a growth is unlikely to be chance.
const significantStdErrs = 2.5

// Trend is how the peak of a working day has changed. The forecast and the recommendation both use it.
type Trend struct {
	// StartPeak and EndPeak are the typical peaks at the start and at the end of the period, in seats.
	StartPeak, EndPeak float64
	// WeeksPerPeak is the number of weeks over which each of the two is taken.
	WeeksPerPeak int
	// GrowthPerWeek is the growth in seats, and stdErr its standard error.
	GrowthPerWeek, stdErr float64
}

// TrendOf computes the trend of consecutive whole days, of which there must be at least MinTrendDays.
func TrendOf(days []Point) Trend {
	peaks := workingDayPeaks(days) // the latest week is first
	trend := Trend{WeeksPerPeak: min(core.RecentWeeks, len(peaks)/2)}
	weeksApart := len(peaks) - trend.WeeksPerPeak
	trend.StartPeak = typicalPeak(peaks[weeksApart:])
	trend.EndPeak = typicalPeak(peaks[:trend.WeeksPerPeak])
	trend.GrowthPerWeek = (trend.EndPeak - trend.StartPeak) / float64(weeksApart)

	// Estimate the standard deviation of a week's peak from the weekly changes that the growth doesn't explain.
	var jumps []float64
	for i := 1; i < len(peaks); i++ {
		jumps = append(jumps, math.Abs(peaks[i-1]-peaks[i]-trend.GrowthPerWeek))
	}
	slices.Sort(jumps)
	// The upper quartile ignores unusual weeks, and errs on the side of no trend.
	const deviationPerQuartile = 0.85
	deviation := deviationPerQuartile * jumps[3*len(jumps)/4]
	// A few weeks can be alike by chance, but the peaks of independent users vary by at least this much.
	deviation = max(deviation, math.Sqrt(trend.EndPeak)/4, 1)
	// EndPeak - StartPeak is a difference of two averages, each with the variance deviation² / WeeksPerPeak.
	trend.stdErr = deviation * math.Sqrt(2/float64(trend.WeeksPerPeak)) / float64(weeksApart)
	return trend
}

// Plus returns the trend of two pools together, which must cover the same weeks.
func (t Trend) Plus(other Trend) Trend {
	return Trend{
		StartPeak: t.StartPeak + other.StartPeak, EndPeak: t.EndPeak + other.EndPeak, WeeksPerPeak: other.WeeksPerPeak,
		GrowthPerWeek: t.GrowthPerWeek + other.GrowthPerWeek, stdErr: math.Hypot(t.stdErr, other.stdErr),
	}
}

// IsSignificant reports whether the change is more than chance.
func (t Trend) IsSignificant() bool { return math.Abs(t.GrowthPerWeek) > significantStdErrs*t.stdErr }

// GrowthPercent is the change from the first weeks to the last. Less than one seat counts as one.
func (t Trend) GrowthPercent() float64 { return 100 * (t.EndPeak - t.StartPeak) / max(t.StartPeak, 1) }

// weeklyPeaks returns the peak of each whole week, the latest first. It adds the growth since each day, at perWeek
// seats a week. For example, if perWeek is 2, a peak of 10 three weeks ago counts as 16.
func weeklyPeaks(days []Point, perWeek float64) []float64 {
	peaks := make([]float64, len(days)/core.DaysPerWeek)
	for age := range core.DaysPerWeek * len(peaks) {
		peak := float64(days[len(days)-1-age].Peak) + perWeek*float64(age)/core.DaysPerWeek
		week := age / core.DaysPerWeek
		peaks[week] = max(peaks[week], peak)
	}
	return peaks
}

// workingDayPeaks returns the average peak of each whole week's working days, the latest week first. A working day is
// one that reaches half of its week's peak.
func workingDayPeaks(days []Point) []float64 {
	peaks := weeklyPeaks(days, 0)
	for i, highest := range peaks {
		var sum, count float64
		weekStart := len(days) - core.DaysPerWeek*(i+1)
		for _, point := range days[weekStart : weekStart+core.DaysPerWeek] {
			if 2*float64(point.Peak) >= highest {
				sum += float64(point.Peak)
				count++
			}
		}
		peaks[i] = sum / count
	}
	return peaks
}

// typicalPeak is the average of the middle half of some weeks, without holidays.
func typicalPeak(weeks []float64) (average float64) {
	weeks = slices.Sorted(slices.Values(weeks))
	median := (weeks[(len(weeks)-1)/2] + weeks[len(weeks)/2]) / 2
	const holidayShare = 0.7 // a week below this share of the median counts as a holiday
	weeks = slices.DeleteFunc(weeks, func(peak float64) bool { return peak < holidayShare*median })
	quarter := (len(weeks) + 1) / 4
	weeks = weeks[quarter : len(weeks)-quarter]
	for _, peak := range weeks {
		average += peak
	}
	return average / float64(len(weeks))
}
