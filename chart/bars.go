package chart

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/go-analyze/charts/chartdraw"
)

// mostBars is how many bars with names a chart has.
const mostBars = 24

// Bars compares numbers. A page draws it as SVG, in per cent of its size, above a table with the same numbers.
type Bars struct {
	// Label says what it shows, and Unit what it counts.
	Label, Unit string
	Bars        []Bar
	// Columns stand side by side along a time; otherwise each bar has a line with its name.
	Columns bool
	// Top is the value of a full bar.
	Top uint64
}

// Bar is one number. It is full if it has reached its limit.
type Bar struct {
	Name  string
	Value uint64
	Full  bool
}

// Add adds a bar; a limit of 0 is none. Of too many bars with names, the longest stay.
func (c *Bars) Add(name string, value, limit uint64) {
	c.Bars, c.Top = append(c.Bars, Bar{name, value, limit > 0 && value >= limit}), max(c.Top, value, limit, 1)
	if !c.Columns && len(c.Bars) > mostBars {
		c.sort()
		c.Bars = c.Bars[:mostBars]
	}
}

func (c *Bars) sort() {
	slices.SortStableFunc(c.Bars, func(a, b Bar) int { return cmp.Compare(b.Value, a.Value) })
}

func percent(part, whole float64) string { return fmt.Sprintf("%.2f%%", 100*part/whole) }

// Length is that of a bar.
func (c *Bars) Length(b Bar) string { return percent(float64(b.Value), float64(c.Top)) }

// Left is where a column begins.
func (c *Bars) Left(i int) string { return percent(float64(i)+0.1, float64(len(c.Bars))) }

// Width is that of each column.
func (c *Bars) Width() string { return percent(0.8, float64(len(c.Bars))) }

// Last is the column on the right.
func (c *Bars) Last() Bar { return c.Bars[len(c.Bars)-1] }

// Picture has the first bars as columns with their names.
func (c *Bars) Picture() Picture {
	picture := &chartdraw.Chart{Title: c.Label}
	if len(c.Bars) == 0 {
		return Picture{picture}
	}
	bars := c.Bars[:min(len(c.Bars), mostBars)]
	x, most := chartdraw.ContinuousSeries{Style: chartdraw.Style{StrokeColor: blue, StrokeWidth: 1, FillColor: blue.WithAlpha(150)}}, uint64(0)
	ticks := []chartdraw.Tick{{Value: 0}}
	for i, b := range bars {
		left, high := float64(i), float64(b.Value)
		x.XValues = append(x.XValues, left+0.15, left+0.15, left+0.85, left+0.85)
		x.YValues = append(x.YValues, 0, high, high, 0)
		ticks = append(ticks, chartdraw.Tick{Value: left + 0.5, Label: fmt.Sprintf("%.24s", b.Name)})
		most = max(most, b.Value)
	}
	ticks = append(ticks, chartdraw.Tick{Value: float64(len(bars))})
	picture.XAxis.Ticks = ticks
	if len(bars) > 8 {
		picture.XAxis.TickStyle.TextRotationDegrees = 45
	}
	picture.Series, picture.YAxis = []chartdraw.Series{x}, countAxis(c.Unit, most)
	return Picture{picture}
}
