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

// This file streams the audit trail as server-sent events.

const (
	eventMediaType = "text/event-stream"
	// eventBatchSize is the number of audit entries read at a time.
	eventBatchSize = 100
	// eventWriteTimeout is how long a client may take to read one event.
	eventWriteTimeout = 10 * time.Second
	// Each heartbeat carries the stream's position.
	heartbeatInterval = 15 * time.Second
	// reconnectDelay is how long a client should wait before it reconnects.
	reconnectDelay = time.Second
)

// errStreamEnded ends a stream cleanly. The client can resume on any node with the last event id.
var errStreamEnded = errors.New("the stream is over")

// eventStream is one event stream. It sends audit entries as they are committed. It holds only a few entries
// at a time, and fetches more only as fast as the client reads.
type eventStream struct {
	service *service
	call    *call
	filter  eventFilter
	// owners serves the filters by pool and user. Some entries have only the id of a lease or ticket, whose owner must
	// be looked up in a view of the state. A lease that the current batch of entries ends is only in
	// owners.viewBeforeBatch, and a lease that the batch creates is only in owners.viewAfterBatch.
	owners          seatOwners
	lastExaminedSeq uint64
	// caughtUpAt is when the stream last caught up with the state.
	lastHeartbeat, caughtUpAt time.Time
}

// followEvents starts an event stream. It does all checks first, while it can still respond with an
// error.
func (s *service) followEvents(c *call) (*response, error) {
	stream := &eventStream{service: s, call: c}
	after, resumes, err := stream.parseRequest()
	if err != nil {
		return nil, err
	}
	v, err := stream.setStartPosition(after, resumes)
	if err != nil {
		return nil, err
	}
	stream.rememberView(v)
	release, err := s.beginLongRequest(c)
	if err != nil {
		return nil, err
	}
	const isExport = false
	s.recordTrailAccess(c, isExport)
	return okResponse(streamedBody{eventMediaType, func(w io.Writer) error {
		defer release()
		if err := stream.run(w); !errors.Is(err, errStreamEnded) {
			return err
		}
		return nil
	}}), nil
}

// parseRequest parses the request's filter and the entry to resume after.
func (e *eventStream) parseRequest() (after uint64, resumes bool, err error) {
	query := e.call.query
	e.filter = eventFilter{
		auditFilter: readAuditFilter(query),
		pool:        query.Text("pool", signed.CheckName),
		user:        names.Key(query.Text("user", request.Normalised(plain.CheckLine))),
		ticket:      query.Number("ticket", 1, request.MaxID, 0),
	}
	after = query.Number("after", 0, request.MaxID, 0)
	resumes = query.Values.Has("after")
	// A browser reconnects with the same URL, and sends its position in this header.
	if last := e.call.Header.Values("Last-Event-ID"); len(last) > 0 {
		if after, err = request.ParseUint(strings.Join(last, ","), 0, request.MaxID); err != nil {
			query.Reject("Last-Event-ID", "Last-Event-ID: "+err.Error())
		}
		resumes = true
	}
	return after, resumes, query.Err()
}

// setStartPosition sets the stream's starting position. It uses a linearizable read, so that it sees every
// write from before the request.
func (e *eventStream) setStartPosition(after uint64, resumes bool) (*fsm.View, error) {
	v, err := e.service.readView(e.call)
	if err != nil {
		return nil, err
	}
	if !resumes {
		e.lastExaminedSeq = newestAuditSeq(v)
		return v, nil
	}
	e.lastExaminedSeq = after
	if err := e.checkCanResume(v, after); err != nil {
		return nil, err
	}
	return v, nil
}

// checkCanResume checks that this node can continue after an entry without leaving any out.
func (e *eventStream) checkCanResume(v *fsm.View, after uint64) error {
	last := newestAuditSeq(v)
	if after == last {
		return nil
	}
	if after > last {
		p := problems.Newf(apiv1.CodeAuditRowNotFound, "There is no event %d; the newest is %d.", after, last).
			WithFact("last", entryFact(last))
		p.Next = "The id may be from another cluster. " +
			"Reload the current state, and then follow the events without an id."
		return p
	}
	const limit = 1
	entries, err := e.service.Node.Trail(e.call.ctx, v, after, limit)
	if err != nil {
		return err
	}
	if len(entries) == 0 || entries[0].FirstSeq() > after+1 {
		p := problems.Newf(apiv1.CodeAuditRowNotFound,
			"Node %s no longer has event %d, which follows event %d.", e.service.Node.ID(), after+1, after).
			WithFact("last", entryFact(last))
		p.Next = "Try the other nodes. If none of them has the event, reload the current state, and then follow the " +
			"events without an id."
		return p
	}
	return nil
}

// run sends events until the stream ends, or the client disconnects or reads too slowly.
func (e *eventStream) run(w io.Writer) error {
	e.lastHeartbeat = time.Now()
	if err := e.printf(w, "retry: %d\nid: %d\n\n", reconnectDelay.Milliseconds(), e.lastExaminedSeq); err != nil {
		return err
	}
	for {
		v := e.service.Node.View()
		more, err := e.sendBatch(w, v)
		if err == nil && time.Since(e.lastHeartbeat) >= heartbeatInterval {
			err = e.sendHeartbeat(w)
		}
		if err != nil {
			return err
		}
		if more {
			continue
		}
		if err := http.NewResponseController(e.call.exchange).Flush(); err != nil {
			return err
		}
		if err := e.waitForEntries(); err != nil {
			return err
		}
	}
}

// sendBatch sends the next batch of entries from a view, and reports whether more may follow.
func (e *eventStream) sendBatch(w io.Writer, v *fsm.View) (more bool, err error) {
	if e.lastExaminedSeq >= newestAuditSeq(v) {
		e.rememberView(v)
		return false, nil
	}
	entries, err := e.service.Node.Trail(e.call.ctx, v, e.lastExaminedSeq, eventBatchSize)
	if err != nil {
		return false, err
	}
	e.owners.viewAfterBatch = v

	for _, entry := range entries {
		skipsEntries := entry.FirstSeq() > e.lastExaminedSeq+1
		if skipsEntries || e.mustEnd() {
			// If an entry is missing, the client gets an error about it when it reconnects.
			return false, errStreamEnded
		}
		if err := e.sendEvent(w, entry, v); err != nil {
			return false, err
		}
		e.lastExaminedSeq = entry.Seq
	}
	if len(entries) == 0 {
		// The view has newer entries, but this node's audit trail lacks them.
		return false, errStreamEnded
	}
	e.rememberView(v)
	return true, nil
}

// rememberView runs between batches. Once the stream has caught up with a view, it keeps that view as
// owners.viewBeforeBatch for the next batch. If the stream stays behind, it drops the old view after a while, so that a
// slow client can't pin it in memory.
func (e *eventStream) rememberView(v *fsm.View) {
	e.owners.viewAfterBatch = nil
	if !e.filter.needsOwners() {
		return
	}
	switch {
	case e.lastExaminedSeq >= newestAuditSeq(v):
		e.owners = seatOwners{viewBeforeBatch: v}
		e.caughtUpAt = time.Now()
	case time.Since(e.caughtUpAt) > eventWriteTimeout:
		e.owners.viewBeforeBatch = nil
	}
}

// sendEvent sends an entry as an event if it passes the filter.
func (e *eventStream) sendEvent(w io.Writer, entry *trail.Write, v *fsm.View) error {
	matches, err := e.filter.matches(entry, &e.owners)
	if err != nil || !matches {
		return err
	}
	event, err := convert.Event(entry, v)
	if err != nil {
		return err
	}
	text, err := encodeJSON(event)
	if err != nil {
		return err
	}
	return e.printf(w, "id: %d\nevent: %s\ndata: %s\n", entry.Seq, event.Event, text)
}

// printf writes to the stream with a deadline of eventWriteTimeout.
func (e *eventStream) printf(w io.Writer, format string, args ...any) error {
	if err := e.call.extendWriteDeadline(eventWriteTimeout); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, format, args...)
	return err
}

// sendHeartbeat sends a heartbeat with the stream's position. It ends the stream instead if the node has
// lost contact with the cluster, or the client has lost the right to read.
func (e *eventStream) sendHeartbeat(w io.Writer) error {
	e.lastHeartbeat = time.Now()
	if e.service.Node.Ready() != nil {
		return errStreamEnded
	}
	if p, err := e.service.authenticate(e.call); err != nil || !p.Role.Has(roles.MayRead) {
		return errStreamEnded
	}
	return e.printf(w, ": alive\nid: %d\n\n", e.lastExaminedSeq)
}

// mustEnd reports whether the stream must stop: the client is gone, the time is up, the node is
// draining, or the API token was revoked or has expired.
func (e *eventStream) mustEnd() bool {
	if e.call.principal.Kind == roles.ByToken {
		token := e.service.Node.View().TokenOfActor(e.call.actor)
		if token == nil || token.RevokedMs != 0 || token.Expired(e.service.Node.Wall().UnixMilli()) {
			return true
		}
	}
	return e.call.ctx.Err() != nil || e.service.isDraining()
}

// tokenExpiry returns a channel that fires when the client's token expires, or nil if it never does.
func (e *eventStream) tokenExpiry() <-chan time.Time {
	if e.call.principal.ExpiryMs == 0 {
		return nil
	}
	return time.After(time.UnixMilli(e.call.principal.ExpiryMs).Sub(e.service.Node.Wall()))
}

// waitForEntries blocks until there are new entries or a heartbeat is due.
func (e *eventStream) waitForEntries() error {
	// In HTTP/2, the write deadline also ends an idle stream.
	if err := e.call.extendWriteDeadline(heartbeatInterval + eventWriteTimeout); err != nil {
		return err
	}
	// Pause briefly, so that a burst of entries goes out in one flush.
	pace.Sleep(e.call.ctx, waiters.CheckInterval)
	hasNewEntries := func(v *fsm.View) bool { return newestAuditSeq(v) > e.lastExaminedSeq }
	changed, unsubscribe := e.service.stateWaiters.Subscribe(hasNewEntries)
	defer unsubscribe()
	if !hasNewEntries(e.service.Node.View()) {
		select {
		case <-changed:
		case <-time.After(time.Until(e.lastHeartbeat.Add(heartbeatInterval))):
		case <-e.call.ctx.Done():
		case <-e.service.drainStarted:
		case <-e.tokenExpiry():
		}
	}
	if e.mustEnd() {
		return errStreamEnded
	}
	return nil
}
