package history

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/layout"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	reports "github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/stats"
)

// A terminal gets the gist of a long report: sparklines, a heat map, or totals.

// scale draws a value with one of its characters. The first is only for 0.
type scale []rune

func chooseScale(p *command.Page, unicode, ascii string) scale {
	if p.UTF8() {
		return scale(unicode)
	}
	return scale(ascii)
}

func (s scale) draw(value, top float64) rune {
	if value <= 0 {
		return s[0]
	}
	return s[int(math.Ceil(min(value/top, 1)*float64(len(s)-1)))]
}

// describePeriod returns a text such as "from 1 Dec 2026 to 31 Dec 2026". A short period has the times of day too,
// unless it consists of whole days.
func describePeriod(report *reports.Answer) string {
	const short = 14 * 24 * time.Hour
	from, until := report.From, report.Until
	if until.Sub(from) < short && (!humanize.IsMidnight(from) || !humanize.IsMidnight(until)) {
		return "from " + humanize.FormatTime(from) + " to " + humanize.FormatTime(until)
	}
	last := until.Add(-time.Millisecond)
	return "from " + from.Format(humanize.DayLayout) + " to " + last.Format(humanize.DayLayout)
}

// showSparklines has a row for each pool, product or site. totals has one point for each, over the whole period.
func showSparklines(p *command.Page, query reports.Question, report *reports.Answer, totals []stats.Point) {
	series := map[string][]stats.Point{}
	starts := map[time.Time]bool{}
	nameWidth := 0
	for _, point := range report.Points {
		subject := reportnoun.SubjectOf(query.SplitBy, point)
		series[subject] = append(series[subject], point)
		starts[point.From] = true
		nameWidth = max(nameWidth, layout.Width(subject))
	}

	const otherColumns, fewestBars, mostBars = 34, 12, 60
	times := slices.SortedFunc(maps.Keys(starts), time.Time.Compare)
	room := min(max(p.Width()-nameWidth-otherColumns, fewestBars), mostBars)
	perBar := (len(times) + room - 1) / room
	bars := chooseScale(p, "_▁▂▃▄▅▆▇", "_.-=+*#") // a full block would touch the row above

	header, rows := reportnoun.UsageTotals(query.SplitBy).List(totals)
	for i, total := range totals {
		line := []rune(strings.Repeat(" ", (len(times)+perBar-1)/perBar))
		peaks := make([]uint64, len(line))
		for _, point := range series[reportnoun.SubjectOf(query.SplitBy, total)] {
			step, _ := slices.BinarySearchFunc(times, point.From, time.Time.Compare)
			bar := step / perBar
			peaks[bar] = max(peaks[bar], point.Peak)
			line[bar] = bars.draw(float64(peaks[bar]), float64(max(total.Size, total.Peak)))
		}
		rows[i] = append(rows[i], command.Drawing(line))
	}

	p.Line("Seats in use %s:\n", describePeriod(report))
	p.Table(append(header, "PEAKS!"), rows)
	p.Line("\nEach bar is the peak of %s, and %c means the size or else the highest peak. "+
		"Add -o wide for the numbers.", humanize.Plural(perBar, query.GroupBy), bars[len(bars)-1])
}

// showHeatMap has a row for each weekday, and a column for each hour.
func showHeatMap(p *command.Page, report *reports.Answer, zone string) {
	const hoursPerDay, labelWidth, hoursPerLabel = 24, 4, 3
	byAverage := func(a, b stats.WeekHour) int { return cmp.Compare(a.Average, b.Average) }
	busiest := slices.MaxFunc(report.Week, byAverage)
	shades := chooseScale(p, "·░▒▓█", ".-+%#")
	step := busiest.Average / float64(len(shades)-1)
	// A cell has up to two characters for its shade, and one for the mark of denials.
	shadeWidth := min(max((p.Width()-labelWidth)/hoursPerDay-1, 1), 2)

	p.Line("Average seats in use %s, by the hour in %s:\n", describePeriod(report), zone)
	heading := strings.Repeat(" ", labelWidth)
	for hour := 0; hour < hoursPerDay; hour += hoursPerLabel {
		heading += fmt.Sprintf("%-*s", hoursPerLabel*(shadeWidth+1), fmt.Sprintf("%02d:00", hour))
	}
	fmt.Fprintln(p, strings.TrimRight(heading, " "))

	for day := range slices.Chunk(report.Week, hoursPerDay) {
		line := fmt.Sprintf("%-*s", labelWidth, command.Sanitise(day[0].Weekday))
		for _, hour := range day {
			// Round first, so that one seat that is held all night doesn't shade the whole map.
			shade, mark := string(shades.draw(math.Round(hour.Average/step), float64(len(shades)-1))), " "
			if hour.Hours == 0 {
				shade = " "
			}
			if hour.Denials > 0 {
				mark = "*"
			}
			line += strings.Repeat(shade, shadeWidth) + mark
		}
		fmt.Fprintln(p, strings.TrimRight(line, " "))
	}

	var legend []string
	decimals := 0
	if busiest.Average < float64(2*len(shades)) {
		decimals = 2
	}
	for i, shade := range shades {
		legend = append(legend, fmt.Sprintf("%c %.*f", shade, decimals, step*float64(i)))
	}
	p.Line("\nSeats: %s   * denials", strings.Join(legend, "   "))
	p.SafeLine("The busiest hour is %s %02d:00. Add -o wide for the numbers.", busiest.Weekday, busiest.Hour)
}

// showCharges lists the charges, and adds them up for each payer and in all.
func showCharges(p *command.Page, by string, report *reports.Answer) {
	charges := reportnoun.ChargesWithUnused(report)
	header, rows := reportnoun.Charges(by, report.Currency).List(charges)
	p.Line("Seat hours %s:\n", describePeriod(report))
	p.Table(header, rows)

	payers, total := reports.Totals(charges)
	if total == 0 {
		return
	}

	money := func(amount float64) noun.Money { return noun.Money{Amount: amount, Currency: report.Currency} }
	p.Gap()
	if len(payers) == len(charges) {
		p.Fields("total", money(total))
		return
	}

	var sums [][]any
	for _, x := range payers {
		sums = append(sums, []any{reportnoun.Payer(x.Payer), money(x.Amount)})
	}
	p.Table([]string{header[0], "ALL PRODUCTS!"}, append(sums, []any{noun.Prose("Total"), money(total)}))
}
