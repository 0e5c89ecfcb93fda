package chart

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/go-analyze/charts/chartdraw"
)

// maxBars bounds the named bars of a chart.
const maxBars = 24

// Bars is a bar chart. The console draws its Figure above a table with the same numbers, and the command line writes
// its Picture to a file.
type Bars struct {
	// Label is the chart's title, and Unit is what the bars count.
	Label, Unit string
	Bars        []Bar
	// chronological is true if the bars are a series in time, so that none may be dropped or reordered.
	chronological bool
}

// Bar is one value, with its capacity if it has one.
type Bar struct {
	Name         string
	Value, Limit uint64
}

// Add adds a bar. A limit of 0 means none. Unless the chart is chronological, it keeps only the maxBars longest bars.
func (c *Bars) Add(name string, value, limit uint64) {
	c.Bars = append(c.Bars, Bar{name, value, limit})
	if !c.chronological && len(c.Bars) > maxBars {
		c.sortByValue()
		c.Bars = c.Bars[:maxBars]
	}
}

func (c *Bars) sortByValue() {
	slices.SortStableFunc(c.Bars, func(a, b Bar) int { return cmp.Compare(b.Value, a.Value) })
}

// Figure draws horizontal bars, each with its name above it. It returns nil if there are none.
func (c *Bars) Figure() *Figure {
	if len(c.Bars) == 0 {
		return nil
	}
	const rowHeight = 40.0
	bottom := rowHeight * float64(len(c.Bars))
	highest := uint64(0)
	figure := &Figure{Kind: "bars", Label: c.Label, Height: bottom + axisHeight}
	for _, bar := range c.Bars {
		highest = max(highest, bar.Value, bar.Limit)
		if bar.Limit > 0 {
			figure.Legend = []Key{{"limit", "capacity"}}
		}
	}
	interval, top := axisScale(highest, 5)
	xOf := func(n uint64) Percent { return Percent(100 * float64(n) / float64(top)) }
	figure.Boxes = append(figure.Boxes, Box{Class: "grid", Width: 100, Y: bottom, Height: 1})
	for n := uint64(0); n <= top; n += interval {
		figure.Boxes = append(figure.Boxes, Box{Class: "tick", X: xOf(n), Y: bottom, Height: 5})
		align := "middle"
		switch n {
		case 0:
			align = "start"
		case top:
			align = "end"
		}
		figure.Texts = append(
			figure.Texts,
			Text{Class: align, Text: formatTick(n), X: xOf(n), Y: bottom + axisLabelOffset},
		)
	}
	for i, bar := range c.Bars {
		y := rowHeight * float64(i)
		name := fmt.Sprintf("%.32s", bar.Name)
		value := fmt.Sprint(bar.Value)
		class := "mean"
		if bar.Limit > 0 {
			value += fmt.Sprint(" of ", bar.Limit)
			figure.Lines = append(figure.Lines, Line{"limit solid", xOf(bar.Limit), xOf(bar.Limit), y + 18, y + 36})
		}
		if bar.Limit > 0 && bar.Value >= bar.Limit {
			class = "refused"
		}
		figure.Boxes = append(figure.Boxes,
			Box{Class: "track", Width: 100, Y: y + barOffset, Height: barHeight},
			Box{Class: class, Width: xOf(bar.Value), Y: y + barOffset, Height: barHeight})
		figure.Texts = append(figure.Texts, Text{Class: "name", Text: name, Y: y + barLabelOffset}, Text{
			Class: "end",
			Text:  value,
			X:     100,
			Y:     y + barLabelOffset,
		})
		figure.addSpot(Box{Width: 100, Y: y, Height: rowHeight}, y, name, c.Unit+": "+value)
	}
	return figure
}

// Picture draws the first maxBars bars as labelled columns.
func (c *Bars) Picture() Picture {
	picture := &chartdraw.Chart{Title: c.Label}
	if len(c.Bars) == 0 {
		return Picture{picture}
	}
	bars := c.Bars[:min(len(c.Bars), maxBars)]
	style := chartdraw.Style{StrokeColor: blue, StrokeWidth: 1, FillColor: blue.WithAlpha(150)}
	series := chartdraw.ContinuousSeries{Style: style}
	var highest uint64
	ticks := []chartdraw.Tick{{Value: 0}}
	for i, bar := range bars {
		left := float64(i)
		height := float64(bar.Value)
		// Trace the four corners of a column that fills the middle 70 % of its slot.
		series.XValues = append(series.XValues, left+0.15, left+0.15, left+0.85, left+0.85)
		series.YValues = append(series.YValues, 0, height, height, 0)
		ticks = append(ticks, chartdraw.Tick{Value: left + 0.5, Label: fmt.Sprintf("%.24s", bar.Name)})
		highest = max(highest, bar.Value)
	}
	ticks = append(ticks, chartdraw.Tick{Value: float64(len(bars))})
	picture.XAxis.Ticks = ticks
	if len(bars) > 8 {
		picture.XAxis.TickStyle.TextRotationDegrees = 45
	}
	picture.Series = []chartdraw.Series{series}
	picture.YAxis = countAxis(c.Unit, highest)
	return Picture{picture}
}
