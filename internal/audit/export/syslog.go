package export

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"time"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditfile"
)

const (
	// dialTimeout bounds connecting, including the TLS handshake.
	dialTimeout = 5 * time.Second
	// inFlightFor is how long entries count as in flight after they were sent. Syslog acknowledges nothing, but a
	// broken connection is noticed within this time.
	inFlightFor = 10 * time.Second
	// maxDatagramBytes is the longest datagram. A longer message is sent without the encoded entry and the request.
	maxDatagramBytes = 32_000
	// Facility "log audit" with the severities notice and informational (RFC 5424, section 6.2.1).
	deniedPriority = "<109>"
	okPriority     = "<110>"
)

// Syslog sends one syslog message (RFC 5424) for each entry: over TLS (RFC 5425) or TCP with octet counting (RFC
// 6587), or as datagrams over UDP (RFC 5426) or a local socket.
type Syslog struct {
	// URL is tls://host:port, tcp://host:port, udp://host:port, or unix:///path.
	URL *url.URL
	// TLS configures tls:// connections. If it is nil, the system's CAs are trusted.
	TLS *tls.Config
	// Node is the name of the host in messages.
	Node string

	conn net.Conn
	// peerClosed receives nil when the other side closes the connection in good order, or the error that broke it.
	peerClosed chan error
	// inFlight has the batches after lastDurableSeq, the oldest first.
	lastDurableSeq uint64
	inFlight       []sentBatch
}

type sentBatch struct {
	lastSeq uint64
	sentAt  time.Time
}

var _ Target = (*Syslog)(nil)

var errPeerClosed = errors.New("the receiver has closed the connection")

// Open implements Target. It always returns entry 0, because syslog can't tell which entries the receiver has.
func (s *Syslog) Open(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	var err error
	switch d := new(net.Dialer); s.URL.Scheme {
	case "unix":
		s.conn, err = d.DialContext(ctx, "unixgram", s.URL.Path)
	case "tls":
		s.conn, err = (&tls.Dialer{NetDialer: d, Config: s.TLS}).DialContext(ctx, "tcp", s.URL.Host)
	default:
		s.conn, err = d.DialContext(ctx, s.URL.Scheme, s.URL.Host)
	}
	if err != nil {
		return 0, err
	}
	s.peerClosed = make(chan error, 1)
	s.inFlight = nil
	if s.isStream() {
		// Only a read can detect how the connection has ended. Receivers send nothing.
		go func(conn net.Conn, peerClosed chan<- error) {
			_, err := io.Copy(io.Discard, conn)
			peerClosed <- err
		}(s.conn, s.peerClosed)
	}
	return 0, nil
}

func (s *Syslog) peerHasClosed() bool { return len(s.peerClosed) > 0 }

func (s *Syslog) isStream() bool { return s.URL.Scheme == "tcp" || s.URL.Scheme == "tls" }

// Write implements Target.
func (s *Syslog) Write(entries []Outgoing, timeout time.Duration) error {
	if s.peerHasClosed() {
		return errPeerClosed
	}
	if err := s.conn.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	if err := s.send(entries); err != nil {
		return err
	}
	s.inFlight = append(s.inFlight, sentBatch{lastSeq: entries[len(entries)-1].Seq, sentAt: time.Now()})
	return nil
}

// send writes a datagram for each entry. A stream gets all messages in one write, each after its length and a space.
func (s *Syslog) send(entries []Outgoing) (err error) {
	var frames []byte
	for _, entry := range entries {
		message, err := s.formatMessage(entry.Write)
		if err != nil {
			return err
		}
		if s.isStream() {
			frames = fmt.Appendf(frames, "%d %s", len(message), message)
		} else if _, err := s.conn.Write(message); err != nil {
			return err
		}
	}
	if s.isStream() {
		_, err = s.conn.Write(frames)
	}
	return err
}

// formatMessage formats an entry as a syslog message. Its text is one line of JSON, so no character of an entry can end
// the message or start another.
func (s *Syslog) formatMessage(entry *trail.Write) ([]byte, error) {
	text, err := new(auditfile.ExportEncoder).AppendEntry(nil, entry, nil) // a new encoder adds no line about a gap
	if err != nil {
		return nil, err
	}
	priority := okPriority
	if auditfile.OutcomeCode(entry) != "ok" {
		priority = deniedPriority
	}
	// The header is: <priority>version time host application process-id message-id structured-data. "-" means none.
	head := fmt.Appendf(nil, "%s1 %s %s licet - audit - ", priority, auditfile.FormatTime(entry), s.Node)
	text = bytes.TrimSuffix(text, []byte("\n"))
	if !s.isStream() && len(head)+len(text) > maxDatagramBytes {
		text = auditfile.ShortExportLine(entry)
	}
	return append(head, text...), nil
}

// Durable implements Target. It returns the last entry that is no longer in flight.
func (s *Syslog) Durable() (uint64, error) {
	if len(s.inFlight) > 0 && s.peerHasClosed() {
		return s.lastDurableSeq, errPeerClosed // on a quiet cluster, no further Write would notice in time
	}
	for len(s.inFlight) > 0 && time.Since(s.inFlight[0].sentAt) >= inFlightFor {
		s.lastDurableSeq = s.inFlight[0].lastSeq
		s.inFlight = s.inFlight[1:]
	}
	return s.lastDurableSeq, nil
}

// Close implements Target.
func (s *Syslog) Close(timeout time.Duration) {
	if len(s.inFlight) > 0 && timeout > 0 {
		s.awaitDelivery(timeout)
	}
	_ = s.conn.Close()
}

// awaitDelivery closes the sending half of the connection. If the receiver then closes its half, it has read all
// entries, so they count as durable. A receiver that resets the connection, or has closed it before, may not have.
func (s *Syslog) awaitDelivery(timeout time.Duration) {
	stream, canHalfClose := s.conn.(interface{ CloseWrite() error })
	if !canHalfClose || !s.isStream() || s.peerHasClosed() || stream.CloseWrite() != nil {
		return
	}
	select {
	case err := <-s.peerClosed:
		if err == nil {
			s.lastDurableSeq = s.inFlight[len(s.inFlight)-1].lastSeq
			s.inFlight = nil
		}
	case <-time.After(timeout):
	}
}
