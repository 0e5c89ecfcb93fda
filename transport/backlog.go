package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
)

// ErrBacklogFull means that a node's connection was closed because too many were already waiting for Raft or the
// RPC server to accept them.
var ErrBacklogFull = errors.New("too many connections are waiting to be accepted")

// maxBacklog is far above what the nodes of one cluster open at a time.
const maxBacklog = 64

// backlog is the net.Listener of one protocol. It queues the connections that the Port has verified until the
// protocol's server accepts them. Adding a connection never blocks, so a server that hangs or has not started
// can't delay the other protocol.
type backlog struct {
	address net.Addr
	waiting chan *nodeConn
	done    chan struct{}

	mu     sync.Mutex
	closed bool
}

func newBacklog(address net.Addr) *backlog {
	return &backlog{
		address: address,
		waiting: make(chan *nodeConn, maxBacklog),
		done:    make(chan struct{}),
	}
}

// push queues a connection. After an error, the caller must close the connection.
func (b *backlog) push(conn *nodeConn) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return fmt.Errorf("pass on the connection: %w", net.ErrClosed)
	}
	select {
	case b.waiting <- conn:
		return nil
	default:
		return ErrBacklogFull
	}
}

func (b *backlog) next() (*nodeConn, error) { return b.nextUntil(nil) }

// nextUntil is next, but gives up when stop is closed.
func (b *backlog) nextUntil(stop <-chan struct{}) (*nodeConn, error) {
	// Check done first, because the second select chooses at random if a connection is waiting too.
	select {
	case <-b.done:
		return nil, net.ErrClosed
	default:
	}
	select {
	case <-stop:
		return nil, net.ErrClosed
	case <-b.done:
		return nil, net.ErrClosed
	case conn := <-b.waiting:
		return conn, nil
	}
}

// Accept implements net.Listener.
func (b *backlog) Accept() (net.Conn, error) {
	conn, err := b.next()
	if err != nil {
		return nil, err // not a typed nil
	}
	return conn, nil
}

// Addr implements net.Listener.
func (b *backlog) Addr() net.Addr { return b.address }

// Close implements net.Listener. It closes the connections that wait and leaves
// the port and the other protocol open.
func (b *backlog) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return nil
	}
	b.closed = true
	close(b.done)
	var errs []error
	for {
		select {
		case conn := <-b.waiting:
			errs = append(errs, conn.abort())
		default:
			return errors.Join(errs...)
		}
	}
}

// temporaryListener accepts connections from a backlog. Closing it leaves the backlog open.
type temporaryListener struct {
	*backlog
	ctx    context.Context
	cancel context.CancelFunc
}

// Accept implements net.Listener.
func (b temporaryListener) Accept() (net.Conn, error) {
	conn, err := b.nextUntil(b.ctx.Done())
	if err != nil {
		return nil, err // not a typed nil
	}
	return conn, nil
}

// Close implements net.Listener.
func (b temporaryListener) Close() error {
	b.cancel()
	return nil
}

// abort closes the connection without a TLS close alert, which could block for seconds if the peer has stopped
// reading.
func (c *nodeConn) abort() error {
	c.untrack()
	return ignoreClosed(c.NetConn().Close())
}
