package export

import (
	"io"
	"net"
	"net/url"
	"testing"
	"time"
)

// After a reset, the entries in flight must be sent again when the node restarts.
func TestOnlyAnOrderlyCloseConfirmsDelivery(t *testing.T) {
	for reset, want := range map[bool]uint64{false: 7, true: 0} {
		listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = listener.Close() })
		s := &Syslog{URL: &url.URL{Scheme: "tcp", Host: listener.Addr().String()}}
		if _, err := s.Open(t.Context()); err != nil {
			t.Fatal(err)
		}
		conn, err := listener.AcceptTCP()
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			_, _ = io.Copy(io.Discard, conn)
			if reset {
				_ = conn.SetLinger(0)
			}
			_ = conn.Close()
		}()
		s.inFlight = []sentBatch{{lastSeq: 7, sentAt: time.Now()}}
		s.Close(time.Minute)
		if s.lastDurableSeq != want {
			t.Errorf("reset %t: entries up to %d count as delivered, want %d", reset, s.lastDurableSeq, want)
		}
	}
}

// On a quiet cluster, no further entry follows the one that met a broken connection.
func TestBrokenConnectionDeliversNothing(t *testing.T) {
	for broken, want := range map[bool]uint64{false: 7, true: 0} {
		s := &Syslog{peerClosed: make(chan error, 1)}
		s.inFlight = []sentBatch{{lastSeq: 7, sentAt: time.Now().Add(-time.Minute)}}
		if broken {
			s.peerClosed <- io.ErrUnexpectedEOF
		}
		if got, err := s.Durable(); got != want || (err != nil) != broken {
			t.Errorf("broken %t: entries up to %d count as delivered, with error %v; want %d", broken, got, err, want)
		}
	}
}
