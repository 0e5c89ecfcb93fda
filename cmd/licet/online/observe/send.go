package observe

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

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
		// sendWithLog sets s.logError if the log can't be sent. In that case, go on to send the status alone, because
		// queued jobs depend on it.
		sum, err := s.sendWithLog(ctx, c)
		if s.logError == nil {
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
	ctx = s.withPartRequestID(ctx, part, log)
	answer, err := c.Observe(ctx, part)
	if client.CodeOf(err) == apiv1.CodeBadRequest && log == nil {
		// A node of an earlier release rejects the fields that it doesn't know.
		answer, err = c.Observe(ctx, serverstatus.LegacyObservation(part))
	}
	switch {
	case client.CodeOf(err) == apiv1.CodeRouteNotFound:
		return apiv1.Observed{}, command.Failf(command.ExitRefused, "Upgrade all nodes first.",
			"this version of the cluster can't monitor license servers")
	case err != nil:
		return apiv1.Observed{}, err
	}
	return answer.Value, nil
}

// withPartRequestID gives each request an id of its own if --request-id is set. The id is derived from that flag, and
// from where the part and the log begin. The first part of a status without a log uses the flag's value unchanged.
func (s *sender) withPartRequestID(
	ctx context.Context, part apiv1.Observation, log *apiv1.ObservedLog,
) context.Context {
	isFirstWithoutLog := part.From == "" && log == nil
	if s.requestID == "" || isFirstWithoutLog {
		return ctx
	}
	partKey := part.From
	if log != nil {
		partKey += " " + log.From
	}
	return client.WithRequestID(ctx, fmt.Sprintf("%x", sha256.Sum256([]byte(s.requestID+" "+partKey))))
}

// add counts one part's features. It leaves out foreign pools, which were not created by monitoring this server.
func (sum *summary) add(part apiv1.Observation, result apiv1.Observed) {
	sum.Stale += result.Stale
	sum.Foreign = append(sum.Foreign, result.Foreign...)
	for _, f := range part.Features {
		switch pool := seats.MonitoredPoolName(part.Server, f.Name); {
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
