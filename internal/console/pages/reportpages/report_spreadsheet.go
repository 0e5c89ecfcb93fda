package reportpages

import (
	"cmp"
	"slices"

	"github.com/licet/licet/internal/console/ui"
)

// spreadsheetOf returns the section as the spreadsheet of the named report.
func spreadsheetOf(table *ui.Section, name string) [][]string {
	rows := table.SpreadsheetRows()
	rows[0] = slices.Clone(table.Head)
	for i, heading := range table.Head {
		rows[0][i] = cmp.Or(releasedHeadings[name][heading], heading)
	}
	return rows
}

// releasedHeadings maps the headings on a report's page to those in its spreadsheet, where the two differ.
// Formulas and scripts find a column by its heading, so a spreadsheet keeps the headings that were released.
var releasedHeadings = map[string]map[string]string{
	"usage": {"Peak": "Most in use", "Denials": "Refusals"},
	"refusals": {
		"Denials": "Requests", "True denials": "Missed", "Served within 10 minutes": "Got one within 10 minutes",
		"Undecided": "Too early to say", "Users": "People", "Seat shortage": "For want of seats", "User": "Person",
	},
	"idle": {"User": "Person", "Host": "Machine"},
	"forecast": {
		"Forecast": "Outlook", "Recent peak": "Most in use lately", "Recent days at capacity": "Days full lately",
		"Weekly growth": "Growth a week", "Runs out on": "Runs out",
	},
	"what-if": {
		"Change": "Difference", "Requests": "Needed a seat", "Unserved": "Missed", "Denials": "Refusals",
		"Served from the queue": "Waited", "Hours that users wait": "Hours that people wait",
		"Blocked by rules": "Missed by a rule", "Average job wait in minutes": "Minutes that a job waits",
	},
	"seat-hours": {"User": "Person"},
}
