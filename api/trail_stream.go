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
	// maxTrailScans limits how many reports and searches for a person a node runs at the same time.
	maxTrailScans = 8
	// maxTrailScansPerCustomer is a hosted customer's quota of them (rule M6).
	maxTrailScansPerCustomer = 2
	// keepAliveInterval is the interval between keep-alive writes during a report or search.
	keepAliveInterval = 200 * time.Millisecond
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
func (s *service) streamFromTrail(c *call, v *fsm.View, mediaType string, write func(*trailStream)) (*response, error) {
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
		p.Next = "Try again when they have finished, or use another node."
		p.RetryAfter = time.Second
		return nil, p
	}
	return okResponse(streamedBody{mediaType, func(w io.Writer) error {
		defer s.trailScans.Release(c.quotaCustomer)
		stream := &trailStream{
			out:           &deadlineStream{writer: w, connection: http.NewResponseController(c.exchange)},
			pause:         s.Node.Pacer().Job(c.ctx),
			auditDir:      dir,
			lastKeepAlive: time.Now(),
		}
		stream.lastSeq = newestAuditSeq(v)
		write(stream)
		return stream.err
	}}), nil
}

func (s *trailStream) writeText(text string) {
	if s.err == nil {
		_, s.err = io.WriteString(s.out, text)
	}
}

// writeLine writes a value as a line of JSON.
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
