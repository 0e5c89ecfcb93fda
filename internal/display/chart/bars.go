package chart

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/go-analyze/charts/chartdraw"
)

// mostBars is how many bars with names a chart has.
const mostBars = 24

// Bars compares numbers. A page draws its Figure above a table with the same numbers.
type Bars struct {
	// Label says what it shows, and Unit what it counts.
	Label, Unit string
	Bars        []Bar
	// inTime is true if the bars follow each other in time, and must all stay.
	inTime bool
}

// Bar is one number, and the most that it can be.
type Bar struct {
	Name         string
	Value, Limit uint64
}

// Add adds a bar; a limit of 0 is none. Of too many bars with names, the longest stay.
func (c *Bars) Add(name string, value, limit uint64) {
	c.Bars = append(c.Bars, Bar{name, value, limit})
	if !c.inTime && len(c.Bars) > mostBars {
		c.sort()
		c.Bars = c.Bars[:mostBars]
	}
}

func (c *Bars) sort() {
	slices.SortStableFunc(c.Bars, func(a, b Bar) int { return cmp.Compare(b.Value, a.Value) })
}

// Figure has a line for each bar, with its name above it. It returns nil without bars.
func (c *Bars) Figure() *Figure {
	if len(c.Bars) == 0 {
		return nil
	}
	const row = 40.0
	bottom := row * float64(len(c.Bars))
	most := uint64(0)
	f := &Figure{Kind: "bars", Label: c.Label, Height: bottom + 24}
	for _, b := range c.Bars {
		most = max(most, b.Value, b.Limit)
		if b.Limit > 0 {
			f.Legend = []Key{{"limit", "capacity"}}
		}
	}
	apart, top := scale(most, 5)
	x := func(n uint64) Percent { return Percent(100 * float64(n) / float64(top)) }
	f.Boxes = append(f.Boxes, Box{Class: "grid", Width: 100, Y: bottom, Height: 1})
	for n := uint64(0); n <= top; n += apart {
		f.Boxes = append(f.Boxes, Box{Class: "tick", X: x(n), Y: bottom, Height: 5})
		align := "middle"
		switch n {
		case 0:
			align = "start"
		case top:
			align = "end"
		}
		f.Texts = append(f.Texts, Text{Class: align, Text: short(n), X: x(n), Y: bottom + 18})
	}
	for i, b := range c.Bars {
		y := row * float64(i)
		name := fmt.Sprintf("%.32s", b.Name)
		value := fmt.Sprint(b.Value)
		class := "mean"
		if b.Limit > 0 {
			value += fmt.Sprint(" of ", b.Limit)
			f.Lines = append(f.Lines, Line{"limit solid", x(b.Limit), x(b.Limit), y + 18, y + 36})
		}
		if b.Limit > 0 && b.Value >= b.Limit {
			class = "refused"
		}
		f.Boxes = append(f.Boxes,
			Box{Class: "track", Width: 100, Y: y + 21, Height: 12},
			Box{Class: class, Width: x(b.Value), Y: y + 21, Height: 12})
		f.Texts = append(f.Texts, Text{Class: "name", Text: name, Y: y + 15}, Text{Class: "end", Text: value, X: 100, Y: y + 15})
		f.spot(Box{Width: 100, Y: y, Height: row}, y, name, c.Unit+": "+value)
	}
	return f
}

// Picture has the first bars as columns with their names.
func (c *Bars) Picture() Picture {
	picture := &chartdraw.Chart{Title: c.Label}
	if len(c.Bars) == 0 {
		return Picture{picture}
	}
	bars := c.Bars[:min(len(c.Bars), mostBars)]
	style := chartdraw.Style{StrokeColor: blue, StrokeWidth: 1, FillColor: blue.WithAlpha(150)}
	x := chartdraw.ContinuousSeries{Style: style}
	var most uint64
	ticks := []chartdraw.Tick{{Value: 0}}
	for i, b := range bars {
		left := float64(i)
		high := float64(b.Value)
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
	picture.Series = []chartdraw.Series{x}
	picture.YAxis = countAxis(c.Unit, most)
	return Picture{picture}
}
