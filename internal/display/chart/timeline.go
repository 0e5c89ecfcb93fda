package chart

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/go-analyze/charts/chartdraw"

	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/stats"
)

// The parts of a timeline, in pixels from its top. Denials have a strip below the usage.
const (
	plotTop, plotBottom   = 10.0, 190.0
	stripTop, stripBottom = 202.0, 232.0
)

// timeline builds the figure of Timeline.
type timeline struct {
	Figure
	step         Step
	columnStarts []time.Time
	yOf          func(seats float64) float64
	// maxDenials is the most denials in one column.
	maxDenials uint64
	timeAxisY  float64
}

// Timeline draws use against capacity from hourly points in order of time. measure is "seat" or
// "unit". Times without points stay empty. It returns nil if there are none.
func Timeline(hours []stats.Point, zone *time.Location, measure string) *Figure {
	if len(hours) == 0 {
		return nil
	}
	// The columns cover whole days, so that a single hour of data doesn't fill the whole width.
	from := Daily.start(hours[0].From.In(zone))
	to := Daily.next(Daily.start(hours[len(hours)-1].From.In(zone)))
	t := &timeline{step: stepFor(to.Sub(from)), timeAxisY: plotBottom}
	for at := t.step.start(from); at.Before(to); at = t.step.next(at) {
		t.columnStarts = append(t.columnStarts, at)
	}
	sums := t.step.Sum(hours, zone)
	var highest uint64
	for _, point := range sums {
		highest = max(highest, point.Peak, point.Size)
		t.maxDenials = max(t.maxDenials, point.Denials)
	}
	t.Kind = "timeline"
	t.Label = fmt.Sprintf("Usage in %ss, per %s", measure, t.step)
	t.Legend = []LegendEntry{{"peak", "peak"}, {"mean", "average"}, {"limit", "capacity"}}
	t.yOf = t.addValueAxis(plotTop, plotBottom, highest, 6)
	if t.maxDenials > 0 {
		t.Legend = append(t.Legend, LegendEntry{"refused", "denials"})
		t.timeAxisY = stripBottom
		t.addGridLine(stripBottom)
		const baseline = stripTop + 9
		t.Texts = append(t.Texts, Text{Class: "left refused", Text: formatTick(t.maxDenials), Y: baseline})
	}
	t.Height = t.timeAxisY + axisHeight
	t.addTimeAxis()
	for _, point := range sums {
		i, _ := slices.BinarySearchFunc(t.columnStarts, point.From, time.Time.Compare)
		t.addColumn(i, point)
	}
	// The capacity lasts for the rest of the last day, so extend its line to the right edge, at 100 %.
	t.Lines[len(t.Lines)-1].X2 = 100
	return &t.Figure
}

// xOf converts a number of columns to a part of the figure's width.
func (t *timeline) xOf(column float64) Percent {
	return Percent(100 * column / float64(len(t.columnStarts)))
}

// addTimeAxis labels up to 14 columns.
func (t *timeline) addTimeAxis() {
	var labels []Text
	for i := range t.columnStarts {
		if text := t.columnLabel(i); text != "" {
			labels = append(labels, Text{Text: text, X: t.xOf(float64(i) + 0.5)})
		}
	}
	if len(labels) == 0 {
		return
	}
	// Thin the labels out evenly. Of 24 labels, for example, every 2nd is drawn, and narrow screens show every 6th.
	const maxLabels, maxMajorLabels = 14, 5
	stride := divideRoundingUp(len(labels), maxLabels)
	drawn := divideRoundingUp(len(labels), stride)
	majorStride := stride * divideRoundingUp(drawn, maxMajorLabels)
	for i := 0; i < len(labels); i += stride {
		class := "middle"
		if i%majorStride != 0 {
			class = "middle minor"
		}
		t.addTick(class, labels[i].Text, labels[i].X, t.timeAxisY)
	}
}

// columnLabel returns the text below a column, or "" if the column doesn't start at a round time.
func (t *timeline) columnLabel(i int) string {
	at := t.columnStarts[i]
	switch t.step {
	case Hourly:
		return hourColumnLabel(at, len(t.columnStarts))
	case Daily:
		if len(t.columnStarts) <= 14 {
			return at.Format("Mon 2")
		}
		if at.Weekday() == time.Monday {
			return at.Format("2 Jan")
		}
	case Weekly:
		return weekColumnLabel(at)
	case Monthly:
		if startsQuarter := at.Month()%3 == 1; startsQuarter {
			return at.Format("Jan 2006")
		}
	}
	return ""
}

// hourColumnLabel labels midnight with the date. It also labels every third hour in a chart of one day, every sixth in
// a chart of two days, and so on.
func hourColumnLabel(at time.Time, columns int) string {
	// A day has 23 to 25 hourly columns, because of summer time. Drop the possible extra hour, and round up.
	days := int(math.Ceil(float64(columns-1) / 24))
	switch {
	case at.Hour() == 0:
		return at.Format("2 Jan")
	case at.Hour()%(3*days) == 0:
		return at.Format("15:04")
	}
	return ""
}

// weekColumnLabel names a month in the week of its first Thursday, so that the label is beside the month's first day.
func weekColumnLabel(monday time.Time) string {
	thursday := monday.AddDate(0, 0, 3)
	switch {
	case thursday.Day() > 7:
		return ""
	case thursday.Month() == time.January:
		return thursday.Format("Jan 2006")
	}
	return thursday.Format("Jan")
}

// addColumn adds the bars, the capacity and the tooltip of the i-th column.
func (t *timeline) addColumn(i int, point stats.Point) {
	left := t.xOf(float64(i))
	right := t.xOf(float64(i + 1))
	addBar := func(class string, top, bottom float64) {
		if top < bottom {
			const margin, width = 0.12, 0.76 // as parts of the column's width
			barLeft := t.xOf(float64(i) + margin)
			height := rounded(bottom-top, 1)
			t.Boxes = append(t.Boxes, Box{Class: class, X: barLeft, Width: t.xOf(width), Y: top, Height: height})
		}
	}
	addBar("peak", t.yOf(float64(point.Peak)), plotBottom)
	addBar("mean", t.yOf(point.Average), plotBottom)
	tooltip := []string{
		t.step.title(point.From),
		fmt.Sprintf("peak %d of %d", point.Peak, point.Size),
		formatDecimal(point.Average, 1) + " on average",
	}
	if point.Denials > 0 {
		const minHeight = 2 // keeps a single denial visible
		height := max(minHeight, (stripBottom-stripTop)*float64(point.Denials)/float64(t.maxDenials))
		addBar("refused", rounded(stripBottom-height, 1), stripBottom)
		tooltip = append(tooltip, humanize.Plural(point.Denials, "denial"))
	}
	t.extendCapacityLine(left, right, t.yOf(float64(point.Size)))
	wholeColumn := Box{X: left, Width: right - left, Y: plotTop, Height: t.timeAxisY - plotTop}
	t.addTooltip(wholeColumn, plotTop+12, tooltip...)
}

// extendCapacityLine continues the capacity line across a column, with a vertical step if the capacity has changed.
func (t *timeline) extendCapacityLine(left, right Percent, y float64) {
	if n := len(t.Lines); n > 0 && t.Lines[n-1].X2 == left {
		last := &t.Lines[n-1]
		if last.Y2 == y {
			last.X2 = right
			return
		}
		t.Lines = append(t.Lines, Line{Class: "limit", X1: left, X2: left, Y1: last.Y2, Y2: y})
	}
	t.Lines = append(t.Lines, Line{Class: "limit", X1: left, X2: right, Y1: y, Y2: y})
}

// Step is the time that a column stands for, in the reader's calendar.
type Step string

// The steps.
const (
	Hourly  Step = "hour"
	Daily   Step = "day"
	Weekly  Step = "week"
	Monthly Step = "month"
)

// stepFor returns the finest step whose columns are still distinguishable on a phone.
func stepFor(length time.Duration) Step {
	const maxColumns = 70
	switch days := length.Hours() / 24; {
	case days <= 3:
		return Hourly
	case days <= maxColumns:
		return Daily
	case days <= maxColumns*7:
		return Weekly
	}
	return Monthly
}

// start returns when the step around a moment begins.
func (s Step) start(t time.Time) time.Time {
	year, month, day := t.Date()
	switch s {
	case Hourly:
		// The statistics are for whole hours of UTC, even in a zone whose offset has half an hour.
		return t.Truncate(time.Hour)
	case Weekly:
		daysSinceMonday := (int(t.Weekday()) + 6) % 7
		day -= daysSinceMonday
	case Monthly:
		day = 1
	}
	return humanize.StartOfDay(year, month, day, t.Location())
}

// next returns the start of the following step. It jumps well into that step and rounds down, because days and months
// differ in length.
func (s Step) next(start time.Time) time.Time {
	hours := map[Step]int{Hourly: 1, Daily: 36, Weekly: 8 * 24, Monthly: 32 * 24}[s]
	return s.start(start.Add(time.Duration(hours) * time.Hour))
}

func (s Step) title(start time.Time) string {
	layouts := map[Step]string{
		Hourly:  "Mon 2 Jan, 15:04",
		Daily:   "Mon 2 Jan 2006",
		Weekly:  "Week of 2 Jan 2006",
		Monthly: "January 2006",
	}
	return start.Format(layouts[s])
}

// Sum adds hourly points up to steps in a time zone. A step's Size, which is the capacity, is that of its last hour.
func (s Step) Sum(hours []stats.Point, zone *time.Location) (sums []stats.Point) {
	hoursInStep := 0.0
	for _, point := range hours {
		stepStart := s.start(point.From.In(zone))
		if len(sums) == 0 || !stepStart.Equal(sums[len(sums)-1].From) {
			sums = append(sums, stats.Point{From: stepStart})
			hoursInStep = 0
		}
		last := &sums[len(sums)-1]
		hoursInStep++
		last.Peak = max(last.Peak, point.Peak)
		last.Size = point.Size
		last.Denials += point.Denials
		last.Average += (point.Average - last.Average) / hoursInStep // the running mean of the step's hours
	}
	return sums
}

// maxLines is the most lines in a chart. More would be hard to distinguish.
const maxLines = 6

// Usage draws the peaks over time. Each point covers an hour, a day or a month. split says whether there is a line for
// each pool, product or site. A single line also gets its size and its denials. Of several lines, only the busiest are
// drawn.
func Usage(points []stats.Point, step time.Duration, split string) Picture {
	stepNames := map[time.Duration]string{time.Hour: "hour", day: "day", stats.Month: "month"}
	chart := &chartdraw.Chart{Title: "Seats in use, peak per " + stepNames[step]}
	lines := splitIntoLines(points)
	if len(lines) == 0 {
		return Picture{chart}
	}
	var highest uint64
	for i, line := range lines[:min(len(lines), maxLines)] {
		name := reportnoun.SubjectOf(split, line[0]) // empty for the pools that have no site
		style := chartdraw.Style{StrokeColor: lineColours[i], StrokeWidth: 2}
		for _, point := range line {
			highest = max(highest, point.Peak, point.Size)
		}
		if len(lines) > 1 {
			chart.Series = append(chart.Series, stepLine(cmp.Or(name, "no site"), style, line, step, pointPeak)...)
			continue
		}
		chart.Title = name + ": seats in use, peak per " + stepNames[step]
		style.FillColor = blue.WithAlpha(60)
		chart.Series = stepLine("in use", style, line, step, pointPeak)
		if line[0].Size > 0 {
			chart.Series = append(chart.Series, stepLine("size", sizeStyle, line, step, pointSize)...)
		}
		chart.Series = append(chart.Series, denialDots(line, step)...)
	}
	busiest := lines[0]
	first := busiest[0].From
	last := busiest[len(busiest)-1].From
	chart.Title += ", " + first.Format(time.DateOnly) + " to " + last.Format(time.DateOnly)
	chart.XAxis = timeAxis(points, step)
	chart.YAxis = countAxis("seats", highest)
	return Picture{chart}
}

func pointPeak(p stats.Point) uint64 { return p.Peak }
func pointSize(p stats.Point) uint64 { return p.Size }

// stepLine draws one value of the points as a stepped line, with a gap where points are missing.
func stepLine(
	name string, style chartdraw.Style, line []stats.Point, step time.Duration, value func(stats.Point) uint64,
) (parts []chartdraw.Series) {
	series := chartdraw.ContinuousSeries{Name: name, Style: style}
	var end time.Time
	for i, point := range line {
		if i > 0 && point.From.After(end) {
			parts = append(parts, series)
			series = chartdraw.ContinuousSeries{Style: style} // no name, so that the legend has the line once
		}
		// Each point is a horizontal segment from the start to the end of its step.
		_, end = stats.StepAround(point.From, step)
		series.XValues = append(series.XValues, float64(point.From.Unix()), float64(end.Unix()))
		series.YValues = append(series.YValues, float64(value(point)), float64(value(point)))
	}
	return append(parts, series)
}

// denialDots mark when checkouts were denied.
func denialDots(line []stats.Point, step time.Duration) []chartdraw.Series {
	dots := chartdraw.ContinuousSeries{
		Name: "denials",
		Style: chartdraw.Style{
			// Make the line that connects the dots too faint and thin to see.
			StrokeColor: vermilion.WithAlpha(1),
			StrokeWidth: 0.01,
			DotColor:    vermilion,
			DotWidth:    4,
		},
	}
	for _, point := range line {
		if point.Denials > 0 {
			dots.XValues = append(dots.XValues, float64(point.From.Add(step/2).Unix()))
			dots.YValues = append(dots.YValues, float64(point.Peak))
		}
	}
	if len(dots.XValues) == 0 {
		return nil
	}
	return []chartdraw.Series{dots}
}

// splitIntoLines groups sorted points by pool, product and site, with the busiest group first.
func splitIntoLines(points []stats.Point) (lines [][]stats.Point) {
	for i, point := range points {
		if i == 0 || point.Pool != points[i-1].Pool || point.Product != points[i-1].Product ||
			point.Site != points[i-1].Site {
			lines = append(lines, nil)
		}
		lines[len(lines)-1] = append(lines[len(lines)-1], point)
	}
	peak := func(line []stats.Point) uint64 {
		return slices.MaxFunc(line, func(a, b stats.Point) int { return cmp.Compare(a.Peak, b.Peak) }).Peak
	}
	slices.SortStableFunc(lines, func(a, b []stats.Point) int { return cmp.Compare(peak(b), peak(a)) })
	return lines
}

// Forecast draws the usage of the pool that will run out of seats first, and extends its trend to that day. If no
// pool will, it is like Usage.
func Forecast(days []stats.Point, list []stats.Forecast, split string) Picture {
	var soonest stats.Forecast
	for _, forecast := range list {
		if forecast.RunsOutAt != nil && (soonest.RunsOutAt == nil || forecast.RunsOutAt.Before(*soonest.RunsOutAt)) {
			soonest = forecast
		}
	}
	if soonest.RunsOutAt == nil {
		return Usage(days, day, split)
	}
	days = slices.DeleteFunc(slices.Clone(days), func(p stats.Point) bool {
		return p.Pool != soonest.Pool || p.Product != soonest.Product
	})
	chart := Usage(days, day, split).chart
	chart.Title = reportnoun.SubjectOf(split, days[0]) + ": all seats will be in use around " +
		soonest.RunsOutAt.Format(time.DateOnly)
	// An extra point extends the axis to that day.
	chart.XAxis = timeAxis(append(days, stats.Point{From: *soonest.RunsOutAt}), day)
	// The trend reaches the pool's size on the day that the seats run out. Work back to the last day with data.
	lastDay := days[len(days)-1].From
	times := []float64{float64(lastDay.Unix()), float64(soonest.RunsOutAt.Unix())}
	remainingGrowth := soonest.GrowthPerWeek / 7 * soonest.RunsOutAt.Sub(lastDay).Hours() / 24
	size := float64(soonest.Size)
	chart.Series = append(chart.Series,
		chartdraw.ContinuousSeries{Style: sizeStyle, XValues: times, YValues: []float64{size, size}},
		chartdraw.ContinuousSeries{
			Name:    "busiest day of the week, if usage keeps growing",
			Style:   chartdraw.Style{StrokeColor: vermilion, StrokeWidth: 2},
			XValues: times,
			YValues: []float64{size - remainingGrowth, size},
		})
	return Picture{chart}
}
