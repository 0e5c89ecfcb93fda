// Package line simulates a network partition for `licet dev`, without root and without a proxy. It is not a stable API.
//
// If the control file DATA_DIR.line exists when a node starts, the node watches it. While the file contains "cut",
// all traffic on the node port is dropped. The API and gossip, which is only a hint, keep working. Without the file,
// the node uses the network directly.
package line

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/licet/licet/internal/system/pace"
)

// The contents of the control file for a connected and for an isolated node.
const (
	Up  = "up"
	Cut = "cut"
)

const pollInterval = 100 * time.Millisecond

// File returns the path of the control file for a node's data directory.
func File(dataDir string) string { return filepath.Clean(dataDir) + ".line" }

// Line is a node's simulated network link to the other nodes. It is safe for concurrent use.
type Line struct {
	// outage is nil while the node is connected. Otherwise it is cancelled when the partition ends.
	outage atomic.Pointer[context.Context]
}

// Watch polls the control file until ctx ends, and calls onChange with Cut or Up after each change. It returns nil if
// there is no control file.
func Watch(ctx context.Context, dataDir string, onChange func(state string)) *Line {
	if _, err := os.Stat(File(dataDir)); err != nil {
		return nil
	}
	l := new(Line)
	var heal context.CancelFunc // ends the current partition; nil while the node is connected
	poll := func() {
		text, _ := os.ReadFile(File(dataDir)) // a missing file means Up
		switch cut := strings.TrimSpace(string(text)) == Cut; {
		case cut && heal == nil:
			var outage context.Context
			outage, heal = context.WithCancel(ctx)
			l.outage.Store(&outage)
			onChange(Cut)
		case !cut && heal != nil:
			l.outage.Store(nil)
			heal()
			heal = nil
			onChange(Up)
		}
	}
	poll()
	go func() {
		for pace.SleepUntilBeat(ctx, pollInterval) {
			poll()
		}
	}()
	return l
}

// Dial connects to another node. During a partition, it waits.
func (l *Line) Dial(ctx context.Context, address string) (net.Conn, error) {
	if outage := l.outage.Load(); outage != nil {
		select {
		case <-(*outage).Done():
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &conn{Conn: c, line: l}, nil
}

// Listener wraps a listener, so that partitions affect the connections that it accepts.
func (l *Line) Listener(inner net.Listener) net.Listener { return listener{inner, l} }

type listener struct {
	net.Listener
	line *Line
}

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if l.line.outage.Load() != nil {
		_ = c.Close() // a silent handshake would look like a link that drops only large packets
	}
	return &conn{Conn: c, line: l.line}, nil
}

// conn is a connection over the simulated link. Once it is broken, it silently discards all data.
type conn struct {
	net.Conn
	line   *Line
	broken atomic.Bool
}

// dropsData reports whether the connection is broken, and marks it as broken if a partition is in progress. A stream
// with a gap is useless, so a broken connection is closed when the partition ends.
func (c *conn) dropsData() bool {
	if outage := c.line.outage.Load(); outage != nil && !c.broken.Swap(true) {
		context.AfterFunc(*outage, func() { _ = c.Close() })
	}
	return c.broken.Load()
}

func (c *conn) Read(p []byte) (int, error) {
	for {
		n, err := c.Conn.Read(p)
		switch {
		case !c.dropsData():
			return n, err
		case err != nil:
			return 0, err
		}
	}
}

func (c *conn) Write(p []byte) (int, error) {
	if c.dropsData() {
		_, err := c.Conn.Write(nil) // it fails once the connection is closed
		return len(p), err
	}
	return c.Conn.Write(p)
}
