package observe

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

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
	case apiv1.CodeRouteNotFound, apiv1.CodeUnsupported, apiv1.CodeBadRequest:
		s.logError = command.Failf(command.ExitRefused, "Upgrade all nodes, or leave out --log.",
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
func (sum *logSummary) fields() []string {
	if sum == nil {
		return nil
	}
	news := humanize.Plural(sum.Checkouts, "new checkout") + ", " + humanize.Plural(sum.Denials, "new denial")
	if sum.First {
		news = "followed from now on"
	}
	fields := []string{"log", news}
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
