// Package chart turns reports into charts: figures, which the console draws into its pages, and pictures for files.
package chart

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/go-analyze/charts/chartdraw"
	"github.com/go-analyze/charts/chartdraw/drawing"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// The layout that the figures share, in pixels.
const (
	// axisHeight is the room below a plot, and axisLabelOffset is where the labels' baseline is in that room.
	axisHeight, axisLabelOffset = 24, 18
	// A horizontal bar and the baseline of its label are this far below the top of their row.
	barOffset, barLabelOffset = 21, 15
	barHeight                 = 12
	// barRowHeight is the height of a horizontal bar together with its labels.
	barRowHeight = 40.0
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

// addGridLine draws a line across the figure.
func (f *Figure) addGridLine(y float64) {
	f.Boxes = append(f.Boxes, Box{Class: "grid", Width: 100, Y: y, Height: 1})
}

// addTick draws a tick with its label below a horizontal axis. Narrow screens hide labels of the class "minor".
func (f *Figure) addTick(class, label string, x Percent, axisY float64) {
	f.Boxes = append(f.Boxes, Box{Class: "tick", X: x, Y: axisY, Height: 5})
	f.Texts = append(f.Texts, Text{class, label, x, axisY + axisLabelOffset})
}

// addValueAxis draws the grid and the labels of a vertical axis. It returns the function that places a value on it.
func (f *Figure) addValueAxis(top, bottom float64, highest, maxTicks uint64) (yOf func(value float64) float64) {
	const labelOffset = 4 // centres a label on its line
	interval, axisEnd := axisScale(highest, maxTicks)
	yOf = func(value float64) float64 { return rounded(bottom-(bottom-top)*value/float64(axisEnd), 1) }
	for tick := uint64(0); tick <= axisEnd; tick += interval {
		y := yOf(float64(tick))
		f.addGridLine(y)
		f.Texts = append(f.Texts, Text{Class: "left", Text: formatTick(tick), Y: y + labelOffset})
	}
	return yOf
}

func divideRoundingUp[N int | uint64](a, b N) N { return (a + b - 1) / b }

// axisScale returns a round distance between ticks so that at most maxTicks reach the highest value, and the value of
// the last tick. For example, axisScale(43, 5) returns 10 and 50.
func axisScale(highest, maxTicks uint64) (interval, top uint64) {
	interval = 1
	// Try 1, 2, 5, 10, 20, 50 and so on.
	for i := 0; divideRoundingUp(highest, interval) > maxTicks; i++ {
		if i%3 == 1 {
			interval = interval * 5 / 2
		} else {
			interval *= 2
		}
	}
	return interval, max(1, divideRoundingUp(highest, interval)) * interval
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

// timeAxis returns a chart's horizontal axis, with up to a dozen ticks at whole hours, days or weeks.
func timeAxis(points []stats.Point, step time.Duration) chartdraw.XAxis {
	begin := slices.MinFunc(points, byTime).From
	_, end := stats.StepAround(slices.MaxFunc(points, byTime).From, step)
	interval := timeTickInterval(end.Sub(begin))
	// A tick without a label at each end makes the axis span the whole period.
	ticks := []chartdraw.Tick{{Value: float64(begin.Unix())}}
	// Truncating to weeks gives Mondays, because Go's zero time is a Monday.
	_, offset := begin.Zone()
	clockAtBegin := begin.UTC().Add(time.Duration(offset) * time.Second)
	for clock := clockAtBegin.Truncate(interval); ; clock = clock.Add(interval) {
		at := time.Date(clock.Year(), clock.Month(), clock.Day(), clock.Hour(), 0, 0, 0, begin.Location())
		if at.After(end) {
			break
		}
		if at.Before(begin) {
			continue
		}
		label := clock.Format("Jan 2")
		if interval < day {
			label = clock.Format("Jan 2, 15:04")
		}
		ticks = append(ticks, chartdraw.Tick{Value: float64(at.Unix()), Label: label})
	}
	ticks = append(ticks, chartdraw.Tick{Value: float64(end.Unix())})
	return chartdraw.XAxis{Name: humanize.ZoneName(begin), Ticks: ticks}
}

// timeTickInterval returns the shortest round interval that divides a period into a dozen parts or fewer. The longest
// interval is a year.
func timeTickInterval(period time.Duration) time.Duration {
	const maxParts = 12
	intervals := []time.Duration{
		time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, day, 2 * day, 7 * day, 14 * day, 28 * day, 91 * day,
	}
	for _, interval := range intervals {
		if period <= maxParts*interval {
			return interval
		}
	}
	return 365 * day
}

func byTime(a, b stats.Point) int { return a.From.Compare(b.From) }

// countAxis returns a chart's vertical axis, with up to ten ticks at whole numbers and room above the highest
// value.
func countAxis(name string, highest uint64) chartdraw.YAxis {
	interval, _ := axisScale(highest+1, 10)
	axis := chartdraw.YAxis{
		Name:           name,
		GridMajorStyle: chartdraw.Style{StrokeColor: grey.WithAlpha(50), StrokeWidth: 1},
	}
	for n := uint64(0); n <= highest+interval; n += interval {
		axis.Ticks = append(axis.Ticks, chartdraw.Tick{Value: float64(n), Label: humanize.FormatUint(n)})
	}
	return axis
}

// People who confuse red and green can tell these colours apart.
var (
	blue        = drawing.ColorFromHex("0072b2")
	vermilion   = drawing.ColorFromHex("d55e00")
	grey        = drawing.ColorFromHex("555555")
	sizeStyle   = chartdraw.Style{StrokeColor: grey, StrokeWidth: 1.5, StrokeDashArray: []float64{6, 4}}
	lineColours = []drawing.Color{
		blue, drawing.ColorFromHex("009e73"), drawing.ColorFromHex("cc79a7"), drawing.ColorFromHex("e69f00"),
		drawing.ColorFromHex("56b4e9"), grey,
	}
)

// Format is a picture's file extension.
type Format string

// The formats of pictures.
const (
	SVG Format = ".svg"
	PNG Format = ".png"
)

// Picture is a chart that can be drawn into a file, once.
type Picture struct{ chart *chartdraw.Chart }

// Empty reports that there is nothing to draw.
func (p Picture) Empty() bool { return len(p.chart.Series) == 0 }

// Draw writes the picture, with the report's notes below it.
func (p Picture) Draw(w io.Writer, format Format, notes []string) error {
	chart := p.chart
	chart.Width = 1200
	chart.TitleStyle.FontSize = 14
	chart.TitleStyle.FontColor = drawing.ColorBlack
	notesHeight := noteHeight * len(notes)
	chart.Height = 480 + notesHeight
	chart.Background.Padding = chartdraw.Box{Top: 70, Left: 25, Right: 30, Bottom: 15 + notesHeight, IsSet: true}
	if chart.XAxis.TickStyle.TextRotationDegrees != 0 {
		chart.Background.Padding.Right = 100 // room for the last slanted label
	}
	chart.XAxis.Style.FontSize = 10
	chart.YAxis.Style.FontSize = 10
	chart.XAxis.NameStyle.FontSize = 10
	// The library draws only a secondary axis on the left. Give the axis that type, and hide the real secondary one.
	chart.YAxis.AxisType = chartdraw.YAxisSecondary
	chart.YAxisSecondary.Style.Hidden = true
	// The library would write the axis's name across its numbers, so the legend shows the name instead.
	unit := chart.YAxis.Name
	chart.YAxis.Name = ""
	chart.Elements = []chartdraw.Renderable{legend(unit, chart.Series), footnotes(notes, chart.Height-notesHeight)}
	if format == PNG {
		return chart.Render(chartdraw.PNG, w)
	}
	return chart.Render(chartdraw.SVG, w)
}

// legend draws the key to the lines and dots below the title, and the unit above the vertical axis.
func legend(unit string, all []chartdraw.Series) chartdraw.Renderable {
	return func(r chartdraw.Renderer, canvas chartdraw.Box, style chartdraw.Style) {
		const indent, abovePlot = 50, 20
		x := canvas.Left + indent
		y := canvas.Top - abovePlot
		setFont(r, style, 10)
		r.Text(unit, textMargin, y)
		for _, series := range all {
			if series.GetName() == "" {
				continue
			}
			drawLegendSample(r, series.GetStyle(), x, y)
			const nameOffset, spacing = 32, 25
			setFont(r, style, 10)
			r.Text(series.GetName(), x+nameOffset, y)
			x += nameOffset + r.MeasureText(series.GetName()).Width() + spacing
		}
	}
}

func setFont(r chartdraw.Renderer, style chartdraw.Style, size float64) {
	r.SetFont(style.GetFont())
	r.SetFontColor(drawing.ColorBlack)
	r.SetFontSize(size)
}

// drawLegendSample draws a dot or a short line in the style of a series, level with text on the given baseline.
func drawLegendSample(r chartdraw.Renderer, style chartdraw.Style, left, baseline int) {
	const width, aboveBaseline = 25, 4
	y := baseline - aboveBaseline
	r.ResetStyle()
	if style.DotWidth > 0 {
		r.SetFillColor(style.DotColor)
		r.Circle(style.DotWidth, left+width/2, y)
		r.Fill()
		return
	}
	r.SetStrokeColor(style.StrokeColor)
	r.SetStrokeWidth(style.StrokeWidth)
	r.SetStrokeDashArray(style.StrokeDashArray)
	r.MoveTo(left, y)
	r.LineTo(left+width, y)
	r.Stroke()
}

// The height of a note's line, and the distance of text from the picture's left edge, in pixels.
const noteHeight, textMargin = 18, 8

// footnotes draws the report's notes, because a picture is often passed on without the terminal's output.
func footnotes(notes []string, top int) chartdraw.Renderable {
	return func(r chartdraw.Renderer, _ chartdraw.Box, style chartdraw.Style) {
		r.ResetStyle()
		setFont(r, style, 9)
		const baselineOffset = 10
		for i, note := range notes {
			r.Text("Note: "+note, textMargin, top+i*noteHeight+baselineOffset)
		}
	}
}

// Denials charts the requests that got no seat at once, with a bar for each group. counts must be sorted by group.
func Denials(counts []*replay.DenialCount, by string) *Bars {
	bars := &Bars{
		Label:         "Requests that were denied or had to wait, by " + by,
		Unit:          "requests",
		chronological: by == "hour" || by == "day",
	}
	name := func(c *replay.DenialCount) string { return cmp.Or(c.Group, humanize.CodeToWords(c.Reason)) }
	var requests uint64
	for i, count := range counts {
		requests += count.Attempts
		if i+1 == len(counts) || name(counts[i+1]) != name(count) {
			bars.Add(name(count), requests, 0)
			requests = 0
		}
	}
	if !bars.chronological {
		bars.sortByValue()
	}
	return bars
}

// DenialsBySeats compares how many checkouts each number of seats would have denied.
func DenialsBySeats(pool string, list []replay.Scenario) *Bars {
	bars := &Bars{Label: pool + ": checkouts that would have been denied", Unit: "denials"}
	for _, scenario := range list {
		bars.Add(fmt.Sprintf("%d seats (%+d)", scenario.Size, scenario.SeatChange), scenario.Denials, 0)
	}
	return bars
}

// UnservedBySeats compares the unserved requests for each number of seats. Unlike DenialsBySeats, it counts a user who
// retries only once.
func UnservedBySeats(list []replay.Scenario) *Bars {
	bars := &Bars{Label: "Unserved requests", Unit: "requests"}
	for _, scenario := range list {
		bars.Add(humanize.Plural(scenario.Size, "seat"), scenario.Unserved, 0)
	}
	return bars
}

// HoursHeld compares for how long each holder has had their seat at a given time.
func HoursHeld(list []report.Holder, at time.Time) *Bars {
	bars := &Bars{Label: "Hours since checkout", Unit: "hours"}
	for _, holder := range list {
		bars.Add(holder.User, uint64(max(0, at.Sub(holder.Since).Hours())), 0)
	}
	return bars
}

// PoolPeaks compares the peaks of pools with their sizes.
func PoolPeaks(pools []stats.Point) *Bars {
	bars := &Bars{Label: "Peak usage", Unit: "peak"}
	for _, point := range pools {
		bars.Add(point.Pool, point.Peak, point.Size)
	}
	return bars
}
