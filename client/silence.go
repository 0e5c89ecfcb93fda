package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// silence is how long the client waits for an answer before it checks that the node is alive.
const silence = 300 * time.Millisecond

// silentError cancels an attempt at a node that is silent while another node answers.
type silentError struct{ answers string }

func (silentError) Error() string { return "no response, although other servers respond" }

// watch ends an attempt early if its node is dead. Otherwise a machine that is off or a hung
// process would use up the whole attempt timeout. A node that is only slow still answers the health
// check. The watch stops when ctx ends.
func (c *Client) watch(ctx context.Context, endpoint string, r *request, end context.CancelCauseFunc) {
	if len(c.endpoints) == 1 || r.once || r.here {
		return
	}
	usual := silence
	if r.patient {
		usual += gathering
	}
	go func() {
		if !sleep(ctx, usual) {
			return
		}
		if other := c.deserted(ctx, endpoint); other != "" {
			end(silentError{other})
		}
	}()
}

// deserted sends a health check to all endpoints. If this one stays silent for clearly longer than
// another, it returns the first that answered. Otherwise it returns "".
func (c *Client) deserted(ctx context.Context, endpoint string) (first string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	begun := time.Now()
	there := make(chan string, len(c.endpoints))
	for _, e := range c.endpoints {
		go func() {
			if c.isThere(ctx, e) {
				there <- e
			}
		}()
	}
	var late <-chan time.Time
	for {
		select {
		case e := <-there:
			if e == endpoint {
				return ""
			}
			if late == nil {
				first = e
				late = time.After(silence + time.Since(begun))
			}
		case <-late:
			return first
		case <-ctx.Done():
			return ""
		}
	}
}

// isThere reports whether an endpoint answers.
func (c *Client) isThere(ctx context.Context, endpoint string) bool {
	there, _ := c.greet(ctx, endpoint)
	return there
}

// greet sends GET /healthz, which needs no token. home is true if the node knows this machine to be at its site.
func (c *Client) greet(ctx context.Context, endpoint string) (there, home bool) {
	hr, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint+"/healthz", nil)
	if err != nil {
		return false, false
	}
	answer, _, err := c.send(hr)
	if err != nil {
		return false, false
	}
	body, _ := readBody(answer.Body, maxProblem) // any answer shows that it is there
	_ = answer.Body.Close()
	var health apiv1.Health
	return true, json.Unmarshal(body, &health) == nil && health.Home
}

// silent returns the silentError if watch cancelled the attempt, and err otherwise.
func silent(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); errors.As(cause, new(silentError)) {
		return cause
	}
	return err
}
