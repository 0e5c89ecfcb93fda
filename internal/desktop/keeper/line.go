package keeper

import (
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// The keeper is a child process that holds a seat for an application. This file encodes, parses and sends the lines of
// text that the two exchange on a pipe.

// maxLineBytes bounds a line in either direction, in bytes.
const maxLineBytes = 64 << 10

// line is one message of the pipe protocol: a verb, followed by alternating field names and values.
type line []string

func (l line) verb() string { return l[0] }

// isFinal reports whether the keeper exits after this line.
func (l line) isFinal() bool {
	return slices.Contains([]string{"borrowed", "returned", "written", "error", "closed"}, l.verb())
}

// String encodes the line as the verb and tab-separated NAME=VALUE fields, with percent escapes.
func (l line) String() string {
	var b strings.Builder
	b.WriteString(l.verb())
	for i, part := range l[1:] {
		isName := i%2 == 0
		if isName {
			b.WriteByte('\t')
		} else {
			b.WriteByte('=')
		}
		for _, c := range []byte(part) {
			wouldEndName := isName && c == '='
			if c < ' ' || c == '%' || wouldEndName {
				fmt.Fprintf(&b, "%%%02X", c)
			} else {
				b.WriteByte(c)
			}
		}
	}
	return b.String() + "\n"
}

func parseLine(text string) (line, error) {
	// .NET writes a byte order mark unless it is told not to.
	fields := strings.Split(strings.TrimPrefix(text, "\ufeff"), "\t")
	l := line{fields[0]}
	for _, field := range fields[1:] {
		name, escaped, found := strings.Cut(field, "=")
		value, err := url.PathUnescape(escaped)
		switch {
		case !found:
			return l, fmt.Errorf("%.40q is not NAME=VALUE", field)
		case err != nil:
			return l, fmt.Errorf("%.40s: write a percent sign as %%25", name)
		}
		l = append(l, name, value)
	}
	return l, nil
}

// sender writes lines, and never makes its caller wait: an application may not read for hours, and
// its seat must be renewed meanwhile.
type sender struct {
	mu      sync.Mutex
	pending []line
	wake    chan struct{}
	done    chan struct{}
}

// maxPendingLines bounds the lines that wait for room in the pipe.
const maxPendingLines = 16

func newSender(w io.Writer) *sender {
	s := &sender{wake: make(chan struct{}, 1), done: make(chan struct{})}
	go func() {
		defer close(s.done)
		for range s.wake {
			s.mu.Lock()
			lines := s.pending
			s.pending = nil
			s.mu.Unlock()
			var text strings.Builder
			for _, l := range lines {
				text.WriteString(l.String())
			}
			_, _ = io.WriteString(w, text.String()) // if the application has gone, the input ends too
			if slices.ContainsFunc(lines, line.isFinal) {
				return
			}
		}
	}()
	return s
}

// send queues a line. If the queue is full, it drops the oldest line.
func (s *sender) send(l line) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.pending) == maxPendingLines {
		s.pending = slices.Delete(s.pending, 0, 1)
	}
	s.pending = append(s.pending, l)
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// finish sends the last line, and waits a moment for the pipe to take it.
func (s *sender) finish(l line) {
	s.send(l)
	select {
	case <-s.done:
	case <-time.After(time.Second):
	}
}
