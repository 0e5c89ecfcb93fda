package console

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/logreport"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// LogReport returns the report on a license server's log as one file of HTML. It names no users or hosts.
func LogReport(a *logreport.Report) ([]byte, error) {
	p := &page{
		Title: "License usage from " + reportnoun.LogPeriod(a),
		Lead:  fmt.Sprintf("From %s lines of the license server's log.", withCommas(fmt.Sprint(a.Lines))),
	}
	if slices.ContainsFunc(a.Features, func(x *logreport.FeatureUsage) bool { return x.Needed != nil }) {
		p.Lead += " " + reportnoun.DescribeLogTarget(a.Target)
	}
	// A package's entry already covers its components.
	isComponent := func(x *logreport.FeatureUsage) bool { return x.Package != "" }
	features := slices.DeleteFunc(slices.Clone(a.Features), isComponent)
	logFigures(p, features)
	logWarnings(p, a)
	for _, note := range a.Notes {
		p.note("warn", nil, "%s", spokenDates(sentence(note)))
	}
	logTable(p, features)
	used := slices.DeleteFunc(features, func(x *logreport.FeatureUsage) bool { return x.Peak+x.Denials == 0 })
	if len(used) > mostDetailed {
		p.Sections[0].Footnote += fmt.Sprintf(" The first %d features that were used have charts below; "+
			"choose others with --features.", mostDetailed)
	}
	for _, x := range used[:min(len(used), mostDetailed)] {
		logCharts(p, x, a.Target)
	}
	return new(visit).asFile(p)
}

// logWarnings says what whoever signs the order must know before they read the numbers.
func logWarnings(p *page, a *logreport.Report) {
	const halfYear = 182
	if days := int(a.Until.Sub(a.From) / day); days < halfYear {
		p.note("warn", nil, "The report covers only %s, and other months may be busier.", humanize.Plural(days, "day"))
	}
	if !slices.ContainsFunc(a.Features, func(x *logreport.FeatureUsage) bool { return x.Seats > 0 }) {
		p.note("warn", nil, "Before you order, make this report again with the vendor's license file. "+
			"That file says how many seats you have, and whether a user's sessions share one.")
	}
}

func logFigures(p *page, features []*logreport.FeatureUsage) {
	var checkouts, denials, missed, short, spare uint64
	for _, x := range features {
		checkouts += x.Checkouts
		denials += x.Denials
		missed += x.TrueDenials
		if x.Needed != nil && x.Seats > 0 {
			if *x.Needed > x.Seats {
				short++
			}
			if *x.Needed < x.Seats {
				spare++
			}
		}
	}
	figure := func(n uint64, singular, plural string) {
		p.figure(withCommas(fmt.Sprint(n)), humanize.PluralWord(n, singular, plural))
	}
	figure(checkouts, "checkout", "checkouts")
	figure(denials, "denial in the log", "denials in the log")
	figure(missed, "true denial", "true denials")
	if short+spare > 0 {
		figure(short, "feature needs more seats", "features need more seats")
		figure(spare, "feature has seats to spare", "features have seats to spare")
	}
}

func logTable(p *page, features []*logreport.FeatureUsage) {
	titles := append(reportnoun.LoggedFeatures.Titles(), "Certainty", "License expires")
	s := p.table("What to renew", "The log has no checkouts or denials.", titles...)
	s.Ordered = true
	s.Footnote = "A true denial is a request that got no seat within ten minutes, however often it was repeated. " +
		"The estimates further down come from a simulation, so they differ somewhat from these counts."
	for _, x := range features {
		values := reportnoun.LoggedFeatures.Values(x)
		s.add(append(values, x.Certainty, spokenDates(x.Expires))...)
		row := s.Rows[len(s.Rows)-1]
		row[len(values)-1].Level = map[recommend.Advice]string{recommend.Buy: "fail", recommend.Check: "warn"}[x.Advice]
	}
}

func logCharts(p *page, x *logreport.FeatureUsage, target replay.Target) {
	s := p.table(x.Feature+": "+reportnoun.LogAdvice(x), "")
	var toCheck string
	if x.Range != nil {
		toCheck = x.Range.Why
	}
	certainty := ""
	if x.Sure != "" {
		certainty = "Certainty: " + x.Sure + "."
	}
	s.Lead = spokenDates(humanize.JoinNonEmpty(" ", x.Sentence, toCheck, certainty))
	s.Footnote = spokenDates(strings.Replace(x.Why, toCheck, "", 1))
	s.Figure = chart.Timeline(x.Points, time.UTC, "seat")
	if s.Figure != nil && x.Seats == 0 {
		// The capacity is unknown, and must not look like zero.
		s.Figure.Lines = nil
		s.Figure.Legend = slices.DeleteFunc(s.Figure.Legend, func(k chart.Key) bool { return k.Class == "limit" })
	}
	week := p.table("Weekly pattern of "+x.Feature, "")
	week.Half = true
	week.Figure = chart.Week(x.Week, "seat")
	if x.Pool.Trial != nil {
		curve := p.table("How many seats "+x.Feature+" needs", "")
		curve.Half = true
		curve.Figure = chart.Curve(x.Pool, target, "seat")
	}
}
