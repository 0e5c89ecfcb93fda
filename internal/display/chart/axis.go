package chart

import (
	"time"

	"github.com/go-analyze/charts/chartdraw"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/stats"
)

// timeAxis returns a chart's horizontal axis, with up to a dozen ticks at whole hours, days or weeks.
func timeAxis(points []stats.Point, step time.Duration) chartdraw.XAxis {
	begin := points[0].From
	end := points[0].From.Add(step)
	for _, point := range points {
		begin = minTime(begin, point.From)
		end = maxTime(end, point.From.Add(step))
	}
	interval := timeTickInterval(end.Sub(begin))
	// A tick without a label at each end makes the axis span the whole period.
	ticks := []chartdraw.Tick{{Value: float64(begin.Unix())}}
	// Truncating to weeks gives Mondays, because Go's zero time is a Monday.
	for at := begin.Truncate(interval); !at.After(end); at = at.Add(interval) {
		if at.Before(begin) {
			continue
		}
		label := at.Format("Jan 2")
		if interval < day {
			label = at.Format("Jan 2, 15:04")
		}
		ticks = append(ticks, chartdraw.Tick{Value: float64(at.Unix()), Label: label})
	}
	return chartdraw.XAxis{Name: "UTC", Ticks: append(ticks, chartdraw.Tick{Value: float64(end.Unix())})}
}

// timeTickInterval returns the shortest round interval that divides a period into a dozen parts or fewer. The longest
// interval is a year.
func timeTickInterval(period time.Duration) time.Duration {
	const maxParts = 12
	intervals := []time.Duration{
		time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, day, 2 * day, 7 * day, 14 * day, 28 * day, 91 * day,
	}
	for _, interval := range intervals {
		if period <= maxParts*interval {
			return interval
		}
	}
	return 365 * day
}

func minTime(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func maxTime(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// countAxis returns a chart's vertical axis, with up to ten ticks at whole numbers and room above the highest
// value.
func countAxis(name string, highest uint64) chartdraw.YAxis {
	interval, _ := axisScale(highest+1, 10)
	axis := chartdraw.YAxis{
		Name:           name,
		GridMajorStyle: chartdraw.Style{StrokeColor: grey.WithAlpha(50), StrokeWidth: 1},
	}
	for n := uint64(0); n <= highest+interval; n += interval {
		axis.Ticks = append(axis.Ticks, chartdraw.Tick{Value: float64(n), Label: humanize.FormatUint(n)})
	}
	return axis
}
