package history

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

// reportSeatsOrUses is `licet report usage`. The cluster has the uses in its state, and not in the audit trail.
func reportSeatsOrUses(s *command.Session) error {
	if s.Bool("uses") {
		return reportUses(s)
	}
	for _, flag := range []string{"customer", "names"} {
		if s.IsSet(flag) {
			return s.Usagef("--%s needs --uses", flag)
		}
	}
	return reportAction("usage", reportUsage)(s)
}

func reportUses(s *command.Session) (err error) {
	for _, flag := range []string{"pool", "vendor", "server", "zone", "dir", "file", "per", "picture"} {
		if s.IsSet(flag) {
			return s.Usagef("--%s can't be combined with --uses", flag)
		}
	}
	query := client.UseQuery{
		Product: s.String("product"), Customer: s.String("customer"), By: s.String("by"), Names: s.Bool("names"),
	}
	if err := s.Set("zone", "UTC"); err != nil {
		return err
	}
	if query.From, query.To, err = s.Period(); err != nil {
		return err
	}

	return s.Query1((*client.Client).ReportUses, query).Print(func(p *command.Page, report apiv1.UseReport) {
		p.PrintList(noun.UseEntryColumns(report.By), report.Entries)
		balances := noun.ForecastsOf(report)
		if len(balances) > 0 && !p.Spreadsheet {
			p.Gap()
			p.PrintList(noun.ForecastColumns(), balances)
		}

		notes := noun.BalanceNotes(balances)
		if report.More {
			notes = append(notes, "The report is incomplete. Narrow it with --product, --customer or --from.")
		}
		s.PrintCaveats(p, notes...)
	})
}
