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
	// refreshInterval is how often a live page refreshes without an event. Some changes cause no event,
	// such as the passing of time or the loss of a site.
	refreshInterval = 15 * time.Second
	// pollInterval is the refresh interval for users who may not read the event stream.
	pollInterval = 5 * time.Second
)

// AwaitChange tells an open page when to refresh itself, with one server-sent event. The parameter "index" is the log
// index of the state that the page shows. The request ends at the first later change, so an open page costs little on
// a busy cluster.
func AwaitChange(req *Request) (*ui.Page, error) {
	req.ExtendDeadline(2 * refreshInterval)
	ctx, cancel := req.WithTimeoutOrStop(req.Ctx, refreshInterval)
	defer cancel()
	changed := false
	if req.HasRight(roles.MayRead) && !req.NodeIsolated {
		changed = req.awaitEvent(ctx)
	}
	if !changed {
		// Without an event, the page refreshes anyway: after pollInterval, or at once if refreshInterval is over.
		select {
		case <-ctx.Done():
		case <-time.After(pollInterval):
		}
	}
	req.Writer.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprint(req.Writer, "data: changed\n\n")
	return nil, nil
}

// awaitEvent waits until the state is newer than the page's index. It returns false after an error or a timeout.
func (req *Request) awaitEvent(ctx context.Context) bool {
	// The newest audit entry shows whether the state has already changed.
	resp, err := req.Client.Audit(ctx, client.AuditPage{Limit: 1}, LocalRead)
	if err != nil {
		return false
	}
	if rows := resp.Value.Rows; len(rows) > 0 && rows[0].Index > req.QueryNumber("index") {
		return true
	}
	// Wait for the first event after that entry.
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
