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

// The edges of the area for a curve's columns.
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
	highest := metric.targetValue
	for _, scenario := range scenarios {
		highest = max(highest, metric.valueOf(scenario))
	}
	yOf := figure.addValueAxis(curveTop, curveBottom, uint64(math.Ceil(highest)), 4)
	targetY := yOf(metric.targetValue)
	figure.Lines = []Line{{"limit", 0, 100, targetY, targetY}}
	slotOf := figure.addSizeAxis(scenarios[0].Size, scenarios[len(scenarios)-1].Size)
	for _, scenario := range scenarios {
		value := metric.valueOf(scenario)
		slot := slotOf(scenario.Size)
		// A tenth of the slot stays empty on each side.
		column := Box{Class: "peak", X: slot.X + slot.Width/10, Width: slot.Width * 0.8, Y: yOf(value)}
		if highlight := highlights[scenario.SeatChange]; highlight != "" {
			column.Class = highlight
			column.Y = min(column.Y, curveBottom-3) // keeps the column visible if its value is 0
		}
		column.Height = rounded(curveBottom-column.Y, 1)
		figure.Boxes = append(figure.Boxes, column)
		valueText := formatDecimal(value, 1) + metric.suffix
		figure.addTooltip(slot, curveTop, humanize.Plural(scenario.Size, measure), valueText)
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
	return curveMetric{
		title:       "Unserved users, counted once a day",
		suffix:      " unserved",
		targetValue: float64(target.UnservedPerThousand*smallest.UserDays) / 1000,
		valueOf:     func(s replay.Scenario) float64 { return float64(s.UnservedUserDays) },
	}
}

// addSizeAxis labels a curve's horizontal axis. It returns the function that gives the room for a size's column.
func (f *Figure) addSizeAxis(smallest, largest uint64) (slotOf func(size uint64) Box) {
	// A column takes at most a sixth of the width, and at least a hundredth so that it stays visible.
	const minSlots, maxSlots = 6, 100
	sizeCount := largest - smallest + 1
	slots := max(sizeCount, minSlots)
	width := 100 / Percent(min(slots, maxSlots))
	slotOf = func(size uint64) Box {
		left := (100 - width) * Percent(size-smallest) / Percent(slots-1)
		return Box{X: left, Width: width, Y: curveTop, Height: curveBottom - curveTop}
	}
	interval, _ := axisScale(sizeCount, 9)
	for tick := divideRoundingUp(smallest, interval) * interval; tick <= largest; tick += interval {
		x := slotOf(tick).X + width/2
		f.Texts = append(f.Texts, Text{"middle", formatTick(tick), x, curveBottom + axisLabelOffset})
	}
	return slotOf
}

const (
	day = 24 * time.Hour
	// minForecastAxis is the shortest time axis.
	minForecastAxis = 6 * 7 * day
	// maxShortName is the longest name that leaves room for the forecast's words on a phone.
	maxShortName = 16
	dateFormat   = "2 Jan 2006"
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
	f := &forecastFigure{axisStart: slices.MaxFunc(days, byTime).From, axisLength: minForecastAxis}
	f.Kind = "future"
	f.Label = "When the seats run out"
	f.Legend = []LegendEntry{{"peak", "enough seats"}, {"maybe", "may be full"}, {"refused", "full on busy days"}}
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
	full = *cmp.Or(forecast.RunsOutAt, &end)
	return *cmp.Or(forecast.EarliestRunOut, &full), full, end
}

// byUrgency orders forecasts by their outlook, and then by when their seats run out.
func (f *forecastFigure) byUrgency(a, b stats.Forecast) int {
	order := []stats.Outlook{stats.Full, stats.Grows, stats.Enough, stats.Unknown}
	never := f.axisStart.AddDate(100, 0, 0) // later than any forecast
	runsOut := func(x stats.Forecast) time.Time { return *cmp.Or(x.RunsOutAt, x.EarliestRunOut, &never) }
	return cmp.Or(
		cmp.Compare(slices.Index(order, a.Outlook), slices.Index(order, b.Outlook)),
		runsOut(a).Compare(runsOut(b)))
}

func (f *forecastFigure) xOf(at time.Time) Percent {
	return Percent(100 * max(0, at.Sub(f.axisStart).Hours()) / f.axisLength.Hours())
}

// addRow adds the bar and the labels of one pool.
func (f *forecastFigure) addRow(forecast stats.Forecast) {
	y := f.Height
	f.Height += barRowHeight
	addBar := func(class string, from, to time.Time) {
		if width := f.xOf(to) - f.xOf(from); width > 0 {
			bar := Box{Class: class, X: f.xOf(from), Width: width, Y: y + barOffset, Height: barHeight}
			f.Boxes = append(f.Boxes, bar)
		}
	}
	maybeFull, full, end := f.milestones(forecast)
	addBar("track", f.axisStart, f.axisStart.Add(f.axisLength))
	addBar("peak", f.axisStart, maybeFull)
	addBar("maybe", maybeFull, full)
	addBar("refused", full, end)

	name := fmt.Sprintf("%.32s", forecast.Pool)
	outlook := "likely enough until " + maybeFull.Format(dateFormat)
	switch forecast.Outlook {
	case stats.Full:
		outlook = "already full at times"
	case stats.Unknown:
		outlook = "not enough data"
	case stats.Grows:
		outlook = "runs out around " + full.Format(dateFormat)
	}
	outlookClass := "end" // aligned to the right
	if len(name) > maxShortName {
		outlookClass = "end minor" // hidden on narrow screens
	}
	f.Texts = append(f.Texts,
		Text{Class: "name", Text: name, Y: y + barLabelOffset},
		Text{Class: outlookClass, Text: outlook, X: 100, Y: y + barLabelOffset})
	f.addTooltip(Box{Width: 100, Y: y, Height: barRowHeight}, y, name, outlook,
		fmt.Sprintf("recent peak %d of %d", forecast.Peak, forecast.Size))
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
	const maxLabels = 7
	stride := divideRoundingUp(len(ticks), maxLabels)
	f.addGridLine(f.Height)
	for i := 0; i < len(ticks); i += stride {
		class := "middle"
		if (i/stride)%2 == 1 {
			class = "middle minor"
		}
		f.addTick(class, ticks[i].Format(format), f.xOf(ticks[i]), f.Height)
	}
	f.Height += axisHeight
}
