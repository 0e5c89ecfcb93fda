package stats

import (
	"math"
	"slices"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
)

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
	// EndPeak - StartPeak is a difference of two averages, each with the variance deviation² / WeeksPerPeak.
	deviation := weeklyPeakDeviation(peaks, trend)
	trend.stdErr = deviation * math.Sqrt(2/float64(trend.WeeksPerPeak)) / float64(weeksApart)
	return trend
}

// weeklyPeakDeviation estimates the standard deviation of a week's peak, from the changes between consecutive weeks
// that the trend's growth doesn't explain.
func weeklyPeakDeviation(peaks []float64, trend Trend) float64 {
	var jumps []float64
	for i := 1; i < len(peaks); i++ {
		jumps = append(jumps, math.Abs(peaks[i-1]-peaks[i]-trend.GrowthPerWeek))
	}
	slices.Sort(jumps)
	// The upper quartile ignores unusual weeks, and errs on the side of no trend.
	upperQuartile := jumps[3*len(jumps)/4]
	const deviationPerQuartile = 0.85
	deviation := deviationPerQuartile * upperQuartile
	// A few weeks can be alike by chance, but the peaks of independent users vary by at least this much.
	minDeviation := max(math.Sqrt(trend.EndPeak)/4, 1)
	return max(deviation, minDeviation)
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
	peaks := make([]float64, len(days)/calc.DaysPerWeek)
	for age := range calc.DaysPerWeek * len(peaks) {
		peak := float64(days[len(days)-1-age].Peak) + perWeek*float64(age)/calc.DaysPerWeek
		week := age / calc.DaysPerWeek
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
		weekStart := len(days) - calc.DaysPerWeek*(i+1)
		for _, point := range days[weekStart : weekStart+calc.DaysPerWeek] {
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
