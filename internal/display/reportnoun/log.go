package reportnoun

import (
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/logreport"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

type feature = *logreport.FeatureUsage

// LoggedFeatures are the main columns of the report on a license server's log. Each has a name for the command line,
// its visibility there, a title for the console, and a value. In a name such as "true|true denials", scripts see the
// left side and people the right. An empty side or title hides the column from those readers.
var LoggedFeatures = newTable([]column[feature]{
	{"feature", inList, "Feature", func(x feature) any { return x.Feature }},
	{"checkouts", inList, "Checkouts", func(x feature) any { return x.Checkouts }},
	{"denials", inList, "Denials", func(x feature) any { return x.Denials }},
	{"true|true denials", inList, "True denials", func(x feature) any { return x.TrueDenials }},
	{"peak", inList, "Peak", func(x feature) any { return x.Peak }},
	{"seats", inList, "You have", func(x feature) any { return showIf(x.Seats > 0, x.Seats) }},
	{"|needed", inList, "You need", func(x feature) any { return LogNeed(x) }},
	{"needed|", inList, "", func(x feature) any {
		if x.SeatsNeeded == nil {
			return nil
		}
		return *x.SeatsNeeded
	}},
	{"recommendation", inList, "What to do", func(x feature) any { return LogAdvice(x) }},
})

// LoggedDetails are the further columns that a spreadsheet has.
var LoggedDetails = newTable([]column[feature]{
	{"certainty", inList, "", func(x feature) any { return x.Certainty }},
	{"daemon", inList, "", func(x feature) any { return x.Daemon }},
	{"users", inList, "", func(x feature) any { return x.Users }},
	{"no seat", inList, "", func(x feature) any { return x.ShortageDenials }},
	{"substituted", inList, "", func(x feature) any { return x.Substituted }},
	{"queued", inList, "", func(x feature) any { return x.Queued }},
	{
		"first",
		inList,
		"",
		func(x feature) any { return showIf(!x.FirstLineAt.IsZero(), x.FirstLineAt.Format(time.DateOnly)) },
	},
	{
		"last",
		inList,
		"",
		func(x feature) any { return showIf(!x.LastLineAt.IsZero(), x.LastLineAt.Format(time.DateOnly)) },
	},
	{"why", inList, "", func(x feature) any { return humanize.JoinNonEmpty(" ", x.Sentence, x.Why) }},
})

// LogAdvice is the recommendation for a feature in a few words. usage.Seats is 0 if the number of licensed seats is
// unknown. usage.Range is set if the log can be read in several ways, and its Topics name the open questions.
func LogAdvice(usage feature) string {
	switch {
	case usage.Package != "":
		return "part of " + usage.Package
	case usage.Advice == recommend.TooEarly:
		return "too little history"
	case usage.SeatsNeeded == nil:
		return "can't tell"
	case usage.Range != nil && usage.Seats > 0 && usage.Range.Lowest > usage.Seats:
		return fmt.Sprint("buy at least ", usage.Range.Lowest-usage.Seats, " more")
	case usage.Range != nil && usage.Range.Highest < usage.Seats:
		return fmt.Sprint("drop at least ", usage.Seats-usage.Range.Highest)
	case usage.Range != nil:
		return "check " + strings.Join(usage.Range.Topics, " and ") + " first"
	case usage.Seats == 0, *usage.SeatsNeeded == usage.Seats:
		return fmt.Sprint("renew ", *usage.SeatsNeeded)
	case *usage.SeatsNeeded == 0:
		return "don't renew"
	case *usage.SeatsNeeded > usage.Seats:
		return fmt.Sprint("buy ", *usage.SeatsNeeded-usage.Seats, " more")
	}
	return fmt.Sprint("drop ", usage.Seats-*usage.SeatsNeeded)
}

// LogPeriod formats the period of a report, such as "1 Jan 2026 to 31 Dec 2026".
func LogPeriod(result *logreport.Report) string {
	const layout = "2 Jan 2006"
	return result.From.Format(layout) + " to " + result.Until.Format(layout)
}

// DescribeLogTarget states what the recommendations for a log are based on.
func DescribeLogTarget(t replay.Target) string {
	return fmt.Sprintf(
		"licet recommends the fewest seats with which at most %g %% of the requests in the last 12 months "+
			"would have gone without a seat for more than 10 minutes. The last 13 weeks must meet that target too.",
		float64(t.UnservedPerThousand)/10)
}

// LogNeed is how many seats a feature needs, such as "12" or "5 to 10". It is empty without a recommendation.
func LogNeed(usage feature) string {
	switch {
	case usage.SeatsNeeded == nil:
		return ""
	case usage.Range != nil:
		return usage.Range.String()
	}
	return fmt.Sprint(*usage.SeatsNeeded)
}
