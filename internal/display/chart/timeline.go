package chart

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/stats"
)

// This file draws usage over time. Each column has bars for the peak and the average, and a line shows the capacity.
// Horizontal positions are percentages of the width, and vertical ones are pixels from the top.

// The parts of a timeline, in pixels from its top. Denials have a strip below the usage.
const (
	plotTop, plotBottom   = 10.0, 190.0
	stripTop, stripBottom = 202.0, 232.0
)

// Further measures, in pixels.
const (
	// A text's Y is its baseline. These offsets centre a label on a line, or hang it below the line.
	centredLabelOffset, hangingLabelOffset = 4, 9
	timeTickHeight                         = 5
	// minDenialBarHeight keeps a single denial visible.
	minDenialBarHeight = 2
	timelineTooltipTop = plotTop + 12
)

// timeline builds the figure of Timeline.
type timeline struct {
	Figure
	step         Step
	columnStarts []time.Time
	// axisMax is the highest value of the vertical axis, and maxDenials is the most denials in one column.
	axisMax, maxDenials uint64
	timeAxisY           float64
}

// Timeline draws use against capacity from hourly points in order of time. measure is "seat" or
// "unit". Times without points stay empty. It returns nil if there are none.
func Timeline(hours []stats.Point, zone *time.Location, measure string) *Figure {
	if len(hours) == 0 {
		return nil
	}
	t := newEmptyTimeline(hours[0].From.In(zone), hours[len(hours)-1].From.In(zone))
	sums := t.step.Sum(hours, zone)
	for _, point := range sums {
		t.axisMax = max(t.axisMax, point.Peak, point.Size)
		t.maxDenials = max(t.maxDenials, point.Denials)
	}
	t.Kind = "timeline"
	t.Label = fmt.Sprintf("Usage in %ss, per %s", measure, t.step)
	t.Legend = []LegendEntry{
		{Class: "peak", Text: "peak"}, {Class: "mean", Text: "average"}, {Class: "limit", Text: "capacity"},
	}
	if t.maxDenials > 0 {
		t.Legend = append(t.Legend, LegendEntry{Class: "refused", Text: "denials"})
		t.timeAxisY = stripBottom
	}
	t.Height = t.timeAxisY + axisHeight
	t.addCountAxis()
	t.addTimeAxis()
	for _, point := range sums {
		i, _ := slices.BinarySearchFunc(t.columnStarts, point.From, time.Time.Compare)
		t.addColumn(i, point)
	}
	// The capacity lasts for the rest of the last day, so extend its line to the right edge, at 100 %.
	t.Lines[len(t.Lines)-1].X2 = 100
	return &t.Figure
}

// newEmptyTimeline divides a period into columns. They cover whole days, so that a single hour of data doesn't fill the
// whole width.
func newEmptyTimeline(firstHour, lastHour time.Time) *timeline {
	from := Daily.start(firstHour)
	to := Daily.next(Daily.start(lastHour))
	t := &timeline{step: stepFor(to.Sub(from)), timeAxisY: plotBottom}
	for at := t.step.start(from); at.Before(to); at = t.step.next(at) {
		t.columnStarts = append(t.columnStarts, at)
	}
	return t
}

// xOf converts a number of columns to a part of the figure's width.
func (t *timeline) xOf(column float64) Percent {
	return Percent(100 * column / float64(len(t.columnStarts)))
}

// yOf converts a number of seats or units to pixels from the top.
func (t *timeline) yOf(n float64) float64 {
	return rounded(plotBottom-(plotBottom-plotTop)*n/float64(t.axisMax), 1)
}

// addCountAxis rounds t.axisMax up to a tick, and draws the grid lines and labels of the vertical axis.
func (t *timeline) addCountAxis() {
	const maxTicks = 6
	var interval uint64
	interval, t.axisMax = axisScale(t.axisMax, maxTicks)
	for n := uint64(0); n <= t.axisMax; n += interval {
		y := t.yOf(float64(n))
		t.Boxes = append(t.Boxes, Box{Class: "grid", Width: 100, Y: y, Height: 1})
		t.Texts = append(t.Texts, Text{Class: "left", Text: formatTick(n), Y: y + centredLabelOffset})
	}
	if t.maxDenials > 0 {
		t.Boxes = append(t.Boxes, Box{Class: "grid", Width: 100, Y: stripBottom, Height: 1})
		label := Text{Class: "left refused", Text: formatTick(t.maxDenials), Y: stripTop + hangingLabelOffset}
		t.Texts = append(t.Texts, label)
	}
}

// addTimeAxis labels up to 14 columns. Narrow screens hide the labels of the class "minor".
func (t *timeline) addTimeAxis() {
	var labels []Text
	for i := range t.columnStarts {
		if text := t.columnLabel(i); text != "" {
			labels = append(labels, Text{Text: text, X: t.xOf(float64(i) + 0.5), Y: t.timeAxisY + axisLabelOffset})
		}
	}
	if len(labels) == 0 {
		return
	}
	// Thin the labels out evenly. Of 24 labels, for example, every 2nd is drawn, and narrow screens show every 6th.
	const maxLabels, maxMajorLabels = 14, 5
	divideRoundingUp := func(a, b int) int { return (a + b - 1) / b }
	stride := divideRoundingUp(len(labels), maxLabels)
	drawn := divideRoundingUp(len(labels), stride)
	majorStride := stride * divideRoundingUp(drawn, maxMajorLabels)
	for i := 0; i < len(labels); i += stride {
		label := labels[i]
		label.Class = "middle"
		if i%majorStride != 0 {
			label.Class = "middle minor"
		}
		t.Texts = append(t.Texts, label)
		t.Boxes = append(t.Boxes, Box{Class: "tick", X: label.X, Y: t.timeAxisY, Height: timeTickHeight})
	}
}

// columnLabel returns the text below a column, or "" if the column doesn't start at a round time.
func (t *timeline) columnLabel(i int) string {
	at := t.columnStarts[i]
	switch t.step {
	case Hourly:
		return hourColumnLabel(at, len(t.columnStarts))
	case Daily:
		const twoWeeks = 14
		if len(t.columnStarts) <= twoWeeks {
			return at.Format("Mon 2")
		}
		if at.Weekday() == time.Monday {
			return at.Format("2 Jan")
		}
	case Weekly:
		return weekColumnLabel(at)
	case Monthly:
		if startsQuarter := at.Month()%3 == 1; startsQuarter {
			return at.Format("Jan 2006")
		}
	}
	return ""
}

// hourColumnLabel labels midnight with the date. It also labels every third hour in a chart of one day, every sixth in
// a chart of two days, and so on.
func hourColumnLabel(at time.Time, columns int) string {
	// A day has 23 to 25 hourly columns, because of summer time. Drop the possible extra hour, and round up.
	days := int(math.Ceil(float64(columns-1) / 24))
	hoursPerLabel := 3 * days
	switch {
	case at.Hour() == 0:
		return at.Format("2 Jan")
	case at.Hour()%hoursPerLabel == 0:
		return at.Format("15:04")
	}
	return ""
}

// weekColumnLabel names a month in the week of its first Thursday, so that the label is beside the month's first day.
func weekColumnLabel(monday time.Time) string {
	thursday := monday.AddDate(0, 0, 3)
	switch {
	case thursday.Day() > 7:
		return ""
	case thursday.Month() == time.January:
		return thursday.Format("Jan 2006")
	}
	return thursday.Format("Jan")
}

// addColumn adds the bars, the capacity and the tooltip of the i-th column.
func (t *timeline) addColumn(i int, point stats.Point) {
	left := t.xOf(float64(i))
	right := t.xOf(float64(i + 1))
	addBar := func(class string, top, bottom float64) {
		if top < bottom {
			const margin, width = 0.12, 0.76 // as parts of the column's width
			barLeft := t.xOf(float64(i) + margin)
			height := rounded(bottom-top, 1)
			t.Boxes = append(t.Boxes, Box{Class: class, X: barLeft, Width: t.xOf(width), Y: top, Height: height})
		}
	}
	addBar("peak", t.yOf(float64(point.Peak)), plotBottom)
	addBar("mean", t.yOf(point.Average), plotBottom)
	tooltip := []string{
		t.step.title(point.From),
		fmt.Sprintf("peak %d of %d", point.Peak, point.Size),
		formatDecimal(point.Average, 1) + " on average",
	}
	if point.Denials > 0 {
		height := max(minDenialBarHeight, (stripBottom-stripTop)*float64(point.Denials)/float64(t.maxDenials))
		addBar("refused", rounded(stripBottom-height, 1), stripBottom)
		tooltip = append(tooltip, humanize.Plural(point.Denials, "denial"))
	}
	t.extendCapacityLine(left, right, t.yOf(float64(point.Size)))
	wholeColumn := Box{X: left, Width: right - left, Y: plotTop, Height: t.timeAxisY - plotTop}
	t.addTooltip(wholeColumn, timelineTooltipTop, tooltip...)
}

// extendCapacityLine continues the capacity line across a column, with a vertical step if the capacity has changed.
func (t *timeline) extendCapacityLine(left, right Percent, y float64) {
	if n := len(t.Lines); n > 0 && t.Lines[n-1].X2 == left {
		last := &t.Lines[n-1]
		if last.Y2 == y {
			last.X2 = right
			return
		}
		t.Lines = append(t.Lines, Line{Class: "limit", X1: left, X2: left, Y1: last.Y2, Y2: y})
	}
	t.Lines = append(t.Lines, Line{Class: "limit", X1: left, X2: right, Y1: y, Y2: y})
}
