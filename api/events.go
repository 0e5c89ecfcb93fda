package api

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/names"
)

const (
	// eventType is the media type of server-sent events.
	eventType = "text/event-stream"
	// eventRows is how many rows are taken of the trail at once.
	eventRows = 100
	// eventPatience is how long a reader may take for one event.
	eventPatience = 10 * time.Second
	// eventPulse is how often a stream says that it is alive, and up to where its reader has all.
	eventPulse = 15 * time.Second
	// eventRetry is when a reader comes again whose stream has ended.
	eventRetry = time.Second
)

// errOver ends a stream in good order: its reader goes on elsewhere, with the last id.
var errOver = errors.New("the stream is over")

// events is one stream: the rows of the audit trail as they are decided. It holds a few rows at a time, and none that its reader
// has not asked for by reading.
type events struct {
	s      *service
	c      *call
	filter eventFilter
	seen   whereabouts
	// at is the last row that was looked at.
	at uint64
	// pulse is when the stream said last that it is alive; current is when there were no more rows.
	pulse, current time.Time
}

// followEvents begins a stream. All that can be wrong is found before, so that it can be told.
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
	e.lookedAt(v)
	giveBack, full := s.waiters.take(s, c)
	if full != nil {
		return nil, full
	}
	s.noteRows(c, false)
	return ok(stream{eventType, func(w io.Writer) error {
		defer giveBack()
		if err := e.write(w); !errors.Is(err, errOver) {
			return err
		}
		return nil
	}}), nil
}

// read reads the request: what is wanted, and after which row.
func (e *events) read() (after uint64, resumes bool, err error) {
	q := e.c.query
	e.filter = eventFilter{
		auditFilter: q.auditFilter(),
		pool:        q.name("pool", signed.CheckName), user: names.Key(q.name("user", typed(fsm.CheckLine))), ticket: q.number("ticket", 1, maxSerial, 0),
	}
	after, resumes = q.number("after", 0, maxSerial, 0), q.values.Has("after")
	// A browser that comes again repeats the URL, and says here how far it got.
	if last := e.c.Header.Values("Last-Event-ID"); len(last) > 0 {
		if after, err = parseWhole(strings.Join(last, ","), 0, maxSerial); err != nil {
			q.fault("Last-Event-ID", "Last-Event-ID: "+err.Error())
		}
		resumes = true
	}
	return after, resumes, q.done()
}

// begin finds where the stream begins, by a view that has all that was decided before it was asked for.
func (e *events) begin(after uint64, resumes bool) (*fsm.View, error) {
	v, err := e.s.view(e.c)
	if err != nil {
		return nil, err
	}
	last, _, _ := v.Chain()
	if e.at = last; !resumes || after == last {
		return v, nil
	}
	e.at = after
	if after > last {
		p := problemf(apiv1.CodeAuditRowNotFound, "There is no event %d; the newest is %d.", after, last).with("last", apiv1.Number(int64(last))) //nolint:gosec // G115: a number of rows, entries or terms, which never comes near 2^63
		p.next = "Was that another cluster's? Read the state anew, and follow the events without an id."
		return nil, p
	}
	rows, err := e.s.Node.Trail(e.c.ctx, v, after, 1)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 || rows[0].Seq != after+1 {
		p := problemf(apiv1.CodeAuditRowNotFound, "Node %s no longer has event %d, the one after %d.", e.s.Node.ID(), after+1, after).with("last", apiv1.Number(int64(last))) //nolint:gosec // G115: a number of rows, entries or terms, which never comes near 2^63
		p.next = "Ask the other nodes. If none has it, read the state anew, and follow the events without an id."
		return nil, p
	}
	return v, nil
}

// write sends events until the stream is over, or its reader is too slow or gone.
func (e *events) write(w io.Writer) error {
	e.pulse = time.Now()
	if err := e.say(w, "retry: %d\nid: %d\n\n", eventRetry.Milliseconds(), e.at); err != nil {
		return err
	}
	for {
		v := e.s.Node.View()
		more, err := e.pass(w, v)
		if err == nil && time.Since(e.pulse) >= eventPulse {
			err = e.beat(w)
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

// pass sends what is next of a view, and says whether there is more.
func (e *events) pass(w io.Writer, v *fsm.View) (more bool, err error) {
	last, _, _ := v.Chain()
	if e.at >= last {
		e.lookedAt(v)
		return false, nil
	}
	rows, err := e.s.Node.Trail(e.c.ctx, v, e.at, eventRows)
	if err != nil {
		return false, err
	}
	e.seen.after = v

	for _, row := range rows {
		if row.Seq != e.at+1 || e.ended() {
			// Whoever comes again for a row that is not there is told so.
			return false, errOver
		}
		if err := e.send(w, row, v); err != nil {
			return false, err
		}
		e.at = row.Seq
	}
	if len(rows) == 0 {
		return false, errOver
	}
	e.lookedAt(v)
	return true, nil
}

// lookedAt notes the state up to which all was looked at. One that is older is let go after a while: a reader who is slow must not keep it.
func (e *events) lookedAt(v *fsm.View) {
	e.seen.after = nil
	switch last, _, _ := v.Chain(); {
	case !e.filter.placed():
	case e.at >= last:
		e.seen = whereabouts{before: v}
		e.current = time.Now()
	case time.Since(e.current) > eventPatience:
		e.seen.before = nil
	}
}

func (e *events) send(w io.Writer, row *fsm.Write, v *fsm.View) error {
	fits, err := e.filter.fits(row, &e.seen)
	if err != nil || !fits {
		return err
	}
	x, err := eventOf(row, v)
	if err != nil {
		return err
	}
	text, err := encode(x)
	if err != nil {
		return err
	}
	return e.say(w, "id: %d\nevent: %s\ndata: %s\n", row.Seq, x.Event, text)
}

// say writes within the time that a reader has.
func (e *events) say(w io.Writer, format string, args ...any) error {
	if err := e.c.extend(eventPatience); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, format, args...)
	return err
}

// beat says that the stream is alive, and how far it is. It is not if the node has lost the cluster, or if whoever reads may no more.
func (e *events) beat(w io.Writer) error {
	e.pulse = time.Now()
	if e.s.Node.Ready() != nil {
		return errOver
	}
	if p, err := e.s.authenticate(e.c); err != nil || !p.Role.Has(fsm.MayRead) {
		return errOver
	}
	return e.say(w, ": alive\nid: %d\n\n", e.at)
}

// ended: nobody reads any more, the time is up, the node is about to stop, or the reader's API token has ended.
func (e *events) ended() bool {
	if e.c.principal.Kind == fsm.ByToken {
		if x := e.s.Node.View().TokenOf(e.c.actor); x == nil || x.RevokedMs != 0 || x.Expired(e.s.Node.Wall().UnixMilli()) {
			return true
		}
	}
	return e.c.ctx.Err() != nil || e.s.draining()
}

// expiry tells when the reader's token expires; nil if it does not.
func (e *events) expiry() <-chan time.Time {
	if e.c.principal.ExpiryMs == 0 {
		return nil
	}
	return time.After(time.UnixMilli(e.c.principal.ExpiryMs).Sub(e.s.Node.Wall()))
}

// wait returns when there are further rows, or it is time to say something.
func (e *events) wait() error {
	// Over HTTP/2 a deadline ends also who has nothing to write.
	if err := e.c.extend(eventPulse + eventPatience); err != nil {
		return err
	}
	// What comes at once goes out together.
	pause(e.c.ctx, lookEvery)
	met := func(v *fsm.View) bool {
		last, _, _ := v.Chain()
		return last > e.at
	}
	came, leave := e.s.waiters.notice(e.s.Node, met)
	defer leave()
	if !met(e.s.Node.View()) {
		select {
		case <-came:
		case <-time.After(time.Until(e.pulse.Add(eventPulse))):
		case <-e.c.ctx.Done():
		case <-e.s.drained:
		case <-e.expiry():
		}
	}
	if e.ended() {
		return errOver
	}
	return nil
}
