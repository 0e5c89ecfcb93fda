package history

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/input/names"
	reports "github.com/licet/licet/internal/report"
)

// A screen gets the newest denials, and a spreadsheet all that the cluster keeps.
const screenDenials, allDenials = 1000, 10_000

// summaryFlags are the flags of `licet denials` that only the summary can follow.
var summaryFlags = []string{"by", "within", "names", "picture", "from", "to", "vendor", "server", "dir", "file"}

// Denials is `licet denials`.
func Denials() *cli.Command {
	return command.Verb{
		Name: "denials", Usage: "list who was denied a seat and why, or count the denials of a period",
		Empty: command.Empty{
			Items: "denials",
			Next:  "The list covers the last 24 hours, and --summary counts older denials too.",
		},
		Run: denials,
		Flags: reportFlags(command.WatchFlags(
			command.StringFlag("user", "only the denials of `USER`; in a summary, this implies --names"),
			command.BoolFlag("unserved", "list only the people who still need a seat"),
			command.BoolFlag("summary", "count the denials of any period, instead of listing the latest"),
			command.StringFlag("by",
				"one row for each `UNIT`: reason, user, pool, product, site, hour, day or selection (default: reason)"),
			command.StringFlag("within", "not a true denial if the user gets a seat within `DURATION` (default: 10m)"),
			namesFlag(), pictureFlag())...),
		About: "The list covers the last 24 hours, and you can narrow it with --pool, --product, --user and --unserved.\n" +
			"To be notified when seats run out, run `licet settings webhook create NAME URL --kinds seats_denied`.\n\n" +
			"--summary counts denials instead, and flags such as --from and --by imply it. A user's retries on one\n" +
			"host count as one request if they follow each other within --within. Checkouts that waited in the queue\n" +
			"have the reason queued. The summary's columns, with their CSV names:\n" +
			"  DENIALS (REQUESTS)      every checkout that got no seat at once, including retries\n" +
			"  TRUE DENIALS (TRUE)     requests that got no seat in time\n" +
			"  SERVED LATER (LATER)    requests that got a seat in time\n" +
			"  UNDECIDED (OPEN)        requests that are too recent to tell\n" +
			"  SEAT SHORTAGE (SCARCE)  whether the cause was a lack of seats\n" +
			"  JOBS                    requests of batch jobs, which are expected to wait\n" +
			"  SETTING                 the pool's setting that caused the denials, if any\n\n" +
			"--by selection is for resource pools. For each selection that jobs have made with --where or --seat,\n" +
			"it shows how long they waited, and how busy the matching resources were.",
	}.Command()
}

func denials(s *command.Session) error {
	switch {
	case !s.Bool("summary") && !slices.ContainsFunc(summaryFlags, s.IsSet):
		return listDenials(s)
	case s.IsSet("unserved"):
		return s.Usagef("--unserved is for the list of the last 24 hours; a summary counts them as TRUE DENIALS")
	case s.String("by") == reports.BySelection:
		if i := slices.IndexFunc(notBySelection, s.IsSet); i >= 0 {
			return s.Usagef("--%s doesn't apply to --by selection", notBySelection[i])
		}
		return reportAction("denials", showSelections)(s)
	}
	return reportAction("denials", summariseDenials)(s)
}

func listDenials(s *command.Session) error {
	user := names.Key(s.String("user"))
	query := client.DenialQuery{Pool: s.String("pool"), User: user, Unserved: s.Bool("unserved"), Limit: screenDenials}
	answer, err := s.Query1((*client.Client).Denials, query).Send()
	if err == nil && s.Spreadsheet() && answer.Value.Total > screenDenials {
		query.Limit = allDenials
		answer, err = s.Query1((*client.Client).Denials, query).Send()
	}
	if err != nil {
		return err
	}
	missing := noun.MissingDenialsNote(answer.Value)
	if product := s.String("product"); product != "" {
		isOther := func(x apiv1.Denial) bool { return x.Product != product }
		answer.Value.Denials = slices.DeleteFunc(answer.Value.Denials, isOther)
		// The JSON output prints Raw. The API's totals are left out, because they would count the other denials too.
		filtered := map[string]any{"denials": answer.Value.Denials}
		if missing != "" {
			missing = fmt.Sprintf("Only the newest %d of %d entries were searched. --summary counts them all.",
				query.Limit, answer.Value.Total)
			filtered["note"] = missing
		}
		if answer.Raw, err = json.Marshal(filtered); err != nil {
			return err
		}
	}
	return s.PrintAnswer(answer, func(p *command.Page, list apiv1.DenialList) {
		p.PrintList(noun.DenialColumns, list.Denials)
		if missing != "" {
			s.PrintCaveats(p, missing)
		}
	})
}

func summariseDenials(s *command.Session, query reports.Question, report *reports.Answer) error {
	if s.IsSet("from") && !s.Bool("summary") {
		defer s.Note("This is a summary. Without --from, `licet denials` lists each denial of the last 24 hours.")
	}
	if err := saveChart(s, chart.Denials(report.Denials, query.GroupBy).Picture(), report.Notes); err != nil {
		return err
	}
	return printReport(s, report, map[string]any{
		"by":             query.GroupBy,
		"within_seconds": query.AllowedWait.Seconds(),
		"until":          report.Until,
		"denials":        report.Denials,
	}, reportnoun.Denials(query.GroupBy), report.Denials)
}

var notBySelection = []string{"user", "within", "picture"}

func showSelections(s *command.Session, query reports.Question, report *reports.Answer) error {
	value := map[string]any{"by": query.GroupBy, "until": report.Until, "selections": report.Selections}
	return printReport(s, report, value, reportnoun.Selections, report.Selections)
}
