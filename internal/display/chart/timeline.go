package chart

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/stats"
)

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
	switch days := length.Hours() / 24; {
	case days <= 3:
		return Hourly
	case days <= 70:
		return Daily
	case days <= 70*7:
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
	// Where summer time begins at midnight, 0:00 doesn't exist, and time.Date may return 23:00 of the day before.
	at := time.Date(year, month, day, 0, 0, 0, 0, t.Location())
	if at.Hour() > 12 {
		at = at.Add(time.Hour)
	}
	return at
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

// Sum adds hourly points up to steps in a time zone. A step has the size of its last hour.
func (s Step) Sum(hours []stats.Point, zone *time.Location) (sums []stats.Point) {
	count := 0.0
	for _, point := range hours {
		if from := s.start(point.From.In(zone)); len(sums) == 0 || !from.Equal(sums[len(sums)-1].From) {
			sums = append(sums, stats.Point{From: from})
			count = 0
		}
		last := &sums[len(sums)-1]
		count++
		last.Peak = max(last.Peak, point.Peak)
		last.Size = point.Size
		last.Denials += point.Denials
		last.Average += (point.Average - last.Average) / count
	}
	return sums
}

// The parts of a timeline, in pixels from its top. Denials have a strip below the usage.
const (
	plotTop, plotBottom   = 10.0, 190.0
	stripTop, stripBottom = 202.0, 232.0
)

// timeline builds the figure of Timeline. starts has the start time of each column.
type timeline struct {
	Figure
	step   Step
	starts []time.Time
	// top is the highest value of the vertical axis, and maxDenials is the most denials in one column.
	top, maxDenials uint64
	bottom          float64
}

// Timeline draws use against capacity from hourly points in order of time. measure is "seat" or
// "unit". Times without points stay empty. It returns nil if there are none.
func Timeline(hours []stats.Point, zone *time.Location, measure string) *Figure {
	if len(hours) == 0 {
		return nil
	}
	// The axis covers whole days, so that a single hour of data doesn't fill the whole width.
	from := Daily.start(hours[0].From.In(zone))
	to := Daily.next(Daily.start(hours[len(hours)-1].From.In(zone)))
	t := &timeline{step: stepFor(to.Sub(from)), bottom: plotBottom}
	for at := t.step.start(from); at.Before(to); at = t.step.next(at) {
		t.starts = append(t.starts, at)
	}
	sums := t.step.Sum(hours, zone)
	for _, point := range sums {
		t.top = max(t.top, point.Peak, point.Size)
		t.maxDenials = max(t.maxDenials, point.Denials)
	}
	t.Kind = "timeline"
	t.Label = fmt.Sprintf("Usage in %ss, per %s", measure, t.step)
	t.Legend = []Key{{"peak", "peak"}, {"mean", "average"}, {"limit", "capacity"}}
	if t.maxDenials > 0 {
		t.Legend = append(t.Legend, Key{"refused", "denials"})
		t.bottom = stripBottom
	}
	t.Height = t.bottom + axisHeight
	t.addCountAxis()
	t.addTimeAxis()
	for _, point := range sums {
		i, _ := slices.BinarySearchFunc(t.starts, point.From, time.Time.Compare)
		t.addColumn(i, point)
	}
	// The capacity lasts for the rest of the last day.
	t.Lines[len(t.Lines)-1].X2 = 100
	return &t.Figure
}

func (t *timeline) x(column float64) Percent { return Percent(100 * column / float64(len(t.starts))) }

func (t *timeline) y(n float64) float64 {
	return rounded(plotBottom-(plotBottom-plotTop)*n/float64(t.top), 1)
}

func (t *timeline) addCountAxis() {
	var interval uint64
	interval, t.top = axisScale(t.top, 6)
	tick := func(y float64, n uint64, class string) {
		t.Boxes = append(t.Boxes, Box{Class: "grid", Width: 100, Y: y, Height: 1})
		t.Texts = append(t.Texts, Text{Class: class, Text: formatTick(n), Y: y + 4})
	}
	for n := uint64(0); n <= t.top; n += interval {
		tick(t.y(float64(n)), n, "left")
	}
	if t.maxDenials > 0 {
		t.Boxes = append(t.Boxes, Box{Class: "grid", Width: 100, Y: stripBottom, Height: 1})
		t.Texts = append(t.Texts, Text{Class: "left refused", Text: formatTick(t.maxDenials), Y: stripTop + 9})
	}
}

// addTimeAxis labels up to 14 columns. Narrow screens hide the labels of the class "minor".
func (t *timeline) addTimeAxis() {
	var labels []Text
	for i := range t.starts {
		if text := t.label(i); text != "" {
			labels = append(labels, Text{Text: text, X: t.x(float64(i) + 0.5), Y: t.bottom + axisLabelOffset})
		}
	}
	const maxLabels, maxMajorLabels = 14, 5
	// Every stride-th label is drawn, and every major-th one also on narrow screens. Both divisions round up, and
	// major is a multiple of stride.
	stride := (len(labels) + maxLabels - 1) / maxLabels
	major := (len(labels) + maxMajorLabels*stride - 1) / max(maxMajorLabels*stride, 1) * stride
	for i, label := range labels {
		label.Class = "middle"
		if i%major != 0 {
			label.Class = "middle minor"
		}
		if i%stride == 0 {
			t.Texts = append(t.Texts, label)
			t.Boxes = append(t.Boxes, Box{Class: "tick", X: label.X, Y: t.bottom, Height: 5})
		}
	}
}

// label returns the text below a column, or "" if the column doesn't start at a round time.
func (t *timeline) label(i int) string {
	at := t.starts[i]
	switch t.step {
	case Hourly:
		days := (len(t.starts) + 22) / 24 // a day has 23 to 25 hours
		if at.Hour() == 0 {
			return at.Format("2 Jan")
		} else if at.Hour()%(3*days) == 0 {
			return at.Format("15:04")
		}
	case Daily:
		if len(t.starts) <= 14 {
			return at.Format("Mon 2")
		} else if at.Weekday() == time.Monday {
			return at.Format("2 Jan")
		}
	case Weekly:
		// A month begins with its first Thursday, so that its label is beside its first day.
		if middle := at.AddDate(0, 0, 3); middle.Day() <= 7 && middle.Month() == time.January {
			return middle.Format("Jan 2006")
		} else if middle.Day() <= 7 {
			return middle.Format("Jan")
		}
	case Monthly:
		if at.Month()%3 == 1 {
			return at.Format("Jan 2006")
		}
	}
	return ""
}

// addColumn adds the bars, the capacity and the tooltip of the i-th column.
func (t *timeline) addColumn(i int, point stats.Point) {
	left := t.x(float64(i))
	right := t.x(float64(i + 1))
	addBar := func(class string, top, bottom float64) {
		if top < bottom {
			left := t.x(float64(i) + 0.12)
			height := rounded(bottom-top, 1)
			t.Boxes = append(t.Boxes, Box{Class: class, X: left, Width: t.x(0.76), Y: top, Height: height})
		}
	}
	addBar("peak", t.y(float64(point.Peak)), plotBottom)
	addBar("mean", t.y(point.Average), plotBottom)
	tooltip := []string{
		t.step.title(point.From),
		fmt.Sprintf("peak %d of %d", point.Peak, point.Size),
		formatDecimal(point.Average, 1) + " on average",
	}
	if point.Denials > 0 {
		height := max(2, (stripBottom-stripTop)*float64(point.Denials)/float64(t.maxDenials))
		addBar("refused", rounded(stripBottom-height, 1), stripBottom)
		tooltip = append(tooltip, humanize.Plural(point.Denials, "denial"))
	}
	t.extendCapacityLine(left, right, t.y(float64(point.Size)))
	t.addSpot(Box{X: left, Width: right - left, Y: plotTop, Height: t.bottom - plotTop}, plotTop+12, tooltip...)
}

// extendCapacityLine continues the capacity line across a column, with a vertical step if the capacity has changed.
func (t *timeline) extendCapacityLine(left, right Percent, y float64) {
	if n := len(t.Lines); n > 0 && t.Lines[n-1].X2 == left {
		last := &t.Lines[n-1]
		if last.Y2 == y {
			last.X2 = right
			return
		}
		t.Lines = append(t.Lines, Line{"limit", left, left, last.Y2, y})
	}
	t.Lines = append(t.Lines, Line{"limit", left, right, y, y})
}
