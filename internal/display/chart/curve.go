package chart

import (
	"math"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// curveTop and curveBottom are the edges of the area for a curve's columns, in pixels from the top. Horizontal
// positions are in per cent of the width.
const curveTop, curveBottom = 22.0, 130.0

// Curve draws a column for each number of seats that a recommendation has simulated for a pool. It shows the unserved
// requests, or how long jobs wait if all people's requests are served. measure is "seat" or "unit".
func Curve(pool recommend.PoolResult, target replay.Target, measure string) *Figure {
	scenarios := pool.Simulation.Curve // the smallest size comes first
	metric := chooseCurveMetric(scenarios[0], target)
	figure := &Figure{
		Kind:   "curve",
		Label:  metric.title + ", by number of " + measure + "s",
		Height: curveBottom + axisHeight,
		// Each entry has a CSS class, which sets the colour, and a text.
		Legend: []LegendEntry{{"today", "current"}, {"mean", "recommended"}, {"limit", "target"}},
	}
	// highlights has the CSS classes of the highlighted columns, by their change from today's seats.
	highlights := map[int64]string{0: "today"}
	if pool.Size == 0 {
		// The current number of seats is unknown.
		figure.Legend = figure.Legend[1:]
		delete(highlights, 0)
	}
	highlights[pool.SeatChange()] = "mean"
	plot := curvePlot{figure: figure, metric: metric}
	plot.addValueAxis(scenarios)
	plot.addSizeAxis(scenarios)
	for _, scenario := range scenarios {
		plot.addColumn(scenario, highlights[scenario.SeatChange], measure)
	}
	return figure
}

// curveMetric is the quantity that the height of a curve's columns shows.
type curveMetric struct {
	title, suffix string
	targetValue   float64
	valueOf       func(replay.Scenario) float64
}

// chooseCurveMetric returns the jobs' wait if there are jobs and even the smallest size serves all people. Otherwise it
// returns the unserved requests.
func chooseCurveMetric(smallest replay.Scenario, target replay.Target) curveMetric {
	if smallest.Unserved == 0 && smallest.Jobs > 0 {
		return curveMetric{
			title:       "Average job wait in minutes",
			suffix:      " minutes",
			targetValue: float64(target.JobWaitMinutes),
			valueOf:     func(s replay.Scenario) float64 { return s.JobWaitSeconds / 60 },
		}
	}
	peopleRequests := smallest.RequestCount - smallest.Jobs - smallest.BlockedByRules
	return curveMetric{
		title:       "Unserved requests",
		suffix:      " unserved",
		targetValue: float64(target.UnservedPerThousand*peopleRequests) / 1000,
		valueOf:     func(s replay.Scenario) float64 { return float64(s.Unserved) },
	}
}

// curvePlot draws a curve into a figure. Add both axes before the columns, because the axes set the scales.
type curvePlot struct {
	figure *Figure
	metric curveMetric
	// topValue is the value at the top of the vertical axis.
	topValue uint64
	// The horizontal axis begins at smallestSize, and has room for sizeSteps further sizes.
	smallestSize, sizeSteps uint64
	// slotWidth is the width of a column with its margins.
	slotWidth Percent
}

func (p *curvePlot) yOf(value float64) float64 {
	return rounded(curveBottom-(curveBottom-curveTop)*value/float64(p.topValue), 1)
}

// leftOf returns the left edge of the slot for a size.
func (p *curvePlot) leftOf(size uint64) Percent {
	return (100 - p.slotWidth) * Percent(size-p.smallestSize) / Percent(p.sizeSteps)
}

// addValueAxis sets the vertical scale, and draws the grid, its labels and the line of the target.
func (p *curvePlot) addValueAxis(scenarios []replay.Scenario) {
	const maxTicks, labelOffset = 4, 4
	highest := p.metric.targetValue
	for _, scenario := range scenarios {
		highest = max(highest, p.metric.valueOf(scenario))
	}
	interval, topValue := axisScale(uint64(math.Ceil(highest)), maxTicks)
	p.topValue = topValue
	for tick := uint64(0); tick <= topValue; tick += interval {
		y := p.yOf(float64(tick))
		p.figure.Boxes = append(p.figure.Boxes, Box{Class: "grid", Width: 100, Y: y, Height: 1})
		p.figure.Texts = append(p.figure.Texts, Text{Class: "left", Text: formatTick(tick), Y: y + labelOffset})
	}
	targetY := p.yOf(p.metric.targetValue)
	p.figure.Lines = []Line{{"limit", 0, 100, targetY, targetY}}
}

// addSizeAxis sets the horizontal scale, and draws its labels.
func (p *curvePlot) addSizeAxis(scenarios []replay.Scenario) {
	const maxTicks = 9
	// A column takes at most a sixth of the width, and at least a hundredth so that it stays visible.
	const minSlots, maxSlots = 6, 100
	p.smallestSize = scenarios[0].Size
	largestSize := scenarios[len(scenarios)-1].Size
	sizeCount := largestSize - p.smallestSize + 1
	slots := max(sizeCount, minSlots)
	p.sizeSteps = slots - 1
	p.slotWidth = 100 / Percent(min(slots, maxSlots))
	interval, _ := axisScale(sizeCount, maxTicks)
	firstTick := (p.smallestSize + interval - 1) / interval * interval // rounded up to a multiple of the interval
	for tick := firstTick; tick <= largestSize; tick += interval {
		p.figure.Texts = append(p.figure.Texts, Text{
			Class: "middle",
			Text:  formatTick(tick),
			X:     p.leftOf(tick) + p.slotWidth/2,
			Y:     curveBottom + axisLabelOffset,
		})
	}
}

// addColumn draws a scenario's column with its tooltip. highlight is a CSS class, or "" for an ordinary column.
func (p *curvePlot) addColumn(scenario replay.Scenario, highlight, measure string) {
	const minHighlightHeight = 3 // keeps a highlighted column visible if its value is 0
	value := p.metric.valueOf(scenario)
	left := p.leftOf(scenario.Size)
	// A tenth of the slot stays empty on each side.
	column := Box{Class: "peak", X: left + p.slotWidth/10, Width: p.slotWidth * 0.8, Y: p.yOf(value)}
	if highlight != "" {
		column.Class = highlight
		column.Y = min(column.Y, curveBottom-minHighlightHeight)
	}
	column.Height = rounded(curveBottom-column.Y, 1)
	p.figure.Boxes = append(p.figure.Boxes, column)
	hover := Box{X: left, Width: p.slotWidth, Y: curveTop, Height: curveBottom - curveTop}
	valueText := formatDecimal(value, 1) + p.metric.suffix
	p.figure.addTooltip(hover, curveTop, humanize.Plural(scenario.Size, measure), valueText)
}
