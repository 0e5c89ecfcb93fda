package gossip

import (
	"io"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// Memberlist accepts any number of connections, and reads up to 20 MiB from each before it checks the key. These
// limits keep a stranger from using up the node's memory and file descriptors. A node's entry has about 200 bytes.
const (
	maxStreams     = 64
	maxStreamBytes = 256 << 10
	streamTimeout  = 5 * time.Second
)

// limitedTransport is memberlist's transport, with limits on incoming connections.
type limitedTransport struct {
	*memberlist.NetTransport
	streams chan net.Conn
	stopped chan struct{}
}

func listen(c *memberlist.Config) (*limitedTransport, error) {
	inner, err := memberlist.NewNetTransport(&memberlist.NetTransportConfig{
		BindAddrs: []string{c.BindAddr},
		BindPort:  c.BindPort,
		Logger:    c.Logger,
	})
	if err != nil {
		return nil, err
	}
	t := &limitedTransport{NetTransport: inner, streams: make(chan net.Conn), stopped: make(chan struct{})}
	go t.acceptStreams()
	return t, nil
}

// StreamCh implements memberlist.Transport.
func (t *limitedTransport) StreamCh() <-chan net.Conn { return t.streams }

// Shutdown implements memberlist.Transport.
func (t *limitedTransport) Shutdown() error {
	// The inner transport can only stop while somebody takes its connections.
	defer close(t.stopped)
	return t.NetTransport.Shutdown()
}

// acceptStreams passes incoming connections on to memberlist, and closes those beyond maxStreams.
func (t *limitedTransport) acceptStreams() {
	openSlots := make(chan struct{}, maxStreams)
	for {
		var conn net.Conn
		select {
		case conn = <-t.NetTransport.StreamCh():
		case <-t.stopped:
			return
		}
		if len(openSlots) == maxStreams {
			_ = conn.Close() // nothing was written
			continue
		}
		openSlots <- struct{}{}
		stream := &limitedStream{
			Conn:    conn,
			limited: io.LimitReader(conn, maxStreamBytes),
			release: sync.OnceFunc(func() { <-openSlots }),
		}
		select {
		case t.streams <- stream:
		case <-t.stopped:
			_ = stream.Close() // nothing was written
		}
	}
}

// limitedStream is a connection that ends after maxStreamBytes, and counts as open until it is closed.
type limitedStream struct {
	net.Conn
	limited io.Reader
	release func()
}

func (s *limitedStream) Read(p []byte) (int, error) { return s.limited.Read(p) }

func (s *limitedStream) Close() error {
	s.release()
	return s.Conn.Close()
}
