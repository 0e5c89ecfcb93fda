package chart

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// curveTop and curveBottom are the edges of the area for a curve's columns, in pixels from the top. Horizontal
// positions are in per cent of the width.
const curveTop, curveBottom = 22.0, 130.0

// Curve draws a column for each number of seats that a recommendation has simulated for a pool. It shows the unserved
// user-days, or how long jobs wait if all people's requests are served. measure is "seat" or "unit".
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
// returns the unserved user-days.
func chooseCurveMetric(smallest replay.Scenario, target replay.Target) curveMetric {
	if smallest.Unserved == 0 && smallest.Jobs > 0 {
		return curveMetric{
			title:       "Average job wait in minutes",
			suffix:      " minutes",
			targetValue: float64(target.JobWaitMinutes),
			valueOf:     func(s replay.Scenario) float64 { return s.JobWaitSeconds / 60 },
		}
	}
	// Nodes before 0.7.0 count no user-days, and apply the target to requests.
	all := cmp.Or(smallest.UserDays, smallest.RequestCount-smallest.Jobs-smallest.BlockedByRules)
	return curveMetric{
		title:       "Unserved users, counted once a day",
		suffix:      " unserved",
		targetValue: float64(target.UnservedPerThousand*all) / 1000,
		valueOf:     func(s replay.Scenario) float64 { return float64(cmp.Or(s.UnservedUserDays, s.Unserved)) },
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

const (
	day = 24 * time.Hour
	// minForecastAxis is the shortest time axis.
	minForecastAxis = 6 * 7 * day
	// maxShortName is the longest name that leaves room for the forecast's words on a phone.
	maxShortName = 16
	dateFormat   = "2 Jan 2006"
)

// These CSS classes colour the parts of a pool's bar.
const (
	forecastClassBackground = "track"
	forecastClassEnough     = "peak"
	forecastClassMaybeFull  = "maybe"
	forecastClassFull       = "refused"
)

// forecastFigure builds the figure of ForecastBars. Its time axis starts on the last day with data.
type forecastFigure struct {
	Figure
	axisStart  time.Time
	axisLength time.Duration
}

// ForecastBars draws a bar for each pool, which shows for how long its seats will be enough. The pools that run out
// first are at the top. days are the points that the forecasts were made from. Without days, the result is nil.
func ForecastBars(days []stats.Point, forecasts []stats.Forecast) *Figure {
	if len(days) == 0 {
		return nil
	}
	f := &forecastFigure{axisLength: minForecastAxis}
	f.axisStart = slices.MaxFunc(days, func(a, b stats.Point) int { return a.From.Compare(b.From) }).From
	f.Kind = "future"
	f.Label = "When the seats run out"
	f.Legend = []LegendEntry{
		{forecastClassEnough, "enough seats"},
		{forecastClassMaybeFull, "may be full"},
		{forecastClassFull, "full on busy days"},
	}
	if len(forecasts) > maxBars {
		f.Label += fmt.Sprintf(", in the first %d of %d pools", maxBars, len(forecasts))
	}
	forecasts = slices.SortedStableFunc(slices.Values(forecasts), f.byUrgency)
	forecasts = forecasts[:min(len(forecasts), maxBars)]
	for _, forecast := range forecasts {
		f.axisLength = max(f.axisLength, forecast.Horizon())
	}
	for _, forecast := range forecasts {
		f.addRow(forecast)
	}
	f.addTimeAxis()
	return &f.Figure
}

// milestones returns the times that divide a pool's bar. The pool has enough seats until maybeFull, may be full from
// then until full, and is probably full from then until end, where its forecast ends.
func (f *forecastFigure) milestones(forecast stats.Forecast) (maybeFull, full, end time.Time) {
	end = f.axisStart.Add(forecast.Horizon())
	switch forecast.Outlook {
	case stats.Full: // the whole bar shows "full"
		return f.axisStart, f.axisStart, f.axisStart.Add(f.axisLength)
	case stats.Unknown: // the bar stays empty
		return f.axisStart, f.axisStart, f.axisStart
	}
	// A date after the end of the forecast is nil.
	full = end
	if forecast.RunsOutAt != nil {
		full = *forecast.RunsOutAt
	}
	maybeFull = full
	if forecast.EarliestRunOut != nil {
		maybeFull = *forecast.EarliestRunOut
	}
	return maybeFull, full, end
}

// byUrgency orders forecasts by their outlook, and then by when their seats run out.
func (f *forecastFigure) byUrgency(a, b stats.Forecast) int {
	order := []stats.Outlook{stats.Full, stats.Grows, stats.Enough, stats.Unknown}
	never := f.axisStart.AddDate(100, 0, 0) // later than any forecast
	runsOut := func(forecast stats.Forecast) time.Time {
		switch {
		case forecast.RunsOutAt != nil:
			return *forecast.RunsOutAt
		case forecast.EarliestRunOut != nil:
			return *forecast.EarliestRunOut
		}
		return never
	}
	return cmp.Or(
		cmp.Compare(slices.Index(order, a.Outlook), slices.Index(order, b.Outlook)),
		runsOut(a).Compare(runsOut(b)))
}

// xOf returns the horizontal position of a time.
func (f *forecastFigure) xOf(at time.Time) Percent {
	return Percent(100 * max(0, at.Sub(f.axisStart).Hours()) / f.axisLength.Hours())
}

// addRow adds the bar and the labels of one pool.
func (f *forecastFigure) addRow(forecast stats.Forecast) {
	const height = 40.0
	y := f.Height
	f.Height += height
	addBar := func(class string, from, to time.Time) {
		if width := f.xOf(to) - f.xOf(from); width > 0 {
			f.Boxes = append(
				f.Boxes,
				Box{Class: class, X: f.xOf(from), Width: width, Y: y + barOffset, Height: barHeight},
			)
		}
	}
	maybeFull, full, end := f.milestones(forecast)
	addBar(forecastClassBackground, f.axisStart, f.axisStart.Add(f.axisLength))
	addBar(forecastClassEnough, f.axisStart, maybeFull)
	addBar(forecastClassMaybeFull, maybeFull, full)
	addBar(forecastClassFull, full, end)

	name := fmt.Sprintf("%.32s", forecast.Pool)
	outlook := describeForecastOutlook(forecast.Outlook, maybeFull, full)
	outlookClass := "end" // aligned to the right
	if len(name) > maxShortName {
		outlookClass = "end minor" // narrow screens hide texts with the CSS class "minor"
	}
	f.Texts = append(f.Texts,
		Text{Class: "name", Text: name, Y: y + barLabelOffset},
		Text{Class: outlookClass, Text: outlook, X: 100, Y: y + barLabelOffset})
	// The whole row has a tooltip.
	f.addTooltip(Box{Width: 100, Y: y, Height: height}, y, name, outlook,
		fmt.Sprintf("recent peak %d of %d", forecast.Peak, forecast.Size))
}

// describeForecastOutlook returns the text beside a pool's name. The times come from milestones.
func describeForecastOutlook(outlook stats.Outlook, maybeFull, full time.Time) string {
	switch outlook {
	case stats.Full:
		return "already full at times"
	case stats.Unknown:
		return "not enough data"
	case stats.Grows:
		return "runs out around " + full.Format(dateFormat)
	}
	return "likely enough until " + maybeFull.Format(dateFormat)
}

// addTimeAxis labels up to seven months, or weeks if the forecast is short. Narrow screens leave out every other one.
func (f *forecastFigure) addTimeAxis() {
	step := Monthly
	format := "Jan 2006"
	const minMonthlyAxis = 100 * day
	if f.axisLength < minMonthlyAxis {
		step = Weekly
		format = "2 Jan"
	}
	const margin = 8      // percent at each end, where a label wouldn't fit
	var ticks []time.Time // the start of each month or week
	for at := step.next(step.start(f.axisStart)); f.xOf(at) < 100-margin; at = step.next(at) {
		if f.xOf(at) > margin {
			ticks = append(ticks, at)
		}
	}
	bottom := f.Height
	const maxLabels, tickHeight = 7, 5
	stride := (len(ticks) + maxLabels - 1) / maxLabels // rounded up
	f.Height += axisHeight
	f.Boxes = append(f.Boxes, Box{Class: "grid", Width: 100, Y: bottom, Height: 1})
	for i := 0; i < len(ticks); i += stride {
		class := "middle"
		if labelNumber := i / stride; labelNumber%2 == 1 {
			class = "middle minor"
		}
		x := f.xOf(ticks[i])
		f.Boxes = append(f.Boxes, Box{Class: "tick", X: x, Y: bottom, Height: tickHeight})
		label := Text{Class: class, Text: ticks[i].Format(format), X: x, Y: bottom + axisLabelOffset}
		f.Texts = append(f.Texts, label)
	}
}
