package chart

import (
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"
)

// Figure is a chart as a page draws it in SVG. Horizontal positions are in per cent of its width and
// vertical ones in pixels, so it fits any screen while its text keeps its size. Classes choose the
// colours.
type Figure struct {
	// Label says what it shows. Its kind is timeline, week, curve, bars, future or network.
	Label, Kind string
	Height      float64
	Legend      []Key
	Boxes       []Box
	Lines       []Line
	Dots        []Dot
	Texts       []Text
	Spots       []Spot
}

// Percent is a horizontal position or length.
type Percent float64

func (p Percent) String() string { return decimal(float64(p), 2) + "%" }

// Key says what a class of marks means.
type Key struct{ Class, Text string }

// Box is a rectangle. A Shade of 0 is solid; others are its opacity.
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

// Spot is an area that shows its values on hover and on focus.
type Spot struct {
	Box
	// Words are the lines of its tip, beginning with a title.
	Words []string
	Tip   Tip
}

// Tip is where a spot's words go: in a box whose left edge is Shift pixels from X.
type Tip struct {
	X                       Percent
	Y, Shift, Width, Height float64
}

// The measures of a tip, in pixels. The server can't measure text, so letters have a generous width.
const (
	letterWidth, lineHeight = 7.5, 16
	tipPadding              = 8
)

// spot adds an area with a tip. The tip lies on the side that has more room, beside y.
func (f *Figure) spot(area Box, y float64, words ...string) {
	tip := Tip{X: area.X + area.Width, Shift: 4, Height: float64(len(words)*lineHeight + tipPadding + 2)}
	for _, line := range words {
		tip.Width = max(tip.Width, float64(utf8.RuneCountInString(line))*letterWidth+2*tipPadding)
	}
	switch {
	case area.Width > 50:
		tip.X = 50
		tip.Shift = -tip.Width / 2
	case area.X+area.Width/2 > 50:
		tip.X = area.X
		tip.Shift = -tip.Width - 4
	}
	tip.Y = max(0, min(y, f.Height-tip.Height))
	f.Spots = append(f.Spots, Spot{area, words, tip})
}

// scale returns the distance between at most so many ticks at round numbers, and the last tick,
// which is not below most.
func scale(most, ticks uint64) (apart, top uint64) {
	apart = 1
	intervals := func() uint64 { return (most + apart - 1) / apart }
	// Try 1, 2, 5, 10, 20, 50 and so on.
	for i := 0; intervals() > ticks; i++ {
		if i%3 == 1 {
			apart = apart * 5 / 2
		} else {
			apart *= 2
		}
	}
	return apart, max(1, intervals()) * apart
}

// decimal rounds a number, and leaves out the zeros at its end.
func decimal(x float64, places int) string {
	return strconv.FormatFloat(rounded(x, places), 'f', -1, 64)
}

func rounded(x float64, places int) float64 {
	return math.Round(x*math.Pow10(places)) / math.Pow10(places)
}

// short is a number on an axis.
func short(n uint64) string {
	switch {
	case n >= 1e6:
		return decimal(float64(n)/1e6, 1) + "M"
	case n >= 1e4:
		return decimal(float64(n)/1e3, 1) + "k"
	}
	return fmt.Sprint(n)
}
