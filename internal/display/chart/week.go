package chart

import (
	"fmt"
	"math"
	"slices"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/report"
)

// Week draws a heat map of the 168 hours of a week, with a dot where people were denied. Hours that
// the report doesn't cover stay empty. It returns nil if it covers none.
func Week(week []report.WeekHour, measure string) *Figure {
	if !slices.ContainsFunc(week, func(x report.WeekHour) bool { return x.Hours > 0 }) {
		return nil
	}
	const row, width = 24.0, Percent(100.0 / 24)
	busiest := 0.0
	refusals := uint64(0)
	for _, x := range week {
		busiest = max(busiest, x.Average)
		refusals = max(refusals, x.Denials)
	}
	digits := 1
	if busiest < 0.1 {
		digits = 3
	}
	f := &Figure{
		Kind:   "week",
		Label:  "Average usage in " + measure + "s",
		Height: 7*row + 20,
		Legend: []Key{{"idle", "0"}, {"mean", decimal(busiest, digits)}},
	}
	if refusals > 0 {
		f.Legend = append(f.Legend, Key{"dot", "denials"})
	}
	for i, x := range week {
		area := Box{X: Percent(x.Hour) * width, Width: width, Y: float64(i/24) * row, Height: row}
		if x.Hour == 0 {
			f.Texts = append(f.Texts, Text{Class: "left", Text: x.Weekday, Y: area.Y + 16})
		}
		if i < 24 && i%3 == 0 {
			label := Text{Text: fmt.Sprintf("%02d:00", i), X: area.X, Y: 7*row + 15}
			if i%2 == 1 {
				label.Class = "minor"
			}
			f.Texts = append(f.Texts, label)
		}
		cell := area
		cell.Class = "cell unknown"
		if x.Hours == 0 {
			f.Boxes = append(f.Boxes, cell)
			continue
		}
		cell.Class = "cell mean"
		cell.Shade = rounded(0.1+0.9*x.Average/max(busiest, 1e-9), 2)
		f.Boxes = append(f.Boxes, cell)
		words := []string{
			fmt.Sprintf("%s %02d:00", x.Weekday, x.Hour),
			decimal(x.Average, 1) + " on average",
			fmt.Sprint("peak ", x.Peak),
		}
		if x.Denials > 0 {
			radius := 1.5 + 3.5*math.Sqrt(float64(x.Denials)/float64(refusals))
			f.Dots = append(f.Dots, Dot{area.X + width/2, area.Y + row/2, rounded(radius, 1)})
			words = append(words, noun.Count(x.Denials, "denial"))
		}
		f.spot(area, area.Y, words...)
	}
	return f
}
