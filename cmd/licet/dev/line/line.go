// Package line lets `licet dev` cut a node off from the others, without root and without a proxy.
//
// A node that finds the file DATA_DIR.line at its start watches it. While the file says "cut", all
// that goes through the node port vanishes, as on a broken line. Gossip, which is only a hint, and
// the API go on. Without the file, nothing stands between a node and the network.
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

// What the file says.
const (
	Up  = "up"
	Cut = "cut"
)

const pollInterval = 100 * time.Millisecond

// File returns the name of the file for a node's data directory.
func File(dataDir string) string { return filepath.Clean(dataDir) + ".line" }

// Line is a node's line to the others. It is safe for concurrent use.
type Line struct {
	// outage is nil while the line is up. Otherwise it ends when the line heals.
	outage atomic.Pointer[context.Context]
}

// Watch follows the file of a data directory until ctx ends. It returns nil if there is no file.
// changed is called with Cut or Up whenever the line changes.
func Watch(ctx context.Context, dataDir string, onChange func(state string)) *Line {
	if _, err := os.Stat(File(dataDir)); err != nil {
		return nil
	}
	l := new(Line)
	heal := context.CancelFunc(nil)
	poll := func() {
		text, _ := os.ReadFile(File(dataDir)) // a file that is gone cuts nothing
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
		for pace.Beat(ctx, pollInterval) {
			poll()
		}
	}()
	return l
}

// Dial connects to another node. While the line is cut, it waits.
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

// Listener puts the line before the connections that a listener accepts.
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
	return &conn{Conn: c, line: l.line}, nil
}

type conn struct {
	net.Conn
	line   *Line
	broken atomic.Bool
}

// dropsData reports whether bytes vanish. A stream with a gap is of no use, so it ends with the outage.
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
