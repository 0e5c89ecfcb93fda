package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
)

// Trial describes a connection that is opened only to see whether that works.
type Trial struct {
	// Dial opens the connection; over TCP if nil.
	Dial Dial
	// Node is the id of the node that is expected at Address.
	Address, Node string
	// Small leaves out the post-quantum key exchange, which is nearly half of the bytes. A trial carries no data.
	Small bool
}

// TryConnection opens a new connection to a node's port, waits until each end has accepted the other's current
// certificate, and closes the connection. It is safe for concurrent use.
func (c *Certificates) TryConnection(ctx context.Context, trial Trial) error {
	d := dialer{certificates: c, dialPlain: trial.Dial}
	if trial.Small {
		d.curves = []tls.CurveID{tls.X25519, tls.CurveP256}
	}
	conn, err := d.dial(ctx, trial.Address, ProtocolRPC, trial.Node)
	if err != nil {
		return err
	}

	abort := func() { _ = conn.abort() } // nothing was sent
	defer abort()
	stop := context.AfterFunc(ctx, abort)
	defer stop()

	// A rejection arrives only after the handshake. Otherwise, the gRPC server of every release speaks first.
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		return fmt.Errorf("%w: %w", ErrHandshake, cmp.Or(ctx.Err(), err))
	}
	return nil
}
