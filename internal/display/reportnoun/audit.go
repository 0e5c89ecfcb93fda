package reportnoun

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
	"github.com/licet/licet/internal/sheet"
)

type session = *report.Session

// Sessions returns the columns of a report's sessions.
func Sessions(answer *report.Answer) noun.Table[session] {
	return noun.Table[session]{
		{Name: "product", Value: func(x session) any { return x.Product }},
		{Name: "user", IfNarrow: keep, Value: func(x session) any { return x.User }},
		{Name: "host", IfNarrow: keep, Value: func(x session) any { return x.Client }},
		{Name: "start", IfNarrow: keep, Value: func(x session) any { return noun.Hour(x.Start) }},
		{Name: "end", IfNarrow: keep, Value: func(x session) any {
			return showIf(!x.End.IsZero(), noun.Hour(x.End))
		}},
		{Name: "hours", Value: func(x session) any {
			return noun.Decimal(cmp.Or(x.End, answer.Until).Sub(core.Later(x.Start, answer.From)).Hours())
		}},
		{Name: "seats", Value: func(x session) any { return x.Seats }},
		{Name: "borrowed", IfNarrow: drop, Value: func(x session) any { return x.Borrowed }},
		{Name: "pool", IfNarrow: drop, Value: func(x session) any { return x.Pool }},
		{Name: "lease", IfNarrow: drop, Value: func(x session) any { return x.Lease }},
	}
}

// MonthlyPeaks are the columns of the peaks that come with the sessions. A vendor needn't learn who was short of seats.
var MonthlyPeaks = Usage(stats.ByProduct, "month").Without("pool").Without("denials")

// AuditSheets returns the tables of the workbook for a vendor's audit, and the notes that explain them.
func AuditSheets(answer *report.Answer) (notes []string, tables []sheet.Table) {
	columns := Sessions(answer)
	header, _ := columns.List(nil)
	sessions := func(yield func([]any) bool) {
		for part := range slices.Chunk(answer.Sessions, 1000) {
			_, rows := columns.List(part)
			if slices.ContainsFunc(rows, func(row []any) bool { return !yield(row) }) {
				return
			}
		}
	}
	peakHeader, peaks := MonthlyPeaks.List(answer.Points)

	notes = []string{
		fmt.Sprintf("The report covers the time from %s until %s.",
			humanize.FormatTime(answer.From), humanize.FormatTime(answer.Until)),
		"A session can start before that time, and has no END if it was still open afterwards. " +
			"HOURS counts only the part within that time.",
		"A peak is the most seats that were in use at once, including those that were offered or kept for a user.",
	}
	return notes, []sheet.Table{
		noun.Sheet("Sessions", header, sessions), noun.Sheet("Monthly peaks", peakHeader, slices.Values(peaks)),
	}
}
