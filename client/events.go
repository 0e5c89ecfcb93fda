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
	// maxEvent is the maximum length of a line in an event stream, in bytes.
	maxEvent = 16 << 20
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
func (c *Client) Events(ctx context.Context, f EventFilter) iter.Seq2[apiv1.AuditRow, error] {
	return func(yield func(apiv1.AuditRow, error) bool) {
		r := routeFollowEvents.read(nil)
		for name, value := range map[string]string{"pool": f.Pool, "user": f.User, "actor": f.Actor, "kind": f.Kind, "outcome": f.Outcome} {
			r.set(name, value)
		}
		r.number("ticket", f.Ticket)
		if f.After != nil {
			r.query.Set("after", strconv.FormatUint(*f.After, 10))
		}
		e := &eventReader{c: c, request: r, yield: yield}
		if err := e.follow(ctx); err != nil && ctx.Err() == nil {
			yield(apiv1.AuditRow{}, err)
		}
	}
}

// eventReader reads the event stream, and reconnects to another node when it breaks.
type eventReader struct {
	c *Client
	// request keeps the id of the last received event in its query.
	request *request
	yield   func(apiv1.AuditRow, error) bool
	// left is true once the caller has left the loop.
	left bool
}

// follow streams events until it has to give up, and returns the reason. It returns nil if the
// caller stops.
func (e *eventReader) follow(ctx context.Context) error {
	c := e.c.current()
	t := newRotation(c.endpoints, c.first())
	h := new(history)
	began := time.Now()
	// Once a node has answered, wait out any outage. The exception is missing rows: don't wait for
	// ever for a node that might have them.
	patient := false
	var missing *fault
	for {
		s, wait := t.next(time.Now())
		late := (!patient || missing != nil) && time.Since(began)+wait >= e.c.timeout
		switch {
		case (s == nil || late) && missing != nil:
			return missing.Error
		case s == nil || late:
			return h.verdict(ctx, e.request, c)
		case !sleep(ctx, wait):
			return nil
		}
		h.attempts++
		f := c.dismissStranger(s.endpoint, e.attempt(ctx, c, s.endpoint))
		if e.left {
			return nil
		}
		if f == nil {
			// The stream worked and then ended. Try the other nodes first.
			c = e.c.current()
			c.preferred.Store(&s.endpoint)
			at := c.first()
			t = newRotation(c.endpoints, at+1)
			h = new(history)
			began = time.Now()
			t.stops[at].failure(began, 0)
			patient = true
			missing = nil
			continue
		}
		h.add(s.endpoint, f)
		s.failure(time.Now(), f.after)
		s.out = f.elsewhere
		if f.Code == apiv1.CodeAuditRowNotFound {
			// Each node keeps old rows in its own files, so another node may have them.
			s.out = true
			missing = f
		} else if !f.again {
			return f.Error
		}
		c, t = c.startOver(t, h)
	}
}

// attempt reads one node's stream until it ends or breaks. It returns a fault if the stream did not
// start or can't be decoded.
func (e *eventReader) attempt(parent context.Context, c *Client, endpoint string) *fault {
	ctx, end := context.WithCancelCause(parent)
	defer end(nil)
	silence := newStall(c.attempt, end)
	defer silence.timer.Stop()
	hr, err := c.build(ctx, endpoint, e.request)
	if err != nil {
		return &fault{Error: refused(err)}
	}
	answer, _, err := c.send(hr)
	if err != nil {
		return broken(endpoint, e.request, silenced(parent, ctx, err), false)
	}
	defer func() { _ = answer.Body.Close() }() // the rest of the body is not needed
	meta := metaOf(answer.Header)
	meta.Endpoint = endpoint
	if answer.StatusCode != http.StatusOK {
		return readProblem(e.request, answer, meta)
	}
	if kind := mediaType(answer.Header); kind != eventType {
		return badAnswer(e.request, answer, meta, fmt.Sprintf("%.60q instead of %s", kind, eventType))
	}
	if err := e.pass(&moving{silence, answer.Body, maxSilence}); err != nil {
		return &fault{Error: undecodable(e.request, meta, err)}
	}
	return nil
}

// pass yields events as they arrive. It returns an error only for an unreadable event. A broken
// stream is not an error, because the next one resumes after the last complete event.
func (e *eventReader) pass(body io.Reader) error {
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxEvent)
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
			e.left = true
			return nil
		}
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return err
	}
	return nil
}
