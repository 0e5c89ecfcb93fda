package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// TransferLeadership makes the named voting node the leader. If the name is empty, the cluster
// picks the most up-to-date voter at the most preferred site. An attempt with an unknown outcome is
// not retried.
func (c *Client) TransferLeadership(ctx context.Context, to string) (*Answer[struct{}], error) {
	var body apiv1.Transfer
	if to != "" {
		if err := checkNodeID(to); err != nil {
			return nil, invalidRequest(err)
		}
		body.To = &to
	}
	return call[struct{}](ctx, c, routeTransferLeadership.changeOnce(ctx).with(body))
}

// RotateGossipKey switches all members to a new gossip key and removes the old one. An attempt with
// an unknown outcome is not retried, because that could create a second key.
func (c *Client) RotateGossipKey(ctx context.Context) (*Answer[apiv1.GossipKeyRotation], error) {
	return call[apiv1.GossipKeyRotation](ctx, c, routeRotateGossipKey.changeOnce(ctx))
}

// CreateJoinToken creates a token that lets the named node join a cluster that requires one. lasts
// is its lifetime in whole seconds, and 0 means an hour. The token is a secret, and the cluster
// does not store it.
func (c *Client) CreateJoinToken(
	ctx context.Context, node string, lasts time.Duration,
) (*Answer[apiv1.JoinToken], error) {
	if err := checkNodeID(node); err != nil {
		return nil, invalidRequest(err)
	}
	if lasts != 0 && lasts < time.Second {
		return nil, invalidRequest(fmt.Errorf("lasts: %s is less than a second", lasts))
	}
	body := apiv1.JoinTokenRequest{Node: node}
	if lasts != 0 {
		body.TTLSeconds = new(uint64(lasts / time.Second)) //nolint:gosec // G115: lasts is at least a second
	}
	return call[apiv1.JoinToken](ctx, c, routeCreateJoinToken.change(ctx).with(body))
}

// Leave makes a node leave the cluster. The client must have only that node's endpoint, so that no
// other node leaves; see At. Leave makes a single attempt.
func (c *Client) Leave(ctx context.Context) (*Answer[struct{}], error) {
	if len(c.endpoints) != 1 {
		return nil, invalidRequest(fmt.Errorf("%d endpoints are set, so it is not clear which node should leave",
			len(c.endpoints)))
	}
	r := routeLeaveCluster.changeOnce(ctx)
	r.nodeLocal = true
	return call[struct{}](ctx, c.withEndpoints(c.endpoints), r)
}

// Status returns the status of the first node that responds. It tries each endpoint once. Use At to
// query a specific node.
func (c *Client) Status(ctx context.Context) (*Answer[apiv1.NodeStatus], error) {
	return call[apiv1.NodeStatus](ctx, c, routeGetStatus.local())
}

// Health checks that a node's process is responding. It tries the endpoints as Status does.
func (c *Client) Health(ctx context.Context) (*Answer[apiv1.Health], error) {
	return call[apiv1.Health](ctx, c, routeGetHealth.local())
}

// Ready checks that a node can serve requests now. If not, the error says why. It tries the
// endpoints as Status does.
func (c *Client) Ready(ctx context.Context) (*Answer[apiv1.Health], error) {
	return call[apiv1.Health](ctx, c, routeGetReadiness.local())
}

// OpenAPI returns the OpenAPI description of the HTTP API, as YAML.
func (c *Client) OpenAPI(ctx context.Context) (*Answer[[]byte], error) {
	return c.fetch(ctx, routeGetDocument.local(), "application/yaml")
}

// Metrics returns a node's metrics in the Prometheus text format. It tries the endpoints as Status
// does.
func (c *Client) Metrics(ctx context.Context) (*Answer[[]byte], error) {
	return c.fetch(ctx, routeGetMetrics.local(), "text/plain")
}

// Profile fetches a pprof profile from a node. name is "allocs", "goroutine", "heap", or "profile"
// for CPU time. length applies only to a CPU profile: it is in whole seconds up to MaxWait, and 0
// means 30 s. The node must have `http.profiling` set, or the call fails with profiling_off.
// Profile tries the endpoints as Status does.
func (c *Client) Profile(ctx context.Context, name string, length time.Duration) (*Answer[[]byte], error) {
	r := routeGetProfile.local(name)
	if name == "profile" {
		r.longPollTime = min(cmp.Or(length, 30*time.Second), MaxWait).Truncate(time.Second)
		r.query.Set("seconds", strconv.Itoa(int(r.longPollTime/time.Second)))
	}
	return c.fetch(ctx, r, "application/octet-stream")
}

// checkNodeID makes sure that an id is safe in a URL path. The node does the full validation.
func checkNodeID(id string) error {
	if id == "" {
		return errors.New("node id: the value is missing")
	}
	const maxLength = 63
	isForbidden := func(r rune) bool { return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789-", r) }
	if len(id) > maxLength || id[0] == '-' || strings.ContainsFunc(id, isForbidden) {
		return fmt.Errorf("node id: %.80q is not valid (a-z, 0-9, then also -)", id)
	}
	return nil
}

// The shortest and longest back-off before an endpoint is retried. A Retry-After header overrides
// them.
const (
	minBackOff = 50 * time.Millisecond
	maxBackOff = 2 * time.Second
)

// endpointRotation decides which endpoint a call tries next. A failed endpoint backs off, and the others
// take turns meanwhile.
type endpointRotation struct {
	endpoints []endpointState
	nextIndex int
}

// endpointState is the back-off state of one endpoint during a call.
type endpointState struct {
	endpoint string
	// retryAt is the earliest time for the next attempt. Zero means at once.
	retryAt  time.Time
	failures int
	// excluded is true if the endpoint is not tried again during this call.
	excluded bool
}

func newEndpointRotation(endpoints []string, first int) *endpointRotation {
	order := &endpointRotation{endpoints: make([]endpointState, len(endpoints)), nextIndex: first}
	for i, endpoint := range endpoints {
		order.endpoints[i].endpoint = endpoint
	}
	return order
}

// next returns the endpoint that is available soonest, and how long to wait for it. Available endpoints take
// turns. It returns nil if all are excluded.
func (r *endpointRotation) next(now time.Time) (best *endpointState, wait time.Duration) {
	bestIndex := 0
	for i := range r.endpoints {
		n := (r.nextIndex + i) % len(r.endpoints)
		candidate := &r.endpoints[n]
		left := max(0, candidate.retryAt.Sub(now))
		isSooner := best == nil || left < wait
		if isSooner && !candidate.excluded {
			best = candidate
			wait = left
			bestIndex = n
		}
	}
	r.nextIndex = (bestIndex + 1) % len(r.endpoints)
	return best, wait
}

// pause pauses an endpoint for the time that its node asked for, or else for a growing back-off. Jitter
// keeps clients from all returning to a recovered node at once.
func (s *endpointState) pause(requestedWait time.Duration) {
	wait := backOff(s.failures)
	s.failures++
	if requestedWait > 0 {
		wait = requestedWait + jitter(requestedWait/8)
	}
	s.retryAt = time.Now().Add(wait)
}

// backOff returns an exponential wait with jitter. failed counts the failures before the latest
// one.
func backOff(failed int) time.Duration {
	const maxDoublings = 10 // keeps the shift from overflowing
	wait := min(maxBackOff, minBackOff<<min(failed, maxDoublings))
	return wait/2 + jitter(wait/2)
}

func jitter(limit time.Duration) time.Duration {
	return rand.N(max(limit, 1)) //nolint:gosec // G404: nobody gains by guessing how long a client waits
}
