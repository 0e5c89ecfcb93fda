package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// healthCheckDelay is how long the client waits for an answer before it checks that the node is alive.
const healthCheckDelay = 300 * time.Millisecond

// unresponsiveError cancels an attempt at a node that is silent while another node answers.
type unresponsiveError struct{ responsiveEndpoint string }

func (unresponsiveError) Error() string { return "no response, although other servers respond" }

// cancelIfUnresponsive ends an attempt early if its node is dead. Otherwise a machine that is off or a hung
// process would use up the whole attempt timeout. A node that is only slow still answers the health
// check. The watch stops when ctx ends.
func (c *Client) cancelIfUnresponsive(ctx context.Context, endpoint string, r *request, abort context.CancelCauseFunc) {
	if len(c.endpoints) == 1 || r.noRetryInDoubt || r.nodeLocal {
		return // no other node could take this request over
	}
	delay := healthCheckDelay
	if r.mayBatch {
		delay += renewalBatchDelay // a healthy node may hold a renewal back for this long
	}
	go func() {
		if !sleep(ctx, delay) {
			return
		}
		if other := c.findResponsiveEndpoint(ctx, endpoint); other != "" {
			abort(unresponsiveError{other})
		}
	}()
}

// findResponsiveEndpoint sends a health check to all endpoints. If endpoint stays silent for clearly longer than
// another one, it returns the first that responded. Otherwise it returns "".
func (c *Client) findResponsiveEndpoint(ctx context.Context, endpoint string) (first string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	start := time.Now()
	responders := make(chan string, len(c.endpoints))
	for _, e := range c.endpoints {
		go func() {
			if c.isReachable(ctx, e) {
				responders <- e
			}
		}()
	}
	var timeout <-chan time.Time // nil until another endpoint has responded
	for {
		select {
		case e := <-responders:
			if e == endpoint {
				return ""
			}
			if timeout == nil {
				// Give endpoint as long again as this response took, plus the usual delay.
				first = e
				timeout = time.After(healthCheckDelay + time.Since(start))
			}
		case <-timeout:
			return first
		case <-ctx.Done():
			return ""
		}
	}
}

// isReachable reports whether an endpoint answers.
func (c *Client) isReachable(ctx context.Context, endpoint string) bool {
	reachable, _ := c.probeHealth(ctx, endpoint)
	return reachable
}

// probeHealth sends GET /healthz, which needs no token. sameSite is true if the node knows that this machine is
// at the node's site.
func (c *Client) probeHealth(ctx context.Context, endpoint string) (reachable, sameSite bool) {
	httpRequest, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint+"/healthz", nil)
	if err != nil {
		return false, false
	}
	response, _, err := c.send(httpRequest)
	if err != nil {
		return false, false
	}
	body, _ := readBody(response.Body, maxProblemBytes) // even an unreadable response shows that the node is reachable
	_ = response.Body.Close()
	var health apiv1.Health
	sameSite = json.Unmarshal(body, &health) == nil && health.Home
	return true, sameSite
}

// unresponsiveCause returns the unresponsiveError if cancelIfUnresponsive has cancelled the attempt, and err
// otherwise.
func unresponsiveCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); errors.As(cause, new(unresponsiveError)) {
		return cause
	}
	return err
}
