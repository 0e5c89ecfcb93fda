package web

import (
	"context"
	"fmt"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
)

const (
	// refreshInterval is how often a live page refreshes without an event. Elapsed times and lost sites cause none.
	refreshInterval = 15 * time.Second
	// pollInterval is the refresh interval for users who may not read the event stream.
	pollInterval = 5 * time.Second
)

// AwaitChange sends one server-sent event when a page that shows the state at an index is out of date.
// It follows the API's event stream only until then, so an open page costs little on a busy cluster.
func AwaitChange(req *Request) (*ui.Page, error) {
	req.ExtendDeadline(2 * refreshInterval)
	ctx, cancel := req.WithTimeoutOrStop(req.Ctx, refreshInterval)
	defer cancel()
	if !req.HasRight(roles.MayRead) || req.Isolated || !req.awaitEvent(ctx) {
		select {
		case <-ctx.Done():
		case <-time.After(pollInterval):
		}
	}
	req.Writer.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprint(req.Writer, "data: changed\n\n")
	return nil, nil
}

func (req *Request) awaitEvent(ctx context.Context) bool {
	resp, err := req.Client.Audit(ctx, client.AuditPage{Limit: 1}, LocalRead)
	if err != nil {
		return false
	}
	if rows := resp.Value.Rows; len(rows) > 0 && rows[0].Index > req.QueryNumber("index") {
		return true
	}
	for _, err := range req.Client.Events(ctx, client.EventFilter{After: &resp.Value.Last}) {
		return err == nil
	}
	return false
}

// WithTimeoutOrStop returns a context that also ends when the node is about to stop.
func (req *Request) WithTimeoutOrStop(
	parent context.Context,
	timeout time.Duration,
) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(parent, timeout)
	go func() {
		select {
		case <-req.Stopping:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}
