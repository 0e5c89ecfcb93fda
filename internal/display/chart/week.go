package chart

import (
	"fmt"
	"math"
	"slices"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/stats"
)

// Week draws a heat map of the 168 hours of a week, with a dot where people were denied. Hours that
// the report doesn't cover stay empty. It returns nil if it covers none.
func Week(week []stats.WeekHour, measure string) *Figure {
	if !slices.ContainsFunc(week, func(h stats.WeekHour) bool { return h.Hours > 0 }) {
		return nil
	}
	const rowHeight, width = 24.0, Percent(100.0 / 24)
	busiest := 0.0
	maxDenials := uint64(0)
	for _, hour := range week {
		busiest = max(busiest, hour.Average)
		maxDenials = max(maxDenials, hour.Denials)
	}
	digits := 1
	if busiest < 0.1 {
		digits = 3
	}
	figure := &Figure{
		Kind:   "week",
		Label:  "Average usage in " + measure + "s",
		Height: 7*rowHeight + 20,
		Legend: []Key{{"idle", "0"}, {"mean", formatDecimal(busiest, digits)}},
	}
	if maxDenials > 0 {
		figure.Legend = append(figure.Legend, Key{"dot", "denials"})
	}
	for i, hour := range week {
		area := Box{X: Percent(hour.Hour) * width, Width: width, Y: float64(i/24) * rowHeight, Height: rowHeight}
		if hour.Hour == 0 {
			figure.Texts = append(figure.Texts, Text{Class: "left", Text: hour.Weekday, Y: area.Y + 16})
		}
		// Label every third hour, once for all days. Narrow screens hide the labels of the class "minor".
		if isFirstDay := i < 24; isFirstDay && i%3 == 0 {
			label := Text{Text: fmt.Sprintf("%02d:00", i), X: area.X, Y: 7*rowHeight + 15}
			if i%2 == 1 {
				label.Class = "minor"
			}
			figure.Texts = append(figure.Texts, label)
		}
		cell := area
		cell.Class = "cell unknown"
		if hour.Hours == 0 {
			figure.Boxes = append(figure.Boxes, cell)
			continue
		}
		cell.Class = "cell mean"
		// The opacity runs from 0.1 for an idle hour to 1 for the busiest. 1e-9 avoids a division by zero.
		cell.Shade = rounded(0.1+0.9*hour.Average/max(busiest, 1e-9), 2)
		figure.Boxes = append(figure.Boxes, cell)
		tooltip := []string{
			fmt.Sprintf("%s %02d:00", hour.Weekday, hour.Hour),
			formatDecimal(hour.Average, 1) + " on average",
			fmt.Sprint("peak ", hour.Peak),
		}
		if hour.Denials > 0 {
			// The radius runs from 1.5 to 5 pixels. The square root makes the area follow the number of denials.
			radius := 1.5 + 3.5*math.Sqrt(float64(hour.Denials)/float64(maxDenials))
			figure.Dots = append(figure.Dots, Dot{area.X + width/2, area.Y + rowHeight/2, rounded(radius, 1)})
			tooltip = append(tooltip, humanize.Plural(hour.Denials, "denial"))
		}
		figure.addSpot(area, area.Y, tooltip...)
	}
	return figure
}
