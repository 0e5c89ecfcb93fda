package api

import (
	"cmp"
	"io"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
)

const (
	// maxReadings is how many reports, and searches for a person, a node makes at a time.
	maxReadings = 4
	// readingPulse is how often such an answer says that it is alive.
	readingPulse = 200 * time.Millisecond
)

// reading is an answer that goes through much of the audit trail. It remembers its first error.
type reading struct {
	out  *paced
	rest func() error
	// dir has the rows, up to the last one.
	dir  string
	last uint64
	said time.Time
	err  error
}

// reading answers with what write makes of the trail, as it comes.
func (s *service) reading(c *call, v *fsm.View, kind string, write func(*reading)) (*answer, error) {
	dir, err := s.Node.History(c.ctx, v)
	if err != nil {
		return nil, err
	}
	select {
	case s.readings <- struct{}{}:
	default:
		p := problemf(apiv1.CodeOverloaded, "This node is making %d reports, which is the maximum.", maxReadings)
		p.next, p.retryAfter = "Try again when they are done, or through another node.", time.Second
		return nil, p
	}
	return ok(stream{kind, func(w io.Writer) error {
		defer func() { <-s.readings }()
		r := &reading{out: &paced{w: w, connection: http.NewResponseController(c.writer)}, rest: s.Node.Pacer().Job(c.ctx), dir: dir, said: time.Now()}
		r.last, _, _ = v.Chain()
		write(r)
		return r.err
	}}), nil
}

func (r *reading) text(text string) {
	if r.err == nil {
		_, r.err = io.WriteString(r.out, text)
	}
}

// line writes a value as a line of JSON.
func (r *reading) line(value any) {
	text, err := encode(value)
	r.err = cmp.Or(r.err, err, r.rest())
	r.text(string(text))
}

// yield is called between small steps. Now and then it has alive write something, so that the reader keeps waiting.
func (r *reading) yield(alive func()) error {
	if r.err = cmp.Or(r.err, r.rest()); time.Since(r.said) >= readingPulse {
		alive()
		r.said, r.err = time.Now(), cmp.Or(r.err, r.out.connection.Flush())
	}
	return r.err
}
