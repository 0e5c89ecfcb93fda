package history

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/reportnoun"
	reports "github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// defaultExtraSeats is the default of `licet report what-if --seats`.
const defaultExtraSeats = "1,2,5,10"

// The values for the parameter hasChart of reportFlags.
const (
	withChart    = true
	withoutChart = false
)

// Report is `licet report`.
func Report() *cli.Command {
	return command.Group("report", "report on usage and denials, and recommend how many seats to buy",
		command.Verb{
			Name:  "usage",
			Usage: "show how many seats were in use, and how many checkouts were denied",
			Run:   reportAction(reportUsage),
			Flags: reportFlags(withChart,
				&cli.StringFlag{Name: "by", Usage: "one row for each `UNIT`: hour or day, in UTC (default: day)"},
				&cli.StringFlag{
					Name:  "per",
					Usage: "one row for each `UNIT`: pool, product or site; total adds up all pools (default: pool)",
				}),
			About: "PEAK is the highest number of seats in use at the same time, including offered and lingering seats. AVERAGE is the\n" +
				"average over the whole day or hour.",
		}.Command(),
		command.Verb{
			Name: "denials", Usage: "show why checkouts were denied, and how many requests went unserved",
			Run: reportAction(reportDenials),
			Flags: reportFlags(
				withChart,
				&cli.StringFlag{Name: "user", Usage: "only the denials of `USER`; this implies --names"},
				&cli.StringFlag{
					Name:  "within",
					Usage: "not a true denial if the user gets a seat within `DURATION` (default: 10m)",
				},
				&cli.StringFlag{
					Name:  "by",
					Usage: "one row for each `UNIT`: reason, user, pool, product, site, hour or day (default: reason)",
				},
				namesFlag(),
			),
			About: "A user's retries count as one request if they follow each other within the time of --within.\n" +
				"Checkouts that waited in the queue are listed with the reason queued. The columns, with their CSV names:\n" +
				"  DENIALS (REQUESTS)      every checkout that got no seat at once, including retries\n" +
				"  TRUE DENIALS (TRUE)     requests that got no seat in time\n" +
				"  SERVED LATER (LATER)    requests that got a seat in time\n" +
				"  UNDECIDED (OPEN)        requests that are too recent to tell\n" +
				"  SEAT SHORTAGE (SCARCE)  whether the cause was a lack of seats\n" +
				"  JOBS                    requests of batch jobs, which are expected to wait\n" +
				"  SETTING                 the pool's setting that caused the denials, if any",
		}.Command(),
		command.Verb{
			Name: "holders", Usage: "show who has seats, and which seats seem idle", Run: reportAction(reportHolders),
			Flags: reportFlags(withoutChart,
				&cli.StringFlag{
					Name:  "idle",
					Usage: "a seat seems idle if somebody holds it for `DURATION` without a break (default: 12h)",
				},
				&cli.BoolFlag{Name: "idle-only", Usage: "only seats that seem idle"}, namesFlag()),
			About: "WHY IDLE (IDLE in CSV) shows why a seat seems idle:\n" +
				"  unused     its program has reported being idle for longer than the pool's idle_after\n" +
				"  unbroken   it has been held without a break for longer than --idle\n" +
				"  elsewhere  the user has since checked out a seat on another host\n" +
				"  lingers    it was checked in, but is still kept for the user",
		}.Command(),
		command.Verb{
			Name:  "forecast",
			Usage: "predict when pools run out of seats",
			Run:   reportAction(reportForecast),
			Flags: reportFlags(
				withChart,
				&cli.StringFlag{Name: "per", Usage: "one row for each `UNIT`: pool or product (default: pool)"},
			),
			About: "The forecast follows the trend of daily peaks, and needs three weeks of data. RECENT PEAK and\n" +
				"DAYS AT CAPACITY cover the last 28 days. EARLIEST and LATEST show how uncertain the date is.",
		}.Command(),
		whatIfCommand(), recommendCommand(), renewalCommand(), weekCommand(), seatHoursCommand(),
	)
}

func whatIfCommand() *cli.Command {
	return command.Verb{
		Name:  "what-if",
		Usage: "show how many denials more or fewer seats would have caused",
		Run:   reportAction(reportWhatIf),
		Flags: reportFlags(withChart,
			&cli.StringFlag{
				Name: "seats",
				Usage: "try `N` more seats, or fewer if N is negative; " +
					"separate several with commas (default: " + defaultExtraSeats + ")",
			},
			&cli.StringFlag{Name: "within", Usage: "requests may wait for up to `DURATION` (default: 10m)"}),
		About: "The command simulates the recorded demand of --pool under the pool's current rules, " +
			"with different numbers\n" +
			"of seats. With --product, it changes the seats of that product, " +
			"and counts only requests for that product.\n" +
			"UNSERVED (UNMET in CSV) counts the requests that got no seat in time because of a lack of seats.\n" +
			"The row +0 uses today's seats for the whole period. If the pool has not changed, it agrees with\n" +
			"`licet report denials`.",
	}.Command()
}

func namesFlag() cli.Flag {
	return &cli.BoolFlag{
		Name:  "names",
		Usage: "show names instead of pseudonyms; this needs permission, and is recorded in the audit trail",
	}
}

// reportFlags returns the flags that all reports share, followed by extra. hasChart adds --picture.
func reportFlags(hasChart bool, extra ...cli.Flag) []cli.Flag {
	flags := append([]cli.Flag{
		&cli.StringFlag{Name: "pool", Usage: "only `POOL`"},
		&cli.StringFlag{Name: "product", Usage: "only `PRODUCT`"},
		&cli.StringFlag{Name: "vendor", Usage: "only the pools of `VENDOR`"},
		&cli.StringFlag{Name: "server", Usage: "only the pools of the monitored server `NAME`"},
		&cli.StringFlag{
			Name: "from",
			Usage: "begin at `TIME`: 2026-12-31T18:00:00Z, or 2026-12-31 " +
				"(default: the oldest data; for recommend, what-if and forecast, a year before the end)",
		},
		&cli.StringFlag{Name: "to", Usage: "end at `TIME`, or at the end of a date (default: the newest data)"},
		&cli.StringFlag{
			Name: "dir", Category: "report-flags",
			Usage: "read a node's data `DIRECTORY`, or a copy of its audit directory, instead of the cluster",
		},
		&cli.StringFlag{
			Name:     "file",
			Category: "report-flags",
			Usage:    "read `FILE` from `licet audit export`, instead of the cluster",
		},
	}, extra...)
	if hasChart {
		flags = append(flags, &cli.StringFlag{Name: "picture", Usage: "also draw a chart into `FILE`, .svg or .png"})
	}
	return command.ReadFlags(flags...)
}

// reportUsage prints the result of `licet report usage`. Like the functions below, it is called by reportAction, which
// has already run the query. printReport takes the value for JSON and YAML output, and then the columns and the rows
// for a table.
func reportUsage(s *command.Session, query reports.Question, report *reports.Answer) error {
	split := stats.Split(query.SplitBy)
	if err := saveChart(s, chart.Usage(report.Points, query.Step(), split), report.Notes); err != nil {
		return err
	}
	return printReport(s, report, map[string]any{
		"by":     query.GroupBy,
		"per":    query.SplitBy,
		"until":  report.Until,
		"points": report.Points,
	}, reportnoun.Usage(split, query.GroupBy), report.Points)
}

func reportDenials(s *command.Session, query reports.Question, report *reports.Answer) error {
	if user := strings.ToLower(s.String("user")); user != "" {
		// --user implies --by user, so the denials are grouped by user, and Group is a user's name. The login "ann"
		// also matches "ann@example.com".
		isOtherUser := func(count *replay.DenialCount) bool {
			return count.Group != user && !strings.HasPrefix(count.Group, user+"@")
		}
		report.Denials = slices.DeleteFunc(report.Denials, isOtherUser)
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

func reportHolders(s *command.Session, _ reports.Question, report *reports.Answer) error {
	list := report.Holders
	if s.Bool("idle-only") {
		list = slices.DeleteFunc(list, func(x reports.Holder) bool { return x.Idle == "" })
	}
	value := map[string]any{"at": report.Until, "holders": list}
	return printReport(s, report, value, reportnoun.Holders(report.Until), list)
}

func reportForecast(s *command.Session, query reports.Question, report *reports.Answer) error {
	split := stats.Split(query.SplitBy)
	if err := saveChart(s, chart.Forecast(report.Points, report.Forecasts, split), report.Notes); err != nil {
		return err
	}
	value := map[string]any{"until": report.Until, "forecasts": report.Forecasts}
	return printReport(s, report, value, reportnoun.Forecasts(split), report.Forecasts)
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
			"licet could not write the chart: %v", command.ShortenPathError(err))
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
