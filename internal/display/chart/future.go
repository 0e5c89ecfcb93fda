package chart

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/stats"
)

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
