package chart

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/report"
)

const (
	day = 24 * time.Hour
	// leastFuture is the shortest time axis.
	leastFuture = 6 * 7 * day
	// shortName is the longest name that leaves room for the forecast's words on a phone.
	shortName  = 16
	dateFormat = "2 Jan 2006"
)

// future is a figure in the making, whose time axis begins with the last day that is known.
type future struct {
	Figure
	from   time.Time
	length time.Duration
}

// Future has a bar for each pool, which shows for how long its seats will be enough. The pools that run out first
// are at the top. days are those that the forecasts were made from. It returns nil if there are none.
func Future(days []report.Point, list []report.Forecast) *Figure {
	if len(days) == 0 {
		return nil
	}
	f := &future{length: leastFuture}
	f.from = slices.MaxFunc(days, func(a, b report.Point) int { return a.From.Compare(b.From) }).From
	f.Kind = "future"
	f.Label = "When the seats run out"
	f.Legend = []Key{{"peak", "enough seats"}, {"maybe", "may be full"}, {"refused", "full on busy days"}}
	if len(list) > mostBars {
		f.Label += fmt.Sprintf(", in the first %d of %d pools", mostBars, len(list))
	}
	list = slices.SortedStableFunc(slices.Values(list), f.byUrgency)[:min(len(list), mostBars)]
	for _, x := range list {
		f.length = max(f.length, x.Horizon())
	}
	for _, x := range list {
		f.row(x)
	}
	f.timeAxis()
	return &f.Figure
}

// span returns when a pool may be full, when it probably is, and where its forecast ends.
func (f *future) span(x report.Forecast) (maybe, full, end time.Time) {
	end = f.from.Add(x.Horizon())
	switch x.Outlook {
	case report.Full:
		return f.from, f.from, f.from.Add(f.length)
	case report.Unknown:
		return f.from, f.from, f.from
	}
	return *cmp.Or(x.Earliest, x.Exhausted, &end), *cmp.Or(x.Exhausted, &end), end
}

func (f *future) byUrgency(a, b report.Forecast) int {
	order := []report.Outlook{report.Full, report.Grows, report.Enough, report.Unknown}
	never := f.from.AddDate(100, 0, 0)
	return cmp.Or(
		cmp.Compare(slices.Index(order, a.Outlook), slices.Index(order, b.Outlook)),
		cmp.Or(a.Exhausted, a.Earliest, &never).Compare(*cmp.Or(b.Exhausted, b.Earliest, &never)))
}

func (f *future) x(at time.Time) Percent {
	return Percent(100 * max(0, at.Sub(f.from).Hours()) / f.length.Hours())
}

func (f *future) row(x report.Forecast) {
	const height = 40.0
	y := f.Height
	f.Height += height
	bar := func(class string, from, to time.Time) {
		if width := f.x(to) - f.x(from); width > 0 {
			f.Boxes = append(f.Boxes, Box{Class: class, X: f.x(from), Width: width, Y: y + 21, Height: 12})
		}
	}
	maybe, full, end := f.span(x)
	bar("track", f.from, f.from.Add(f.length))
	bar("peak", f.from, maybe)
	bar("maybe", maybe, full)
	bar("refused", full, end)

	name := fmt.Sprintf("%.32s", x.Pool)
	outlook := "likely enough until " + maybe.Format(dateFormat)
	switch x.Outlook {
	case report.Full:
		outlook = "already full at times"
	case report.Unknown:
		outlook = "not enough data"
	case report.Grows:
		outlook = "runs out around " + full.Format(dateFormat)
	}
	class := "end"
	if len(name) > shortName {
		class = "end minor"
	}
	f.Texts = append(f.Texts,
		Text{Class: "name", Text: name, Y: y + 15},
		Text{Class: class, Text: outlook, X: 100, Y: y + 15})
	f.spot(Box{Width: 100, Y: y, Height: height}, y, name, outlook, fmt.Sprintf("recent peak %d of %d", x.Peak, x.Size))
}

// timeAxis labels up to seven months, or weeks if the forecast is short. Narrow screens leave out every other one.
func (f *future) timeAxis() {
	step := Monthly
	format := "Jan 2006"
	if f.length < 100*day {
		step = Weekly
		format = "2 Jan"
	}
	const margin = 8 // percent at each end, where a label wouldn't fit
	var starts []time.Time
	for at := step.next(step.start(f.from)); f.x(at) < 100-margin; at = step.next(at) {
		if f.x(at) > margin {
			starts = append(starts, at)
		}
	}
	bottom := f.Height
	every := (len(starts) + 6) / 7
	f.Height += 24
	f.Boxes = append(f.Boxes, Box{Class: "grid", Width: 100, Y: bottom, Height: 1})
	for i := 0; i < len(starts); i += every {
		class := "middle"
		if i/every%2 == 1 {
			class = "middle minor"
		}
		x := f.x(starts[i])
		f.Boxes = append(f.Boxes, Box{Class: "tick", X: x, Y: bottom, Height: 5})
		f.Texts = append(f.Texts, Text{Class: class, Text: starts[i].Format(format), X: x, Y: bottom + 18})
	}
}
