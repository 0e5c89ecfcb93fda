package guard

import (
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/transport"
)

// guardedStream is a Raft stream layer that drops connections from unwanted nodes. For example, two
// members removed by a recovery could restart and elect a leader, and Raft would follow it.
type guardedStream struct {
	*transport.RaftLayer[raft.ServerAddress]
	accepts func(net.Conn) bool
	// isForeign reports whether a node of another cluster answers at a member's address.
	isForeign func(node string) bool
}

// Dial implements raft.StreamLayer.
func (s guardedStream) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	node, _, _ := strings.Cut(string(address), "@") // the address has the form ID@HOST:PORT
	if s.isForeign(node) {
		return nil, fmt.Errorf("node %s belongs to another cluster", node)
	}
	return s.RaftLayer.Dial(address, timeout)
}

// Accept implements raft.StreamLayer.
func (s guardedStream) Accept() (net.Conn, error) {
	for {
		conn, err := s.RaftLayer.Accept()
		if err != nil || s.accepts(conn) {
			return conn, err
		}
		_ = conn.Close() // nothing was sent on it
	}
}

// FilteredRaftLayer returns the node's Raft connections, without the unwanted ones.
func (g *Guard) FilteredRaftLayer() raft.StreamLayer {
	return guardedStream{g.core.RaftLayer, g.acceptsRaftFrom, g.Outsiders.isForeign}
}

// identifyPeer returns the node id from the peer's verified certificate, and the greeting that it sent as
// the TLS server name.
func identifyPeer(conn net.Conn) (id, greeting string) {
	secure, ok := conn.(interface{ ConnectionState() tls.ConnectionState })
	if !ok {
		return "", ""
	}
	state := secure.ConnectionState()
	if len(state.PeerCertificates) == 0 {
		return "", ""
	}
	holder, err := transport.IdentityOf(state.PeerCertificates[0])
	if err != nil {
		return "", ""
	}
	return holder.Name, state.ServerName
}
