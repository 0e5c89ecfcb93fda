package chart

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/go-analyze/charts/chartdraw"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/stats"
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
	Name            string
	Value, Capacity uint64
}

// Add adds a bar. A capacity of 0 means none. Unless the chart is chronological, it keeps only the maxBars longest
// bars.
func (c *Bars) Add(name string, value, capacity uint64) {
	c.Bars = append(c.Bars, Bar{name, value, capacity})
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
	bottom := barRowHeight * float64(len(c.Bars))
	highest := uint64(0)
	figure := &Figure{Kind: "bars", Label: c.Label, Height: bottom + axisHeight}
	for _, bar := range c.Bars {
		highest = max(highest, bar.Value, bar.Capacity)
		if bar.Capacity > 0 {
			figure.Legend = []LegendEntry{{"limit", "capacity"}}
		}
	}
	interval, axisEnd := axisScale(highest, 5)
	xOf := func(value uint64) Percent { return Percent(100 * float64(value) / float64(axisEnd)) }
	figure.addGridLine(bottom)
	alignments := map[uint64]string{0: "start", axisEnd: "end"}
	for value := uint64(0); value <= axisEnd; value += interval {
		figure.addTick(cmp.Or(alignments[value], "middle"), formatTick(value), xOf(value), bottom)
	}
	for i, bar := range c.Bars {
		figure.addBarRow(bar, c.Unit, barRowHeight*float64(i), xOf)
	}
	return figure
}

// addBarRow draws a bar with its labels, capacity mark and tooltip, in the row that begins at the height y.
func (f *Figure) addBarRow(bar Bar, unit string, y float64, xOf func(uint64) Percent) {
	const markTop, markBottom = 18, 36 // the ends of the line that marks the capacity, from the top of the row
	name := fmt.Sprintf("%.32s", bar.Name)
	value := fmt.Sprint(bar.Value)
	class := "mean" // bars have the colours that other charts have for averages and denials
	if bar.Capacity > 0 {
		value += fmt.Sprint(" of ", bar.Capacity)
		x := xOf(bar.Capacity)
		f.Lines = append(f.Lines, Line{"limit solid", x, x, y + markTop, y + markBottom})
		if bar.Value >= bar.Capacity {
			class = "refused"
		}
	}
	f.Boxes = append(f.Boxes,
		Box{Class: "track", Width: 100, Y: y + barOffset, Height: barHeight},
		Box{Class: class, Width: xOf(bar.Value), Y: y + barOffset, Height: barHeight})
	f.Texts = append(f.Texts,
		Text{Class: "name", Text: name, Y: y + barLabelOffset},
		Text{Class: "end", Text: value, X: 100, Y: y + barLabelOffset})
	f.addTooltip(Box{Width: 100, Y: y, Height: barRowHeight}, y, name, unit+": "+value)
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
	// An unlabelled tick at each end makes the axis span all columns.
	ticks := []chartdraw.Tick{{Value: 0}}
	for i, bar := range bars {
		// The columns are drawn as one filled line that visits their corners. Column i stands between i and i+1.
		const margin = 0.15
		left := float64(i) + margin
		right := float64(i) + (1 - margin)
		height := float64(bar.Value)
		series.XValues = append(series.XValues, left, left, right, right)
		series.YValues = append(series.YValues, 0, height, height, 0)
		ticks = append(ticks, chartdraw.Tick{Value: float64(i) + 0.5, Label: fmt.Sprintf("%.24s", bar.Name)})
		highest = max(highest, bar.Value)
	}
	ticks = append(ticks, chartdraw.Tick{Value: float64(len(bars))})
	picture.XAxis.Ticks = ticks
	const maxHorizontalLabels = 8
	if len(bars) > maxHorizontalLabels {
		picture.XAxis.TickStyle.TextRotationDegrees = 45
	}
	picture.Series = []chartdraw.Series{series}
	picture.YAxis = countAxis(c.Unit, highest)
	return Picture{picture}
}

// The heat map has a row for each day, and a column for each hour. Heights are in pixels.
const (
	weekColumnWidth = Percent(100.0 / 24)
	weekRowHeight   = 24.0
	weekGridHeight  = 7 * weekRowHeight
	weekAxisHeight  = 20
)

// Week draws a heat map of the 168 hours of a week, with a dot where people were denied. Hours that
// the report doesn't cover stay empty. It returns nil if it covers none. measure is what is counted, such as "seat".
func Week(week []stats.WeekHour, measure string) *Figure {
	if !slices.ContainsFunc(week, func(h stats.WeekHour) bool { return h.Hours > 0 }) {
		return nil
	}
	busiest := 0.0
	maxDenials := uint64(0)
	for _, hour := range week {
		busiest = max(busiest, hour.Average)
		maxDenials = max(maxDenials, hour.Denials)
	}
	digits := 1
	if busiest < 0.1 {
		digits = 3
	}
	figure := &Figure{
		Kind:   "week",
		Label:  "Average usage in " + measure + "s",
		Height: weekGridHeight + weekAxisHeight,
		Legend: []LegendEntry{{"idle", "0"}, {"mean", formatDecimal(busiest, digits)}},
	}
	if maxDenials > 0 {
		figure.Legend = append(figure.Legend, LegendEntry{"dot", "denials"})
	}
	for i, hour := range week {
		day := i / 24
		area := Box{
			X: Percent(hour.Hour) * weekColumnWidth, Width: weekColumnWidth,
			Y: float64(day) * weekRowHeight, Height: weekRowHeight,
		}
		if hour.Hour == 0 {
			const baseline = 16 // pixels below the top of the row
			figure.Texts = append(figure.Texts, Text{Class: "left", Text: hour.Weekday, Y: area.Y + baseline})
		}
		// Label every third hour, once for all days.
		if day == 0 && i%3 == 0 {
			label := Text{Text: fmt.Sprintf("%02d:00", i), X: area.X, Y: weekGridHeight + 15}
			if i%2 == 1 {
				label.Class = "minor"
			}
			figure.Texts = append(figure.Texts, label)
		}
		figure.addWeekCell(area, hour, busiest, maxDenials)
	}
	return figure
}

// addWeekCell draws one hour, with its dot and tooltip. busiest and maxDenials are the week's highest values.
func (f *Figure) addWeekCell(area Box, hour stats.WeekHour, busiest float64, maxDenials uint64) {
	cell := area
	cell.Class = "cell unknown"
	if hour.Hours == 0 {
		f.Boxes = append(f.Boxes, cell)
		return
	}
	cell.Class = "cell mean"
	// The opacity runs from 0.1 for an idle hour to 1 for the busiest. 1e-9 avoids a division by zero.
	cell.Shade = rounded(0.1+0.9*hour.Average/max(busiest, 1e-9), 2)
	f.Boxes = append(f.Boxes, cell)
	tooltip := []string{
		fmt.Sprintf("%s %02d:00", hour.Weekday, hour.Hour),
		formatDecimal(hour.Average, 1) + " on average",
		fmt.Sprint("peak ", hour.Peak),
	}
	if hour.Denials > 0 {
		// The radius runs from 1.5 to 5 pixels. The square root makes the area follow the number of denials.
		radius := 1.5 + 3.5*math.Sqrt(float64(hour.Denials)/float64(maxDenials))
		f.Dots = append(f.Dots, Dot{area.X + weekColumnWidth/2, area.Y + weekRowHeight/2, rounded(radius, 1)})
		tooltip = append(tooltip, humanize.Plural(hour.Denials, "denial"))
	}
	f.addTooltip(area, area.Y, tooltip...)
}

// Network draws sites on a ring, with a line between each pair. link returns the state of a line: working, broken or
// unknown. leader is the leader's site, if any. Network returns nil for fewer than two sites.
func Network(sites []string, leader string, link func(a, b string) string) *Figure {
	if len(sites) < 2 {
		return nil
	}
	figure := &Figure{Kind: "network", Label: "Links between the sites"}
	figure.Legend = []LegendEntry{{"working", "working"}, {"broken", "broken"}, {"unknown", "unknown"}}
	const (
		centreX, radiusX       = 50, 35 // in per cent of the width
		marginY, radiusY       = 36, 90
		labelAbove, labelBelow = 18, 28 // the distance of a name from its dot
	)
	step := 2 * math.Pi / float64(len(sites))
	for i, site := range sites {
		// Angles run clockwise from the top. Starting half a step early puts the first two sites side by side.
		sin, cos := math.Sincos(step * (float64(i) - 0.5))
		belowFirstSite := radiusY * (math.Cos(step/2) - cos)
		dot := Dot{X: Percent(centreX + radiusX*sin), Y: math.Round(marginY + belowFirstSite), Radius: 10}
		for j, other := range figure.Dots {
			figure.Lines = append(figure.Lines, Line{link(site, sites[j]), dot.X, other.X, dot.Y, other.Y})
		}
		if site == leader {
			site += " (leader)"
			dot.Radius = 14
		}
		// A name goes below its dot, except for the two sites at the top.
		label := Text{"name middle", site, dot.X, dot.Y + labelBelow}
		if i < 2 {
			label.Y = dot.Y - labelAbove
		}
		figure.Dots = append(figure.Dots, dot)
		figure.Texts = append(figure.Texts, label)
		figure.Height = max(figure.Height, dot.Y+marginY)
	}
	return figure
}
