package chart

import (
	"cmp"
	"slices"
	"time"

	"github.com/go-analyze/charts/chartdraw"

	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report/stats"
)

// maxLines is the most lines in a chart. More would be hard to distinguish.
const maxLines = 6

// Usage draws the peaks over time. Each point covers one step, an hour or a day. split says whether there is a line for
// each pool, product or site. A single line also gets its size and its denials. Of several lines, only the busiest are
// drawn.
func Usage(points []stats.Point, step time.Duration, split stats.Split) Picture {
	stepNames := map[time.Duration]string{time.Hour: "hour", day: "day"}
	chart := &chartdraw.Chart{Title: "Seats in use, peak per " + stepNames[step]}
	lines := splitIntoLines(points)
	if len(lines) == 0 {
		return Picture{chart}
	}
	var highest uint64
	for i, line := range lines[:min(len(lines), maxLines)] {
		name := reportnoun.SubjectOf(split, line[0]) // empty for the pools that have no site
		style := chartdraw.Style{StrokeColor: lineColours[i], StrokeWidth: 2}
		for _, point := range line {
			highest = max(highest, point.Peak, point.Size)
		}
		if len(lines) > 1 {
			chart.Series = append(chart.Series, stepLine(cmp.Or(name, "no site"), style, line, step, pointPeak)...)
		} else {
			chart.Title = name + ": seats in use, peak per " + stepNames[step]
			addDetailedUsage(chart, style, line, step)
		}
	}
	busiest := lines[0]
	first := busiest[0].From
	last := busiest[len(busiest)-1].From
	chart.Title += ", " + first.Format(time.DateOnly) + " to " + last.Format(time.DateOnly)
	chart.XAxis = timeAxis(points, step)
	chart.YAxis = countAxis("seats", highest)
	return Picture{chart}
}

// addDetailedUsage draws a chart's only line as a filled area, and adds the size, if it is known, and the denials.
func addDetailedUsage(chart *chartdraw.Chart, style chartdraw.Style, line []stats.Point, step time.Duration) {
	style.FillColor = blue.WithAlpha(60)
	chart.Series = append(chart.Series, stepLine("in use", style, line, step, pointPeak)...)
	if line[0].Size > 0 {
		chart.Series = append(chart.Series, stepLine("size", sizeLineStyle(), line, step, pointSize)...)
	}
	chart.Series = append(chart.Series, denialDots(line, step)...)
}

func pointPeak(p stats.Point) uint64 { return p.Peak }
func pointSize(p stats.Point) uint64 { return p.Size }

func sizeLineStyle() chartdraw.Style {
	return chartdraw.Style{StrokeColor: grey, StrokeWidth: 1.5, StrokeDashArray: dashes}
}

// stepLine draws one value of the points as a stepped line, with a gap where points are missing.
func stepLine(
	name string, style chartdraw.Style, line []stats.Point, step time.Duration, value func(stats.Point) uint64,
) (parts []chartdraw.Series) {
	series := chartdraw.ContinuousSeries{Name: name, Style: style}
	for i, point := range line {
		if i > 0 && point.From.Sub(line[i-1].From) > step {
			parts = append(parts, series)
			series = chartdraw.ContinuousSeries{Style: style} // no name, so that the legend has the line once
		}
		// Each point is a horizontal segment from the start to the end of its step.
		series.XValues = append(series.XValues, float64(point.From.Unix()), float64(point.From.Add(step).Unix()))
		series.YValues = append(series.YValues, float64(value(point)), float64(value(point)))
	}
	return append(parts, series)
}

// denialDots mark when checkouts were denied.
func denialDots(line []stats.Point, step time.Duration) []chartdraw.Series {
	dots := chartdraw.ContinuousSeries{
		Name: "denials",
		Style: chartdraw.Style{
			// Make the line that connects the dots too faint and thin to see.
			StrokeColor: vermilion.WithAlpha(1),
			StrokeWidth: 0.01,
			DotColor:    vermilion,
			DotWidth:    4,
		},
	}
	for _, point := range line {
		if point.Denials > 0 {
			dots.XValues = append(dots.XValues, float64(point.From.Add(step/2).Unix()))
			dots.YValues = append(dots.YValues, float64(point.Peak))
		}
	}
	if len(dots.XValues) == 0 {
		return nil
	}
	return []chartdraw.Series{dots}
}

// splitIntoLines groups sorted points by pool, product and site, with the busiest group first.
func splitIntoLines(points []stats.Point) (lines [][]stats.Point) {
	for i, point := range points {
		if i == 0 || point.Pool != points[i-1].Pool || point.Product != points[i-1].Product ||
			point.Site != points[i-1].Site {
			lines = append(lines, nil)
		}
		lines[len(lines)-1] = append(lines[len(lines)-1], point)
	}
	peak := func(line []stats.Point) uint64 {
		return slices.MaxFunc(line, func(a, b stats.Point) int { return cmp.Compare(a.Peak, b.Peak) }).Peak
	}
	slices.SortStableFunc(lines, func(a, b []stats.Point) int { return cmp.Compare(peak(b), peak(a)) })
	return lines
}

// Forecast draws the usage of the pool that will run out of seats first, and extends its trend to that day. If no
// pool will, it is like Usage.
func Forecast(days []stats.Point, list []stats.Forecast, split stats.Split) Picture {
	var soonest stats.Forecast
	for _, forecast := range list {
		if forecast.RunsOutAt != nil && (soonest.RunsOutAt == nil || forecast.RunsOutAt.Before(*soonest.RunsOutAt)) {
			soonest = forecast
		}
	}
	if soonest.RunsOutAt == nil {
		return Usage(days, day, split)
	}
	days = slices.DeleteFunc(slices.Clone(days), func(p stats.Point) bool {
		return p.Pool != soonest.Pool || p.Product != soonest.Product
	})
	chart := Usage(days, day, split).chart
	chart.Title = reportnoun.SubjectOf(split, days[0]) + ": all seats will be in use around " +
		soonest.RunsOutAt.Format(time.DateOnly)
	// An extra point extends the axis to that day.
	chart.XAxis = timeAxis(append(days, stats.Point{From: *soonest.RunsOutAt}), day)
	addForecastTrend(chart, soonest, days[len(days)-1].From)
	return Picture{chart}
}

// addForecastTrend draws the pool's size and its growing usage, from the last day with data until the two meet.
func addForecastTrend(chart *chartdraw.Chart, forecast stats.Forecast, lastDay time.Time) {
	futureTimes := []float64{float64(lastDay.Unix()), float64(forecast.RunsOutAt.Unix())}
	// The trend reaches the pool's size on the day that the seats run out. Work back from there to its start.
	growthPerDay := forecast.GrowthPerWeek / 7
	remainingGrowth := growthPerDay * forecast.RunsOutAt.Sub(lastDay).Hours() / 24
	size := float64(forecast.Size)
	chart.Series = append(chart.Series,
		chartdraw.ContinuousSeries{
			Style:   sizeLineStyle(),
			XValues: futureTimes,
			YValues: []float64{size, size},
		},
		chartdraw.ContinuousSeries{
			Name:    "busiest day of the week, if usage keeps growing",
			Style:   chartdraw.Style{StrokeColor: vermilion, StrokeWidth: 2},
			XValues: futureTimes,
			YValues: []float64{size - remainingGrowth, size},
		})
}
