package reportpages

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/replay"
)

// This file adds the table of denials to a product's page. A true denial is a request that got no seat within ten
// minutes.

// addDenialTable lists the people who were denied or had to wait, ordered by their true denials. It also adds a tile
// with the number of unserved requests.
func (h *productHistory) addDenialTable() (*ui.Section, error) {
	when := h.period.titleSuffix
	table := h.page.AddTable("Denials "+when, "Nobody was denied, and nobody had to wait.",
		"User", "True denials", "Requests", "Main reason")
	table.HalfWidth = true
	if h.isPolled() { // the seats are on another license server, of which licet sees only the status
		table.Empty = "licet doesn't read the monitored server's log, " +
			"so it can't see who was denied or had to wait there."
	}
	result, err := h.denialReportOnce()
	if err != nil {
		return table, err
	}
	people, unserved := sumDenialsByPerson(result.Denials)
	for _, denial := range people {
		reason := humanize.CodeToWords(denial.Reason)
		if denial.Reason == replay.Queueing {
			reason = "had to wait"
		}
		table.AddRow(reportedPersonCell(h.Request, denial.Group), denial.TrueDenials, denial.Attempts,
			humanize.JoinNonEmpty(": see the pool's ", reason, humanize.CodeToWords(denial.Setting)))
	}
	if len(people) > 0 {
		table.Lead = "True denials are requests that got no seat within ten minutes. " +
			"Jobs are expected to wait, so they don't count."
		table.Footnote = formatNotes(result.Notes)
	}
	// Without the monitored server's log, licet misses denials, so a tile with 0 would mislead.
	if unserved == 0 && h.isPolled() {
		return table, nil
	}
	h.page.AddTile(fmt.Sprint(unserved), humanize.PluralWord(unserved, "request", "requests")+" unserved for lack of "+
		h.unitName()+"s "+when)
	return table, nil
}

// sumDenialsByPerson returns one row for each person, with their most frequent reason, ordered by true denials.
// unserved is the total of the true denials for lack of seats.
func sumDenialsByPerson(denials []*replay.DenialCount) (people []replay.DenialCount, unserved uint64) {
	// The report has consecutive rows for each person (Group), with the most frequent reason first.
	// Add a person's other rows to that first row.
	for _, denial := range denials {
		if denial.IsShortage {
			unserved += denial.TrueDenials
		}
		if n := len(people); n > 0 && people[n-1].Group == denial.Group {
			people[n-1].TrueDenials += denial.TrueDenials
			people[n-1].Attempts += denial.Attempts
		} else {
			people = append(people, *denial)
		}
	}
	slices.SortStableFunc(people, func(a, b replay.DenialCount) int {
		return cmp.Or(cmp.Compare(b.TrueDenials, a.TrueDenials), cmp.Compare(b.Attempts, a.Attempts))
	})
	return people, unserved
}
