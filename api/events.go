package api

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/waiters"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// eventType is the media type of server-sent events.
	eventType = "text/event-stream"
	// eventRows is the number of audit rows read at a time.
	eventRows = 100
	// eventWriteTimeout is how long a client may take to read one event.
	eventWriteTimeout = 10 * time.Second
	// heartbeatInterval is the interval between heartbeats. Each heartbeat carries the stream's position.
	heartbeatInterval = 15 * time.Second
	// eventRetry is how long a client should wait before it reconnects.
	eventRetry = time.Second
)

// errStreamEnded ends a stream cleanly. The client can resume on any node with the last event id.
var errStreamEnded = errors.New("the stream is over")

// events is one event stream. It sends audit rows as they are committed. It holds only a few rows
// at a time, and fetches more only as fast as the client reads.
type events struct {
	s      *service
	c      *call
	filter eventFilter
	seen   owners
	// at is the number of the last row examined.
	at uint64
	// lastHeartbeat is the time of the last heartbeat. current is when the stream last caught up with the
	// state.
	lastHeartbeat, current time.Time
}

// followEvents starts an event stream. It does all checks first, while it can still respond with an
// error.
func (s *service) followEvents(c *call) (*answer, error) {
	e := &events{s: s, c: c}
	after, resumes, err := e.read()
	if err != nil {
		return nil, err
	}
	v, err := e.begin(after, resumes)
	if err != nil {
		return nil, err
	}
	e.rememberView(v)
	release, err := s.beginWait(c)
	if err != nil {
		return nil, err
	}
	s.noteRows(c, false)
	return ok(stream{eventType, func(w io.Writer) error {
		defer release()
		if err := e.write(w); !errors.Is(err, errStreamEnded) {
			return err
		}
		return nil
	}}), nil
}

// read parses the request's filter and the row to resume after.
func (e *events) read() (after uint64, resumes bool, err error) {
	q := e.c.query
	e.filter = eventFilter{
		auditFilter: readAuditFilter(q),
		pool:        q.Text("pool", signed.CheckName),
		user:        names.Key(q.Text("user", request.Normalised(plain.CheckLine))),
		ticket:      q.Number("ticket", 1, request.MaxID, 0),
	}
	after = q.Number("after", 0, request.MaxID, 0)
	resumes = q.Values.Has("after")
	// A browser reconnects with the same URL, and sends its position in this header.
	if last := e.c.Header.Values("Last-Event-ID"); len(last) > 0 {
		if after, err = request.ParseUint(strings.Join(last, ","), 0, request.MaxID); err != nil {
			q.Reject("Last-Event-ID", "Last-Event-ID: "+err.Error())
		}
		resumes = true
	}
	return after, resumes, q.Err()
}

// begin sets the stream's starting position. It uses a linearizable read, so that it sees every
// write from before the request.
func (e *events) begin(after uint64, resumes bool) (*fsm.View, error) {
	v, err := e.s.view(e.c)
	if err != nil {
		return nil, err
	}
	last, _, _ := v.Chain()
	e.at = last
	if !resumes || after == last {
		return v, nil
	}
	e.at = after
	if after > last {
		p := problems.Newf(apiv1.CodeAuditRowNotFound, "There is no event %d; the newest is %d.", after, last).
			WithFact("last", entryFact(last))
		p.Next = "The id may be from another cluster. " +
			"Reload the current state, and then follow the events without an id."
		return nil, p
	}
	rows, err := e.s.Node.Trail(e.c.ctx, v, after, 1)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 || rows[0].FirstSeq() > after+1 {
		p := problems.Newf(apiv1.CodeAuditRowNotFound,
			"Node %s no longer has event %d, which follows event %d.", e.s.Node.ID(), after+1, after).
			WithFact("last", entryFact(last))
		p.Next = "Try the other nodes. If none of them has the event, reload the current state, and then follow the " +
			"events without an id."
		return nil, p
	}
	return v, nil
}

// write sends events until the stream ends, or the client disconnects or reads too slowly.
func (e *events) write(w io.Writer) error {
	e.lastHeartbeat = time.Now()
	if err := e.printf(w, "retry: %d\nid: %d\n\n", eventRetry.Milliseconds(), e.at); err != nil {
		return err
	}
	for {
		v := e.s.Node.View()
		more, err := e.sendBatch(w, v)
		if err == nil && time.Since(e.lastHeartbeat) >= heartbeatInterval {
			err = e.heartbeat(w)
		}
		if err != nil {
			return err
		}
		if more {
			continue
		}
		if err := http.NewResponseController(e.c.writer).Flush(); err != nil {
			return err
		}
		if err := e.wait(); err != nil {
			return err
		}
	}
}

// sendBatch sends the next batch of rows from a view, and reports whether more may follow.
func (e *events) sendBatch(w io.Writer, v *fsm.View) (more bool, err error) {
	last, _, _ := v.Chain()
	if e.at >= last {
		e.rememberView(v)
		return false, nil
	}
	rows, err := e.s.Node.Trail(e.c.ctx, v, e.at, eventRows)
	if err != nil {
		return false, err
	}
	e.seen.after = v

	for _, row := range rows {
		if row.FirstSeq() > e.at+1 || e.ended() {
			// If a row is missing, the client gets an error about it when it reconnects.
			return false, errStreamEnded
		}
		if err := e.send(w, row, v); err != nil {
			return false, err
		}
		e.at = row.Seq
	}
	if len(rows) == 0 {
		return false, errStreamEnded
	}
	e.rememberView(v)
	return true, nil
}

// rememberView remembers the view once the stream has caught up with it. If the stream stays behind, it
// drops the old view after a while, so that a slow client can't pin it in memory.
func (e *events) rememberView(v *fsm.View) {
	e.seen.after = nil
	switch last, _, _ := v.Chain(); {
	case !e.filter.needsOwners():
	case e.at >= last:
		e.seen = owners{before: v}
		e.current = time.Now()
	case time.Since(e.current) > eventWriteTimeout:
		e.seen.before = nil
	}
}

func (e *events) send(w io.Writer, row *trail.Write, v *fsm.View) error {
	fits, err := e.filter.fits(row, &e.seen)
	if err != nil || !fits {
		return err
	}
	x, err := convert.Event(row, v)
	if err != nil {
		return err
	}
	text, err := encode(x)
	if err != nil {
		return err
	}
	return e.printf(w, "id: %d\nevent: %s\ndata: %s\n", row.Seq, x.Event, text)
}

// printf writes to the stream with a deadline of eventWriteTimeout.
func (e *events) printf(w io.Writer, format string, args ...any) error {
	if err := e.c.extend(eventWriteTimeout); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, format, args...)
	return err
}

// heartbeat sends a heartbeat with the stream's position. It ends the stream instead if the node has
// lost contact with the cluster, or the client has lost the right to read.
func (e *events) heartbeat(w io.Writer) error {
	e.lastHeartbeat = time.Now()
	if e.s.Node.Ready() != nil {
		return errStreamEnded
	}
	if p, err := e.s.authenticate(e.c); err != nil || !p.Role.Has(roles.MayRead) {
		return errStreamEnded
	}
	return e.printf(w, ": alive\nid: %d\n\n", e.at)
}

// ended reports whether the stream must stop: the client is gone, the time is up, the node is
// draining, or the API token was revoked or has expired.
func (e *events) ended() bool {
	if e.c.principal.Kind == roles.ByToken {
		x := e.s.Node.View().TokenOfActor(e.c.actor)
		if x == nil || x.RevokedMs != 0 || x.Expired(e.s.Node.Wall().UnixMilli()) {
			return true
		}
	}
	return e.c.ctx.Err() != nil || e.s.draining()
}

// expiry returns a channel that fires when the client's token expires, or nil if it never does.
func (e *events) expiry() <-chan time.Time {
	if e.c.principal.ExpiryMs == 0 {
		return nil
	}
	return time.After(time.UnixMilli(e.c.principal.ExpiryMs).Sub(e.s.Node.Wall()))
}

// wait blocks until there are new rows or a heartbeat is due.
func (e *events) wait() error {
	// In HTTP/2, the write deadline also ends an idle stream.
	if err := e.c.extend(heartbeatInterval + eventWriteTimeout); err != nil {
		return err
	}
	// Pause briefly, so that a burst of rows goes out in one flush.
	pace.Sleep(e.c.ctx, waiters.CheckInterval)
	met := func(v *fsm.View) bool {
		last, _, _ := v.Chain()
		return last > e.at
	}
	came, leave := e.s.waiters.Subscribe(met)
	defer leave()
	if !met(e.s.Node.View()) {
		select {
		case <-came:
		case <-time.After(time.Until(e.lastHeartbeat.Add(heartbeatInterval))):
		case <-e.c.ctx.Done():
		case <-e.s.drained:
		case <-e.expiry():
		}
	}
	if e.ended() {
		return errStreamEnded
	}
	return nil
}
