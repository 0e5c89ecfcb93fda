package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	reports "github.com/licet/licet/report"
	"github.com/licet/licet/report/remote"
	"github.com/licet/licet/trail"
)

const (
	// usualWithin is how soon somebody must have got a seat for a denial not to be a true one, usualIdle after how long without a break a
	// seat is taken to lie idle.
	usualWithin, usualIdle = 10 * time.Minute, 12 * time.Hour
	// usualMore is with how many more seats demand is replayed.
	usualMore = "1,2,5,10"
	// mostScenarios bounds how often one command replays demand.
	mostScenarios = 10
)

func reportCommand(streams Streams) *cli.Command {
	return group("report", "reports on seats: use, denials, holders, and how many you need",
		verb{
			name: "usage", usage: "show how many seats were in use, and how many checkouts were denied", run: reportUsage,
			flags: reportFlags(true,
				&cli.StringFlag{Name: "by", Usage: "one row for each `UNIT`: hour or day, in UTC (default: day)"},
				&cli.StringFlag{Name: "per", Usage: "one row for each `UNIT`: pool, product or site (default: pool)"}),
			about: "PEAK is the highest number of seats in use at the same time, including offered and lingering seats. AVERAGE is the\n" +
				"average over the time.",
		}.command(streams),
		verb{
			name: "denials", usage: "show why checkouts were denied, and how many users never got a seat", run: reportDenials,
			flags: reportFlags(true,
				&cli.StringFlag{Name: "within", Usage: "a user who gets the seat within `TIME` was not really denied (default: 10m)"},
				&cli.StringFlag{Name: "by", Usage: "one row for each `UNIT`: reason, user, pool, product, site, hour or day (default: reason)"}),
			about: "If a user asks again in time, it counts as the same need. TRUE: the user got no seat in time. LATER: the user got a\n" +
				"seat in time. OPEN: it is too early to know. Requests that waited in the queue have the reason queued. SCARCE: more\n" +
				"seats would help.",
		}.command(streams),
		verb{
			name: "holders", usage: "show who has seats, and which seats seem idle", run: reportHolders,
			flags: reportFlags(false,
				&cli.StringFlag{Name: "idle", Usage: "a seat seems idle if somebody holds it for `TIME` without a break (default: 12h)"},
				&cli.BoolFlag{Name: "idle-only", Usage: "only seats that seem idle"}),
			about: "licet knows that a program renews its lease, but not whether somebody works with it. IDLE gives the signs that nobody\n" +
				"does: unbroken (held for a long time), elsewhere (the user took a seat on another client later), lingers (returned,\n" +
				"but kept for a while).",
		}.command(streams),
		verb{
			name: "forecast", usage: "predict when pools run out of seats", run: reportForecast,
			flags: reportFlags(true, &cli.StringFlag{Name: "per", Usage: "one row for each `UNIT`: pool or product (default: pool)"}),
			about: "The forecast compares the peaks of the same weekdays, and needs three weeks of data. EARLIEST and LATEST show how\n" +
				"uncertain it is.",
		}.command(streams),
		verb{
			name: "what-if", usage: "show how many denials more or fewer seats would have caused", run: reportWhatIf,
			flags: reportFlags(true,
				&cli.StringFlag{Name: "seats", Usage: "try `N` more seats, or fewer if N is negative; separate several with commas (default: " + usualMore + ")"},
				&cli.StringFlag{Name: "within", Usage: "a user who asks again within `TIME` has the same need (default: 10m)"}),
			about: "The command replays the recorded demand of --pool with other numbers of seats. With --product, it changes the cap of\n" +
				"that product. Caps, reservations and the queue count as in reality.\n" +
				"MORE 0 replays the real number of seats. The difference from `licet report denials` shows how exact the replay is.",
		}.command(streams),
	)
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

// reading is the way of the rows into a report.
type reading struct {
	reports.Span
	ledger *reports.Ledger
	// until is where the report ends: at --to, now, or with the last row of files.
	until time.Time
}

func (s *session) newReading() (*reading, error) {
	r := &reading{Span: reports.Span{Pool: s.String("pool"), Product: s.String("product")}}
	for flag, value := range map[string]string{"pool": r.Pool, "product": r.Product} {
		if s.IsSet(flag) {
			if err := signed.CheckName("--"+flag, value); err != nil {
				return nil, s.usagef("%v", err)
			}
		}
	}
	for flag, at := range map[string]*time.Time{"from": &r.From, "to": &r.To} {
		if s.IsSet(flag) {
			var err error
			if *at, err = s.timeOf(flag, flag == "to"); err != nil {
				return nil, err
			}
		}
	}
	if s.IsSet("from") && s.IsSet("to") && !r.From.Before(r.To) {
		return nil, s.usagef("--from must be before --to")
	}
	// It is read when there is something to draw; what is wrong with it is said before.
	_, err := s.drawer()
	return r, err
}

// run goes through the rows, up to some time after the report's end, and notes where it ends.
func (r *reading) run(s *session, after time.Duration, take func(*reports.Event)) error {
	r.ledger = reports.NewLedger(take)
	path, err := s.trailPath()
	if err != nil {
		return err
	}
	if path != "" {
		if err := mustBeWhole(path); err != nil {
			return err
		}
	}
	now, err := r.read(s, path, after)
	switch {
	case err != nil:
		return err
	case r.ledger.First == 0:
		return failf(exitNotFound, "Name an earlier time, or other files.", "the trail has no rows for this time")
	case path == "":
		now = maxTime(now, time.Now().UTC())
	}
	if r.until = now; !r.To.IsZero() {
		r.until = minTime(now, r.To)
	}
	r.notes(s)
	return nil
}

// read has the ledger take the rows of files, or of the cluster, and returns the time of the last one that it looked at.
func (r *reading) read(s *session, path string, after time.Duration) (now time.Time, err error) {
	var fault error
	visit := func(w *fsm.Write, _ *trail.Hash) bool {
		if now = time.UnixMilli(w.WallMs).UTC(); !r.To.IsZero() && !now.Before(r.To.Add(after)) {
			return false
		}
		if r.ledger.First == 0 && w.Seq > 1 && path == "" {
			if err = r.open(s, now); err != nil {
				return false
			}
		}
		fault = r.ledger.Take(w)
		return fault == nil
	}
	var unread error
	if path == "" {
		unread = s.clusterRows(0, visit)
	} else if unread = trail.Walk(path, 0, visit); unread != nil {
		unread = failf(exitInternal, "", "licet could not read the files: %v", pathError(unread))
	}
	if fault != nil {
		fault = failf(exitInternal, "`licet audit verify` shows whether the trail is whole.", "licet could not read the trail: %v", fault)
	}
	return now, cmp.Or(err, fault, unread)
}

// mustBeWhole refuses files that were altered or cut off: figures out of them would be wrong, and nobody would notice.
func mustBeWhole(path string) error {
	sum, err := trail.Verify([]string{path}, nil)
	switch {
	case err != nil:
		return failf(exitInternal, "", "licet could not read the files: %v", pathError(err))
	case sum.Damaged():
		return failf(exitRefused, "`licet audit verify` shows all that is wrong. Use another node's files, or ask the cluster.",
			"%s: the audit trail was altered or cut off: %s", path, sum.Reports[0].Damage[0])
	}
	return nil
}

func minTime(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// trailPath is where the files are that are to be read; empty if the cluster is to be asked.
func (s *session) trailPath() (string, error) {
	dir, file := s.String("dir"), s.String("file")
	switch {
	case dir != "" && file != "":
		return "", s.usagef("use either --dir or --file")
	case file != "":
		if _, err := os.Stat(file); err != nil {
			return "", s.usagef("--file: %v", pathError(err))
		}
		return file, nil
	case dir == "":
		return "", nil
	}
	path, err := trailIn(dir)
	if err != nil {
		return "", s.usagef("--dir: %v", pathError(err))
	}
	return path, nil
}

// open has the ledger begin with what the cluster knows of pools and leases from before the first row.
func (r *reading) open(s *session, at time.Time) error {
	c, err := s.client()
	if err != nil {
		return err
	}
	defer c.Close()
	options, err := s.readOptions()
	if err != nil {
		return err
	}
	return remote.Open(s.context(), c, r.ledger, r.Pool, at, options...)
}

// notes says what the numbers lack.
func (r *reading) notes(s *session) {
	if l := r.ledger; l.First > 1 {
		s.note("the trail begins with row %d, at %s; the report knows earlier checkouts only if they are still open, and none at all when it reads files", l.First, when(l.Begin))
	}
	if r.ledger.Missing > 0 {
		s.note("%d rows are missing; the report does not count the seats taken and returned in them", r.ledger.Missing)
	}
}

// oneOf reads a flag that is one of a few words, the first of which it is without.
func (s *session) oneOf(flag string, words ...string) (string, error) {
	if !s.IsSet(flag) {
		return words[0], nil
	}
	if word := s.String(flag); slices.Contains(words, word) {
		return word, nil
	}
	return "", s.usagef("--%s: %.40q is not one of %s", flag, s.String(flag), strings.Join(words, ", "))
}

// length reads a flag that is a time that passes.
func (s *session) length(flag string, usual time.Duration) (time.Duration, error) {
	if !s.IsSet(flag) {
		return usual, nil
	}
	d, err := time.ParseDuration(s.String(flag))
	if err != nil || d <= 0 || d > 366*24*time.Hour {
		return 0, s.usagef("--%s: %.40q is not a duration such as 30m or 12h", flag, s.String(flag))
	}
	return d, nil
}

func reportUsage(s *session) error {
	r, err := s.newReading()
	if err != nil {
		return err
	}
	by, err := s.oneOf("by", "day", "hour")
	if err != nil {
		return err
	}
	per, err := s.oneOf("per", string(reports.ByPool), string(reports.ByProduct), string(reports.BySite))
	if err != nil {
		return err
	}
	u := &reports.Usage{Span: r.Span, Step: steps[by], Split: reports.Split(per)}
	if err := r.run(s, 0, u.Take); err != nil {
		return err
	}
	points, err := u.Points(r.until)
	if err != nil {
		return failf(exitUsage, "Choose --by day, a pool, or a shorter time with --from and --to.", "the report is too long: %v", err)
	}
	if err := s.draw(usagePicture(points, u.Step, u.Split)); err != nil {
		return err
	}
	return s.printOwn(map[string]any{"by": by, "per": per, "until": r.until, "points": points}, func(p *page) {
		var rows [][]string
		for _, x := range points {
			rows = append(rows, append(named(u.Split, x), timeOf(by, x.From), number(x.Peak), oneDecimal(x.Average), sizeOf(x.Size), number(x.Denials)))
		}
		p.table(append(named(u.Split, reports.Point{Pool: "POOL", Product: "PRODUCT", Site: "SITE"}), strings.ToUpper(by), "PEAK", "AVERAGE", "SIZE", "DENIALS"), rows)
	})
}

// steps are how long what use is shown by lasts.
var steps = map[string]time.Duration{"hour": time.Hour, "day": 24 * time.Hour}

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

// groups are what denials can be grouped by.
var groups = map[string]func(*reports.Event) string{
	"reason": nil, "user": func(e *reports.Event) string { return e.User }, "pool": func(e *reports.Event) string { return e.Pool },
	"product": func(e *reports.Event) string { return e.Product }, "site": func(e *reports.Event) string { return e.Site },
	"hour": func(e *reports.Event) string { return when(e.At.Truncate(time.Hour)) },
	"day":  func(e *reports.Event) string { return e.At.Format(time.DateOnly) },
}

func reportDenials(s *session) error {
	r, err := s.newReading()
	if err != nil {
		return err
	}
	by, err := s.oneOf("by", "reason", "user", "pool", "product", "site", "hour", "day")
	if err != nil {
		return err
	}
	within, err := s.length("within", usualWithin)
	if err != nil {
		return err
	}
	d := &reports.Denials{Span: r.Span, Within: within, By: groups[by]}
	if err := r.run(s, within, d.Take); err != nil {
		return err
	}
	counts := d.Counts(r.until)
	if err := s.draw(denialPicture(counts, by)); err != nil {
		return err
	}
	return s.printOwn(map[string]any{"by": by, "within_seconds": within.Seconds(), "until": r.until, "denials": counts}, func(p *page) {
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

func reportHolders(s *session) error {
	r, err := s.newReading()
	if err != nil {
		return err
	}
	idle, err := s.length("idle", usualIdle)
	if err != nil {
		return err
	}
	h := &reports.Holders{Span: r.Span, Idle: idle}
	if err := r.run(s, 0, h.Take); err != nil {
		return err
	}
	list := h.List(r.ledger, r.until)
	if s.Bool("idle-only") {
		list = slices.DeleteFunc(list, func(x reports.Holder) bool { return x.Idle == "" })
	}
	return s.printOwn(map[string]any{"at": r.until, "holders": list}, func(p *page) {
		var rows [][]string
		for _, x := range list {
			idle := string(x.Idle)
			if x.Elsewhere != "" {
				idle += ": " + x.Elsewhere
			}
			rows = append(rows, []string{number(x.Lease), x.Pool, x.Product, x.User, x.Client, number(x.Seats), when(x.Since), lasted(r.until.Sub(x.Since)), when(x.Sign), idle})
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

func reportForecast(s *session) error {
	r, err := s.newReading()
	if err != nil {
		return err
	}
	per, err := s.oneOf("per", string(reports.ByPool), string(reports.ByProduct))
	if err != nil {
		return err
	}
	u := &reports.Usage{Span: r.Span, Step: 24 * time.Hour, Split: reports.Split(per)}
	if err := r.run(s, 0, u.Take); err != nil {
		return err
	}
	points, err := u.WholeDays(r.until)
	if err != nil {
		return failf(exitUsage, "Choose a pool, or a shorter time with --from.", "the report is too long: %v", err)
	}
	list := reports.Forecasts(points)
	if err := s.draw(forecastPicture(points, list, u.Split)); err != nil {
		return err
	}
	return s.printOwn(map[string]any{"until": r.until, "forecasts": list}, func(p *page) {
		var rows [][]string
		for _, f := range list {
			rows = append(rows, append(named(u.Split, reports.Point{Pool: f.Pool, Product: f.Product}), string(f.Outlook), sizeOf(f.Size), number(f.Peak), strconv.Itoa(f.FullDays), strconv.Itoa(f.Days),
				growth(f), dayOf(f.Exhausted), dayOf(f.Earliest), dayOf(f.Latest)))
		}
		p.table(append(named(u.Split, reports.Point{Pool: "POOL", Product: "PRODUCT"}), "OUTLOOK", "SIZE", "PEAK", "FULL DAYS", "DAYS", "A WEEK", "EXHAUSTED", "EARLIEST", "LATEST"), rows)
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

func reportWhatIf(s *session) error {
	r, err := s.newReading()
	if err != nil {
		return err
	}
	if r.Pool == "" {
		return s.usagef("--pool is missing")
	}
	within, err := s.length("within", usualWithin)
	if err != nil {
		return err
	}
	more, err := s.scenarios()
	if err != nil {
		return err
	}
	d := &reports.Demand{Span: r.Span, Within: within}
	if err := r.run(s, 0, d.Take); err != nil {
		return err
	}
	list := make([]reports.Scenario, len(more))
	for i, n := range more {
		list[i], err = d.WhatIf(n, r.until)
		switch {
		case errors.Is(err, reports.ErrNoPool):
			return failf(exitNotFound, "`licet pool list` shows the pools.", "the trail has no pool %s", r.Pool)
		case err != nil:
			return failf(exitRefused, "Choose another number of seats, pool or time.", "licet could not replay the demand: %v", err)
		}
	}
	as := list[slices.IndexFunc(list, func(x reports.Scenario) bool { return x.More == 0 })]
	for i := range list {
		list[i].Vanished = int64(as.Denials) - int64(list[i].Denials) //nolint:gosec // G115: a count or a length is not negative
	}
	if err := s.draw(whatIfPicture(r.Pool, list)); err != nil {
		return err
	}
	return s.printOwn(map[string]any{"pool": r.Pool, "product": r.Product, "until": r.until, "scenarios": list}, func(p *page) {
		var rows [][]string
		for _, x := range list {
			wait := time.Duration(x.Wait * float64(time.Second)).Round(time.Second)
			rows = append(rows, []string{fmt.Sprintf("%+d", x.More), number(x.Size), number(x.Needs), number(x.Unmet), number(x.Denials), strconv.FormatInt(x.Vanished, 10), number(x.Waited), wait.String()})
		}
		p.table([]string{"MORE", "SIZE", "NEEDS", "UNMET", "DENIALS", "VANISHED", "WAITED", "AVERAGE WAIT"}, rows)
	})
}

// scenarios are with how many more seats demand is to be replayed: first with none, which shows how true the replay is.
func (s *session) scenarios() ([]int64, error) {
	text := usualMore
	if s.IsSet("seats") {
		text = s.String("seats")
	}
	more := []int64{0}
	for _, word := range strings.Split(text, ",") {
		n, err := strconv.ParseInt(strings.TrimSpace(word), 10, 32)
		if err != nil {
			return nil, s.usagef("--seats: %.40q is not a whole number", word)
		}
		more = append(more, n)
	}
	slices.Sort(more)
	if more = slices.Compact(more); len(more) > mostScenarios {
		return nil, s.usagef("--seats: you gave %d numbers; %d is the limit", len(more)-1, mostScenarios-1)
	}
	return more, nil
}
