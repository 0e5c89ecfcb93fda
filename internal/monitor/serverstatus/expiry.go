package serverstatus

import (
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
)

func (f *Feature) addExpiry(day time.Time, seats int64) {
	if f.SeatsByLastDay == nil {
		f.SeatsByLastDay = map[time.Time]int64{}
	}
	f.SeatsByLastDay[day] = min(f.SeatsByLastDay[day]+seats, maxSeats)
}

// parseExpiry notes the date that follows a label in a line, if there is one.
func (f *Feature) parseExpiry(label, line string, seats int64) {
	_, rest, _ := strings.Cut(line, label)
	if day, ok := serverlog.ParseLicenseDate(rest); ok {
		f.addExpiry(day, seats)
	}
}

// expiryTable is what `lmstat -i` prints: a row for each license in the license file, used or not.
type expiryTable struct {
	// columns are the headings, whose order varies. They are nil outside the table.
	columns []string
	// rowsByFeature has the rows by the feature's name in lower case.
	rowsByFeature map[string][]expiryRow
}

type expiryRow struct {
	daemon  string
	lastDay time.Time
	seats   int64
}

// parseTableLine reads a line of the expiry table, and reports whether it has consumed the line.
func (p *parser) parseTableLine(line string, truncated bool) bool {
	if strings.HasPrefix(line, "NOTE: lmstat -i") {
		p.endSection()
		return true
	}
	if strings.HasPrefix(line, "Feature Version ") {
		p.endSection()
		p.columns = strings.Fields(strings.Replace(line, "# licenses", "#licenses", 1))
		return true
	}
	if p.columns == nil || line == "" || strings.HasPrefix(line, "___") {
		return false
	}
	cells := strings.Fields(strings.Replace(line, "(no expiration date)", "", 1))
	cell := func(heading string) string {
		if i := slices.Index(p.columns, heading); i >= 0 && len(cells) == len(p.columns) {
			return cells[i]
		}
		return ""
	}
	day, ok := serverlog.ParseLicenseDate(cell("Expires"))
	yearMayBeCutOff := truncated && day.IsZero() // a partial year, as in 31-dec-20, would be read as "never"
	if !ok || yearMayBeCutOff {
		return false
	}
	if p.rowsByFeature == nil {
		p.rowsByFeature = map[string][]expiryRow{}
	}
	name := strings.ToLower(cells[0])
	p.rowsByFeature[name] = append(p.rowsByFeature[name], expiryRow{cell("Vendor"), day, parseSeats(cell("#licenses"))})
	return true
}

// applyExpiries replaces a feature's expiry dates with those of the table, if it has any. The dates in the rest of
// the status only cover the licenses in use.
func (t *expiryTable) applyExpiries(e *parsedFeature) {
	var dated Feature
	for _, row := range t.rowsByFeature[strings.ToLower(e.Name)] {
		if !e.NeedsDaemonPrefix || row.daemon == e.Daemons[0] {
			dated.addExpiry(row.lastDay, row.seats)
		}
	}
	if dated.SeatsByLastDay != nil {
		e.SeatsByLastDay = dated.SeatsByLastDay
	}
}
