package api

import (
	"cmp"
	"io"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
)

const (
	// maxReadings limits how many reports and searches for a person a node runs at the same time.
	maxReadings = 8
	// customerReadings is a hosted customer's quota of them (rule M6).
	customerReadings = 2
	// keepAliveInterval is the interval between keep-alive writes during a report or search.
	keepAliveInterval = 200 * time.Millisecond
)

// trailStream is a streamed response that scans much of the audit trail. It keeps its first error.
type trailStream struct {
	out   *streamBody
	pause func() error
	// dir is the directory of the audit files. last is the last row to read.
	dir           string
	last          uint64
	lastKeepAlive time.Time
	err           error
}

// streamFromTrail returns a response that streams whatever write produces from the audit trail.
func (s *service) streamFromTrail(c *call, v *fsm.View, kind string, write func(*trailStream)) (*answer, error) {
	dir, err := s.Node.History(c.ctx, v)
	if err != nil {
		return nil, err
	}
	if own, taken := s.readings.Acquire(c.countsFor, customerReadings, maxReadings); !taken {
		p := problems.Newf(apiv1.CodeOverloaded,
			"This node is already generating %d reports, which is the maximum.", maxReadings)
		if c.countsFor != "" && own > 0 {
			p = problems.Newf(apiv1.CodeOverloaded,
				"This node is already generating as many reports for %s as the customer's quota currently allows: %d.",
				c.countsFor, own)
		}
		p.Next = "Try again when they have finished, or use another node."
		p.RetryAfter = time.Second
		return nil, p
	}
	return ok(stream{kind, func(w io.Writer) error {
		defer s.readings.Release(c.countsFor)
		r := &trailStream{
			out:           &streamBody{w: w, connection: http.NewResponseController(c.writer)},
			pause:         s.Node.Pacer().Job(c.ctx),
			dir:           dir,
			lastKeepAlive: time.Now(),
		}
		r.last, _, _ = v.Chain()
		write(r)
		return r.err
	}}), nil
}

func (r *trailStream) text(text string) {
	if r.err == nil {
		_, r.err = io.WriteString(r.out, text)
	}
}

// line writes a value as a line of JSON.
func (r *trailStream) line(value any) {
	text, err := encode(value)
	r.err = cmp.Or(r.err, err, r.pause())
	r.text(string(text))
}

// yield gives way to the node's writes, and should be called between small steps. Every
// keepAliveInterval it calls alive and flushes, so that the client keeps waiting.
func (r *trailStream) yield(alive func()) error {
	r.err = cmp.Or(r.err, r.pause())
	if time.Since(r.lastKeepAlive) >= keepAliveInterval {
		alive()
		r.lastKeepAlive = time.Now()
		r.err = cmp.Or(r.err, r.out.connection.Flush())
	}
	return r.err
}
