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
		r.set("ticket", filter.Ticket)
		if filter.After != nil {
			r.query.Set("after", strconv.FormatUint(*filter.After, 10))
		}
		e := &eventReader{client: c, request: r, yield: yield}
		if err := e.streamWithReconnects(ctx); err != nil && ctx.Err() == nil {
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

// streamSearch is the state of one search for a node that streams events. A new search begins whenever a stream ends.
type streamSearch struct {
	// client is a copy of the client, whose endpoints are the nodes to try. order says whose turn it is.
	client    *Client
	order     *endpointRotation
	history   *callHistory
	startedAt time.Time
	// isReconnect is true if a node has streamed before.
	isReconnect bool
	// missingEntriesFailure is set once a node has responded that it no longer has the next audit entries.
	missingEntriesFailure *attemptFailure
}

// streamWithReconnects streams events until it has to give up, and returns the reason. It returns nil if the
// caller stops.
func (e *eventReader) streamWithReconnects(ctx context.Context) error {
	search := e.firstSearch()
	for {
		node, wait := search.order.next(time.Now())
		allExcluded := node == nil
		if allExcluded || search.timesOutWithin(wait) {
			return search.giveUpError(ctx, e.request)
		}
		if !sleep(ctx, wait) {
			return nil // ctx is done
		}
		search.history.attempts++
		failure := e.streamFrom(ctx, search.client, node.endpoint)
		failure = search.client.ignoreNonMember(node.endpoint, failure)
		if e.callerStopped {
			return nil
		}
		if failure == nil { // the stream worked, and then ended
			search = e.searchAfterStream(node)
			continue
		}
		if mayRetry := search.recordFailure(node, failure); !mayRetry {
			return failure.Error
		}
	}
}

func (e *eventReader) firstSearch() streamSearch {
	c := e.client.withCurrentMembers()
	order := newEndpointRotation(c.endpoints, c.preferredIndex())
	return streamSearch{client: c, order: order, history: new(callHistory), startedAt: time.Now()}
}

// searchAfterStream begins a new search once a node's stream has ended, with no record of earlier failures.
func (e *eventReader) searchAfterStream(node *endpointState) streamSearch {
	c := e.client.withCurrentMembers()
	c.preferredEndpoint.Store(&node.endpoint)
	now := time.Now()
	order := c.rotationAfterStream(now)
	return streamSearch{client: c, order: order, history: new(callHistory), startedAt: now, isReconnect: true}
}

// timesOutWithin reports whether the search would time out during a wait. A reconnect normally waits out any outage.
// But it doesn't wait for ever for a node that might have the entries that another node lacks.
func (s *streamSearch) timesOutWithin(wait time.Duration) bool {
	if s.isReconnect && s.missingEntriesFailure == nil {
		return false
	}
	return time.Since(s.startedAt)+wait >= s.client.timeout
}

func (s *streamSearch) giveUpError(ctx context.Context, r *request) error {
	if s.missingEntriesFailure != nil {
		return s.missingEntriesFailure.Error
	}
	return s.history.giveUpError(ctx, r, s.client)
}

// recordFailure notes that a node has failed to stream, and reports whether another attempt may succeed.
func (s *streamSearch) recordFailure(node *endpointState, failure *attemptFailure) (mayRetry bool) {
	s.history.add(node.endpoint, failure)
	node.recordFailure(time.Now(), failure.retryAfter)
	node.excluded = failure.excludeEndpoint
	if failure.Code == apiv1.CodeAuditRowNotFound {
		// Each node keeps old entries in its own files, so another node may have them.
		node.excluded = true
		s.missingEntriesFailure = failure
	} else if !failure.retryable {
		return false
	}
	s.client, s.order = s.client.fallBackToConfigured(s.order, s.history)
	return true
}

// rotationAfterStream returns the order in which to try the nodes once the preferred node's stream has ended. That node
// comes last, and only after a back-off, as if it had failed.
func (c *Client) rotationAfterStream(now time.Time) *endpointRotation {
	index := c.preferredIndex()
	order := newEndpointRotation(c.endpoints, index+1)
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
		const nothingSent = false // the request may have reached the node
		return connectionFailure(endpoint, e.request, timeoutIfStalled(parent, ctx, err), nothingSent)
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
