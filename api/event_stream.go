package api

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/waiters"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/pace"
)

// eventFilter selects the events to send. An empty field matches every event.
type eventFilter struct {
	auditFilter
	pool, user string
	ticket     uint64
}

func (f *eventFilter) needsOwners() bool { return f.pool != "" || f.user != "" }

// matches reports whether an entry passes the filter. It also adds the entry's leases and tickets to seen.
func (f *eventFilter) matches(entry *trail.Write, seen *waiters.Owners) (bool, error) {
	if !f.auditFilter.matches(entry) {
		return false, nil
	}
	if !f.needsOwners() && f.ticket == 0 {
		return true, nil
	}
	decisions, err := subject.Decisions(entry)
	matches := false
	for _, ref := range subject.SeatReferences(decisions) {
		seen.Remember(ref)
		matches = matches || f.matchesReference(seen.After, seen.AddOwner(ref))
	}
	return matches, err
}

// matchesReference reports whether a reference passes the filter. A change to a lease or ticket passes if its
// pool is no longer known, because a reader that counts seats must not miss a freed one.
func (f *eventFilter) matchesReference(v *fsm.View, ref subject.Reference) bool {
	if f.ticket != 0 && ref.Ticket != f.ticket {
		return false
	}
	if waiters.IsOwnerUnknown(ref) {
		return true
	}
	return (f.pool == "" || ref.Pool == f.pool) && (f.user == "" || v.IsPersonIn(ref.Pool, names.Key(ref.User), f.user))
}

// topics returns topics of which every entry that passes the filter has at least one.
func (f *eventFilter) topics() []waiters.Topic {
	switch {
	case f.ticket != 0:
		return []waiters.Topic{{Ticket: f.ticket}}
	case f.user != "":
		return []waiters.Topic{{Field: "user", Value: person.Login(f.user)}, {Field: "unknown owner"}}
	case f.pool != "":
		return []waiters.Topic{{Field: "pool", Value: f.pool}, {Field: "unknown owner"}}
	case f.actor != "":
		return []waiters.Topic{{Field: "actor", Value: names.Key(f.actor)}}
	case f.kind != "":
		return []waiters.Topic{{Field: "kind", Value: f.kind}}
	case f.outcome != "":
		return []waiters.Topic{{Field: "outcome", Value: f.outcome}}
	}
	return []waiters.Topic{{Field: "any"}}
}

// visitTopics visits the topics of the audit entries between two views. It returns false if an entry is unreadable, or
// no longer in the later view.
func visitTopics(before, after *fsm.View, visit func(waiters.Topic)) bool {
	field := func(name, value string) { visit(waiters.Topic{Field: name, Value: value}) }
	field("any", "")

	owners := waiters.Owners{Before: before, After: after}
	for _, entry := range after.WritesAfter(newestAuditSeq(before), math.MaxInt) {
		decisions, err := subject.Decisions(entry)
		if err != nil {
			return false
		}
		outcome := decisions[0].Outcome
		field("actor", names.Key(entry.Actor()))
		field("actor", names.Key(outcome.ActorName))
		field("kind", entry.KindName())
		field("outcome", convert.OutcomeName(outcome.Refusal.GetCode()))
		if outcome.Refusal != nil {
			field("outcome", "refused")
		}

		for _, ref := range subject.SeatReferences(decisions) {
			ref = owners.AddOwner(ref)
			visit(waiters.Topic{Ticket: ref.Ticket})
			field("user", person.Login(names.Key(ref.User)))
			field("pool", ref.Pool)
			if waiters.IsOwnerUnknown(ref) {
				field("unknown owner", "")
			}
		}
	}
	return after.OldestWrite() <= newestAuditSeq(before)+1
}

const (
	eventMediaType = "text/event-stream"
	eventBatchSize = 100
	// eventWriteTimeout is how long a client may take to read one event.
	eventWriteTimeout = 10 * time.Second
	heartbeatInterval = 15 * time.Second
	reconnectDelay    = time.Second
	// flushInterval lets a burst of entries go out in one flush.
	flushInterval = 20 * time.Millisecond
)

// errStreamEnded ends a stream cleanly. The client can resume on any node with the last event id.
var errStreamEnded = errors.New("the stream is over")

// eventStream sends audit entries as they are committed. It holds only a few, and fetches more as the client reads.
type eventStream struct {
	*service
	call   *call
	filter eventFilter
	// A lease that the current batch ends is only in owners.Before, and a new one only in After.
	owners                    waiters.Owners
	lastExaminedSeq           uint64
	lastHeartbeat, caughtUpAt time.Time
}

// followEvents starts an event stream. It does all checks first, while it can still respond with an error.
func (s *service) followEvents(c *call) (any, error) {
	stream := &eventStream{service: s, call: c, filter: eventFilter{
		auditFilter: readAuditFilter(c.query),
		pool:        c.query.Name("pool"),
		user:        names.Key(c.query.Text("user", request.CheckPerson)),
		ticket:      c.query.ID("ticket"),
	}}
	after := c.query.AfterID()
	// A browser reconnects with the same URL, and sends its position in this header.
	lastID := c.Header.Values("Last-Event-ID")
	if len(lastID) > 0 {
		var err error
		if after, err = request.ParseUint(strings.Join(lastID, ","), 0, request.MaxID); err != nil {
			c.query.Reject("Last-Event-ID", "Last-Event-ID: "+err.Error())
		}
	}
	v, err := s.readView(c) // linearizable, so that it sees every write from before the request
	if err != nil {
		return nil, err
	}
	if len(lastID) == 0 && !c.query.Values.Has("after") {
		after = newestAuditSeq(v)
	}
	if err := stream.checkCanResume(v, after); err != nil {
		return nil, err
	}
	stream.lastExaminedSeq = after
	stream.rememberView(v)
	release, err := s.beginLongRequest(c)
	if err != nil {
		return nil, err
	}
	s.recordTrailAccess(c)
	return streamedBody{eventMediaType, func(w io.Writer) error {
		defer release()
		if err := stream.run(w); !errors.Is(err, errStreamEnded) {
			return err
		}
		return nil
	}}, nil
}

// checkCanResume checks that this node can continue after an entry without leaving any out.
func (e *eventStream) checkCanResume(v *fsm.View, after uint64) error {
	last := newestAuditSeq(v)
	if after == last {
		return nil
	}
	if after > last {
		return problems.Newf(apiv1.CodeAuditRowNotFound, "There is no event %d; the newest is %d.", after, last).
			WithFact("last", entryFact(last)).
			WithNext("The id may be from another cluster. " +
				"Reload the current state, and then follow the events without an id.")
	}
	entries, err := e.Node.Trail(e.call.ctx, v, after, 1)
	if err != nil {
		return err
	}
	if len(entries) == 0 || entries[0].FirstSeq() > after+1 {
		return problems.Newf(apiv1.CodeAuditRowNotFound,
			"Node %s no longer has event %d, which follows event %d.", e.Node.ID(), after+1, after).
			WithFact("last", entryFact(last)).
			WithNext("Try the other nodes. If none of them has the event, reload the current state, and then follow the " +
				"events without an id.")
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
		v := e.Node.View()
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
		if err := e.waitForEntries(v); err != nil {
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
	entries, err := e.Node.Trail(e.call.ctx, v, e.lastExaminedSeq, eventBatchSize)
	if err != nil {
		return false, err
	}
	e.owners.After = v
	for _, entry := range entries {
		if entry.FirstSeq() > e.lastExaminedSeq+1 || e.mustEnd() {
			// If an entry is missing, the client gets an error about it when it reconnects.
			return false, errStreamEnded
		}
		if err := e.sendEvent(w, entry, v); err != nil {
			return false, err
		}
		e.lastExaminedSeq = entry.Seq
	}
	if len(entries) == 0 { // the view has newer entries, but this node's audit trail lacks them
		return false, errStreamEnded
	}
	e.rememberView(v)
	return true, nil
}

// rememberView runs between batches. Once the stream has caught up with a view, it keeps that view as
// owners.Before for the next batch. If the stream stays behind, it drops the old view after a while, so that a
// slow client can't pin it in memory.
func (e *eventStream) rememberView(v *fsm.View) {
	e.owners.After = nil
	if !e.filter.needsOwners() {
		return
	}
	switch {
	case e.lastExaminedSeq >= newestAuditSeq(v):
		e.owners = waiters.Owners{Before: v}
		e.caughtUpAt = time.Now()
	case time.Since(e.caughtUpAt) > eventWriteTimeout:
		e.owners.Before = nil
	}
}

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

func (e *eventStream) printf(w io.Writer, format string, args ...any) error {
	if err := e.call.extendWriteDeadline(eventWriteTimeout); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, format, args...)
	return err
}

// sendHeartbeat ends the stream instead if the node has lost contact with the cluster, or the client its right to read.
func (e *eventStream) sendHeartbeat(w io.Writer) error {
	e.lastHeartbeat = time.Now()
	if e.Node.CanServe() != nil {
		return errStreamEnded
	}
	if p, err := e.authenticate(e.call); err != nil || !p.Role.Has(roles.MayRead) {
		return errStreamEnded
	}
	return e.printf(w, ": alive\nid: %d\n\n", e.lastExaminedSeq)
}

func (e *eventStream) mustEnd() bool {
	if e.call.principal.Kind == roles.ByToken {
		token := e.Node.View().TokenOfActor(e.call.actor)
		if token == nil || token.RevokedMs != 0 || token.Expired(e.nowMs()) {
			return true
		}
	}
	return e.call.ctx.Err() != nil || e.isDraining()
}

// waitForEntries waits for a heartbeat, or for an entry after the view that may pass the filter. It skips the others.
func (e *eventStream) waitForEntries(v *fsm.View) error {
	// In HTTP/2, the write deadline also ends an idle stream.
	if err := e.call.extendWriteDeadline(heartbeatInterval + eventWriteTimeout); err != nil {
		return err
	}
	var tokenExpires <-chan time.Time
	if ms := e.call.principal.ExpiryMs; ms != 0 {
		tokenExpires = time.After(time.UnixMilli(ms).Sub(e.Node.Wall()))
	}

	nextFlush := time.Now().Add(flushInterval)
	changed, unsubscribe := e.stateWaiters.Subscribe(v, e.filter.topics()...)
	select {
	case <-changed:
	case <-time.After(time.Until(e.lastHeartbeat.Add(heartbeatInterval))):
	case <-e.call.ctx.Done():
	case <-e.drainStarted:
	case <-tokenExpires:
	}
	if quiet := unsubscribe(); newestAuditSeq(quiet) > e.lastExaminedSeq {
		e.lastExaminedSeq = newestAuditSeq(quiet)
		e.rememberView(quiet)
	}

	pace.Sleep(e.call.ctx, time.Until(nextFlush))
	if e.mustEnd() {
		return errStreamEnded
	}
	return nil
}

const (
	// maxTrailScans limits how many reports and searches for a person a node runs at the same time.
	maxTrailScans = 8
	// maxTrailScansPerCustomer is a hosted customer's quota of them (rule M6).
	maxTrailScansPerCustomer = 2
	keepAliveInterval        = 200 * time.Millisecond
)

// trailStream is a streamed response that scans much of the audit trail. It keeps its first error.
type trailStream struct {
	out *deadlineStream
	// pause waits when the scan must give way to the node's writes.
	pause func() error
	// auditDir is the directory of the audit files. lastSeq is the last entry to read.
	auditDir      string
	lastSeq       uint64
	lastKeepAlive time.Time
	err           error
}

// streamFromTrail returns a response that streams whatever write produces from the audit trail.
func (s *service) streamFromTrail(c *call, v *fsm.View, mediaType string, write func(*trailStream)) (any, error) {
	dir, err := s.Node.History(c.ctx, v)
	if err != nil {
		return nil, err
	}
	running, acquired := s.trailScans.Acquire(c.quotaCustomer, maxTrailScansPerCustomer, maxTrailScans)
	if !acquired {
		p := problems.Newf(apiv1.CodeOverloaded,
			"This node is already generating %d reports, which is the maximum.", maxTrailScans)
		if c.quotaCustomer != "" && running > 0 {
			p = problems.Newf(apiv1.CodeOverloaded,
				"This node is already generating as many reports for %s as the customer's quota currently allows: %d.",
				c.quotaCustomer, running)
		}
		return nil, p.WithNext("Try again when they have finished, or use another node.")
	}
	return streamedBody{mediaType, func(w io.Writer) error {
		defer s.trailScans.Release(c.quotaCustomer)
		stream := &trailStream{
			out:           &deadlineStream{writer: w, connection: http.NewResponseController(c.exchange)},
			pause:         s.Node.Pacer().Job(c.ctx),
			auditDir:      dir,
			lastSeq:       newestAuditSeq(v),
			lastKeepAlive: time.Now(),
		}
		write(stream)
		return stream.err
	}}, nil
}

func (s *trailStream) writeText(text string) {
	if s.err == nil {
		_, s.err = io.WriteString(s.out, text)
	}
}

func (s *trailStream) writeLine(value any) {
	text, err := encodeJSON(value)
	s.err = cmp.Or(s.err, err, s.pause())
	s.writeText(string(text))
}

// yield gives way to the node's writes, and should be called between small steps. Every
// keepAliveInterval it calls sendKeepAlive and flushes, so that the client keeps waiting.
func (s *trailStream) yield(sendKeepAlive func()) error {
	s.err = cmp.Or(s.err, s.pause())
	if time.Since(s.lastKeepAlive) >= keepAliveInterval {
		sendKeepAlive()
		s.lastKeepAlive = time.Now()
		s.err = cmp.Or(s.err, s.out.connection.Flush())
	}
	return s.err
}
