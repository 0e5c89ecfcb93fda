package reportpages

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/logreport"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// LogReport returns the report on a license server's log as one file of HTML. It names no users or hosts.
func LogReport(summary *logreport.Report) ([]byte, error) {
	page := &ui.Page{
		Title: "License usage from " + reportnoun.LogPeriod(summary),
		Lead:  fmt.Sprintf("From %s lines of the license server's log.", ui.GroupThousands(fmt.Sprint(summary.Lines))),
	}
	if slices.ContainsFunc(summary.Features, func(x *logreport.FeatureUsage) bool { return x.SeatsNeeded != nil }) {
		page.Lead += " " + reportnoun.DescribeLogTarget(summary.Target)
	}
	// A package's entry already covers its components.
	isComponent := func(x *logreport.FeatureUsage) bool { return x.Package != "" }
	features := slices.DeleteFunc(slices.Clone(summary.Features), isComponent)
	addLogTiles(page, features)
	addLogWarnings(page, summary)
	for _, note := range summary.Notes {
		page.AddNote("warn", nil, "%s", ui.FormatDatesIn(ui.Sentence(note)))
	}
	addLogTable(page, features)
	used := slices.DeleteFunc(features, func(x *logreport.FeatureUsage) bool { return x.Peak+x.Denials == 0 })
	if len(used) > maxChartedFeatures {
		page.Sections[0].Footnote += fmt.Sprintf(" The first %d features that were used have charts below; "+
			"choose others with --features.", maxChartedFeatures)
	}
	for _, feature := range used[:min(len(used), maxChartedFeatures)] {
		addLogCharts(page, feature, summary.Target)
	}
	return new(web.Request).RenderFile(page)
}

// addLogWarnings points out the limits of the data, which matter before somebody orders seats.
func addLogWarnings(page *ui.Page, summary *logreport.Report) {
	const halfYearDays = 182
	if days := int(summary.Until.Sub(summary.From) / web.Day); days < halfYearDays {
		page.AddNote("warn", nil, "The report covers only %s, and other months may be busier.",
			humanize.Plural(days, "day"))
	}
	if !slices.ContainsFunc(summary.Features, func(x *logreport.FeatureUsage) bool { return x.Seats > 0 }) {
		page.AddNote("warn", nil, "Before you order, make this report again with the vendor's license file. "+
			"That file says how many seats you have, and whether a user's sessions share one.")
	}
}

func addLogTiles(page *ui.Page, features []*logreport.FeatureUsage) {
	var checkouts, denials, trueDenials, featuresShort, featuresWithSpare uint64
	for _, feature := range features {
		checkouts += feature.Checkouts
		denials += feature.Denials
		trueDenials += feature.TrueDenials
		if feature.SeatsNeeded != nil && feature.Seats > 0 {
			if *feature.SeatsNeeded > feature.Seats {
				featuresShort++
			}
			if *feature.SeatsNeeded < feature.Seats {
				featuresWithSpare++
			}
		}
	}
	addCountTile := func(n uint64, singular, plural string) {
		page.AddTile(ui.GroupThousands(fmt.Sprint(n)), humanize.PluralWord(n, singular, plural))
	}
	addCountTile(checkouts, "checkout", "checkouts")
	addCountTile(denials, "denial in the log", "denials in the log")
	addCountTile(trueDenials, "true denial", "true denials")
	if featuresShort+featuresWithSpare > 0 {
		addCountTile(featuresShort, "feature needs more seats", "features need more seats")
		addCountTile(featuresWithSpare, "feature has seats to spare", "features have seats to spare")
	}
}

func addLogTable(page *ui.Page, features []*logreport.FeatureUsage) {
	titles := append(reportnoun.LoggedFeatures.Titles(), "Certainty", "License expires")
	table := page.AddTable("What to renew", "The log has no checkouts or denials.", titles...)
	table.FixedOrder = true
	table.Footnote = "A true denial is a request that got no seat within ten minutes, however often it was repeated. " +
		"The estimates further down come from a simulation, so they differ somewhat from these counts."
	for _, feature := range features {
		values := reportnoun.LoggedFeatures.Values(feature)
		table.AddRow(append(values, feature.Certainty, ui.FormatDatesIn(feature.Expires))...)
		row := table.Rows[len(table.Rows)-1]
		levels := map[recommend.Advice]string{recommend.Buy: "fail", recommend.Check: "warn"}
		adviceColumn := len(values) - 1
		row[adviceColumn].Level = levels[feature.Advice]
	}
}

func addLogCharts(page *ui.Page, feature *logreport.FeatureUsage, target replay.Target) {
	// A table without columns is a section that shows only its text and its chart.
	table := page.AddTable(feature.Feature+": "+reportnoun.LogAdvice(feature), "")
	var uncertainty string
	if feature.Range != nil {
		uncertainty = feature.Range.Why
	}
	certainty := ""
	if feature.Certainty != "" {
		certainty = "Certainty: " + feature.Certainty + "."
	}
	table.Lead = ui.FormatDatesIn(humanize.JoinNonEmpty(" ", feature.Sentence, uncertainty, certainty))
	// The lead already explains the uncertainty, so the footnote leaves that sentence out.
	table.Footnote = ui.FormatDatesIn(strings.Replace(feature.Why, uncertainty, "", 1))
	table.Figure = chart.Timeline(feature.Points, time.UTC, "seat")
	if table.Figure != nil && feature.Seats == 0 {
		// The capacity is unknown, and must not look like zero.
		table.Figure.Lines = nil
		table.Figure.Legend = slices.DeleteFunc(table.Figure.Legend, func(k chart.LegendEntry) bool {
			return k.Class == "limit"
		})
	}

	week := page.AddTable("Weekly pattern of "+feature.Feature, "")
	week.HalfWidth = true
	week.Figure = chart.Week(feature.Week, "seat")
	if feature.Pool.Simulation != nil {
		curve := page.AddTable("How many seats "+feature.Feature+" needs", "")
		curve.HalfWidth = true
		curve.Figure = chart.Curve(feature.Pool, target, "seat")
	}
}
