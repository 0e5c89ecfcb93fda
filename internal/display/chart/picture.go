// Package chart turns reports into charts: figures, which the console draws into its pages, and pictures for files.
package chart

import (
	"io"

	"github.com/go-analyze/charts/chartdraw"
	"github.com/go-analyze/charts/chartdraw/drawing"
)

// People who confuse red and green can tell these colours apart.
var (
	blue        = drawing.ColorFromHex("0072b2")
	vermilion   = drawing.ColorFromHex("d55e00")
	grey        = drawing.ColorFromHex("555555")
	dashes      = []float64{6, 4}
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
	chart.Height = 480 + noteHeight*len(notes)
	chart.TitleStyle.FontSize = 14
	chart.TitleStyle.FontColor = drawing.ColorBlack
	chart.Background.Padding = chartdraw.Box{
		Top:    70,
		Left:   25,
		Right:  30,
		Bottom: 15 + noteHeight*len(notes),
		IsSet:  true,
	}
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
	chart.Elements = []chartdraw.Renderable{legend(unit, chart.Series), footnotes(notes, chart.Height)}
	if format == PNG {
		return chart.Render(chartdraw.PNG, w)
	}
	return chart.Render(chartdraw.SVG, w)
}

// legend draws the key to the lines and dots below the title, and the unit above the vertical axis.
func legend(unit string, all []chartdraw.Series) chartdraw.Renderable {
	return func(r chartdraw.Renderer, canvas chartdraw.Box, style chartdraw.Style) {
		write := func(text string, x, y int) int {
			r.SetFont(style.GetFont())
			r.SetFontColor(drawing.ColorBlack)
			r.SetFontSize(10)
			r.Text(text, x, y)
			return r.MeasureText(text).Width()
		}
		const indent, abovePlot = 50, 20
		x := canvas.Left + indent
		y := canvas.Top - abovePlot
		write(unit, textMargin, y)
		for _, series := range all {
			if series.GetName() == "" {
				continue
			}
			drawLegendSample(r, series.GetStyle(), x, y)
			const nameOffset, spacing = 32, 25
			nameWidth := write(series.GetName(), x+nameOffset, y)
			x += nameOffset + nameWidth + spacing
		}
	}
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
func footnotes(notes []string, bottom int) chartdraw.Renderable {
	return func(r chartdraw.Renderer, _ chartdraw.Box, style chartdraw.Style) {
		r.ResetStyle()
		r.SetFont(style.GetFont())
		r.SetFontColor(drawing.ColorBlack)
		r.SetFontSize(9)
		const baselineOffset = 10
		top := bottom - noteHeight*len(notes)
		for i, note := range notes {
			r.Text("Note: "+note, textMargin, top+i*noteHeight+baselineOffset)
		}
	}
}
