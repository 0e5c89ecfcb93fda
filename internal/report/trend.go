package report

import (
	"math"
	"slices"
)

// trend is how the peak of a working day has changed. The forecast and the recommendation both use it.
type trend struct {
	// first and last are the typical peaks at the start and at the end of the period, each taken over this many
	// weeks.
	first, last float64
	weeks       int
	// perWeek is the growth in seats, and stdErr its standard error.
	perWeek, stdErr float64
}

// trendOf computes the trend of consecutive whole days, of which there must be at least MinDays.
func trendOf(days []Point) trend {
	peaks := workingPeaks(days)
	t := trend{weeks: min(recentWeeks, len(peaks)/2)}
	distance := len(peaks) - t.weeks
	t.first = typicalPeak(peaks[distance:])
	t.last = typicalPeak(peaks[:t.weeks])
	t.perWeek = (t.last - t.first) / float64(distance)
	// Estimate the weekly standard deviation from the changes between weeks that the growth doesn't explain.
	var jumps []float64
	for i := 1; i < len(peaks); i++ {
		jumps = append(jumps, math.Abs(peaks[i-1]-peaks[i]-t.perWeek))
	}
	slices.Sort(jumps)
	// The upper quartile ignores odd weeks, and errs on the side of no trend.
	deviation := 0.85 * jumps[3*len(jumps)/4]
	// A few weeks can be alike by chance, but the peaks of independent users vary by at least this much.
	deviation = max(deviation, math.Sqrt(t.last)/4, 1)
	t.stdErr = deviation * math.Sqrt(2/float64(t.weeks)) / float64(distance)
	return t
}

// plus returns the trend of two pools together, which must cover the same weeks.
func (t trend) plus(other trend) trend {
	return trend{
		first: t.first + other.first, last: t.last + other.last, weeks: other.weeks,
		perWeek: t.perWeek + other.perWeek, stdErr: math.Hypot(t.stdErr, other.stdErr),
	}
}

// isSignificant reports whether the change is more than chance.
func (t trend) isSignificant() bool { return math.Abs(t.perWeek) > 2.5*t.stdErr }

// percent is the change from the first weeks to the last. Less than one seat counts as one.
func (t trend) percent() float64 { return 100 * (t.last - t.first) / max(t.first, 1) }

// weeklyPeaks returns the peak of each whole week, the latest first. Each day is first projected to today with a
// weekly growth.
func weeklyPeaks(days []Point, perWeek float64) []float64 {
	peaks := make([]float64, len(days)/daysPerWeek)
	for age := range daysPerWeek * len(peaks) {
		peak := float64(days[len(days)-1-age].Peak) + perWeek*float64(age)/daysPerWeek
		peaks[age/daysPerWeek] = max(peaks[age/daysPerWeek], peak)
	}
	return peaks
}

// workingPeaks returns the average peak of each whole week's working days, the latest week first. A working day is
// one that reaches half of its week's peak.
func workingPeaks(days []Point) []float64 {
	peaks := weeklyPeaks(days, 0)
	for i, highest := range peaks {
		var sum, count float64
		for _, point := range days[len(days)-daysPerWeek*(i+1):][:daysPerWeek] {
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
