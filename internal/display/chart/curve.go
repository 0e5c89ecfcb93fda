package chart

import (
	"math"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// Curve draws a column for each number of seats that a recommendation has simulated for a pool. It shows the unserved
// requests, or how long jobs wait if all people's requests are served. measure is "seat" or "unit".
func Curve(pool recommend.PoolResult, target replay.Target, measure string) *Figure {
	const top, bottom = 22.0, 130.0
	points := pool.Trial.Curve
	figure := &Figure{
		Kind:   "curve",
		Label:  "Unserved requests, by number of " + measure + "s",
		Height: bottom + axisHeight,
		Legend: []Key{{"today", "current"}, {"mean", "recommended"}, {"limit", "target"}},
	}
	// classes has the CSS classes of the highlighted columns, by their change from today's seats.
	classes := map[int64]string{0: "today"}
	if pool.Size == 0 {
		// The current number of seats is unknown.
		figure.Legend = figure.Legend[1:]
		classes[0] = ""
	}
	classes[pool.Change()] = "mean"
	unit := " unserved"
	valueOf := func(s replay.Scenario) float64 { return float64(s.Unserved) }
	peopleRequests := points[0].RequestCount - points[0].Jobs - points[0].BlockedByRules
	allowed := float64(target.MissedPerThousand*peopleRequests) / 1000
	if points[0].Unserved == 0 && points[0].Jobs > 0 {
		figure.Label = "Average job wait in minutes, by number of " +
			measure + "s"
		unit = " minutes"
		allowed = float64(target.JobWaitMinutes)
		valueOf = func(s replay.Scenario) float64 { return s.JobWait / 60 }
	}
	highest := allowed
	for _, scenario := range points {
		highest = max(highest, valueOf(scenario))
	}
	interval, axisTop := axisScale(uint64(math.Ceil(highest)), 4)
	yOf := func(n float64) float64 { return rounded(bottom-(bottom-top)*n/float64(axisTop), 1) }
	for n := uint64(0); n <= axisTop; n += interval {
		figure.Boxes = append(figure.Boxes, Box{Class: "grid", Width: 100, Y: yOf(float64(n)), Height: 1})
		figure.Texts = append(figure.Texts, Text{Class: "left", Text: formatTick(n), Y: yOf(float64(n)) + 4})
	}
	figure.Lines = []Line{{"limit", 0, 100, yOf(allowed), yOf(allowed)}}
	// A column takes at most a sixth of the width, and at least a hundredth so that it stays visible.
	const minSlots, maxSlots = 6, 100
	smallestSize := points[0].Size
	span := points[len(points)-1].Size - points[0].Size
	width := 100 / Percent(min(max(span+1, minSlots), maxSlots))
	leftOf := func(seats uint64) Percent {
		return (100 - width) * Percent(seats-smallestSize) / Percent(max(span, minSlots-1))
	}
	interval, _ = axisScale(span+1, 9)
	firstTick := (smallestSize + interval - 1) / interval * interval // rounded up to a multiple of the interval
	for n := firstTick; n <= smallestSize+span; n += interval {
		figure.Texts = append(figure.Texts, Text{
			Class: "middle",
			Text:  formatTick(n),
			X:     leftOf(n) + width/2,
			Y:     bottom + axisLabelOffset,
		})
	}
	for _, scenario := range points {
		column := Box{Class: "peak", X: leftOf(scenario.Size) + width/10, Width: width * 0.8, Y: yOf(valueOf(scenario))}
		if class := classes[scenario.SeatChange]; class != "" {
			column.Class = class
			column.Y = min(column.Y, bottom-3)
		}
		column.Height = rounded(bottom-column.Y, 1)
		figure.Boxes = append(figure.Boxes, column)
		hover := Box{X: leftOf(scenario.Size), Width: width, Y: top, Height: bottom - top}
		figure.addSpot(hover, top, humanize.Plural(scenario.Size, measure), formatDecimal(valueOf(scenario), 1)+unit)
	}
	return figure
}
