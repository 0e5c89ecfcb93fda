// Package observe is `licet observe`, which reports the seats and the usage of a FlexNet or RLM server to the
// cluster.
package observe

import (
	"fmt"
	"os"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

// Command is `licet observe`.
func Command() *cli.Command {
	return command.Verb{
		Name: "observe", Usage: "monitor a FlexNet or RLM server",
		Args: []string{"NAME", "[FILE]"}, Run: runObserve,
		Flags: command.WriteFlags(
			&cli.StringSliceFlag{
				Name:  "log",
				Usage: "also send the new lines of the server's debug log, whose files match `PATTERN`; you can repeat the flag",
			},
			command.FeaturesFlag(),
			&cli.StringFlag{
				Name:  "valid-for",
				Usage: "mark the pools as stale after `DURATION` without a new observation (default 5m)",
			}),
		About: "Reads the output of `lmutil lmstat -a -i` or `rlmutil rlmstat -a` from FILE or from a pipe, and\n" +
			"sends it to the cluster. Run it once a minute:\n\n" +
			"  lmutil lmstat -a -i | licet observe ansys --log /var/log/lmgrd.log\n\n" +
			"Each counted feature becomes a monitored pool named NAME.FEATURE. If the server is down, the\n" +
			"command fails and the pools become stale: they grant no seats until the next successful\n" +
			"observation.\n\n" +
			"Only the debug log shows denials and short checkouts, so licet recommends no number of seats\n" +
			"without --log. The cluster remembers how far the log has been read, also when it is rotated.\n" +
			"See docs/flexnet-rlm.md for details.",
	}.Command()
}

// summary is what the command prints.
type summary struct {
	Server string `json:"server"`
	Pools  int    `json:"pools"`
	// Issued and InUse count the server's seats.
	Issued uint64 `json:"issued"`
	InUse  uint64 `json:"in_use"`
	// Observed is the cluster's response. Its field Foreign lists name conflicts: existing pools that are named
	// NAME.FEATURE, but were not created by monitoring this server.
	apiv1.Observed
	// Ignored counts the features that --features excludes. Skipped describes those that licet can't monitor.
	Ignored int         `json:"ignored,omitempty"`
	Skipped []string    `json:"skipped,omitempty"`
	Log     *logSummary `json:"log,omitempty"`
}

func runObserve(s *command.Session) error {
	options, err := parseOptions(s)
	if err != nil {
		return err
	}
	if len(s.Args) == 1 && inputIsTerminal(s) {
		return s.Usagef("FILE is missing; name one, or use a pipe: lmutil lmstat -a | licet observe %s", s.Args[0])
	}
	source := s.In
	if len(s.Args) > 1 && s.Args[1] != "-" {
		f, err := os.Open(s.Args[1])
		if err != nil {
			return s.Usagef("FILE: %v", command.ShortenPathError(err))
		}
		defer func() { _ = f.Close() }() // it was only read
		source = f
	}
	// A status that can't be read is sent all the same: it has no features, and so makes the pools stale (rule O6).
	// readErr is reported afterwards.
	status, readErr := serverstatus.Read(source)
	upload := &sender{status: status, options: options, requestID: s.String("request-id"), dryRun: s.Bool("dry-run")}
	if len(status.Features) > 0 { // the log is sent only together with a usable status
		upload.logs = s.StringSlice("log")
	}
	answer, err := command.SendChange(s, upload.send)
	switch {
	case err != nil:
		return err
	case readErr != nil:
		return command.Failf(command.ExitRefused, answer.Value.describeEffect(s), "%v", readErr)
	}
	if err := printSummary(s, answer.Value); err != nil {
		return err
	}
	return upload.logError // set if the status had to be sent without the log
}

func inputIsTerminal(s *command.Session) bool {
	f, ok := s.In.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

func parseOptions(s *command.Session) (options serverstatus.Options, err error) {
	if len(s.Args) > 2 {
		return options, s.Usagef("expected one FILE, but got %d; put a pattern for --log in quotes", len(s.Args)-1)
	}
	options.Server = s.Args[0]
	if err := signed.CheckName("NAME", options.Server); err != nil {
		return options, s.Usagef("%v", err)
	}
	if options.FeaturePatterns, err = s.Features(); err != nil {
		return options, err
	}
	options.ValidFor, err = s.ScaledFlag("valid-for", noun.InSeconds, 1, monitoring.MaxValidFor)
	return options, err
}

// describeEffect describes how a failed observation has affected the pools.
func (sum *summary) describeEffect(s *command.Session) string {
	if sum.Stale == 0 || s.Bool("dry-run") {
		return "Nothing has changed."
	}
	return fmt.Sprintf("Server %s now has %s. Jobs that need those seats wait until an observation succeeds.",
		sum.Server, humanize.Plural(sum.Stale, "stale pool"))
}

// printSummary prints the result. It fails if the server has nothing to monitor, or if pool names are in conflict.
func printSummary(s *command.Session, sum summary) error {
	if sum.Pools == 0 && len(sum.Foreign) == 0 {
		return command.Failf(command.ExitRefused, sum.describeEffect(s),
			"the status output has no feature that licet can monitor (%s)", humanize.AbbreviateList(sum.Skipped))
	}
	err := s.PrintValue(sum, sum.printFields)
	if s.Bool("dry-run") {
		s.Note("this was a dry run: nothing has changed")
	}
	if err != nil {
		return err
	}
	if conflicts := sum.Foreign; len(conflicts) > 0 {
		return command.Failf(command.ExitRefused,
			"Monitor the server under a different NAME, or delete the conflicting pools.",
			"licet skipped %s not created by monitoring server %s: %s",
			humanize.Plural(len(conflicts), "pool"), sum.Server, humanize.AbbreviateList(conflicts))
	}
	return nil
}

// printFields prints the summary for people. It includes the skipped features, because cron would mail separate
// warnings about them every minute.
func (sum *summary) printFields(p *command.Page) {
	fields := []string{
		"server", sum.Server,
		"pools", fmt.Sprint(sum.Pools),
		"in use", fmt.Sprintf("%d of %s", sum.InUse, humanize.Plural(sum.Issued, "seat")),
	}
	if sum.Stale > 0 {
		fields = append(fields, "stale", humanize.Plural(sum.Stale, "pool")+" whose feature is missing or skipped")
	}
	if sum.Ignored > 0 {
		fields = append(fields, "ignored", humanize.Plural(sum.Ignored, "feature")+" not chosen by --features")
	}
	fields = append(fields, sum.Log.fields()...)
	for _, line := range sum.Skipped {
		fields = append(fields, "skipped", line)
	}
	p.Fields(fields...)
}
