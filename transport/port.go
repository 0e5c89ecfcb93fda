package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

const defaultMaxHandshakes = 64

// Options configures a Port.
type Options struct {
	// Certificates is required.
	Certificates *Certificates
	// HandshakeTimeout bounds a handshake from the acceptance of its
	// connection to its end. Zero means 10 seconds.
	HandshakeTimeout time.Duration
	// MaxHandshakes limits concurrent handshakes. Further connections wait in the operating system's queue. Zero
	// means 64.
	MaxHandshakes int
	// Rejected, if set, is called with the reason for every rejected connection. remote is nil if Accept itself
	// failed. It is called concurrently, must not block, and must not call Port.Close.
	OnRejected func(remote net.Addr, err error)
	// Welcome, if set, answers machines that want to join the cluster. They have no node certificate yet, and present
	// an invitation instead. The exchange must end within HandshakeTimeout.
	Welcome Welcome
}

// Port is one TCP listener shared by Raft and the RPC between nodes. A connection is handed to one of the
// two, by ALPN, once the peer has proved that it is a node. All others are closed and reported. Port is
// safe for concurrent use.
type Port struct {
	listener net.Listener
	options  Options
	// The backlogs queue the authenticated connections until their server accepts them. Each is a net.Listener.
	raftBacklog    *backlog
	rpcBacklog     *backlog
	handshakeSlots chan struct{} // a semaphore with one element for each running handshake

	ctx       context.Context // ends when the port closes
	cancel    context.CancelFunc
	running   sync.WaitGroup
	closeOnce sync.Once
	closeErr  error
}

// NewPort takes ownership of an open listener, and serves it until Close.
func NewPort(listener net.Listener, options Options) *Port {
	if options.HandshakeTimeout <= 0 {
		options.HandshakeTimeout = defaultHandshakeTimeout
	}
	if options.MaxHandshakes <= 0 {
		options.MaxHandshakes = defaultMaxHandshakes
	}
	if options.OnRejected == nil {
		options.OnRejected = func(net.Addr, error) {}
	}
	port := &Port{
		listener:       listener,
		options:        options,
		raftBacklog:    newBacklog(listener.Addr()),
		rpcBacklog:     newBacklog(listener.Addr()),
		handshakeSlots: make(chan struct{}, options.MaxHandshakes),
	}
	port.ctx, port.cancel = context.WithCancel(context.Background())
	port.running.Go(port.acceptAll)
	return port
}

// Addr returns the address that the port listens at.
func (p *Port) Addr() net.Addr { return p.listener.Addr() }

// RPCListener returns the listener for the gRPC server, which must use
// ServerCredentials. Closing it, as the gRPC server does when it stops, leaves
// Raft's side open. Every call returns the same listener.
func (p *Port) RPCListener() net.Listener { return p.rpcBacklog }

// TemporaryRPCListener is like RPCListener, for a temporary server that runs before the real one. Closing the result
// leaves the real listener open.
func (p *Port) TemporaryRPCListener() net.Listener {
	ctx, cancel := context.WithCancel(p.ctx)
	return temporaryListener{p.rpcBacklog, ctx, cancel}
}

// Close stops listening, aborts running handshakes, closes both protocols' listeners and waits for the port's
// goroutines. The gRPC server and the RaftLayer must close the connections that they have accepted. Further
// calls return the same error.
func (p *Port) Close() error {
	p.closeOnce.Do(func() {
		p.cancel()
		p.closeErr = errors.Join(ignoreClosed(p.listener.Close()), p.raftBacklog.Close(), p.rpcBacklog.Close())
	})
	p.running.Wait()
	return p.closeErr
}

// acceptAll accepts connections until the port or its listener closes. Each handshake runs in its own goroutine.
func (p *Port) acceptAll() {
	defer p.closeBacklogs()
	const minPause, maxPause = 5 * time.Millisecond, time.Second
	var pause time.Duration
	for p.takeHandshakeSlot() {
		raw, err := p.listener.Accept()
		if err == nil {
			pause = 0
			p.running.Go(func() {
				defer p.freeHandshakeSlot()
				p.handleConn(raw)
			})
			continue
		}
		p.freeHandshakeSlot()
		if p.ctx.Err() != nil {
			return
		}
		p.options.OnRejected(nil, fmt.Errorf("accept: %w", err))
		if errors.Is(err, net.ErrClosed) {
			return
		}
		// The process is probably out of file descriptors. That is temporary, so back off and retry.
		pause = min(max(2*pause, minPause), maxPause)
		if !p.wait(pause) {
			return
		}
	}
}

// closeBacklogs tells both servers that no more connections will arrive.
func (p *Port) closeBacklogs() {
	if err := errors.Join(p.raftBacklog.Close(), p.rpcBacklog.Close()); err != nil {
		p.options.OnRejected(nil, err)
	}
}

// handleConn performs the handshake of an incoming connection, and then dispatches or rejects the connection.
func (p *Port) handleConn(raw net.Conn) {
	ctx, cancel := context.WithTimeout(p.ctx, p.options.HandshakeTimeout)
	defer cancel()
	certificates := p.options.Certificates.renewedState()
	acceptsInvitations := p.options.Welcome != nil
	conn, err := certificates.serverHandshake(ctx, raw, acceptsInvitations)
	switch {
	case err != nil:
		err = errors.Join(err, ignoreClosed(raw.Close()))
	case conn.ConnectionState().NegotiatedProtocol == ProtocolInvited:
		err = certificates.answerInvited(ctx, conn, p.options.Welcome)
		_ = conn.Close() // the machine may have closed first
	default:
		if err = p.dispatch(conn); err != nil {
			err = errors.Join(err, ignoreClosed(conn.Close()))
		}
	}
	if err == nil || p.ctx.Err() != nil {
		return
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("handshake timed out after %s: %w", p.options.HandshakeTimeout, err)
	}
	p.options.OnRejected(raw.RemoteAddr(), err)
}

// dispatch queues a node's connection for Raft or the gRPC server to accept.
func (p *Port) dispatch(conn *nodeConn) error {
	p.options.Certificates.trackConn(conn)
	switch agreed := conn.ConnectionState().NegotiatedProtocol; agreed {
	case ProtocolRaft:
		return p.raftBacklog.push(conn)
	case ProtocolRPC:
		return p.rpcBacklog.push(conn)
	default:
		return fmt.Errorf("%w: got %q", ErrProtocol, agreed)
	}
}

// takeHandshakeSlot waits until another handshake may start. It returns false if the port closes first.
func (p *Port) takeHandshakeSlot() bool {
	select {
	case p.handshakeSlots <- struct{}{}:
		return true
	case <-p.ctx.Done():
		return false
	}
}

func (p *Port) freeHandshakeSlot() { <-p.handshakeSlots }

// wait sleeps. It returns false if the port closes first.
func (p *Port) wait(pause time.Duration) bool {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-p.ctx.Done():
		return false
	}
}
