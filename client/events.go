package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

const (
	eventType = "text/event-stream"
	// maxEventBytes is the maximum length of a line in an event stream, in bytes.
	maxEventBytes = 16 << 20
)

// EventFilter selects events. An empty field matches every event.
type EventFilter struct {
	// After is the Seq of the last event that you received, perhaps in an earlier run. Nil starts
	// with the next new event, and 0 with the first event ever.
	After *uint64
	// Pool and User also match events that carry only the id of a lease or ticket. If a lease ended
	// while no client was streaming events, its owner is unknown and its events pass this filter.
	Pool, User string
	Ticket     uint64
	// Actor, Kind and Outcome work as in AuditPage.
	Actor, Kind, Outcome string
}

// Events streams the cluster's writes as they happen. It yields each audit entry once and in order,
// with its Event and Result.
//
// Until a node has responded, Events times out like any other call. After that it reconnects to any
// node, however long an outage lasts. The iteration ends without an error when ctx is done, or else
// after the first error. apiv1.CodeAuditRowNotFound means that no node still has the entries that
// follow the last event. Breaking out of the loop stops all background work.
func (c *Client) Events(ctx context.Context, filter EventFilter) iter.Seq2[apiv1.AuditRow, error] {
	return func(yield func(apiv1.AuditRow, error) bool) {
		r := routeFollowEvents.read(nil)
		r.set("pool", filter.Pool)
		r.set("user", filter.User)
		r.set("actor", filter.Actor)
		r.set("kind", filter.Kind)
		r.set("outcome", filter.Outcome)
		r.setNumber("ticket", filter.Ticket)
		if filter.After != nil {
			r.query.Set("after", strconv.FormatUint(*filter.After, 10))
		}
		e := &eventReader{client: c, request: r, yield: yield}
		if err := e.follow(ctx); err != nil && ctx.Err() == nil {
			yield(apiv1.AuditRow{}, err)
		}
	}
}

// eventReader reads the event stream, and reconnects to another node when it breaks.
type eventReader struct {
	client *Client
	// request keeps the id of the last received event in its query.
	request *request
	yield   func(apiv1.AuditRow, error) bool
	// stopped is true once the caller has left the loop.
	stopped bool
}

// follow streams events until it has to give up, and returns the reason. It returns nil if the
// caller stops.
func (e *eventReader) follow(ctx context.Context) error {
	c := e.client.withCurrentMembers()
	order := newRotation(c.endpoints, c.preferredIndex())
	history := new(callHistory)
	start := time.Now()
	// Once a node has streamed, wait out any outage. The exception is missing audit entries: don't wait for ever
	// for a node that might have them.
	hasStreamed := false
	var missingEntries *attemptFailure
	for {
		node, wait := order.next(time.Now())
		timeoutApplies := !hasStreamed || missingEntries != nil
		timedOut := timeoutApplies && time.Since(start)+wait >= e.client.timeout
		giveUp := node == nil || timedOut
		switch {
		case giveUp && missingEntries != nil:
			return missingEntries.Error
		case giveUp:
			return history.giveUpError(ctx, e.request, c)
		}
		if !sleep(ctx, wait) {
			return nil // ctx is done
		}
		history.attempts++
		failure := e.streamFrom(ctx, c, node.endpoint)
		failure = c.ignoreNonMember(node.endpoint, failure)
		if e.stopped {
			return nil
		}
		if failure == nil {
			// The stream worked and then ended. Reconnect, with a new timeout and no record of earlier failures.
			c = e.client.withCurrentMembers()
			c.preferred.Store(&node.endpoint)
			history = new(callHistory)
			start = time.Now()
			order = c.rotationAfterStream(start)
			hasStreamed = true
			missingEntries = nil
			continue
		}
		history.add(node.endpoint, failure)
		node.recordFailure(time.Now(), failure.retryAfter)
		node.excluded = failure.skipEndpoint
		if failure.Code == apiv1.CodeAuditRowNotFound {
			// Each node keeps old entries in its own files, so another node may have them.
			node.excluded = true
			missingEntries = failure
		} else if !failure.retryable {
			return failure.Error
		}
		// If none of the known members is reachable, fall back on the addresses that the client was given.
		c, order = c.startOver(order, history)
	}
}

// rotationAfterStream returns the order in which to try the nodes once the preferred node's stream has ended. That node
// comes last, and only after a back-off, as if it had failed.
func (c *Client) rotationAfterStream(now time.Time) *rotation {
	index := c.preferredIndex()
	order := newRotation(c.endpoints, index+1)
	order.endpoints[index].recordFailure(now, 0)
	return order
}

// streamFrom reads one node's stream until it ends or breaks. It returns a failure if the stream did not start
// or can't be decoded.
func (e *eventReader) streamFrom(parent context.Context, c *Client, endpoint string) *attemptFailure {
	ctx, end := context.WithCancelCause(parent)
	defer end(nil)
	stall := newStallTimer(c.attemptTimeout, end)
	defer stall.timer.Stop()
	httpRequest, err := c.newHTTPRequest(ctx, endpoint, e.request)
	if err != nil {
		return &attemptFailure{Error: invalidRequest(err)}
	}
	response, _, err := c.send(httpRequest)
	if err != nil {
		const possiblySent = false
		return connectionFailure(endpoint, e.request, timeoutIfStalled(parent, ctx, err), possiblySent)
	}
	defer func() { _ = response.Body.Close() }() // the rest of the body is not needed
	meta := parseMeta(response.Header)
	meta.Endpoint = endpoint
	if response.StatusCode != http.StatusOK {
		return readProblem(e.request, response, meta)
	}
	if kind := mediaType(response.Header); kind != eventType {
		return badResponse(e.request, response, meta, fmt.Sprintf("%.60q instead of %s", kind, eventType))
	}
	if err := e.yieldEvents(&progressReader{stall, response.Body, stallTimeout}); err != nil {
		return &attemptFailure{Error: decodeError(e.request, meta, err)}
	}
	return nil
}

// yieldEvents yields events as they arrive. It returns an error only for an unreadable event. A broken
// stream is not an error, because the next one resumes after the last complete event.
func (e *eventReader) yieldEvents(body io.Reader) error {
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxEventBytes)
	id, data := "", ""
	for lines.Scan() {
		field, value, _ := strings.Cut(lines.Text(), ":")
		value = strings.TrimPrefix(value, " ")
		switch field {
		case "id":
			id = value
		case "data":
			data = value
		}
		// In server-sent events, an empty line completes an event.
		if lines.Text() != "" {
			continue
		}
		if id != "" {
			e.request.query.Set("after", id)
		}
		if data == "" {
			continue
		}
		var row apiv1.AuditRow
		if err := json.Unmarshal([]byte(data), &row); err != nil {
			return err
		}
		id, data = "", ""
		if !e.yield(row, nil) {
			e.stopped = true
			return nil
		}
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return err
	}
	return nil
}
