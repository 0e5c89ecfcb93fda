// Package observe is `licet observe`, which reports the seats and the usage of a FlexNet or RLM server to the
// cluster. It is not a stable API.
package observe

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

// Command is `licet observe`.
func Command() *cli.Command {
	return command.Verb{
		Name: "observe", Usage: "monitor a FlexNet or RLM server",
		Args: []string{"NAME", "[FILE]"}, Run: runObserve,
		Flags: command.WriteFlags(
			command.RepeatedFlag("log",
				"also send the new lines of the server's debug log, whose files match `PATTERN`; you can repeat the flag"),
			command.FeaturesFlag(),
			command.StringFlag("valid-for",
				"mark the pools as stale after `DURATION` without a new observation (default 5m)")),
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
	if f, ok := s.In.(*os.File); ok && len(s.Args) == 1 && term.IsTerminal(int(f.Fd())) {
		return s.Usagef("FILE is missing; name one, or use a pipe: lmutil lmstat -a | licet observe %s", s.Args[0])
	}
	name := "-"
	if len(s.Args) > 1 {
		name = s.Args[1]
	}
	source, err := s.OpenInput("FILE", name)
	if err != nil {
		return err
	}
	defer source.Close()
	// A status that can't be read is sent all the same: it has no features, and so makes the pools stale (rule O6).
	// readErr is reported afterwards.
	status, readErr := serverstatus.Read(source)
	upload := &sender{status: status, options: options, requestID: s.String("request-id"), dryRun: s.Bool("dry-run")}
	if len(status.Features) > 0 { // the log is sent only together with a usable status
		upload.logs = s.StringSlice("log")
	}
	answer, err := s.ChangeFunc(upload.send).Send()
	switch {
	case err != nil:
		return err
	case readErr != nil:
		return command.Failf(command.ExitRefused, answer.Value.describeEffect(s), "%v", readErr)
	}
	return cmp.Or(printSummary(s, answer.Value), upload.logError)
}

func parseOptions(s *command.Session) (options serverstatus.Options, err error) {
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
	if conflicts := sum.Foreign; err == nil && len(conflicts) > 0 {
		return command.Failf(command.ExitRefused,
			"Monitor the server under a different NAME, or delete the conflicting pools.",
			"skipped %s not created by monitoring server %s: %s",
			humanize.Plural(len(conflicts), "pool"), sum.Server, humanize.AbbreviateList(conflicts))
	}
	return err
}

// printFields prints the summary for people. It includes the skipped features, because cron would mail separate
// warnings about them every minute.
func (sum *summary) printFields(p *command.Page) {
	fields := []any{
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

// logSummary describes the new lines that `licet observe --log` has found in the license server's debug log.
type logSummary struct {
	// First is true if the log has never been read before. licet then starts at its end.
	First      bool      `json:"first,omitempty"`
	Checkouts  int       `json:"checkouts"`
	Denials    int       `json:"denials"`
	Unreadable int       `json:"unreadable,omitempty"`
	Written    time.Time `json:"written"`
	// Lacking has the features whose vendor daemon has no checkout in the log so far.
	Lacking []string `json:"lacking,omitempty"`

	examples []string
}

// sendWithLog sends the license server's status with the log's new lines. It retries if another `licet observe` has
// sent lines of the same log meanwhile. If only the log can't be sent, it sets logError, and the caller sends the
// status alone.
func (s *sender) sendWithLog(ctx context.Context, c *client.Client) (sum summary, err error) {
	const attempts = 3
	for range attempts {
		sum, err = s.sendLogUpdate(ctx, c)
		if client.CodeOf(err) != apiv1.CodeLogCursorMoved {
			break
		}
	}
	switch client.CodeOf(err) {
	case apiv1.CodeLogCursorMoved:
		s.logError = command.Failf(command.ExitRefused, "Use --log for this server on only one machine.",
			"the status was sent without the log, because another observer keeps reading it")
	case apiv1.CodeBadRequest:
		s.logError = command.Failf(command.ExitRefused, "Give --log the server's debug log, or leave out --log.",
			"the status was sent without the log, which the cluster can't take: %v", err)
	}
	return sum, err
}

// sendLogUpdate reads the log from the cursor, which is the position that the cluster has stored, and sends the new
// lines in batches.
func (s *sender) sendLogUpdate(ctx context.Context, c *client.Client) (sum summary, err error) {
	cursor, err := c.LogCursor(ctx, s.options.Server)
	if err != nil {
		return sum, err
	}
	update, err := serverlog.Follow(s.logs, cursor.Value.Cursor, time.Now())
	if err != nil {
		s.logError = command.Failf(command.ExitRefused, "Give --log the server's debug log, and let this user read it.",
			"the status was sent without the log: %v", command.ShortenPathError(err))
		return sum, nil
	}
	options := s.options
	options.LoggedDaemons = update.Daemons()
	for _, batch := range s.status.LogBatches(options.Server, update) {
		options.Log = batch
		sum, err = s.sendParts(ctx, c, options)
		// A dry run doesn't move the cursor, so the cluster would reject the next batch.
		if err != nil || s.dryRun {
			break
		}
	}
	sum.Log = s.summariseLog(update)
	return sum, err
}

func (s *sender) summariseLog(update *serverlog.Update) *logSummary {
	sum := &logSummary{
		First:      update.IsFirstRun,
		Written:    update.LastWrite.UTC(),
		Unreadable: update.Unreadable.Lines,
		examples:   update.Unreadable.Examples,
	}
	for _, e := range update.Entries {
		switch {
		case !serverstatus.Matches(s.options.FeaturePatterns, update.Features[e.FeatureIndex].Name):
		// --features excludes this feature.
		case e.Kind == serverlog.Checkout:
			sum.Checkouts++
		case e.Kind.IsDenial():
			sum.Denials++
		}
	}
	for _, f := range s.status.Features {
		if serverstatus.Matches(s.options.FeaturePatterns, f.Name) && !f.IsLogged(update.Daemons()) {
			sum.Lacking = append(sum.Lacking, f.FullName())
		}
	}
	slices.Sort(sum.Lacking)
	return sum
}

// fields returns the names and values that the command prints. sum may be nil.
func (sum *logSummary) fields() []any {
	if sum == nil {
		return nil
	}
	news := humanize.Plural(sum.Checkouts, "new checkout") + ", " + humanize.Plural(sum.Denials, "new denial")
	if sum.First {
		news = "followed from now on"
	}
	fields := []any{"log", news}
	switch {
	case time.Since(sum.Written) > serverlog.SilentAfter:
		fields = append(fields, "not logged", "the log was last written on "+sum.Written.Format(time.DateOnly)+
			"; check that the server still writes to it")
	case len(sum.Lacking) > 0:
		fields = append(fields, "not logged",
			humanize.AbbreviateList(sum.Lacking)+": the log has no checkout of that vendor daemon yet")
	}
	if sum.Unreadable > 0 {
		fields = append(fields, "unreadable",
			humanize.Plural(sum.Unreadable, "line")+": "+strings.Join(sum.examples, "; "))
	}
	return fields
}

// sender sends one status of a license server to the cluster, with the new lines of the server's log.
type sender struct {
	status  serverstatus.Status
	options serverstatus.Options
	// logs has the patterns of --log.
	logs      []string
	requestID string
	dryRun    bool
	// logError is the reason why the status was sent without the log.
	logError error
}

func (s *sender) send(ctx context.Context, c *client.Client) (*client.Answer[summary], error) {
	if err := s.checkFeatures(); err != nil {
		return nil, err
	}
	if len(s.logs) > 0 {
		// If only the log can't be sent, go on to send the status alone, because queued jobs depend on it.
		if sum, err := s.sendWithLog(ctx, c); s.logError == nil {
			return &client.Answer[summary]{Value: sum}, err
		}
	}
	sum, err := s.sendParts(ctx, c, s.options)
	return &client.Answer[summary]{Value: sum}, err
}

// checkFeatures fails if --features matches none of the server's features. Otherwise, a typing error in the flag would
// stop the monitoring of all of them.
func (s *sender) checkFeatures() error {
	parts, _ := s.status.ObservationParts(s.options)
	ignored := 0
	for _, part := range parts {
		if slices.ContainsFunc(part.Features, func(f apiv1.ObservedFeature) bool { return !f.Ignored }) {
			return nil
		}
		ignored += len(part.Features)
	}
	// The flag is also correct if it matches a feature whose seat counts could not be read this time.
	matchesUnreadable := func(f serverstatus.Skipped) bool {
		return f.Unreadable && serverstatus.Matches(s.options.FeaturePatterns, f.Name)
	}
	if ignored == 0 || slices.ContainsFunc(s.status.Skipped, matchesUnreadable) {
		return nil
	}
	return command.Failf(command.ExitRefused, "Check the spelling. Nothing has changed.",
		"--features %s matches none of the server's %d counted features",
		strings.Join(s.options.FeaturePatterns, ","), ignored)
}

// sendParts sends the status, in several requests if it is large, and adds up the results.
func (s *sender) sendParts(ctx context.Context, c *client.Client, options serverstatus.Options) (summary, error) {
	parts, skipped := s.status.ObservationParts(options)
	sum := summary{Server: options.Server}
	for _, part := range parts {
		result, err := s.sendPart(ctx, c, part, options.Log)
		if err != nil {
			return sum, err
		}
		sum.add(part, result)
	}
	for _, f := range skipped {
		sum.Skipped = append(sum.Skipped, fmt.Sprintf("%.100s: %s", f.Name, f.Why))
	}
	return sum, nil
}

func (s *sender) sendPart(
	ctx context.Context, c *client.Client, part apiv1.Observation, log *apiv1.ObservedLog,
) (apiv1.Observed, error) {
	// Each request needs an id of its own, which is derived from --request-id, and from where the part and the log
	// begin. The first part of a status without a log uses the flag's value unchanged.
	if s.requestID != "" && (part.From != "" || log != nil) {
		key := s.requestID + " " + part.From
		if log != nil {
			key += " " + log.From
		}
		ctx = client.WithRequestID(ctx, fmt.Sprintf("%x", sha256.Sum256([]byte(key))))
	}
	answer, err := c.Observe(ctx, part)
	if err != nil {
		return apiv1.Observed{}, err
	}
	return answer.Value, nil
}

// add counts one part's features. It leaves out foreign pools, which were not created by monitoring this server.
func (sum *summary) add(part apiv1.Observation, result apiv1.Observed) {
	sum.Stale += result.Stale
	sum.Foreign = append(sum.Foreign, result.Foreign...)
	for _, f := range part.Features {
		switch pool := pools.MonitoredPoolName(part.Server, f.Name); {
		case f.Ignored:
			sum.Ignored++
		case slices.Contains(result.Ended, pool):
			sum.Skipped = append(sum.Skipped, f.Name+": its pool has expired")
		case !slices.Contains(result.Foreign, pool):
			sum.Pools++
			sum.Issued += f.Issued
			sum.InUse += f.InUse
		}
	}
}
