package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	reports "github.com/licet/licet/report"
)

// usualMore is with how many more seats demand is replayed.
const usualMore = "1,2,5,10"

func reportCommand(streams Streams) *cli.Command {
	return group("report", "reports on seats: use, denials, holders, and how many you need",
		verb{
			name: "usage", usage: "show how many seats were in use, and how many checkouts were denied", run: reporting(reportUsage),
			flags: reportFlags(true,
				&cli.StringFlag{Name: "by", Usage: "one row for each `UNIT`: hour or day, in UTC (default: day)"},
				&cli.StringFlag{Name: "per", Usage: "one row for each `UNIT`: pool, product or site (default: pool)"}),
			about: "PEAK is the highest number of seats in use at the same time, including offered and lingering seats. AVERAGE is the\n" +
				"average over the time.",
		}.command(streams),
		verb{
			name: "denials", usage: "show why checkouts were denied, and how many users never got a seat", run: reporting(reportDenials),
			flags: reportFlags(true,
				&cli.StringFlag{Name: "within", Usage: "a user who gets the seat within `TIME` was not really denied (default: 10m)"},
				&cli.StringFlag{Name: "by", Usage: "one row for each `UNIT`: reason, user, pool, product, site, hour or day (default: reason)"}, namesFlag()),
			about: "If a user asks again in time, it counts as the same need. TRUE: the user got no seat in time. LATER: the user got a\n" +
				"seat in time. OPEN: it is too early to know. Requests that waited in the queue have the reason queued. SCARCE: more\n" +
				"seats would help.",
		}.command(streams),
		verb{
			name: "holders", usage: "show who has seats, and which seats seem idle", run: reporting(reportHolders),
			flags: reportFlags(false,
				&cli.StringFlag{Name: "idle", Usage: "a seat seems idle if somebody holds it for `TIME` without a break (default: 12h)"},
				&cli.BoolFlag{Name: "idle-only", Usage: "only seats that seem idle"}, namesFlag()),
			about: "licet knows that a program renews its lease, but not whether somebody works with it. IDLE gives the signs that nobody\n" +
				"does: unbroken (held for a long time), elsewhere (the user took a seat on another client later), lingers (returned,\n" +
				"but kept for a while).",
		}.command(streams),
		verb{
			name: "forecast", usage: "predict when pools run out of seats", run: reporting(reportForecast),
			flags: reportFlags(true, &cli.StringFlag{Name: "per", Usage: "one row for each `UNIT`: pool or product (default: pool)"}),
			about: "The forecast compares the peaks of the same weekdays, and needs three weeks of data. EARLIEST and LATEST show how\n" +
				"uncertain it is.",
		}.command(streams),
		verb{
			name: "what-if", usage: "show how many denials more or fewer seats would have caused", run: reporting(reportWhatIf),
			flags: reportFlags(true,
				&cli.StringFlag{Name: "seats", Usage: "try `N` more seats, or fewer if N is negative; separate several with commas (default: " + usualMore + ")"},
				&cli.StringFlag{Name: "within", Usage: "a user who asks again within `TIME` has the same need (default: 10m)"}),
			about: "The command replays the recorded demand of --pool with other numbers of seats. With --product, it changes the cap of\n" +
				"that product. Caps, reservations and the queue count as in reality.\n" +
				"MORE 0 replays the real number of seats. The difference from `licet report denials` shows how exact the replay is.",
		}.command(streams),
	)
}

func namesFlag() cli.Flag {
	return &cli.BoolFlag{Name: "names", Usage: "show names in place of pseudonyms; this needs the right, and leaves a row in the audit trail"}
}

// reportFlags are those that the reports have in common.
func reportFlags(pictured bool, more ...cli.Flag) []cli.Flag {
	flags := append([]cli.Flag{
		&cli.StringFlag{Name: "pool", Usage: "only `POOL`"},
		&cli.StringFlag{Name: "product", Usage: "only `PRODUCT`"},
		&cli.StringFlag{Name: "from", Usage: "begin at `TIME`: 2026-12-31T18:00:00Z, or 2026-12-31 (default: the oldest data)"},
		&cli.StringFlag{Name: "to", Usage: "end at `TIME`, or at the end of a date (default: the newest data)"},
		&cli.StringFlag{Name: "dir", Usage: "read a node's data `DIRECTORY`, or a copy of its directory audit, instead of the cluster"},
		&cli.StringFlag{Name: "file", Usage: "read `FILE` from `licet audit export`, instead of the cluster"},
	}, more...)
	if pictured {
		flags = append(flags, &cli.StringFlag{Name: "picture", Usage: "also draw a chart into `FILE`, .svg or .png"})
	}
	return readFlags(flags...)
}

func reportUsage(s *session, q reports.Question, a *reports.Answer) error {
	by, per, points, split := q.By, q.Per, a.Points, reports.Split(q.Per)
	if err := s.draw(usagePicture(points, q.Step(), split), a.Notes...); err != nil {
		return err
	}
	return s.printReport(a, map[string]any{"by": by, "per": per, "until": a.Until, "points": points}, func(p *page) {
		var rows [][]string
		for _, x := range points {
			rows = append(rows, append(named(split, x), timeOf(by, x.From), number(x.Peak), oneDecimal(x.Average), sizeOf(x.Size), number(x.Denials)))
		}
		p.table(append(named(split, reports.Point{Pool: "POOL", Product: "PRODUCT", Site: "SITE"}), strings.ToUpper(by), "PEAK", "AVERAGE", "SIZE", "DENIALS"), rows)
	})
}

// named are the columns that say whose use it is.
func named(split reports.Split, x reports.Point) []string {
	switch split {
	case reports.BySite:
		return []string{x.Site}
	case reports.ByProduct:
		return []string{x.Pool, x.Product}
	}
	return []string{x.Pool}
}

func timeOf(by string, at time.Time) string {
	if by == "day" {
		return at.Format(time.DateOnly)
	}
	return when(at)
}

func oneDecimal(x float64) string { return strconv.FormatFloat(x, 'f', 1, 64) }

func sizeOf(n uint64) string {
	if n == 0 {
		return ""
	}
	return number(n)
}

func reportDenials(s *session, q reports.Question, a *reports.Answer) error {
	by, counts := q.By, a.Denials
	if err := s.draw(denialPicture(counts, by), a.Notes...); err != nil {
		return err
	}
	return s.printReport(a, map[string]any{"by": by, "within_seconds": q.Within.Seconds(), "until": a.Until, "denials": counts}, func(p *page) {
		header := []string{"REASON", "REQUESTS", "TRUE", "LATER", "OPEN", "USERS", "SCARCE"}
		if by != "reason" {
			header = append([]string{strings.ToUpper(by)}, header...)
		}
		var rows [][]string
		for _, c := range counts {
			scarce := "no"
			if c.Scarce {
				scarce = "yes"
			}
			row := []string{string(c.Reason), number(c.Requests), number(c.True), number(c.Later), number(c.Open), strconv.Itoa(c.Users), scarce}
			if by != "reason" {
				row = append([]string{c.Of}, row...)
			}
			rows = append(rows, row)
		}
		p.table(header, rows)
	})
}

func reportHolders(s *session, _ reports.Question, a *reports.Answer) error {
	list := a.Holders
	if s.Bool("idle-only") {
		list = slices.DeleteFunc(list, func(x reports.Holder) bool { return x.Idle == "" })
	}
	return s.printReport(a, map[string]any{"at": a.Until, "holders": list}, func(p *page) {
		var rows [][]string
		for _, x := range list {
			idle := string(x.Idle)
			if x.Elsewhere != "" {
				idle += ": " + x.Elsewhere
			}
			rows = append(rows, []string{number(x.Lease), x.Pool, x.Product, x.User, x.Client, number(x.Seats), when(x.Since), lasted(a.Until.Sub(x.Since)), when(x.Sign), idle})
		}
		p.table([]string{"LEASE", "POOL", "PRODUCT", "USER", "CLIENT", "SEATS", "SINCE", "HELD", "LAST SIGN", "IDLE"}, rows)
	})
}

// lasted is a time that passed, as somebody would say it.
func lasted(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%dd %dh", d/(24*time.Hour), d%(24*time.Hour)/time.Hour)
	case d >= time.Hour:
		return fmt.Sprintf("%dh %dm", d/time.Hour, d%time.Hour/time.Minute)
	}
	return fmt.Sprintf("%dm", d/time.Minute)
}

func reportForecast(s *session, q reports.Question, a *reports.Answer) error {
	points, list, split := a.Points, a.Forecasts, reports.Split(q.Per)
	if err := s.draw(forecastPicture(points, list, split), a.Notes...); err != nil {
		return err
	}
	return s.printReport(a, map[string]any{"until": a.Until, "forecasts": list}, func(p *page) {
		var rows [][]string
		for _, f := range list {
			rows = append(rows, append(named(split, reports.Point{Pool: f.Pool, Product: f.Product}), string(f.Outlook), sizeOf(f.Size), number(f.Peak), strconv.Itoa(f.FullDays), strconv.Itoa(f.Days),
				growth(f), dayOf(f.Exhausted), dayOf(f.Earliest), dayOf(f.Latest)))
		}
		p.table(append(named(split, reports.Point{Pool: "POOL", Product: "PRODUCT"}), "OUTLOOK", "SIZE", "PEAK", "FULL DAYS", "DAYS", "A WEEK", "EXHAUSTED", "EARLIEST", "LATEST"), rows)
	})
}

// growth is by how much use grows in a week; empty if that can't be told.
func growth(f reports.Forecast) string {
	if f.Outlook == reports.Unknown || f.Outlook == reports.Full {
		return ""
	}
	return oneDecimal(f.PerWeek)
}

func dayOf(at *time.Time) string {
	if at == nil {
		return ""
	}
	return at.Format(time.DateOnly)
}

func reportWhatIf(s *session, q reports.Question, a *reports.Answer) error {
	list := a.Scenarios
	if err := s.draw(whatIfPicture(q.Pool, list), a.Notes...); err != nil {
		return err
	}
	return s.printReport(a, map[string]any{"pool": q.Pool, "product": q.Product, "until": a.Until, "scenarios": list}, func(p *page) {
		var rows [][]string
		for _, x := range list {
			wait := time.Duration(x.Wait * float64(time.Second)).Round(time.Second)
			rows = append(rows, []string{fmt.Sprintf("%+d", x.More), number(x.Size), number(x.Needs), number(x.Unmet), number(x.Denials), strconv.FormatInt(x.Vanished, 10), number(x.Waited), wait.String()})
		}
		p.table([]string{"MORE", "SIZE", "NEEDS", "UNMET", "DENIALS", "VANISHED", "WAITED", "AVERAGE WAIT"}, rows)
	})
}
