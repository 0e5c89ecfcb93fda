package gossip

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"
)

func TestConnectionsAreLimited(t *testing.T) {
	t.Parallel()
	transport, err := listen(&memberlist.Config{BindAddr: "127.0.0.1", Logger: newGossipLog(hclog.NewNullLogger())})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = transport.Shutdown() })
	dial := func() net.Conn {
		conn, err := net.DialTCP("tcp", nil, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: transport.GetAutoBindPort()})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		return conn
	}
	var caller, accepted net.Conn
	for range maxStreams {
		caller = dial()
		accepted = <-transport.StreamCh()
	}
	if _, err := io.ReadAll(dial()); err != nil {
		t.Errorf("one connection too many was not closed: %v", err)
	}
	go func() {
		_, _ = caller.Write(make([]byte, 2*maxStreamBytes))
		_ = caller.Close()
	}()
	if n, err := io.Copy(io.Discard, accepted); n != maxStreamBytes {
		t.Errorf("%d bytes were read: %v", n, err)
	}
	_ = accepted.Close()
	dial()
	_ = (<-transport.StreamCh()).Close()
}
