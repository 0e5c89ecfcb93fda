package chart

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/go-analyze/charts/chartdraw"

	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report"
)

// mostLines is the most lines in a chart. More would be hard to distinguish.
const mostLines = 6

// Usage has the peaks over time, with the size as a line and a dot where checkouts were denied; of several pools the busiest.
func Usage(points []report.Point, step time.Duration, split report.Split) Picture {
	c := &chartdraw.Chart{
		Title: "Seats in use, peak per " + map[time.Duration]string{time.Hour: "hour", 24 * time.Hour: "day"}[step],
	}
	lines := linesOf(points)
	var most uint64
	for i, line := range lines[:min(len(lines), mostLines)] {
		name := reportnoun.Whose(split, line[0])
		style := chartdraw.Style{StrokeColor: lineColours[i], StrokeWidth: 2}
		peak := func(p report.Point) uint64 { return p.Peak }
		for _, p := range line {
			most = max(most, p.Peak, p.Size)
		}
		if len(lines) > 1 {
			c.Series = append(c.Series, stairs(cmp.Or(name, "no site"), style, line, step, peak)...)
			continue
		}
		c.Title = name + ": " + strings.ToLower(c.Title[:1]) + c.Title[1:]
		style.FillColor = blue.WithAlpha(60)
		c.Series = append(c.Series, stairs("in use", style, line, step, peak)...)
		if line[0].Size > 0 {
			style = chartdraw.Style{StrokeColor: grey, StrokeWidth: 1.5, StrokeDashArray: dashes}
			c.Series = append(c.Series, stairs("size", style, line, step, func(p report.Point) uint64 { return p.Size })...)
		}
		c.Series = append(c.Series, denialDots(line, step)...)
	}
	if len(lines) > 0 {
		first := lines[0][0].From
		last := lines[0][len(lines[0])-1].From
		c.Title += ", " + first.Format(time.DateOnly) + " to " + last.Format(time.DateOnly)
		c.XAxis = timeAxis(points, step)
		c.YAxis = countAxis("seats", most)
	}
	return Picture{c}
}

// stairs is a line of one value of points. It has a gap where points are missing.
func stairs(
	name string, style chartdraw.Style, line []report.Point, step time.Duration, value func(report.Point) uint64,
) (parts []chartdraw.Series) {
	x := chartdraw.ContinuousSeries{Name: name, Style: style}
	for i, p := range line {
		if i > 0 && p.From.Sub(line[i-1].From) > step {
			parts = append(parts, x)
			x = chartdraw.ContinuousSeries{Style: style}
		}
		x.XValues = append(x.XValues, float64(p.From.Unix()), float64(p.From.Add(step).Unix()))
		x.YValues = append(x.YValues, float64(value(p)), float64(value(p)))
	}
	return append(parts, x)
}

// denialDots mark when checkouts were denied.
func denialDots(line []report.Point, step time.Duration) []chartdraw.Series {
	dots := chartdraw.ContinuousSeries{
		Name:  "denials",
		Style: chartdraw.Style{StrokeColor: vermilion.WithAlpha(1), StrokeWidth: 0.01, DotColor: vermilion, DotWidth: 4},
	}
	for _, p := range line {
		if p.Denials > 0 {
			dots.XValues = append(dots.XValues, float64(p.From.Add(step/2).Unix()))
			dots.YValues = append(dots.YValues, float64(p.Peak))
		}
	}
	if len(dots.XValues) == 0 {
		return nil
	}
	return []chartdraw.Series{dots}
}

// linesOf takes points apart by what they are of, the busiest first.
func linesOf(points []report.Point) (lines [][]report.Point) {
	for i, p := range points {
		if i == 0 || p.Pool != points[i-1].Pool || p.Product != points[i-1].Product || p.Site != points[i-1].Site {
			lines = append(lines, nil)
		}
		lines[len(lines)-1] = append(lines[len(lines)-1], p)
	}
	peak := func(line []report.Point) uint64 {
		return slices.MaxFunc(line, func(a, b report.Point) int { return cmp.Compare(a.Peak, b.Peak) }).Peak
	}
	slices.SortStableFunc(lines, func(a, b []report.Point) int { return cmp.Compare(peak(b), peak(a)) })
	return lines
}

// Forecast goes on with the peaks up to the day on which they reach the size, of the pool that is nearest to it.
func Forecast(days []report.Point, list []report.Forecast, split report.Split) Picture {
	var next report.Forecast
	for _, f := range list {
		if f.Exhausted != nil && (next.Exhausted == nil || f.Exhausted.Before(*next.Exhausted)) {
			next = f
		}
	}
	if next.Exhausted == nil {
		return Usage(days, 24*time.Hour, split)
	}
	days = slices.DeleteFunc(slices.Clone(days), func(p report.Point) bool { return p.Pool != next.Pool || p.Product != next.Product })
	c := Usage(days, 24*time.Hour, split).chart
	c.Title = reportnoun.Whose(split, days[0]) + ": all seats will be in use around " +
		next.Exhausted.Format(time.DateOnly)
	c.XAxis = timeAxis(append(days, report.Point{From: *next.Exhausted}), 24*time.Hour)
	last := days[len(days)-1].From
	ahead := []float64{float64(last.Unix()), float64(next.Exhausted.Unix())}
	size := float64(next.Size)
	c.Series = append(c.Series,
		chartdraw.ContinuousSeries{
			Style:   chartdraw.Style{StrokeColor: grey, StrokeWidth: 1.5, StrokeDashArray: dashes},
			XValues: ahead,
			YValues: []float64{size, size},
		},
		chartdraw.ContinuousSeries{
			Name:    "busiest day of the week, if usage keeps growing",
			Style:   chartdraw.Style{StrokeColor: vermilion, StrokeWidth: 2},
			XValues: ahead, YValues: []float64{size - next.PerWeek/7*next.Exhausted.Sub(last).Hours()/24, size},
		})
	return Picture{c}
}
