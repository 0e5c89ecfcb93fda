package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	chart "github.com/go-analyze/charts/chartdraw"
	"github.com/go-analyze/charts/chartdraw/drawing"

	reports "github.com/licet/licet/report"
)

// mostLines and mostBars are how many a picture has: more can't be told apart.
const mostLines, mostBars = 6, 24

// Colours that also those can tell apart who don't tell red from green.
var (
	blue, vermilion, grey = drawing.ColorFromHex("0072b2"), drawing.ColorFromHex("d55e00"), drawing.ColorFromHex("555555")
	dashes                = []float64{6, 4}
	lineColours           = []drawing.Color{blue, drawing.ColorFromHex("009e73"), drawing.ColorFromHex("cc79a7"), drawing.ColorFromHex("e69f00"), drawing.ColorFromHex("56b4e9"), grey}
)

// drawer says how a picture is drawn, by the name of its file; nil if none is wanted.
func (s *session) drawer() (chart.RendererProvider, error) {
	name := s.String("picture")
	switch strings.ToLower(filepath.Ext(name)) {
	case ".svg":
		return chart.SVG, nil
	case ".png":
		return chart.PNG, nil
	case "":
		if !s.IsSet("picture") {
			return nil, nil
		}
	}
	return nil, s.usagef("--picture: %.60q must end in .svg or .png", name)
}

// draw writes a picture, whole or not at all, if one is wanted.
func (s *session) draw(c *chart.Chart, notes ...string) error {
	provider, err := s.drawer()
	if err != nil || provider == nil {
		return err
	}
	if len(c.Series) == 0 {
		s.note("the report has nothing to draw")
		return nil
	}
	c.Width, c.Height = 1200, 480+noteHeight*len(notes)
	c.TitleStyle.FontSize, c.TitleStyle.FontColor = 14, drawing.ColorBlack
	c.Background.Padding = chart.Box{Top: 70, Left: 25, Right: 30, Bottom: 15 + noteHeight*len(notes), IsSet: true}
	if c.XAxis.TickStyle.TextRotationDegrees != 0 {
		c.Background.Padding.Right = 100
	}
	c.XAxis.Style.FontSize, c.YAxis.Style.FontSize, c.XAxis.NameStyle.FontSize = 10, 10, 10
	c.YAxis.AxisType = chart.YAxisSecondary
	c.YAxisSecondary.Style.Hidden = true
	// The library would write the name across the numbers.
	unit := c.YAxis.Name
	c.YAxis.Name = ""
	c.Elements = []chart.Renderable{legend(unit, c.Series), footnotes(notes, c.Height)}
	file, err := saveTo(s.context(), s.String("picture"), publicMode)
	if err == nil {
		defer file.discard()
		if err = c.Render(provider, file); err == nil {
			err = file.commit()
		}
	}
	if err != nil {
		return failf(exitInternal, "Check whether the disk is full, or choose another place.", "licet could not write the picture: %v", pathError(err))
	}
	return nil
}

// legend says between title and picture what the lines and dots are, and above the vertical axis what it counts.
func legend(unit string, all []chart.Series) chart.Renderable {
	return func(r chart.Renderer, canvas chart.Box, style chart.Style) {
		write := func(text string, x, y int) int {
			r.SetFont(style.GetFont())
			r.SetFontColor(drawing.ColorBlack)
			r.SetFontSize(10)
			r.Text(text, x, y)
			return r.MeasureText(text).Width()
		}
		write(unit, 8, canvas.Top-20)
		x, y := canvas.Left+50, canvas.Top-20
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

// usagePicture has the peaks over time, with the size as a line and a dot where checkouts were denied; of several pools the busiest.
func usagePicture(points []reports.Point, step time.Duration, split reports.Split) *chart.Chart {
	c := &chart.Chart{Title: "Seats in use, the peak of each " + map[time.Duration]string{time.Hour: "hour", 24 * time.Hour: "day"}[step]}
	lines := linesOf(points)
	var most uint64
	for i, line := range lines[:min(len(lines), mostLines)] {
		name := strings.Join(named(split, line[0]), ", ")
		style, peak := chart.Style{StrokeColor: lineColours[i], StrokeWidth: 2}, func(p reports.Point) uint64 { return p.Peak }
		for _, p := range line {
			most = max(most, p.Peak, p.Size)
		}
		if len(lines) > 1 {
			c.Series = append(c.Series, stairs(cmp.Or(name, "no site"), style, line, step, peak)...)
			continue
		}
		c.Title = name + ": " + strings.ToLower(c.Title[:1]) + c.Title[1:]
		style.FillColor = blue.WithAlpha(60)
		c.Series = append(c.Series, stairs("in use", style, line, step, peak)...)
		if line[0].Size > 0 {
			style = chart.Style{StrokeColor: grey, StrokeWidth: 1.5, StrokeDashArray: dashes}
			c.Series = append(c.Series, stairs("size", style, line, step, func(p reports.Point) uint64 { return p.Size })...)
		}
		c.Series = append(c.Series, denialDots(line, step)...)
	}
	if len(lines) > 0 {
		c.Title += ", " + lines[0][0].From.Format(time.DateOnly) + " to " + lines[0][len(lines[0])-1].From.Format(time.DateOnly)
		c.XAxis = timeAxis(points, step)
		c.YAxis = countAxis("seats", most)
	}
	return c
}

// stairs is a line of one value of points. It has a gap where points are missing.
func stairs(name string, style chart.Style, line []reports.Point, step time.Duration, value func(reports.Point) uint64) (parts []chart.Series) {
	x := chart.ContinuousSeries{Name: name, Style: style}
	for i, p := range line {
		if i > 0 && p.From.Sub(line[i-1].From) > step {
			parts, x = append(parts, x), chart.ContinuousSeries{Style: style}
		}
		x.XValues = append(x.XValues, float64(p.From.Unix()), float64(p.From.Add(step).Unix()))
		x.YValues = append(x.YValues, float64(value(p)), float64(value(p)))
	}
	return append(parts, x)
}

// denialDots mark when checkouts were denied.
func denialDots(line []reports.Point, step time.Duration) []chart.Series {
	dots := chart.ContinuousSeries{Name: "somebody was denied", Style: chart.Style{StrokeColor: vermilion.WithAlpha(1), StrokeWidth: 0.01, DotColor: vermilion, DotWidth: 4}}
	for _, p := range line {
		if p.Denials > 0 {
			dots.XValues, dots.YValues = append(dots.XValues, float64(p.From.Add(step/2).Unix())), append(dots.YValues, float64(p.Peak))
		}
	}
	if len(dots.XValues) == 0 {
		return nil
	}
	return []chart.Series{dots}
}

// linesOf takes points apart by what they are of, the busiest first.
func linesOf(points []reports.Point) (lines [][]reports.Point) {
	for i, p := range points {
		if i == 0 || p.Pool != points[i-1].Pool || p.Product != points[i-1].Product || p.Site != points[i-1].Site {
			lines = append(lines, nil)
		}
		lines[len(lines)-1] = append(lines[len(lines)-1], p)
	}
	peak := func(line []reports.Point) uint64 {
		return slices.MaxFunc(line, func(a, b reports.Point) int { return cmp.Compare(a.Peak, b.Peak) }).Peak
	}
	slices.SortStableFunc(lines, func(a, b []reports.Point) int { return cmp.Compare(peak(b), peak(a)) })
	return lines
}

// timeAxis has up to a dozen ticks, at whole hours, days or weeks.
func timeAxis(points []reports.Point, step time.Duration) chart.XAxis {
	begin, end := points[0].From, points[0].From.Add(step)
	for _, p := range points {
		begin, end = minTime(begin, p.From), maxTime(end, p.From.Add(step))
	}
	const day = 24 * time.Hour
	apart := 365 * day
	for _, d := range []time.Duration{time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, day, 2 * day, 7 * day, 14 * day, 28 * day, 91 * day} {
		if end.Sub(begin) <= 12*d {
			apart = d
			break
		}
	}
	ticks := []chart.Tick{{Value: float64(begin.Unix())}}
	// Weeks begin on Mondays, as the time of Go does.
	for at := begin.Truncate(apart); !at.After(end); at = at.Add(apart) {
		if at.Before(begin) {
			continue
		}
		label := at.Format("Jan 2")
		if apart < day {
			label = at.Format("Jan 2, 15:04")
		}
		ticks = append(ticks, chart.Tick{Value: float64(at.Unix()), Label: label})
	}
	return chart.XAxis{Name: "UTC", Ticks: append(ticks, chart.Tick{Value: float64(end.Unix())})}
}

func minTime(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func maxTime(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// countAxis has up to ten ticks at whole numbers, and room above the highest.
func countAxis(name string, most uint64) chart.YAxis {
	apart := uint64(1)
	for i := 0; most/apart >= 10; i++ {
		apart = apart * []uint64{2, 5, 4}[i%3] / []uint64{1, 2, 2}[i%3]
	}
	axis := chart.YAxis{Name: name, GridMajorStyle: chart.Style{StrokeColor: grey.WithAlpha(50), StrokeWidth: 1}}
	for n := uint64(0); n <= most+apart; n += apart {
		axis.Ticks = append(axis.Ticks, chart.Tick{Value: float64(n), Label: number(n)})
	}
	return axis
}

// bar is one of a picture of them.
type bar struct {
	label string
	value uint64
}

// barPicture compares numbers.
func barPicture(title, name string, bars []bar) *chart.Chart {
	c := &chart.Chart{Title: title}
	if len(bars) == 0 {
		return c
	}
	bars = bars[:min(len(bars), mostBars)]
	x, most := chart.ContinuousSeries{Style: chart.Style{StrokeColor: blue, StrokeWidth: 1, FillColor: blue.WithAlpha(150)}}, uint64(0)
	c.XAxis.Ticks = []chart.Tick{{Value: 0}}
	for i, b := range bars {
		left, high := float64(i), float64(b.value)
		x.XValues = append(x.XValues, left+0.15, left+0.15, left+0.85, left+0.85)
		x.YValues = append(x.YValues, 0, high, high, 0)
		c.XAxis.Ticks = append(c.XAxis.Ticks, chart.Tick{Value: left + 0.5, Label: fmt.Sprintf("%.24s", b.label)})
		most = max(most, b.value)
	}
	c.XAxis.Ticks = append(c.XAxis.Ticks, chart.Tick{Value: float64(len(bars))})
	if len(bars) > 8 {
		c.XAxis.TickStyle.TextRotationDegrees = 45
	}
	c.Series, c.YAxis = []chart.Series{x}, countAxis(name, most)
	return c
}

// denialPicture has the requests of each group that got no seat at once.
func denialPicture(counts []*reports.DenialCount, by string) *chart.Chart {
	var bars []bar
	for _, c := range counts {
		label := cmp.Or(c.Of, string(c.Reason))
		if n := len(bars); n > 0 && bars[n-1].label == label {
			bars[n-1].value += c.Requests
			continue
		}
		bars = append(bars, bar{label, c.Requests})
	}
	if by != "hour" && by != "day" {
		slices.SortStableFunc(bars, func(a, b bar) int { return cmp.Compare(b.value, a.value) })
	}
	return barPicture("Requests that got no seat at once, by "+by, "requests", bars)
}

// forecastPicture goes on with the peaks up to the day on which they reach the size, of the pool that is nearest to it.
func forecastPicture(days []reports.Point, list []reports.Forecast, split reports.Split) *chart.Chart {
	var next reports.Forecast
	for _, f := range list {
		if f.Exhausted != nil && (next.Exhausted == nil || f.Exhausted.Before(*next.Exhausted)) {
			next = f
		}
	}
	if next.Exhausted == nil {
		return usagePicture(days, 24*time.Hour, split)
	}
	days = slices.DeleteFunc(slices.Clone(days), func(p reports.Point) bool { return p.Pool != next.Pool || p.Product != next.Product })
	c := usagePicture(days, 24*time.Hour, split)
	c.Title = strings.Join(named(split, days[0]), ", ") + ": all seats will be in use about " + next.Exhausted.Format(time.DateOnly)
	c.XAxis = timeAxis(append(days, reports.Point{From: *next.Exhausted}), 24*time.Hour)
	last := days[len(days)-1].From
	ahead := []float64{float64(last.Unix()), float64(next.Exhausted.Unix())}
	size := float64(next.Size)
	c.Series = append(c.Series,
		chart.ContinuousSeries{Style: chart.Style{StrokeColor: grey, StrokeWidth: 1.5, StrokeDashArray: dashes}, XValues: ahead, YValues: []float64{size, size}},
		chart.ContinuousSeries{
			Name: "busiest day of the week, if use goes on to grow", Style: chart.Style{StrokeColor: vermilion, StrokeWidth: 2},
			XValues: ahead, YValues: []float64{size - next.PerWeek/7*next.Exhausted.Sub(last).Hours()/24, size},
		})
	return c
}

// whatIfPicture compares how many were denied with each number of seats.
func whatIfPicture(pool string, list []reports.Scenario) *chart.Chart {
	bars := make([]bar, len(list))
	for i, x := range list {
		bars[i] = bar{fmt.Sprintf("%d seats (%+d)", x.Size, x.More), x.Denials}
	}
	return barPicture(pool+": checkouts that would have been denied", "denials", bars)
}

const noteHeight = 18

// footnotes say what the numbers lack: a picture is passed on without the terminal's output.
func footnotes(notes []string, bottom int) chart.Renderable {
	return func(r chart.Renderer, _ chart.Box, style chart.Style) {
		r.ResetStyle()
		r.SetFont(style.GetFont())
		r.SetFontColor(drawing.ColorBlack)
		r.SetFontSize(9)
		for i, note := range notes {
			r.Text("Note: "+note, 8, bottom+10-noteHeight*(len(notes)-i))
		}
	}
}
