package reportview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/logreport"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// LogReport returns the report on a license server's log as one file of HTML. It names no users or hosts. The page
// prints as the order alone, unless the reader opens the details.
func LogReport(summary *logreport.Report) ([]byte, error) {
	page := &ui.Page{
		Title: "License usage from " + reportnoun.LogPeriod(summary),
		Lead: fmt.Sprintf("From %s lines of the license server's log.",
			humanize.GroupThousands(fmt.Sprint(summary.Lines))),
	}
	// A package's entry already covers its components.
	features := ui.Filter(summary.Features, func(x *logreport.FeatureUsage) bool { return x.Package == "" })
	order := addLogOrder(page, features)
	order.Lead = strings.Join(reportnoun.LogCaveats(summary), " ")
	for _, note := range summary.Notes {
		order.Footnote = humanize.JoinNonEmpty(" ", order.Footnote, ui.FormatDatesIn(ui.Sentence(note)))
	}
	if len(features) == 0 {
		return page.RenderFile()
	}
	details := page.AddTable("Reasons and charts", "")
	details.Folds = []ui.Fold{logCounts(features)}
	charted := 0
	for _, feature := range features {
		fold := reasonsFold(feature.Feature+": "+reportnoun.LogAdvice(feature), feature.Sentence, feature.Why)
		if feature.Peak+feature.Denials > 0 && charted < maxChartedFeatures {
			charted++
			charts, err := logCharts(feature, summary.Target)
			if err != nil {
				return nil, err
			}
			fold.Sections = charts
		}
		details.Folds = append(details.Folds, fold)
	}
	return page.RenderFile()
}

func addLogOrder(page *ui.Page, features []*logreport.FeatureUsage) *ui.Section {
	columns := slices.Concat(reportnoun.LoggedFeatures, reportnoun.LoggedReasons)
	titles := append(columns.Titles(), "License expires")
	table := page.AddTable("What to renew", "The log has no checkouts or denials.", titles...)
	table.FixedOrder = true
	levels := map[recommend.Advice]string{recommend.Buy: "fail", recommend.Check: "warn"}
	for i, feature := range features {
		table.AddRow(append(columns.Values(feature), ui.FormatDatesIn(feature.Expires))...)
		table.Rows[i][slices.Index(titles, "You need")].Number = true
		table.Rows[i][slices.Index(titles, "What to do")].Level = levels[feature.Advice]
	}
	return table
}

func logCounts(features []*logreport.FeatureUsage) ui.Fold {
	table := &ui.Section{Title: "Lines in the log", Head: reportnoun.LoggedCounts.Titles(), FixedOrder: true}
	table.Footnote = "A true denial is a request that got no seat within ten minutes, however often it was repeated. " +
		"The reasons come from a simulation, so their numbers differ somewhat from these."
	for _, feature := range features {
		table.AddRow(reportnoun.LoggedCounts.Values(feature)...)
	}
	return ui.Fold{Title: "Checkouts and denials", Sections: []*ui.Section{table}}
}

func logCharts(feature *logreport.FeatureUsage, target replay.Target) ([]*ui.Section, error) {
	points, week, err := feature.History()
	if err != nil {
		return nil, err
	}
	timeline := chart.Timeline(points, feature.LastLineAt.Location(), "seat")
	if timeline != nil && feature.Seats == 0 {
		// The capacity is unknown, and must not look like zero.
		timeline.Lines = nil
		isLimit := func(k chart.LegendEntry) bool { return k.Class == "limit" }
		timeline.Legend = slices.DeleteFunc(timeline.Legend, isLimit)
	}
	charts := []*ui.Section{
		{Title: "Usage of " + feature.Feature, Figure: timeline},
		{Title: "Weekly pattern of " + feature.Feature, Figure: chart.Week(week, "seat")},
	}
	if feature.Pool.Simulation != nil {
		curve := chart.Curve(feature.Pool, target, "seat")
		charts = append(charts, &ui.Section{Title: "How many seats " + feature.Feature + " needs", Figure: curve})
	}
	return charts, nil
}
