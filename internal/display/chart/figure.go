package chart

import (
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"
)

// The layout that the figures share, in pixels.
const (
	// axisHeight is the room below a plot, and axisLabelOffset is where the labels' baseline is in that room.
	axisHeight, axisLabelOffset = 24, 18
	// A horizontal bar and the baseline of its label are this far below the top of their row.
	barOffset, barLabelOffset = 21, 15
	barHeight                 = 12
)

// Figure is a chart as a page draws it in SVG. Horizontal positions are in per cent of its width and
// vertical ones in pixels, so it fits any screen while its text keeps its size. Classes choose the
// colours.
type Figure struct {
	// Label is the title. Kind is timeline, week, curve, bars, future or network.
	Label, Kind string
	Height      float64
	Legend      []LegendEntry
	Boxes       []Box
	Lines       []Line
	Dots        []Dot
	Texts       []Text
	Spots       []TooltipArea
}

// Percent is a horizontal position or length.
type Percent float64

func (p Percent) String() string { return formatDecimal(float64(p), 2) + "%" }

// LegendEntry is an entry of the legend. It says what the marks of a CSS class mean.
type LegendEntry struct{ Class, Text string }

// Box is a rectangle. Shade is its opacity, where 0 stands for solid.
type Box struct {
	Class            string
	X, Width         Percent
	Y, Height, Shade float64
}

// Line is a straight line.
type Line struct {
	Class  string
	X1, X2 Percent
	Y1, Y2 float64
}

// Dot is a circle.
type Dot struct {
	X         Percent
	Y, Radius float64
}

// Text is a label. Its class also says at which end it is anchored.
type Text struct {
	Class, Text string
	X           Percent
	Y           float64
}

// TooltipArea is an area that shows its values on hover and on focus.
type TooltipArea struct {
	Box
	// Words are the lines of the tooltip, beginning with a title.
	Words []string
	Tip   TooltipBox
}

// TooltipBox is the box of a tooltip. Its left edge is Shift pixels from X.
type TooltipBox struct {
	X                       Percent
	Y, Shift, Width, Height float64
}

// The measures of a tip, in pixels. The server can't measure text, so letters have a generous width.
const (
	letterWidth, lineHeight = 7.5, 16
	tipPadding              = 8
)

// addTooltip adds an area with a tooltip. The tooltip is at the height y, on the side that has more room.
func (f *Figure) addTooltip(area Box, y float64, tooltip ...string) {
	const middle Percent = 50
	const gap = 4 // pixels between the area and its tooltip
	tip := TooltipBox{Height: float64(len(tooltip)*lineHeight + tipPadding + 2)}
	for _, line := range tooltip {
		tip.Width = max(tip.Width, float64(utf8.RuneCountInString(line))*letterWidth+2*tipPadding)
	}
	switch {
	case area.Width > middle: // a wide area gets its tooltip in the middle of the figure
		tip.X = middle
		tip.Shift = -tip.Width / 2
	case area.X+area.Width/2 > middle: // to the left of the area
		tip.X = area.X
		tip.Shift = -tip.Width - gap
	default: // to the right of the area
		tip.X = area.X + area.Width
		tip.Shift = gap
	}
	tip.Y = max(0, min(y, f.Height-tip.Height))
	f.Spots = append(f.Spots, TooltipArea{area, tooltip, tip})
}

// axisScale returns a round distance between ticks so that at most maxTicks reach the highest value, and the value of
// the last tick. For example, axisScale(43, 5) returns 10 and 50.
func axisScale(highest, maxTicks uint64) (interval, top uint64) {
	interval = 1
	intervals := func() uint64 { return (highest + interval - 1) / interval }
	// Try 1, 2, 5, 10, 20, 50 and so on.
	for i := 0; intervals() > maxTicks; i++ {
		if startsWithTwo := i%3 == 1; startsWithTwo {
			interval = interval * 5 / 2
		} else {
			interval *= 2
		}
	}
	return interval, max(1, intervals()) * interval
}

// formatDecimal rounds a number, and leaves out the zeros at its end.
func formatDecimal(x float64, places int) string {
	return strconv.FormatFloat(rounded(x, places), 'f', -1, 64)
}

func rounded(x float64, places int) float64 {
	return math.Round(x*math.Pow10(places)) / math.Pow10(places)
}

// formatTick abbreviates a number for an axis, such as "12k".
func formatTick(n uint64) string {
	switch {
	case n >= 1e6:
		return formatDecimal(float64(n)/1e6, 1) + "M"
	case n >= 1e4:
		return formatDecimal(float64(n)/1e3, 1) + "k"
	}
	return fmt.Sprint(n)
}
