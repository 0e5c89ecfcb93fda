package chart

import (
	"math"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/report"
)

// Curve has a column for each number of seats that a recommendation has simulated for a pool. It shows the unserved
// requests, or how long jobs wait if all people's requests are served.
func Curve(pool report.PoolVerdict, target report.Target, measure string) *Figure {
	const top, bottom = 22.0, 130.0
	points := pool.Trial.Curve
	f := &Figure{
		Kind:   "curve",
		Label:  "Unserved requests, by number of " + measure + "s",
		Height: bottom + 24,
		Legend: []Key{{"today", "current"}, {"mean", "recommended"}, {"limit", "target"}},
	}
	classes := map[int64]string{0: "today"}
	if pool.Size == 0 {
		// The current number of seats is unknown.
		f.Legend = f.Legend[1:]
		classes[0] = ""
	}
	classes[pool.Change()] = "mean"
	unit := " unserved"
	height := func(x report.Scenario) float64 { return float64(x.Unmet) }
	allowed := float64(target.MissedPerThousand*(points[0].Needs-points[0].Jobs-points[0].Held)) / 1000
	if points[0].Unmet == 0 && points[0].Jobs > 0 {
		f.Label = "Average job wait in minutes, by number of " +
			measure + "s"
		unit = " minutes"
		allowed = float64(target.JobWaitMinutes)
		height = func(x report.Scenario) float64 { return x.JobWait / 60 }
	}
	most := allowed
	for _, x := range points {
		most = max(most, height(x))
	}
	apart, end := scale(uint64(math.Ceil(most)), 4)
	y := func(n float64) float64 { return rounded(bottom-(bottom-top)*n/float64(end), 1) }
	for n := uint64(0); n <= end; n += apart {
		f.Boxes = append(f.Boxes, Box{Class: "grid", Width: 100, Y: y(float64(n)), Height: 1})
		f.Texts = append(f.Texts, Text{Class: "left", Text: short(n), Y: y(float64(n)) + 4})
	}
	f.Lines = []Line{{"limit", 0, 100, y(allowed), y(allowed)}}
	// Large numbers of units still get columns that can be seen.
	first := points[0].Size
	span := points[len(points)-1].Size - points[0].Size
	width := 100 / Percent(min(max(span+1, 6), 100))
	left := func(seats uint64) Percent { return (100 - width) * Percent(seats-first) / Percent(max(span, 5)) }
	apart, _ = scale(span+1, 9)
	for n := (first + apart - 1) / apart * apart; n <= first+span; n += apart {
		f.Texts = append(f.Texts, Text{Class: "middle", Text: short(n), X: left(n) + width/2, Y: bottom + 18})
	}
	for _, x := range points {
		column := Box{Class: "peak", X: left(x.Size) + width/10, Width: width * 0.8, Y: y(height(x))}
		if class := classes[x.More]; class != "" {
			column.Class = class
			column.Y = min(column.Y, bottom-3)
		}
		column.Height = rounded(bottom-column.Y, 1)
		f.Boxes = append(f.Boxes, column)
		hover := Box{X: left(x.Size), Width: width, Y: top, Height: bottom - top}
		f.spot(hover, top, noun.Count(x.Size, measure), decimal(height(x), 1)+unit)
	}
	return f
}
