package history

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/verify"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	reports "github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

const defaultExtraSeats = "1,2,5,10"

var noUsage = command.Empty{
	Items: "usage",
	Next:  "Reports begin with the first checkout in a pool; `licet pool list` shows the pools.",
}

// Report is `licet report`.
func Report() *cli.Command {
	group := command.Group("report", "report on usage, peaks and idle seats, and recommend how many seats to buy",
		command.Verb{
			Name:  "usage",
			Usage: "show the peak and the average of seats in use, for each hour, day or month",
			Empty: noUsage,
			Run:   reportSeatsOrUses,
			Flags: reportFlags(command.WatchFlags(
				command.StringFlag("by",
					"one row for each `UNIT`: hour, day (default) or month; with --uses: day, user or department"),
				command.StringFlag("per",
					"one row for each `UNIT`: pool, product, pool-product, site or total (default: pool)"),
				command.BoolFlag("uses", "report on counted products instead, and on when their uses run out"),
				command.StringFlag("customer", "with --uses: only the hosted `CUSTOMER`"),
				namesFlag(), pictureFlag())...),
			About: "A terminal gets one row with a sparkline for each pool, unless you add -o wide, or --by for up to 200 rows.\n" +
				"PEAK is the highest number of seats in use at the same time, including offered and lingering seats. AVERAGE is the\n" +
				"average around the clock. A product's row covers all its pools; pool-product shows them separately.\n" +
				"For the peak of named users, or for a report that the cluster has signed, use `licet report billing`.",
		}.Command(),
		seatHoursCommand(), weekCommand(),
		command.Verb{
			Name: "idle", Usage: "find seats that seem idle or forgotten", Run: reportAction("holders", reportIdle),
			Empty: command.Empty{Items: "idle seats"},
			Flags: reportFlags(
				command.StringFlag("idle",
					"a seat seems idle if somebody holds it for `DURATION` without a break (default: 12h)"),
				command.BoolFlag("all", "also show the other seats, such as to see who had one at --to"),
				namesFlag()),
			About: "WHY IDLE (IDLE in CSV) shows why a seat seems idle:\n" +
				"  unused     its program has reported being idle for longer than the pool's idle_after\n" +
				"  unbroken   it has been held without a break for longer than --idle\n" +
				"  elsewhere  the user has since checked out a seat on another host\n" +
				"  lingers    it was checked in, but is still kept for the user\n" +
				"`licet lease list --user USER` shows one person's sessions, and `licet lease revoke LEASE` ends one.",
		}.Command(),
		command.Verb{
			Name:  "forecast",
			Usage: "predict when pools run out of seats",
			Empty: noUsage,
			Run:   reportAction("forecast", reportForecast),
			Flags: withoutFlags(reportFlags(
				command.StringFlag("per", "one row for each `UNIT`: pool or product (default: pool)"),
				pictureFlag(),
			), "zone"), // every reader gets the same forecast
			About: "The forecast follows the trend of daily peaks, and needs three weeks of data. RECENT PEAK and\n" +
				"DAYS AT CAPACITY cover the last 28 days. EARLIEST and LATEST show how uncertain the date is.",
		}.Command(),
		whatIfCommand(), recommendCommand(), namedUsersCommand(), sessionsCommand(),
	)
	group.Description = "To see who was denied a seat and why, or to count denials, use `licet denials`."
	return group
}

func whatIfCommand() *cli.Command {
	return command.Verb{
		Name:  "what-if",
		Usage: "show how many denials more or fewer seats would have caused",
		Empty: noUsage,
		Run:   reportAction("what-if", reportWhatIf),
		Flags: reportFlags(
			command.StringFlag("seats", "try `N` more seats, or fewer if N is negative; "+
				"separate several with commas (default: "+defaultExtraSeats+")"),
			command.StringFlag("within", "requests may wait for up to `DURATION` (default: 10m)"),
			pictureFlag()),
		About: "The command simulates the recorded demand of --pool under the pool's current rules, " +
			"with different numbers\n" +
			"of seats. With --product, it changes the seats of that product, " +
			"and counts only requests for that product.\n" +
			"UNSERVED (UNMET in CSV) counts the requests that got no seat in time because of a lack of seats.\n" +
			"The row +0 uses today's seats for the whole period. If the pool has not changed, it agrees with\n" +
			"`licet denials --summary`.",
	}.Command()
}

func namesFlag() cli.Flag {
	return command.BoolFlag("names",
		"show names instead of pseudonyms; this needs permission, and is recorded in the audit trail")
}

func pictureFlag() cli.Flag {
	return command.StringFlag("picture", "also draw a chart into `FILE`, .svg or .png")
}

// reportFlags returns the flags that all reports share, followed by extra.
func reportFlags(extra ...cli.Flag) []cli.Flag {
	return command.ReadFlags(append([]cli.Flag{
		command.StringFlag("pool", "only `POOL`"),
		command.StringFlag("product", "only `PRODUCT`"),
		command.StringFlag("vendor", "only the pools of `VENDOR`"),
		command.StringFlag("server", "only the pools of the monitored server `NAME`"),
		command.StringFlag("from", "begin at `TIME`, "+command.FromExamples+
			" (default: the oldest data; for recommend, what-if and forecast, a year before the end)"),
		command.StringFlag("to", "end at `TIME`, or at the end of a day or month (default: the newest data)"),
		command.ZoneFlag(),
		command.TopicFlag("report-flags", "dir",
			"read a node's data `DIRECTORY`, or a copy of its audit directory, instead of the cluster"),
		command.TopicFlag("report-flags", "file", "read `FILE` from `licet audit export`, instead of the cluster"),
	}, extra...)...)
}

func withoutFlags(flags []cli.Flag, names ...string) []cli.Flag {
	return slices.DeleteFunc(flags, func(f cli.Flag) bool { return slices.Contains(names, f.Names()[0]) })
}

func reportUsage(s *command.Session, query reports.Question, report *reports.Answer) error {
	if err := saveChart(s, chart.Usage(report.Points, query.Step(), query.SplitBy), report.Notes); err != nil {
		return err
	}

	value := map[string]any{"by": query.GroupBy, "per": query.SplitBy, "until": report.Until, "points": report.Points}
	const maxRows = 200
	wantsRows := s.Wide() || s.IsSet("by") && len(report.Points) <= maxRows
	if !s.AtTerminal() || wantsRows || len(report.Points) == 0 {
		return printReport(s, report, value, reportnoun.Usage(query.SplitBy, query.GroupBy), report.Points)
	}

	// The averages of the points cover times of different lengths, so ask for those of the whole period.
	whole := query
	whole.GroupBy = "all"
	totals, err := runQuery(s, whole)
	if err != nil {
		return adviseOnReportError(err, query)
	}
	return printPage(s, report, value, func(p *command.Page) { showSparklines(p, query, report, totals.Points) })
}

func reportIdle(s *command.Session, _ reports.Question, report *reports.Answer) error {
	list := report.Holders
	if !s.Bool("all") {
		list = slices.DeleteFunc(list, func(x reports.Holder) bool { return x.Idle == "" })
	}
	if len(list) == 0 && !s.Bool("all") {
		s.Note("no seat seems idle; `licet lease list` shows who has seats")
	}
	value := map[string]any{"at": report.Until, "holders": list}
	return printReport(s, report, value, reportnoun.Holders(report.Until), list)
}

func reportForecast(s *command.Session, query reports.Question, report *reports.Answer) error {
	if err := saveChart(s, chart.Forecast(report.Points, report.Forecasts, query.SplitBy), report.Notes); err != nil {
		return err
	}
	value := map[string]any{"until": report.Until, "forecasts": report.Forecasts}
	return printReport(s, report, value, reportnoun.Forecasts(query.SplitBy), report.Forecasts)
}

func reportWhatIf(s *command.Session, query reports.Question, report *reports.Answer) error {
	if err := saveChart(s, chart.DenialsBySeats(query.Pool, report.Scenarios).Picture(), report.Notes); err != nil {
		return err
	}
	return printReport(s, report, map[string]any{
		"pool":      query.Pool,
		"product":   query.Product,
		"until":     report.Until,
		"scenarios": report.Scenarios,
	}, reportnoun.Scenarios, report.Scenarios)
}

// readChartFormat returns the format that the file extension in --picture selects, or "" without that flag.
func readChartFormat(s *command.Session) (chart.Format, error) {
	name := s.String("picture")
	format := chart.Format(strings.ToLower(filepath.Ext(name)))
	if s.IsSet("picture") && format != chart.SVG && format != chart.PNG {
		return "", s.Usagef("--picture: %.60q must end in .svg or .png", name)
	}
	return format, nil
}

// saveChart writes a chart atomically to the file of --picture. It does nothing without that flag.
func saveChart(s *command.Session, picture chart.Picture, notes []string) error {
	format, err := readChartFormat(s)
	if err != nil || format == "" {
		return err
	}
	if picture.Empty() {
		s.Note("the report has no data for a chart")
		return nil
	}
	if err := writeChartFile(s, picture, format, notes); err != nil {
		return command.Failf(command.ExitInternal, "Check whether the disk is full, or choose another location.",
			"the chart could not be written: %v", command.ShortenPathError(err))
	}
	return nil
}

func writeChartFile(s *command.Session, picture chart.Picture, format chart.Format, notes []string) error {
	file, err := command.OpenOutput(s.Ctx(), s.String("picture"), command.PublicMode)
	if err != nil {
		return err
	}
	defer file.Discard()
	if err := picture.Draw(file, format, notes); err != nil {
		return err
	}
	return file.Commit()
}

// The bounds of --within and --idle.
const (
	minFlagDuration = time.Nanosecond
	maxFlagDuration = 366 * 24 * time.Hour
)

func readQuery(s *command.Session, kind string) (query reports.Question, err error) {
	query = reports.Question{
		Kind:          kind,
		ShowRealNames: s.Bool("names"),
		Vendor:        s.String("vendor"),
		Server:        s.String("server"),
		Zone:          s.Calendar(),
		Contract:      s.String("contract"),
	}
	var spanErr, byErr, perErr, withinErr, idleErr, chartErr error
	query.Span, spanErr = readSpan(s)
	byChoices, perChoices := reports.Choices(kind)
	// The console uses "all" to get one value for the whole period. The command line doesn't offer it.
	byChoices = slices.DeleteFunc(byChoices, func(word string) bool { return word == "all" })
	query.GroupBy, byErr = readChoice(s, "by", byChoices...)
	query.SplitBy, perErr = readChoice(s, "per", perChoices...)
	query.AllowedWait, withinErr = s.Duration("within", replay.DefaultAllowedWait, minFlagDuration, maxFlagDuration)
	query.IdleAfter, idleErr = s.Duration("idle", reports.DefaultIdle, minFlagDuration, maxFlagDuration)
	_, chartErr = readChartFormat(s) // so that a bad name fails before the report is computed
	userErr := applyReportUserFlag(s, &query)
	if err := cmp.Or(userErr, spanErr, byErr, perErr, withinErr, idleErr, chartErr); err != nil {
		return query, err
	}
	if kind == "usage" && s.AtTerminal() && !s.IsSet("by") && isBrief(query.Span) {
		query.GroupBy = "hour"
	}
	if query.Kind == "what-if" {
		err = applyWhatIfFlags(s, &query)
	} else if s.IsSet("month") {
		err = applyMonthFlag(s, &query)
	}
	return query, err
}

// isBrief reports whether a period has too few days for a sparkline.
func isBrief(span core.Span) bool {
	const fewDays = 4 * 24 * time.Hour
	return !span.From.IsZero() && cmp.Or(span.To, time.Now()).Sub(span.From) < fewDays
}

// applyReportUserFlag checks --user, which implies --by user and --names.
func applyReportUserFlag(s *command.Session, query *reports.Question) error {
	if !s.IsSet("user") {
		return nil
	}
	if s.String("user") == "" || s.IsSet("by") && query.GroupBy != "user" {
		return s.Usagef("--user needs a name, and can only be combined with --by user")
	}
	query.User = names.Key(s.String("user"))
	query.GroupBy = "user"
	query.ShowRealNames = true
	return nil
}

func applyWhatIfFlags(s *command.Session, query *reports.Question) (err error) {
	if query.Pool == "" {
		return s.Usagef("--pool is missing")
	}
	text := defaultExtraSeats
	if s.IsSet("seats") {
		text = s.String("seats")
	}
	if query.SeatChanges, err = reports.ParseChanges(text); err != nil {
		return s.Usagef("--seats: %v", err)
	}
	return nil
}

// readSpan reads the period, the pool and the product that a report covers. It also checks the names in --vendor and
// --server.
func readSpan(s *command.Session) (span core.Span, err error) {
	span = core.Span{Pool: s.String("pool"), Product: s.String("product")}
	for _, flag := range []string{"pool", "product", "vendor", "server"} {
		if err := s.CheckFlag(flag, signed.CheckName); err != nil {
			return span, err
		}
	}
	span.From, span.To, err = s.Period()
	return span, err
}

// reportFaults has the exit status and the next step for each reason why a report can fail.
var reportFaults = map[string]struct {
	exit int
	next string
}{
	core.NoEntries:  {command.ExitNotFound, "Choose a later period, another node, or other files."},
	core.NoPool:     {command.ExitNotFound, "`licet pool list` shows the pools."},
	core.TooLong:    {exit: command.ExitUsage}, // see adviseSmallerReport,
	core.NoReplay:   {command.ExitRefused, "Choose a different number of seats, pool or period."},
	core.Unreadable: {command.ExitInternal, "`licet audit verify` shows whether the audit trail is intact."},
}

// reportAction returns the action of a report command, which reads the query, runs it and passes the result to
// show. kind is the report's name in the API.
func reportAction(
	kind string, show func(*command.Session, reports.Question, *reports.Answer) error,
) func(*command.Session) error {
	return func(s *command.Session) error {
		query, err := readQuery(s, kind)
		if err != nil {
			return err
		}
		answer, err := runInCalendar(s, &query)
		if err == nil && isEmpty(answer) {
			err = checkSelection(s, query)
		}
		if s.Ctx().Err() != nil {
			return command.Failf(command.ExitInternal, adviseSmallerReport(query), "the report was interrupted")
		}
		if err != nil {
			return adviseOnReportError(err, query)
		}
		return show(s, query, answer)
	}
}

// runInCalendar runs a query, and puts the times from which days are shown into the query's zone.
func runInCalendar(s *command.Session, query *reports.Question) (*reports.Answer, error) {
	answer, err := runQuery(s, *query)
	// A node may not know the user's zone, and the default output must still work.
	if client.CodeOf(err) == apiv1.CodeBadRequest && query.Calendar() != time.UTC && !s.IsSet("zone") {
		query.Zone = time.UTC
		answer, err = runQuery(s, *query)
		if err == nil {
			s.Note("the node doesn't accept your time zone, so it counts days in UTC")
		}
	}
	if err != nil {
		return nil, err
	}
	for i, point := range answer.Points {
		answer.Points[i].From = point.From.In(query.Zone)
	}
	if s.AtTerminal() {
		answer.From, answer.Until = answer.From.In(query.Zone), answer.Until.In(query.Zone)
	}
	return answer, nil
}

func isEmpty(a *reports.Answer) bool {
	return len(a.Points)+len(a.Denials)+len(a.Holders)+len(a.Recommendations)+len(a.Charges)+len(a.Costs) == 0 &&
		len(a.Selections)+len(a.Sessions) == 0 &&
		!slices.ContainsFunc(a.Week, func(x stats.WeekHour) bool { return x.Hours > 0 }) &&
		!slices.ContainsFunc(a.Scenarios, func(x replay.Scenario) bool { return x.RequestCount > 0 })
}

// checkSelection rejects a --pool or --product that didn't exist in the report's period, because an empty report would
// suggest that nobody used it. It asks the history rather than the cluster's state, which lacks deleted pools.
func checkSelection(s *command.Session, query reports.Question) error {
	span := core.Span{From: query.From, To: query.To}
	for _, filter := range []struct{ flag, name string }{{"pool", query.Pool}, {"product", query.Product}} {
		if filter.name == "" {
			continue
		}
		usage, err := runQuery(s, reports.Question{
			Kind: "usage", GroupBy: "all", SplitBy: filter.flag, Span: span, Vendor: query.Vendor, Server: query.Server,
		})
		if err != nil {
			return nil //nolint:nilerr // the report itself has succeeded
		}
		var known []string
		for _, point := range usage.Points {
			known = append(known, cmp.Or(point.Product, point.Pool))
		}
		if !slices.Contains(known, filter.name) {
			slices.Sort(known)
			next := "Choose another period. `licet pool list` shows today's pools and products."
			if len(known) > 0 {
				next = fmt.Sprintf("Choose another period, or one of these %ss: %s.",
					filter.flag, humanize.AbbreviateList(slices.Compact(known)))
			}
			name := humanize.JoinNonEmpty(" in pool ", filter.name, span.Pool)
			return command.Failf(command.ExitNotFound, next,
				"the report found no %s %s in this period", filter.flag, name)
		}
		span.Pool = query.Pool
	}
	return nil
}

// adviseSmallerReport says how to make a report smaller, with the flags that its command has.
func adviseSmallerReport(query reports.Question) string {
	const shorter = "Choose a shorter period with --from and --to, "
	switch {
	case query.Kind == "verdict", query.Pool != "" && query.GroupBy != "hour":
		return shorter + "or one product with --product."
	case query.GroupBy == "hour":
		return shorter + "or use --by day."
	}
	return shorter + "or one pool with --pool."
}

// adviseOnReportError adds an exit status and a next step to the errors that it knows.
func adviseOnReportError(err error, query reports.Question) error {
	if fault, ok := errors.AsType[*core.Fault](err); ok {
		advice := reportFaults[fault.Code]
		if fault.Code == core.TooLong {
			advice.next = adviseSmallerReport(query)
		}
		return command.Failf(cmp.Or(advice.exit, command.ExitInternal), advice.next, "%v", fault)
	}
	return err
}

// runQuery computes a report from the files of --dir or --file, or else requests it from the cluster.
func runQuery(s *command.Session, query reports.Question) (*reports.Answer, error) {
	dir, file := s.String("dir"), s.String("file")
	switch {
	case dir != "" && file != "":
		return nil, s.Usagef("use either --dir or --file")
	case file != "":
		if _, err := os.Stat(file); err != nil {
			return nil, s.Usagef("--file: %v", command.ShortenPathError(err))
		}
		return runQueryOnFiles(s, query, file)
	case dir != "":
		path, err := findAuditDirectory(dir)
		if err != nil {
			return nil, s.Usagef("--dir: %v", command.ShortenPathError(err))
		}
		return runQueryOnFiles(s, query, path)
	}
	return runQueryOnCluster(s, query)
}

func runQueryOnFiles(s *command.Session, query reports.Question, path string) (report *reports.Answer, err error) {
	// The check can't be cancelled, so it runs in a goroutine, and Ctrl-C still ends the command at once.
	verified := make(chan error, 1)
	go func() { verified <- checkTrailIntact(path) }()
	select {
	case err = <-verified:
	case <-s.Ctx().Done():
		err = s.Ctx().Err()
	}
	if err != nil {
		return nil, err
	}
	stopIfInterrupted := func(int) error { return s.Ctx().Err() }
	return reports.Source{Path: path, OnProgress: stopIfInterrupted}.Answer(query)
}

// runQueryOnCluster requests the report from a node, and shows a progress bar while the node computes it.
func runQueryOnCluster(s *command.Session, query reports.Question) (report *reports.Answer, err error) {
	progress := s.NewProgress("reading history", 0, func(n int64) string { return fmt.Sprint(n, " %") })
	percentShown := 0
	showProgress := func(percent int) {
		// A report that is ready at once needs no progress bar.
		readyAtOnce := percent >= 100 && percentShown == 0
		if percent > percentShown && !readyAtOnce {
			progress.Add(int64(percent - percentShown))
			percentShown = percent
		}
	}
	// A report is not a client.Answer, so the query stores it in report instead.
	ask := func(c *client.Client, o []client.ReadOption) (_ *client.Answer[struct{}], err error) {
		report, err = remote.Ask(s.Ctx(), c, query, showProgress, o...)
		return nil, err
	}
	_, err = s.QueryFunc(ask).Send()
	if percentShown > 0 {
		progress.Erase()
	}
	return report, err
}

// printReport prints a report that consists of one table. value is the JSON output.
func printReport[T any](
	s *command.Session, report *reports.Answer, value map[string]any, columns noun.Table[T], rows []T,
) error {
	return printPage(s, report, value, func(p *command.Page) { p.Table(columns.List(rows)) })
}

// printPage prints a report, followed by its notes about missing data. value is the JSON output, and fill writes
// all other formats.
func printPage(s *command.Session, report *reports.Answer, value map[string]any, fill func(*command.Page)) error {
	value["from"] = report.From
	if len(report.Notes) > 0 {
		value["notes"] = report.Notes
	}
	if report.Currency != "" {
		value["currency"] = report.Currency
	}
	return s.PrintValue(value, func(p *command.Page) {
		fill(p)
		by := value["by"]
		if len(report.Points)+len(report.Charges) > 0 && by != "hour" || len(report.Denials) > 0 && by == "day" {
			p.NameCalendar(report.Until)
		}
		s.PrintCaveats(p, report.Notes...)
	})
}

// checkTrailIntact rejects files that were altered or truncated, which would silently give wrong statistics.
func checkTrailIntact(path string) error {
	summary, err := verify.All([]string{path}, nil)
	switch {
	case err != nil:
		return command.Failf(command.ExitInternal, "", "the files could not be read: %v",
			command.ShortenPathError(err))
	case summary.Damaged():
		return command.Failf(command.ExitRefused,
			"`licet audit verify` lists all problems. Use another node's files, or run the report against the cluster.",
			"%s: the audit trail was altered or truncated: %s", path, summary.Reports[0].Faults[0])
	}
	return nil
}

// readChoice reads a flag that has a fixed set of values. The first choice is the default. There are no choices if this
// kind of report doesn't have the flag.
func readChoice(s *command.Session, flag string, choices ...string) (string, error) {
	if len(choices) == 0 {
		return "", nil
	}
	if !s.IsSet(flag) {
		return choices[0], nil
	}
	if value := s.String(flag); slices.Contains(choices, value) {
		return value, nil
	}
	return "", s.Usagef("--%s: %.40q is not one of %s", flag, s.String(flag), strings.Join(choices, ", "))
}
