package gossip

import (
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/licet/licet/cluster/clusterpb"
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

func (t *limitedTransport) StreamCh() <-chan net.Conn { return t.streams }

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

const (
	// routeCheckInterval is how often a route that works is checked.
	routeCheckInterval = 20 * time.Second
	// failuresUntilBlocked is how many checks in a row must fail. A single one can coincide with a restart or a
	// partition.
	failuresUntilBlocked = 2
	// routeLifetime is how long a route is kept after its member last responded on the node port.
	routeLifetime = time.Minute
	// maxPings is how many UDP packets a check sends before it gives up.
	maxPings = 2
)

// route tracks whether this node can reach another member's gossip port. Memberlist's own list can't tell, because
// nodes also hear of each other through third nodes.
type route struct {
	address netip.AddrPort
	// checkedAt is when the last check began.
	checkedAt time.Time
	checking  bool
	// tcpFailures and udpFailures count the failed checks since the last one that succeeded.
	tcpFailures, udpFailures int
}

// AddMember is called whenever a member has responded on the node port. It starts gossiping with that member, and
// checks now and then that this still works. It doesn't wait.
func (g *Gossip) AddMember(id, address string) {
	to, err := netip.ParseAddrPort(address)
	g.mu.Lock()
	defer g.mu.Unlock()
	// A node without gossip sends no address, and a loopback address is only of use among nodes on one machine.
	if err != nil || to == g.address || to.Addr().IsLoopback() != g.address.Addr().IsLoopback() {
		delete(g.routes, id)
		return
	}
	r := g.routes[id]
	if r == nil || r.address != to {
		r = &route{address: to}
		g.routes[id] = r
	}
	// After a failure, check again at once, to confirm it or to notice the repair.
	isDue := r.tcpFailures+r.udpFailures > 0 || time.Since(r.checkedAt) >= routeCheckInterval
	if r.checking || !isDue {
		return
	}
	r.checkedAt = time.Now()
	r.checking = true
	go g.probeRoute(id, r)
}

// probeRoute tests UDP with a ping and TCP by joining the member, and records both results in r.
func (g *Gossip) probeRoute(id string, r *route) {
	udpWorks := g.ping(id, r.address)
	_, err := g.memberlist.Join([]string{r.address.String()})
	if err != nil {
		g.log.Debug("a member's gossip port is unreachable", "member", id, "reason", err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	r.tcpFailures = countFailure(r.tcpFailures, err == nil)
	r.udpFailures = countFailure(r.udpFailures, udpWorks)
	r.checking = false
}

func (g *Gossip) ping(id string, to netip.AddrPort) bool {
	for range maxPings {
		if _, err := g.memberlist.Ping(id, net.UDPAddrFromAddrPort(to)); err == nil {
			return true
		}
	}
	return false
}

// countFailure returns the number of consecutive failures after one more check, up to failuresUntilBlocked.
func countFailure(failures int, works bool) int {
	if works {
		return 0
	}
	return min(failures+1, failuresUntilBlocked)
}

// State returns this node's gossip address, and the members that it can't reach. It also deletes outdated routes.
func (g *Gossip) State() *clusterpb.GossipState {
	state := &clusterpb.GossipState{Address: g.address.String()}
	g.mu.Lock()
	defer g.mu.Unlock()
	for id, r := range g.routes {
		if time.Since(r.checkedAt) > routeLifetime {
			delete(g.routes, id)
			continue
		}
		if r.tcpFailures == failuresUntilBlocked {
			state.NoTcp = append(state.NoTcp, id)
		}
		if r.udpFailures == failuresUntilBlocked {
			state.NoUdp = append(state.NoUdp, id)
		}
	}
	slices.Sort(state.NoTcp)
	slices.Sort(state.NoUdp)
	return state
}
