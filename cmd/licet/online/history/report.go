package history

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/chart"
	"github.com/licet/licet/internal/noun/reportnoun"
	reports "github.com/licet/licet/internal/report"
)

// usualMore is with how many more seats demand is replayed.
const usualMore = "1,2,5,10"

// Report is `licet report`.
func Report() *cli.Command {
	return command.Group("report", "report on usage and denials, and recommend how many seats to buy",
		command.Verb{
			Name: "usage", Usage: "show how many seats were in use, and how many checkouts were denied", Run: reporting(reportUsage),
			Flags: ReportFlags(true,
				&cli.StringFlag{Name: "by", Usage: "one row for each `UNIT`: hour or day, in UTC (default: day)"},
				&cli.StringFlag{Name: "per", Usage: "one row for each `UNIT`: pool, product or site; total adds up all pools (default: pool)"}),
			About: "PEAK is the highest number of seats in use at the same time, including offered and lingering seats. AVERAGE is the\n" +
				"average over the time.",
		}.Command(),
		command.Verb{
			Name: "denials", Usage: "show why checkouts were denied, and how many users never got a seat", Run: reporting(reportDenials),
			Flags: ReportFlags(true,
				&cli.StringFlag{Name: "user", Usage: "only the denials of `USER`; this implies --names"},
				&cli.StringFlag{Name: "within", Usage: "a user who gets the seat within `DURATION` was not really denied (default: 10m)"},
				&cli.StringFlag{Name: "by", Usage: "one row for each `UNIT`: reason, user, pool, product, site, hour or day (default: reason)"}, namesFlag()),
			About: "If a user asks again in time, it counts as the same need. TRUE: the need was missed, because it got no seat in time.\n" +
				"LATER: it got one in time. OPEN: it is too early to know. JOBS wait by design. Requests that waited in the queue have\n" +
				"the reason queued. SCARCE: seats were lacking. Otherwise SETTING names the pool's rule that was the cause, if one was.",
		}.Command(),
		command.Verb{
			Name: "holders", Usage: "show who has seats, and which seats seem idle", Run: reporting(reportHolders),
			Flags: ReportFlags(false,
				&cli.StringFlag{Name: "idle", Usage: "a seat seems idle if somebody holds it for `DURATION` without a break (default: 12h)"},
				&cli.BoolFlag{Name: "idle-only", Usage: "only seats that seem idle"}, namesFlag()),
			About: "IDLE gives the signs that nobody works with a seat: unused (its program says so, for longer than the pool's idle_after),\n" +
				"unbroken (held for a long time), elsewhere (the user took a seat on another client later), lingers (returned, but kept\n" +
				"for a while).",
		}.Command(),
		command.Verb{
			Name: "forecast", Usage: "predict when pools run out of seats", Run: reporting(reportForecast),
			Flags: ReportFlags(true, &cli.StringFlag{Name: "per", Usage: "one row for each `UNIT`: pool or product (default: pool)"}),
			About: "The forecast compares the peaks of the same weekdays, and needs three weeks of data. EARLIEST and LATEST show how\n" +
				"uncertain it is.",
		}.Command(),
		command.Verb{
			Name: "what-if", Usage: "show how many denials more or fewer seats would have caused", Run: reporting(reportWhatIf),
			Flags: ReportFlags(true,
				&cli.StringFlag{Name: "seats", Usage: "try `N` more seats, or fewer if N is negative; separate several with commas (default: " + usualMore + ")"},
				&cli.StringFlag{Name: "within", Usage: "a user who asks again within `DURATION` has the same need (default: 10m)"}),
			About: "The command replays the recorded demand of --pool under its present rules, with other numbers of seats. With\n" +
				"--product, it changes the seats of that product, and counts only its needs. UNMET needs are missed for want of seats.\n" +
				"MORE 0 has today's seats all the time. If the pool has not changed, that agrees with `licet report denials`.",
		}.Command(),
		verdictCommand(), renewalCommand(), weekCommand(), seatHoursCommand(),
	)
}

func namesFlag() cli.Flag {
	return &cli.BoolFlag{Name: "names", Usage: "show names in place of pseudonyms; this needs the right, and leaves a row in the audit trail"}
}

// ReportFlags are those that the reports have in common.
func ReportFlags(pictured bool, more ...cli.Flag) []cli.Flag {
	flags := append([]cli.Flag{
		&cli.StringFlag{Name: "pool", Usage: "only `POOL`"},
		&cli.StringFlag{Name: "product", Usage: "only `PRODUCT`"},
		&cli.StringFlag{Name: "vendor", Usage: "only the pools of `VENDOR`"},
		&cli.StringFlag{Name: "from", Usage: "begin at `TIME`: 2026-12-31T18:00:00Z, or 2026-12-31 (default: the oldest data; for recommend, what-if and forecast, a year before the end)"},
		&cli.StringFlag{Name: "to", Usage: "end at `TIME`, or at the end of a date (default: the newest data)"},
		&cli.StringFlag{Name: "dir", Category: "report-flags", Usage: "read a node's data `DIRECTORY`, or a copy of its directory audit, instead of the cluster"},
		&cli.StringFlag{Name: "file", Category: "report-flags", Usage: "read `FILE` from `licet audit export`, instead of the cluster"},
	}, more...)
	if pictured {
		flags = append(flags, &cli.StringFlag{Name: "picture", Usage: "also draw a chart into `FILE`, .svg or .png"})
	}
	return command.ReadFlags(flags...)
}

func reportUsage(s *command.Session, q reports.Question, a *reports.Answer) error {
	split := reports.Split(q.Per)
	if err := draw(s, chart.Usage(a.Points, q.Step(), split), a.Notes); err != nil {
		return err
	}
	return printReport(s, a, map[string]any{"by": q.By, "per": q.Per, "until": a.Until, "points": a.Points}, reportnoun.Usage(split, q.By), a.Points)
}

func reportDenials(s *command.Session, q reports.Question, a *reports.Answer) error {
	if user := strings.ToLower(s.String("user")); user != "" {
		a.Denials = slices.DeleteFunc(a.Denials, func(x *reports.DenialCount) bool {
			return x.Of != user && !strings.HasPrefix(x.Of, user+"@")
		})
	}
	if err := draw(s, chart.Denials(a.Denials, q.By).Picture(), a.Notes); err != nil {
		return err
	}
	return printReport(s, a, map[string]any{"by": q.By, "within_seconds": q.Within.Seconds(), "until": a.Until, "denials": a.Denials}, reportnoun.Denials(q.By), a.Denials)
}

func reportHolders(s *command.Session, _ reports.Question, a *reports.Answer) error {
	list := a.Holders
	if s.Bool("idle-only") {
		list = slices.DeleteFunc(list, func(x reports.Holder) bool { return x.Idle == "" })
	}
	return printReport(s, a, map[string]any{"at": a.Until, "holders": list}, reportnoun.Holders(a.Until), list)
}

func reportForecast(s *command.Session, q reports.Question, a *reports.Answer) error {
	split := reports.Split(q.Per)
	if err := draw(s, chart.Forecast(a.Points, a.Forecasts, split), a.Notes); err != nil {
		return err
	}
	return printReport(s, a, map[string]any{"until": a.Until, "forecasts": a.Forecasts}, reportnoun.Forecasts(split), a.Forecasts)
}

func reportWhatIf(s *command.Session, q reports.Question, a *reports.Answer) error {
	if err := draw(s, chart.Denied(q.Pool, a.Scenarios).Picture(), a.Notes); err != nil {
		return err
	}
	return printReport(s, a, map[string]any{"pool": q.Pool, "product": q.Product, "until": a.Until, "scenarios": a.Scenarios}, reportnoun.Scenarios, a.Scenarios)
}

// pictureFormat says how a picture is drawn, by the name of its file; it is empty if none is wanted.
func pictureFormat(s *command.Session) (chart.Format, error) {
	name := s.String("picture")
	format := chart.Format(strings.ToLower(filepath.Ext(name)))
	if s.IsSet("picture") && format != chart.SVG && format != chart.PNG {
		return "", s.Usagef("--picture: %.60q must end in .svg or .png", name)
	}
	return format, nil
}

// draw writes a picture, whole or not at all, if one is wanted.
func draw(s *command.Session, picture chart.Picture, notes []string) error {
	format, err := pictureFormat(s)
	if err != nil || format == "" {
		return err
	}
	if picture.Empty() {
		s.Note("the report has nothing to draw")
		return nil
	}
	file, err := command.SaveTo(s.Ctx(), s.String("picture"), command.PublicMode)
	if err == nil {
		defer file.Discard()
		if err = picture.Draw(file, format, notes); err == nil {
			err = file.Commit()
		}
	}
	if err != nil {
		return command.Failf(command.ExitInternal, "Check whether the disk is full, or choose another place.", "licet could not write the picture: %v", command.PathError(err))
	}
	return nil
}
