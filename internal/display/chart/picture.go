// Package chart turns reports into charts: figures, which the console draws into its pages, and pictures for files.
package chart

import (
	"io"

	"github.com/go-analyze/charts/chartdraw"
	"github.com/go-analyze/charts/chartdraw/drawing"
)

// People who confuse red and green can tell these colours apart.
var (
	blue, vermilion, grey = drawing.ColorFromHex("0072b2"), drawing.ColorFromHex("d55e00"), drawing.ColorFromHex("555555")
	dashes                = []float64{6, 4}
	lineColours           = []drawing.Color{
		blue, drawing.ColorFromHex("009e73"), drawing.ColorFromHex("cc79a7"), drawing.ColorFromHex("e69f00"),
		drawing.ColorFromHex("56b4e9"), grey,
	}
)

// Format is a kind of file, as the end of its name.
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

// Draw writes the picture, with notes on what its numbers lack.
func (p Picture) Draw(w io.Writer, format Format, notes []string) error {
	c := p.chart
	c.Width = 1200
	c.Height = 480 + noteHeight*len(notes)
	c.TitleStyle.FontSize = 14
	c.TitleStyle.FontColor = drawing.ColorBlack
	c.Background.Padding = chartdraw.Box{Top: 70, Left: 25, Right: 30, Bottom: 15 + noteHeight*len(notes), IsSet: true}
	if c.XAxis.TickStyle.TextRotationDegrees != 0 {
		c.Background.Padding.Right = 100
	}
	c.XAxis.Style.FontSize = 10
	c.YAxis.Style.FontSize = 10
	c.XAxis.NameStyle.FontSize = 10
	c.YAxis.AxisType = chartdraw.YAxisSecondary
	c.YAxisSecondary.Style.Hidden = true
	// The library would write the name across the numbers.
	unit := c.YAxis.Name
	c.YAxis.Name = ""
	c.Elements = []chartdraw.Renderable{legend(unit, c.Series), footnotes(notes, c.Height)}
	if format == PNG {
		return c.Render(chartdraw.PNG, w)
	}
	return c.Render(chartdraw.SVG, w)
}

// legend says between title and picture what the lines and dots are, and above the vertical axis what it counts.
func legend(unit string, all []chartdraw.Series) chartdraw.Renderable {
	return func(r chartdraw.Renderer, canvas chartdraw.Box, style chartdraw.Style) {
		write := func(text string, x, y int) int {
			r.SetFont(style.GetFont())
			r.SetFontColor(drawing.ColorBlack)
			r.SetFontSize(10)
			r.Text(text, x, y)
			return r.MeasureText(text).Width()
		}
		write(unit, 8, canvas.Top-20)
		x := canvas.Left + 50
		y := canvas.Top - 20
		for _, s := range all {
			if s.GetName() == "" {
				continue
			}
			own := s.GetStyle()
			r.ResetStyle()
			if own.DotWidth > 0 {
				r.SetFillColor(own.DotColor)
				r.Circle(own.DotWidth, x+12, y-4)
				r.Fill()
			} else {
				r.SetStrokeColor(own.StrokeColor)
				r.SetStrokeWidth(own.StrokeWidth)
				r.SetStrokeDashArray(own.StrokeDashArray)
				r.MoveTo(x, y-4)
				r.LineTo(x+25, y-4)
				r.Stroke()
			}
			x += 32 + write(s.GetName(), x+32, y) + 25
		}
	}
}

const noteHeight = 18

// footnotes say what the numbers lack: a picture is passed on without the terminal's output.
func footnotes(notes []string, bottom int) chartdraw.Renderable {
	return func(r chartdraw.Renderer, _ chartdraw.Box, style chartdraw.Style) {
		r.ResetStyle()
		r.SetFont(style.GetFont())
		r.SetFontColor(drawing.ColorBlack)
		r.SetFontSize(9)
		for i, note := range notes {
			r.Text("Note: "+note, 8, bottom+10-noteHeight*(len(notes)-i))
		}
	}
}
