// Package reportview presents products and their recommendations. It builds the pages that the command line saves as
// HTML files, [Renewal] and [LogReport], and the parts that the console's pages share with them.
// It is not a stable API.
package reportview

import (
	"errors"
	"net/http"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// Selection says what a user's reports cover.
type Selection struct {
	core.Span
	ShowNames bool
	// VendorFilter chooses the vendor, if several have a product with the same name.
	VendorFilter string
	// ServerFilter chooses the pools of a monitored server.
	ServerFilter string
	// OnlyOwn leaves out the pools of hosted customers.
	OnlyOwn bool
	// Notes are the caveats of the last report that was run.
	Notes []string
}

// Run makes a report for the selection, and rewords its errors for a page.
func (s *Selection) Run(v *remote.Viewer, question report.Question) (*report.Answer, error) {
	ctx, cancel := v.ReportContext()
	defer cancel()
	question.Span = s.Span
	question.ShowRealNames = s.ShowNames
	question.Vendor = s.VendorFilter
	question.Server = s.ServerFilter
	question.Own = s.OnlyOwn
	result, err := v.Report(ctx, question)
	if err == nil {
		s.Notes = result.Notes
		// In a zone such as India's, a period begins within an hour, and that hour must not add the day before.
		for i, point := range result.Points {
			if question.GroupBy == "hour" {
				result.Points[i].From = core.Later(point.From, s.From)
			}
		}
		return result, nil
	}
	if ctx.Err() != nil {
		return result, ui.Errorf(http.StatusGatewayTimeout,
			"This report takes more than two minutes. Choose fewer days, or ask an operator to run licet report.")
	}
	fault, isFault := errors.AsType[*core.Fault](err)
	if !isFault {
		return result, err
	}
	switch fault.Code {
	case core.NoEntries: // a lack of data is shown as an empty report with a note
		s.Notes = []string{fault.Detail}
		return new(report.Answer), nil
	case core.NoPool:
		return result, ui.FieldError("pool", "No pool with this name existed in that period.")
	case core.TooLong:
		return result, ui.FieldError("pool", "This report would be too long. Choose a pool, or fewer days.")
	default:
		return result, err
	}
}

// FormatNotes joins a report's caveats into a footnote.
func FormatNotes(notes []string) string {
	var sentences []string
	for _, note := range notes {
		text := ui.Sentence(note)
		if strings.HasPrefix(note, "licet ") {
			text = note + "." // the name licet is never capitalised
		}
		sentences = append(sentences, text)
	}
	return ui.FormatDatesIn(strings.Join(sentences, " "))
}
