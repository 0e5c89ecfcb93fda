package admin

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/system/pace"
)

// leaderPollInterval is the pause between two questions to a node, and between two uploads.
const leaderPollInterval = 500 * time.Millisecond

// restoreThroughLeader uploads a backup to the leader. Nodes don't forward a restore, so after a failure that another
// leader may not have, it looks for the leader again, for as long as the timeout. All uploads have the same request id.
func restoreThroughLeader(
	s *command.Session, request client.RestoreOf, content upload,
) (*client.Answer[apiv1.Restored], error) {
	ctx, err := s.WriteContext()
	if err != nil {
		return nil, err
	}
	if !s.IsSet("request-id") {
		ctx = client.WithRequestID(ctx, rand.Text())
	}
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	timeout, err := s.Timeout()
	if err != nil {
		return nil, err
	}

	r := restoration{session: s, client: c, request: request, content: content}
	answer, err := r.attempt(ctx, time.Now().Add(timeout))
	deadline := time.Now().Add(timeout)
	// An attempt needs time to hear from the nodes, or it would report only the timeout.
	for r.mayRetry && time.Until(deadline) > 2*leaderPollInterval && pace.Sleep(ctx, leaderPollInterval) {
		answer, err = r.attempt(ctx, deadline)
	}
	// No later error shows that the upload in doubt has failed.
	if err != nil && r.inDoubt != nil && client.CodeOf(err) != apiv1.CodeOutcomeUnknown {
		r.inDoubt.Detail += "\nThe next attempt failed too: " + err.Error()
		return nil, r.inDoubt
	}
	return answer, err
}

// restoration has the state of a restore across its attempts.
type restoration struct {
	session *command.Session
	client  *client.Client
	request client.RestoreOf
	content upload
	// mayRetry is true if the last upload has failed without a decision about the backup.
	mayRetry bool
	// inDoubt is the error of an upload that may have been restored.
	inDoubt *client.Error
}

// attempt waits for a leader until the deadline, and uploads the backup to it.
func (r *restoration) attempt(ctx context.Context, deadline time.Time) (*client.Answer[apiv1.Restored], error) {
	r.mayRetry = false
	endpoints := r.session.NodeEndpoints(r.client)
	search, stop := context.WithDeadline(r.session.Ctx(), deadline)
	defer stop()
	leader, err := awaitLeader(search, r.client, endpoints, 0)
	if err != nil {
		return nil, err
	}

	// A leader that has lost power never responds, so give up on it as soon as it has a successor.
	ctx, abandon := context.WithCancel(ctx)
	defer abandon()
	go func() {
		if _, err := awaitLeader(ctx, r.client, endpoints, leader.status.Consensus.Term+1); err == nil {
			abandon()
		}
	}()
	source, size := r.content.open()
	defer source.Close()
	progress := r.session.NewByteProgress("restore", size)
	r.request.Backup, r.request.Bytes = io.TeeReader(source, progress), size
	answer, err := leader.client.Restore(ctx, r.request)
	progress.Done()

	e, failed := errors.AsType[*client.Error](err)
	if !failed {
		return answer, err
	}
	switch failure, _ := command.AsFailure(e); {
	case e.Code == apiv1.CodeLeaderOnly:
		r.mayRetry, e.Next = true, restoreAt(leader.status.ID)
	case failure.Exit == command.ExitOutcomeUnknown:
		r.mayRetry, r.inDoubt = true, e
	case failure.Exit == command.ExitUnreachable:
		r.mayRetry = true
	}
	return nil, e
}

// restoreAt is the advice for a leader that works, but that the upload can't reach. A proxy may pass the upload to
// another node, and the leader's own address may be blocked or have a certificate from another CA.
func restoreAt(leaderID string) string {
	return "A restore must reach the leader directly, not through a proxy. Copy the backup to node " +
		command.Sanitise(leaderID) + ", and run the command there as root, without --endpoints and --ca."
}

// sighting is the result of asking one endpoint for its status.
type sighting struct {
	endpoint string
	client   *client.Client
	status   apiv1.NodeStatus
	err      error
}

// awaitLeader returns the first node that says itself that it leads in minTerm or later, because followers go on naming
// a dead leader for a while. It keeps asking the endpoints, and the leaders that they name, until ctx ends.
func awaitLeader(ctx context.Context, c *client.Client, endpoints []string, minTerm uint64) (sighting, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	sightings := make(chan sighting)
	latest := map[string]sighting{}
	watch := func(endpoint string) {
		if _, isWatched := latest[endpoint]; !isWatched && endpoint != "" {
			latest[endpoint] = sighting{endpoint: endpoint}
			go watchNode(ctx, c, endpoint, sightings)
		}
	}
	for _, endpoint := range endpoints {
		watch(endpoint)
	}

	for !allReject(latest) {
		select {
		case seen := <-sightings:
			if seen.status.Role == apiv1.RoleLeader && seen.status.Consensus.Term >= minTerm {
				return seen, nil
			}
			latest[seen.endpoint] = seen
			watch(seen.status.LeaderHTTP)
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.Canceled) {
				return sighting{}, command.Failf(command.ExitUnreachable, "Run it again.",
					"the restore was interrupted")
			}
			return sighting{}, explainNoLeader(latest)
		}
	}
	return sighting{}, explainNoLeader(latest)
}

// watchNode sends an endpoint's status again and again, until ctx ends.
func watchNode(ctx context.Context, c *client.Client, endpoint string, sightings chan<- sighting) {
	for {
		seen := sighting{endpoint: endpoint}
		seen.client, seen.err = c.At(endpoint)
		if seen.err == nil {
			var answer *client.Answer[apiv1.NodeStatus]
			answer, seen.err = seen.client.Status(ctx)
			if seen.err == nil {
				seen.status = answer.Value
			}
		}
		if ctx.Err() != nil {
			return
		}
		select {
		case sightings <- seen:
		case <-ctx.Done():
		}
		pace.Sleep(ctx, leaderPollInterval)
	}
}

// allReject reports whether every endpoint has failed in a way that waiting doesn't fix, such as for a wrong token.
func allReject(latest map[string]sighting) bool {
	for _, seen := range latest {
		if seen.err == nil {
			return false
		}
		failure, _ := command.AsFailure(seen.err)
		if failure.Exit == command.ExitUnreachable && client.CodeOf(seen.err) != client.CodeUntrusted {
			return false
		}
	}
	return true
}

// explainNoLeader returns the error for a search that has found no leader, from what the endpoints have said last.
func explainNoLeader(latest map[string]sighting) error {
	const next = "`licet status` shows which nodes reach each other."
	var withoutLeader, nodeErr error
	endpoints := slices.Sorted(maps.Keys(latest))
	for _, endpoint := range endpoints {
		switch seen := latest[endpoint]; {
		case seen.status.LeaderHTTP != "":
			address := seen.status.LeaderHTTP
			cause := cmp.Or(latest[address].err, errors.New(address+" doesn't respond as the leader"))
			return command.Failf(command.ExitUnreachable, restoreAt(seen.status.Leader),
				"node %s is the leader, but this machine can't reach it: %v", seen.status.Leader, cause)
		case seen.status.ID != "":
			withoutLeader = command.Failf(command.ExitUnreachable, next, "no node knows of a leader")
		default:
			nodeErr = cmp.Or(nodeErr, seen.err)
		}
	}
	return cmp.Or(withoutLeader, nodeErr,
		command.Failf(command.ExitUnreachable, next, "no response in time from %s", strings.Join(endpoints, ", ")))
}
