// Package logs is `licet report logs`, which reports on the debug logs of a FlexNet or RLM server without a cluster.
// Package serverlog parses the logs, and package logreport analyses them. It is not a stable API.
package logs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/monitor/serverstatus"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/logreport"
)

// Command is `licet report logs`.
func Command() *cli.Command {
	return command.Verb{
		Name: "logs", Usage: "show usage, denials and the seats to renew from a FlexNet or RLM log",
		Args: []string{"FILE..."}, Run: run,
		Flags: []cli.Flag{
			command.StringFlag("html", "also save the report with its charts as `PAGE`, one HTML file"),
			command.BoolFlag("details", "also show the checkouts, the denials and all reasons"),
			command.StringFlag("status",
				"take the numbers of seats from `FILE`, the output of lmstat -a or rlmstat -a"),
			command.RepeatedFlag("seats", "the seats that you have, as `FEATURE=N`; you can repeat the flag"),
			command.FeaturesFlag(),
			command.StringFlag("from", "begin on `DATE`, such as 2026-01-01 or last-year (default: the first line)"),
			command.StringFlag("to", "end with `DATE` (default: the last line)"),
			command.StringFlag("zone", "the server's time `ZONE`, such as Europe/Paris, to allow for summer time"),
		},
		About: "This command needs no cluster. Give it the vendor's license file and all of a server's debug logs\n" +
			"or RLM report logs, in any order. They can be rotated, overlapping or compressed with gzip, and\n" +
			"can have 20 million lines or 4 GiB together. Use - for standard input.\n\n" +
			"NEEDED is how many seats you needed in the last 12 months, if the logs cover at least three weeks.\n" +
			"Without the license file, add --status or --seats to see how many to buy or drop. TRUE DENIALS\n" +
			"(TRUE in CSV) counts the requests that got no seat within 10 minutes, however often they were\n" +
			"repeated. See docs/server-logs.md for details.",
	}.Command()
}

func run(s *command.Session) error {
	options, err := parseOptions(s)
	if err != nil {
		return err
	}
	log, err := readFiles(s, options.Zone)
	if err != nil {
		return err
	}
	result, err := analyseLog(s, log, options)
	if err != nil {
		return err
	}
	if len(result.Features) == 0 && s.IsSet("features") {
		return command.Failf(command.ExitNotFound, "Run the command without --features to see the features' names.",
			"no feature in the log matches --features")
	}
	noteUnusedPatterns(s, result)
	if s.IsSet("html") {
		page, err := reportview.LogReport(result)
		if err != nil {
			return err
		}
		if err := s.Save(s.String("html"), page, command.PublicMode); err != nil {
			return err
		}
	}
	// Add the examples of unreadable lines only after saving the HTML page, because they can contain user names.
	for _, line := range log.Unreadable.Examples {
		result.Notes = append(result.Notes, "unreadable: "+line)
	}
	return printReport(s, result)
}

func noteUnusedPatterns(s *command.Session, result *logreport.Report) {
	patterns, _ := s.Features() // parseOptions has checked them
	for _, pattern := range patterns {
		matches := func(usage *logreport.FeatureUsage) bool {
			name := strings.TrimPrefix(usage.Feature, usage.Daemon+".") // the report may call it DAEMON.FEATURE
			return serverstatus.Matches([]string{pattern}, name)
		}
		if !slices.ContainsFunc(result.Features, matches) {
			result.Notes = append(result.Notes,
				fmt.Sprintf("no feature in the report matches %q of --features", pattern))
		}
	}
}

func parseOptions(s *command.Session) (options logreport.Options, err error) {
	page := s.String("html")
	if s.IsSet("html") && !slices.Contains([]string{".html", ".htm"}, strings.ToLower(filepath.Ext(page))) {
		return options, s.Usagef("--html: %.60q must end in .html; a browser can save that as PDF", page)
	}
	patterns, err := s.Features()
	if err != nil {
		return options, err
	}
	options.Wanted = func(name string) bool { return serverstatus.Matches(patterns, name) }
	if s.IsSet("zone") {
		options.Zone = s.Calendar()
	} else {
		s.UseWallClock() // as the log's times do
	}
	if options.From, options.To, err = s.Period(); err != nil {
		return options, err
	}
	options.Owned, err = readOwnedSeats(s)
	return options, err
}

// expandPatterns expands the patterns among the arguments, which the shells of Windows leave to the program.
func expandPatterns(args []string) (names []string) {
	for _, arg := range args {
		matching, _ := filepath.Glob(arg) // an invalid pattern matches nothing
		if _, err := os.Stat(arg); err == nil || len(matching) == 0 {
			matching = []string{arg}
		}
		names = append(names, matching...)
	}
	return names
}

func readFiles(s *command.Session, zone *time.Location) (*serverlog.Log, error) {
	names := expandPatterns(s.Args)
	var total int64
	for _, name := range names {
		switch info, err := os.Stat(name); {
		case name == "-": // standard input has no known size
		case err != nil:
			return nil, s.Usagef("FILE: %v", command.ShortenPathError(err))
		case info.IsDir():
			return nil, s.Usagef("FILE: %s is a directory; name its logs, as in %s",
				name, filepath.Join(name, "*.log*"))
		default:
			total += info.Size()
		}
	}
	reader := &serverlog.Reader{Zone: zone}
	progress := s.NewByteProgress("reading", total)
	for _, name := range names {
		if err := readFile(s, reader, name, progress); err != nil {
			progress.Erase()
			return nil, explainError(s, err)
		}
	}
	progress.Erase()
	log, err := reader.Log()
	if err != nil {
		return nil, explainError(s, err)
	}
	return log, nil
}

func readFile(s *command.Session, reader *serverlog.Reader, name string, progress *command.Progress) error {
	if name == "-" {
		return reader.Read("standard input", io.TeeReader(contextReader{s.Ctx(), s.In}, progress), time.Now())
	}
	file, err := os.Open(name)
	if err != nil {
		return command.ShortenPathError(err)
	}
	defer func() { _ = file.Close() }() // it was only read
	info, err := file.Stat()
	if err != nil {
		return command.ShortenPathError(err)
	}
	return reader.Read(name, io.TeeReader(contextReader{s.Ctx(), file}, progress), info.ModTime())
}

// contextReader stops reading when its context ends.
type contextReader struct {
	ctx context.Context
	io.Reader
}

func (r contextReader) Read(b []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(b)
}

func analyseLog(s *command.Session, log *serverlog.Log, options logreport.Options) (*logreport.Report, error) {
	total := max(int64(len(log.Entries)), 1)
	asPercentage := func(n int64) string { return fmt.Sprint(100*n/total, " %") }
	progress := s.NewProgress("analysing", 0, asPercentage) // a percentage needs no total beside it
	defer progress.Erase()
	var mu sync.Mutex // guards done and progress
	done := int64(0)
	options.Progress = func(entries int) {
		mu.Lock()
		defer mu.Unlock()
		done += int64(entries)
		progress.Add(int64(entries))
	}
	options.Progress(0) // show 0 % at once
	result, err := logreport.Analyse(s.Ctx(), log, options)
	if err != nil {
		return nil, explainError(s, err)
	}
	progress.Add(total - done) // end at 100 %
	return result, nil
}

// explainError adds an exit code and a next step to an error from reading or analysing the logs.
func explainError(s *command.Session, err error) error {
	next := "FlexNet's debug log is the file after `lmgrd -l`, and RLM's is the one after `rlm -dlog` or DEBUGLOG."
	switch fault, isFault := errors.AsType[*core.Fault](err); {
	case s.Ctx().Err() != nil:
		return command.Failf(command.ExitInternal, "", "the report was interrupted")
	case errors.Is(err, serverlog.ErrTooLarge):
		next = "Leave out the older files, or make a separate report for each vendor daemon."
	case errors.Is(err, serverlog.ErrNoLicenses):
		next = "Use the license file that lists your features, or leave it out and add --status or --seats."
	case isFault:
		return command.Failf(command.ExitNotFound, "Choose another period with --from and --to.", "%v", fault)
	}
	return command.Failf(command.ExitRefused, next, "%v", err)
}

// readOwnedSeats returns how many seats of each feature the company owns, from --status and --seats. The values of
// --seats come last, so they take precedence.
func readOwnedSeats(s *command.Session) (list []logreport.OwnedFeature, err error) {
	if s.IsSet("status") {
		if list, err = readStatusFile(s); err != nil {
			return nil, err
		}
	}
	for _, item := range command.SplitItems(s.StringSlice("seats")) {
		name, count, _ := strings.Cut(item, "=")
		seats, err := humanize.ParseUint(count, 1, signed.MaxQuantity)
		if err != nil || name == "" {
			return nil, s.Usagef("--seats: %.80q is not a feature with its number of seats, such as solver=20", item)
		}
		list = append(list, logreport.OwnedFeature{Name: name, Seats: seats})
	}
	return list, nil
}

// readStatusFile reads the seat counts from saved output of lmstat or rlmstat.
func readStatusFile(s *command.Session) (list []logreport.OwnedFeature, err error) {
	file, err := os.Open(s.String("status"))
	if err != nil {
		return nil, s.Usagef("--status: %v", command.ShortenPathError(err))
	}
	defer func() { _ = file.Close() }() // it was only read
	status, err := serverstatus.Read(file)
	if err != nil {
		return nil, command.Failf(command.ExitRefused, "", "--status: %v", err)
	}
	for _, f := range status.Features {
		list = append(list, logreport.OwnedFeature{
			Daemons: f.Daemons, Name: f.Name, Seats: uint64(max(f.Issued, 0)), Reserved: uint64(max(f.Reserved, 0)),
			InUse: f.InUse > 0, FromStatus: true,
		})
	}
	return list, nil
}

func printReport(s *command.Session, result *logreport.Report) error {
	err := s.PrintValue(result, func(p *command.Page) {
		if p.Spreadsheet {
			columns := slices.Concat(reportnoun.LoggedFeatures, reportnoun.LoggedDetails, reportnoun.LoggedReasons)
			p.Table(columns.List(result.Features))
			if p.Workbook {
				p.AddSheets(result.Notes)
			}
			return
		}
		p.Line("License usage from %s, in %s of log.\n",
			reportnoun.LogPeriod(result), humanize.Plural(result.Lines, "line"))
		if len(result.Features) == 0 {
			p.Line("The log has no checkouts or denials in this period.")
		} else {
			printFeatures(p, result, s.Bool("details"))
		}
		if s.IsSet("html") {
			p.Line("\nSaved the report with its charts to %s.", command.Sanitise(s.String("html")))
		}
	})
	for _, note := range result.Notes {
		s.Note("%s", note)
	}
	return err
}

func printFeatures(p *command.Page, result *logreport.Report, details bool) {
	p.PrintList(slices.Concat(reportnoun.LoggedFeatures, reportnoun.LoggedReasons), result.Features)
	p.Line("")
	for _, caveat := range reportnoun.LogCaveats(result) {
		p.Line("%s", caveat)
	}
	if !details {
		p.Line("Add --details for the denials, all reasons and the next steps.")
		return
	}
	p.Line("")
	p.Table(reportnoun.LoggedCounts.List(result.Features))
	for _, usage := range result.Features {
		if usage.Package == "" {
			p.Line("\n%s: %s", command.Sanitise(usage.Feature), command.Sanitise(usage.Sentence))
		}
		if usage.Why != "" {
			p.Line("  %s", strings.ReplaceAll(command.Sanitise(usage.Why), ". ", ".\n  "))
		}
	}
}
