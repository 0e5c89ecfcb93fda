package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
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
	// maxEventBytes limits a line of the stream.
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
		r.set("ticket", filter.Ticket)
		if filter.After != nil {
			r.query.Set("after", strconv.FormatUint(*filter.After, 10))
		}
		e := &eventReader{client: c, request: r, yield: yield}
		var err error
		for isReconnect := false; err == nil && !e.callerStopped; isReconnect = true {
			err = e.readNextStream(ctx, isReconnect)
		}
		if err != nil && ctx.Err() == nil {
			yield(apiv1.AuditRow{}, err)
		}
	}
}

// eventReader reads the event stream, and reconnects to another node when it breaks.
type eventReader struct {
	client *Client
	// request keeps the id of the last received event in its query.
	request       *request
	yield         func(apiv1.AuditRow, error) bool
	callerStopped bool
}

// readNextStream looks for a node that streams events, and returns nil once its stream has ended.
func (e *eventReader) readNextStream(ctx context.Context, isReconnect bool) error {
	s := e.client.beginCall(e.request)
	if isReconnect {
		// The node whose stream has ended comes last, as if it had failed.
		s.order.endpoints[s.order.nextIndex].pause(0)
		s.order.nextIndex++
	}
	var missingEntries *Error
	for {
		node, wait := s.order.next(time.Now())
		// A reconnect waits out any outage, but not for a node that might have the entries that another node lacks.
		waitsForEver := isReconnect && missingEntries == nil
		if node == nil || !waitsForEver && time.Since(s.startedAt)+wait >= e.client.timeout {
			break
		}
		if !sleep(ctx, wait) {
			return ctx.Err()
		}
		s.attempts++
		failure := s.client.ignoreNonMember(node.endpoint, e.streamFrom(ctx, s.client, node.endpoint))
		if e.callerStopped {
			return nil
		}
		if failure == nil {
			e.client.preferredEndpoint.Store(&node.endpoint)
			return nil
		}
		s.recordFailure(node, failure)
		if failure.Code == apiv1.CodeAuditRowNotFound {
			// Each node keeps old entries in its own files, so another node may have them.
			node.excluded = true
			missingEntries = failure.Error
		} else if !failure.retryable {
			return failure.Error
		}
		s.fallBackToConfigured()
	}
	if missingEntries != nil {
		return missingEntries
	}
	return s.giveUpError(ctx)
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
	response, nothingSent, err := c.send(httpRequest)
	if err != nil {
		return connectionFailure(endpoint, e.request, timeoutIfStalled(parent, ctx, err), nothingSent)
	}
	defer func() { _ = response.Body.Close() }() // the rest of the body is not needed
	meta := parseMeta(endpoint, response.Header)
	if response.StatusCode != http.StatusOK {
		return readProblem(e.request, response, meta)
	}
	if failure := checkMediaType(e.request, response, meta, eventType); failure != nil {
		return failure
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
			continue // a heartbeat has only an id
		}
		var row apiv1.AuditRow
		if err := json.Unmarshal([]byte(data), &row); err != nil {
			return err
		}
		id, data = "", ""
		if !e.yield(row, nil) {
			e.callerStopped = true
			return nil
		}
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return err
	}
	return nil
}
