package reportnoun

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/logreport"
	"github.com/licet/licet/internal/report/recommend"
)

type feature = *logreport.FeatureUsage

// LoggedFeatures are the main columns of the report on a license server's log. People see only the order.
var LoggedFeatures = noun.Table[feature]{
	{Name: "feature", Title: "Feature", Value: func(x feature) any { return x.Feature }},
	{Plain: "checkouts", Value: func(x feature) any { return x.Checkouts }},
	{Plain: "denials", Value: func(x feature) any { return x.Denials }},
	{Plain: "true", Value: func(x feature) any { return x.TrueDenials }},
	{Name: "peak", Title: "Peak", Value: func(x feature) any { return x.Peak }},
	{Name: "seats", Title: "You have", Value: func(x feature) any { return noun.UnlessZero(x.Seats) }},
	{Name: "needed", Plain: noun.Hidden, Title: "You need", Value: func(x feature) any { return LogNeed(x) }},
	{Plain: "needed", Value: func(x feature) any {
		if x.SeatsNeeded == nil {
			return nil
		}
		return *x.SeatsNeeded
	}},
	{Name: "recommendation", Title: "What to do", Value: func(x feature) any { return LogAdvice(x) }},
	{Name: "certainty", Title: "Certainty", Value: func(x feature) any { return x.Certainty }},
}

// LoggedReasons come last, after LoggedFeatures or LoggedDetails.
var LoggedReasons = noun.Table[feature]{
	{Plain: "range", Value: func(x feature) any { return showIf(x.Range != nil, LogNeed(x)) }},
	{Name: "reason", Title: "Reason", Value: func(x feature) any { return x.Reason }},
}

// LoggedCounts are the columns of the usage behind the order.
var LoggedCounts = noun.Table[feature]{
	{Name: "feature", Title: "Feature", Value: func(x feature) any { return x.Feature }},
	{Name: "users", Title: "Users", Value: func(x feature) any { return x.Users }},
	{Name: "checkouts", Title: "Checkouts", Value: func(x feature) any { return x.Checkouts }},
	{Name: "denials", Title: "Denials", Value: func(x feature) any { return x.Denials }},
	{Name: "true denials", Title: "True denials", Value: func(x feature) any { return x.TrueDenials }},
}

// LoggedDetails are the further columns that a spreadsheet has.
var LoggedDetails = noun.Table[feature]{
	{Name: "daemon", Value: func(x feature) any { return x.Daemon }},
	{Name: "users", Value: func(x feature) any { return x.Users }},
	{Name: "no seat", Value: func(x feature) any { return x.ShortageDenials }},
	{Name: "substituted", Value: func(x feature) any { return x.Substituted }},
	{Name: "queued", Value: func(x feature) any { return x.Queued }},
	{Name: "first", Value: func(x feature) any { return dateOrNothing(x.FirstLineAt) }},
	{Name: "last", Value: func(x feature) any { return dateOrNothing(x.LastLineAt) }},
	{Name: "why", Value: func(x feature) any { return humanize.JoinNonEmpty(" ", x.Sentence, x.Why) }},
}

func dateOrNothing(at time.Time) any { return showIf(!at.IsZero(), at.Format(time.DateOnly)) }

// LogAdvice is the recommendation for a feature in a few words.
func LogAdvice(usage feature) string {
	switch {
	case usage.Package != "":
		return "part of " + usage.Package
	case usage.Advice == recommend.TooEarly:
		return "too little history"
	case usage.SeatsNeeded == nil:
		return "can't tell"
	}
	// Permanent seats are neither renewed nor dropped, so these numbers leave them out.
	rented := func(seats uint64) uint64 { return seats - min(seats, usage.Permanent) }
	have, lowest, highest := rented(usage.Seats), rented(*usage.SeatsNeeded), rented(*usage.SeatsNeeded)
	if usage.Range != nil {
		lowest, highest = rented(usage.Range.Lowest), rented(usage.Range.Highest)
	}
	switch {
	case lowest == highest:
		return describeOrder(usage, have, lowest)
	case usage.Seats > 0 && lowest > have:
		return fmt.Sprint("buy at least ", lowest-have, " more")
	case highest < have:
		return fmt.Sprint("drop at least ", have-highest)
	}
	return "check " + strings.Join(usage.Range.Topics, " and ") + " first"
}

// describeOrder compares the seats that are due for renewal with how many of them are needed.
func describeOrder(usage feature, have, needed uint64) string {
	switch {
	case usage.Permanent > 0 && have+needed == 0:
		return "nothing to renew"
	case usage.Seats == 0, needed == have:
		return fmt.Sprint("renew ", needed)
	case needed == 0:
		return "don't renew"
	case needed > have && have > 0 && usage.Permanent > 0:
		return fmt.Sprint("order ", needed, ": renew ", have, ", buy ", needed-have, " more")
	case needed > have:
		return fmt.Sprint("buy ", needed-have, " more")
	case usage.Permanent > 0:
		return fmt.Sprint("renew ", needed, ", drop ", have-needed)
	}
	return fmt.Sprint("drop ", have-needed)
}

// LogPeriod formats the period of a report, such as "1 Jan 2026 to 31 Dec 2026".
func LogPeriod(result *logreport.Report) string {
	const layout = "2 Jan 2006"
	return result.From.Format(layout) + " to " + result.Until.Format(layout)
}

// LogCaveats says what the numbers of a report mean, and what limits all of them. Each item is a sentence or two.
func LogCaveats(result *logreport.Report) (caveats []string) {
	if !slices.ContainsFunc(result.Features, func(x feature) bool { return x.SeatsNeeded != nil }) {
		return nil
	}
	caveats = append(caveats, fmt.Sprintf("licet recommends the fewest seats with which at most %g %% of a day's "+
		"users wait for more than 10 minutes, with no margin for growth.",
		float64(result.Target.UnservedPerThousand)/10))
	if days := int(result.Until.Sub(result.From).Hours() / 24); days < recommend.HighCertaintyDays {
		caveats = append(caveats,
			"The report covers only "+humanize.Plural(days, "day")+", and other months may be busier.")
	}
	if slices.ContainsFunc(result.Features, func(x feature) bool { return x.MayHaveReservations }) {
		caveats = append(caveats, "Any seats that are reserved but idle come on top; add --status to include them.")
	}
	if !result.HasLicenseFile && !slices.ContainsFunc(result.Features, func(x feature) bool { return x.Seats > 0 }) {
		caveats = append(caveats, "Before you order, make this report again with the vendor's license file. "+
			"It says how many seats you have, and whether sessions share one.")
	}
	return caveats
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
