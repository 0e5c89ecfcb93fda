package logs

import (
	"slices"
	"strings"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/logreport"
	"github.com/licet/licet/internal/report/recommend"
)

// maxExplained limits how many recommendations are explained below the table.
const maxExplained = 5

// printReport prints the table of features, followed by recommendations and notes.
func printReport(s *command.Session, result *logreport.Report) error {
	err := s.PrintValue(result, func(p *command.Page) {
		if p.Spreadsheet {
			p.Table(slices.Concat(reportnoun.LoggedFeatures, reportnoun.LoggedDetails).List(result.Features))
			return
		}
		p.Line("License usage from %s, in %s of log.\n",
			reportnoun.LogPeriod(result), humanize.Plural(result.Lines, "line"))
		if len(result.Features) == 0 {
			p.Line("The log has no checkouts or denials in this period.")
		} else {
			command.PrintList(p, reportnoun.LoggedFeatures, result.Features)
			printRecommendations(p, result)
			printShortHistoryHint(p, result)
			printRecommendationTarget(p, result)
		}
		if s.IsSet("html") {
			p.Line("\nSaved the report with its charts to %s.", command.Sanitise(s.String("html")))
		}
	})
	for _, note := range result.Notes {
		s.Note("%s", note)
	}
	return err
}

// printRecommendations gives the reasons for the most urgent features.
func printRecommendations(p *command.Page, result *logreport.Report) {
	explained := 0
	for _, usage := range result.Features {
		// Skip the parts of a package and, in a long report, the features that need no decision.
		skipForBrevity := !usage.NeedsDecision() && len(result.Features) > maxExplained
		minor := usage.Package != "" || skipForBrevity
		if minor || usage.Advice == recommend.TooEarly || explained == maxExplained {
			continue
		}
		explained++
		p.Line("\n%s: %s", command.Sanitise(usage.Feature), usage.Sentence)
		if usage.Why != "" {
			p.Line("  %s\n  Certainty: %s.", strings.ReplaceAll(usage.Why, ". ", ".\n  "), usage.Certainty)
		}
	}
}

// printShortHistoryHint asks for older logs if a feature has too little history. It names only the first such feature.
func printShortHistoryHint(p *command.Page, result *logreport.Report) {
	lacksHistory := func(usage *logreport.FeatureUsage) bool { return usage.Advice == recommend.TooEarly }
	if i := slices.IndexFunc(result.Features, lacksHistory); i >= 0 {
		p.Line("\n%s: %s Add the older log files.",
			command.Sanitise(result.Features[i].Feature), result.Features[i].Sentence)
	}
}

// printRecommendationTarget says which target the recommended numbers of seats meet, if the report has any.
func printRecommendationTarget(p *command.Page, result *logreport.Report) {
	hasRecommendation := func(usage *logreport.FeatureUsage) bool { return usage.SeatsNeeded != nil }
	if !slices.ContainsFunc(result.Features, hasRecommendation) {
		return
	}
	p.Line("\n%s", reportnoun.DescribeLogTarget(result.Target))
	hasKnownSeats := func(usage *logreport.FeatureUsage) bool { return usage.Seats > 0 }
	if !slices.ContainsFunc(result.Features, hasKnownSeats) {
		p.Line("To compare that with the seats that you have, add --status with the output of lmstat -a, or --seats.")
	}
}
