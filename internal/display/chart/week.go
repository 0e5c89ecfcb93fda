package chart

import (
	"fmt"
	"math"
	"slices"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/stats"
)

// The heat map has a row for each day, and a column for each hour. Heights are in pixels.
const (
	weekColumnWidth = Percent(100.0 / 24)
	weekRowHeight   = 24.0
	weekGridHeight  = 7 * weekRowHeight
	weekAxisHeight  = 20
)

// Week draws a heat map of the 168 hours of a week, with a dot where people were denied. Hours that
// the report doesn't cover stay empty. It returns nil if it covers none. measure is what is counted, such as "seat".
func Week(week []stats.WeekHour, measure string) *Figure {
	if !slices.ContainsFunc(week, func(h stats.WeekHour) bool { return h.Hours > 0 }) {
		return nil
	}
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
		Height: weekGridHeight + weekAxisHeight,
		Legend: []LegendEntry{{"idle", "0"}, {"mean", formatDecimal(busiest, digits)}},
	}
	if maxDenials > 0 {
		figure.Legend = append(figure.Legend, LegendEntry{"dot", "denials"})
	}
	for i, hour := range week {
		day := i / 24
		area := Box{
			X: Percent(hour.Hour) * weekColumnWidth, Width: weekColumnWidth,
			Y: float64(day) * weekRowHeight, Height: weekRowHeight,
		}
		if hour.Hour == 0 {
			const baseline = 16 // pixels below the top of the row
			figure.Texts = append(figure.Texts, Text{Class: "left", Text: hour.Weekday, Y: area.Y + baseline})
		}
		// Label every third hour, once for all days.
		if day == 0 && i%3 == 0 {
			figure.Texts = append(figure.Texts, weekHourLabel(i, area.X))
		}
		figure.addWeekCell(area, hour, busiest, maxDenials)
	}
	return figure
}

// weekHourLabel returns the label below the column of an hour of the day.
func weekHourLabel(hour int, x Percent) Text {
	const baseline = 15 // pixels below the grid
	label := Text{Text: fmt.Sprintf("%02d:00", hour), X: x, Y: weekGridHeight + baseline}
	if hour%2 == 1 {
		label.Class = "minor" // hidden on narrow screens
	}
	return label
}

// addWeekCell draws one hour, with its dot and tooltip. busiest and maxDenials are the week's highest values.
func (f *Figure) addWeekCell(area Box, hour stats.WeekHour, busiest float64, maxDenials uint64) {
	cell := area
	cell.Class = "cell unknown"
	if covered := hour.Hours != 0; !covered {
		f.Boxes = append(f.Boxes, cell)
		return
	}
	cell.Class = "cell mean"
	// The opacity runs from 0.1 for an idle hour to 1 for the busiest. 1e-9 avoids a division by zero.
	cell.Shade = rounded(0.1+0.9*hour.Average/max(busiest, 1e-9), 2)
	f.Boxes = append(f.Boxes, cell)
	tooltip := []string{
		fmt.Sprintf("%s %02d:00", hour.Weekday, hour.Hour),
		formatDecimal(hour.Average, 1) + " on average",
		fmt.Sprint("peak ", hour.Peak),
	}
	if hour.Denials > 0 {
		// The radius runs from 1.5 to 5 pixels. The square root makes the area follow the number of denials.
		radius := 1.5 + 3.5*math.Sqrt(float64(hour.Denials)/float64(maxDenials))
		f.Dots = append(f.Dots, Dot{area.X + weekColumnWidth/2, area.Y + weekRowHeight/2, rounded(radius, 1)})
		tooltip = append(tooltip, humanize.Plural(hour.Denials, "denial"))
	}
	f.addTooltip(area, area.Y, tooltip...)
}
