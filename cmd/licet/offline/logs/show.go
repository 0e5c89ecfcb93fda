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

// mostExplained is how many features have their reasons below the table.
const mostExplained = 5

func show(s *command.Session, a *logreport.Report) error {
	err := s.PrintOwn(a, func(p *command.Page) {
		if p.Sheet {
			p.Table(slices.Concat(reportnoun.LoggedFeatures, reportnoun.LoggedDetails).List(a.Features))
			return
		}
		p.Line("License usage from %s, in %s of log.\n", reportnoun.LogPeriod(a), humanize.Plural(a.Lines, "line"))
		if len(a.Features) == 0 {
			p.Line("The log has no checkouts or denials in this period.")
		} else {
			command.List(p, reportnoun.LoggedFeatures, a.Features)
			explain(p, a)
		}
		if s.IsSet("html") {
			p.Line("\nSaved the report with its charts to %s.", command.Clean(s.String("html")))
		}
	})
	for _, note := range a.Notes {
		s.Note("%s", note)
	}
	return err
}

// explain gives the reasons for the most urgent features, and says what would improve the report.
func explain(p *command.Page, a *logreport.Report) {
	explained := 0
	for _, x := range a.Features {
		minor := x.Package != "" || !x.NeedsDecision() && len(a.Features) > mostExplained
		if minor || x.Advice == recommend.TooEarly || explained == mostExplained {
			continue
		}
		explained++
		p.Line("\n%s: %s", command.Clean(x.Feature), x.Sentence)
		if x.Why != "" {
			p.Line("  %s\n  Certainty: %s.", strings.ReplaceAll(x.Why, ". ", ".\n  "), x.Sure)
		}
	}
	if i := slices.IndexFunc(a.Features, func(x *logreport.FeatureUsage) bool { return x.Advice == recommend.TooEarly }); i >= 0 {
		p.Line("\n%s: %s Add the older log files.", command.Clean(a.Features[i].Feature), a.Features[i].Sentence)
	}
	if !slices.ContainsFunc(a.Features, func(x *logreport.FeatureUsage) bool { return x.Needed != nil }) {
		return
	}
	p.Line("\n%s", reportnoun.DescribeLogTarget(a.Target))
	if !slices.ContainsFunc(a.Features, func(x *logreport.FeatureUsage) bool { return x.Seats > 0 }) {
		p.Line("To compare that with the seats that you have, add --status with the output of lmstat -a, or --seats.")
	}
}
