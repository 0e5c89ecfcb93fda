package noun

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type ending = apiv1.Ending

// EndingsTitle introduces the endings that a list of contracts shows by default.
const EndingsTitle = "Ending in the next 90 days"

// EndingColumns are the columns of something that expires soon.
var EndingColumns = Table[ending]{
	{Name: "last day", Title: "Last day", Value: lastDayOfEnding},
	{Name: "what ends", IfNarrow: Keep, Title: "What ends", Value: describeEnding},
	{Name: "affects", IfNarrow: Drop, Title: "Affects", Value: describeAffected},
}

func lastDayOfEnding(x ending) any {
	text := humanize.LastDayWithGrace(x.Expiry, x.Ends)
	if x.Ends.After(x.Expiry) || humanize.IsMidnight(x.Ends.UTC()) {
		return text
	}
	return Text{"%s", []any{x.Ends}, text} // it ends at a time of day, which is local for people
}

func describeEnding(x ending) any {
	var losses []string
	for _, loss := range x.Losses {
		what := cmp.Or(loss.Product, "users in "+loss.Area)
		switch loss.Lost {
		case 0:
		case loss.From:
			what = fmt.Sprintf("all %d %s", loss.Lost, what)
		default:
			what = fmt.Sprintf("%d of %d %s", loss.Lost, loss.From, what)
		}
		losses = append(losses, what)
	}

	subject := x.Kind + " " + x.Name
	if x.Kind == "updates" {
		subject = "updates of contract " + x.Name
	}
	return Code{
		humanize.JoinNonEmpty(": ", subject, FormatValue(losses)),
		humanize.JoinNonEmpty(": ", subject, humanize.AbbreviateList(losses)),
	}
}

func describeAffected(x ending) any {
	sorted := x
	sorted.Users = humanize.SortedNames(x.Users)
	return Code{
		listAffected(x, func(names []string) string { return FormatValue(names) }), // a file has all the names
		listAffected(sorted, humanize.AbbreviateList),
	}
}

func listAffected(x ending, list func([]string) string) string {
	if x.Replaced {
		return "nobody (already renewed)"
	}

	named := func(singular string, names []string) string {
		return labelled(humanize.PluralWord(len(names), singular, singular+"s"), list(names))
	}
	return humanize.JoinNonEmpty("; ", labelled("customer", x.Customer), named("pool", x.Pools),
		named("user", x.Users), named("instance", x.Instances), countIfAny(x.NamedUsers, "named user"))
}
