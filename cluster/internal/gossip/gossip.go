// Package gossip lets nodes find each other's addresses, with hashicorp/memberlist.
//
// Gossip is only a hint: Raft's configuration alone says who is a member. A node asks NodeAddresses where to look for a
// cluster, and calls JoinSeeds from time to time to reach its seeds. Members need no seeds: they tell each other their
// gossip addresses over the node port (AddMember).
//
// A Keyring holds the keys that encrypt gossip. The first key comes from the configuration, and later ones are kept in
// the data directory. Package keys changes them.
package gossip

import (
	"encoding/json"
	"errors"
	"fmt"
	stdlog "log"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"

	"github.com/licet/licet/cluster/internal/logfilter"
	"github.com/licet/licet/internal/system/lazy"
	"github.com/licet/licet/internal/system/roundtrip"
)

// Options say how nodes learn each other's addresses.
type Options struct {
	// Listen and Advertise are ip:port, used for UDP and TCP.
	Listen, Advertise string
	// Seeds are gossip addresses of other nodes.
	Seeds []string
	// Key is the initial encryption key of 16, 24 or 32 bytes (see Keyring). If it is nil, gossip is not encrypted.
	Key []byte
}

// Self is what a node tells the others: its id, its site and the address of its node port. That port carries Raft and
// the RPCs between nodes, and is separate from the gossip port.
type Self struct{ ID, Site, Address string }

// gossipMeta is a node's metadata in gossip. It must fit into memberlist.MetaMaxSize bytes.
type gossipMeta struct {
	Address string `json:"a"`
	Site    string `json:"s"`
}

// Gossip runs memberlist. It is safe for concurrent use.
type Gossip struct {
	memberlist *memberlist.Memberlist
	liveNodes  *gossipNodes
	seeds      []string
	log        hclog.Logger
	conflicts  *gossipConflicts
	// address is this node's advertised address.
	address netip.AddrPort

	mu sync.Mutex
	// routes holds what is known about gossip with each member, by id.
	routes map[string]*route
	// joiningSeeds holds the seeds that are being contacted right now.
	joiningSeeds map[string]bool
	// joinedAt holds when each seed last responded.
	joinedAt map[string]time.Time
}

// Start starts gossiping. It encrypts with keys, unless keys is nil.
func Start(self Self, o Options, keys *Keyring, log hclog.Logger) (*Gossip, error) {
	meta, err := json.Marshal(gossipMeta{Address: self.Address, Site: self.Site})
	if err != nil {
		return nil, err
	}
	config := memberlist.DefaultWANConfig()
	config.ProbeTimeout = roundtrip.Reply
	// A node that has moved is accepted once it is known to have been down, which should take less than a minute.
	config.SuspicionMult = 2
	config.Name = self.ID
	if config.BindAddr, config.BindPort, err = splitAddress(o.Listen); err != nil {
		return nil, fmt.Errorf("gossip.listen: %w", err)
	}
	if config.AdvertiseAddr, config.AdvertisePort, err = splitAddress(o.Advertise); err != nil {
		return nil, fmt.Errorf("gossip.advertise: %w", err)
	}
	if keys != nil {
		config.Keyring = keys.installed
	}
	// The messages are a few dozen bytes, and each would allocate a compressor.
	config.EnableCompression = false
	config.Delegate = gossipDelegate{meta}
	// Let a node come back at a new address as soon as it is known to have been down.
	config.DeadNodeReclaimTime = time.Nanosecond
	conflicts := newGossipConflicts(self.ID, log)
	config.Conflict = conflicts
	alive := &gossipNodes{nodes: map[string]gossipNode{}}
	config.Events = alive
	config.Logger = newGossipLog(log)
	config.TCPTimeout = streamTimeout
	if config.Transport, err = listen(config); err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}
	list, err := memberlist.Create(config)
	if err != nil {
		return nil, fmt.Errorf("gossip: %w", errors.Join(err, config.Transport.Shutdown()))
	}
	return &Gossip{
		memberlist:   list,
		liveNodes:    alive,
		seeds:        o.Seeds,
		log:          log,
		conflicts:    conflicts,
		address:      netip.MustParseAddrPort(o.Advertise),
		routes:       map[string]*route{},
		joiningSeeds: map[string]bool{},
		joinedAt:     map[string]time.Time{},
	}, nil
}

func splitAddress(address string) (string, int, error) {
	at, err := netip.ParseAddrPort(address)
	return at.Addr().String(), int(at.Port()), err
}

// JoinSeeds contacts the seeds that are not among the live nodes yet. If other nodes may still know this node under an
// old address, it contacts all seeds, so that they learn the new one. The work runs in the background, because a seed
// that accepts the connection but stays silent takes several seconds.
func (g *Gossip) JoinSeeds() {
	g.mu.Lock()
	defer g.mu.Unlock()
	known := map[string]bool{}
	if !g.conflicts.ownAddressDisputed() {
		// A host name or a forwarded port never matches a node's address, so a recent response counts too.
		for seed, at := range g.joinedAt {
			known[seed] = time.Since(at) < routeCheckInterval
		}
		for _, n := range g.liveNodes.list() {
			known[n.gossipAddress] = true
		}
	}

	for _, seed := range g.seeds {
		if !known[seed] && !g.joiningSeeds[seed] {
			g.joiningSeeds[seed] = true
			go g.joinSeed(seed)
		}
	}
}

func (g *Gossip) joinSeed(seed string) {
	_, err := g.memberlist.Join([]string{seed})

	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.joiningSeeds, seed)
	if err != nil {
		g.log.Debug("a gossip seed is unreachable", "seed", seed, "reason", err)
		return
	}
	g.joinedAt[seed] = time.Now()
}

// NodeAddresses returns the node-port addresses of all live nodes, including this one.
func (g *Gossip) NodeAddresses() []string {
	var list []string
	for _, n := range g.liveNodes.list() {
		if n.nodeAddress != "" {
			list = append(list, n.nodeAddress)
		}
	}
	return list
}

// gossipNodes holds the live nodes by id. It keeps copies, because memberlist modifies the nodes in
// its own list while others read them. It is safe for concurrent use.
type gossipNodes struct {
	mu    sync.Mutex
	nodes map[string]gossipNode
}

// gossipNode holds a node's gossip address, and its node-port address if known.
type gossipNode struct{ gossipAddress, nodeAddress string }

func (a *gossipNodes) NotifyJoin(n *memberlist.Node) {
	var meta gossipMeta
	_ = json.Unmarshal(n.Meta, &meta) // unreadable metadata leaves the address empty
	a.mu.Lock()
	defer a.mu.Unlock()
	a.nodes[n.Name] = gossipNode{gossipAddress: n.Address(), nodeAddress: meta.Address}
}

func (a *gossipNodes) NotifyUpdate(n *memberlist.Node) { a.NotifyJoin(n) }

func (a *gossipNodes) NotifyLeave(n *memberlist.Node) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.nodes, n.Name)
}

func (a *gossipNodes) list() []gossipNode {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Values(a.nodes))
}

// LiveNodeIDs returns the sorted ids of the nodes that gossip knows to be alive, this one included.
func (g *Gossip) LiveNodeIDs() []string {
	g.liveNodes.mu.Lock()
	defer g.liveNodes.mu.Unlock()
	return slices.Sorted(maps.Keys(g.liveNodes.nodes))
}

// Stop tells the others that this node leaves, and closes its ports.
func (g *Gossip) Stop() error {
	if err := g.memberlist.Leave(time.Second); err != nil {
		g.log.Debug("failed to tell the other nodes that this node is leaving gossip", "reason", err)
	}
	return g.memberlist.Shutdown()
}

// gossipDelegate supplies the node's metadata. Its other methods do nothing.
type gossipDelegate struct{ meta []byte }

func (d gossipDelegate) NodeMeta(limit int) []byte {
	if len(d.meta) > limit {
		return nil
	}
	return d.meta
}
func (gossipDelegate) NotifyMsg([]byte)                {}
func (gossipDelegate) GetBroadcasts(int, int) [][]byte { return nil }
func (gossipDelegate) LocalState(bool) []byte          { return nil }
func (gossipDelegate) MergeRemoteState([]byte, bool)   {}

// conflictGracePeriod is how long an address conflict may last. It is longer than gossip needs to
// notice that a node is down.
const conflictGracePeriod = time.Minute

// gossipConflicts tracks nodes that gossip sees at two addresses. Usually the node has restarted at
// a new address before gossip noticed that it was down, and the conflict resolves itself. If it
// persists, two nodes have the same id. It is safe for concurrent use.
type gossipConflicts struct {
	ownID string
	log   hclog.Logger
	now   func() time.Time

	mu     sync.Mutex
	byNode map[string]conflict
}

type conflict struct {
	firstSeen, lastSeen time.Time
	logged              bool
}

func newGossipConflicts(own string, log hclog.Logger) *gossipConflicts {
	return &gossipConflicts{ownID: own, log: log, now: time.Now, byNode: map[string]conflict{}}
}

func (c *gossipConflicts) NotifyConflict(existing, other *memberlist.Node) {
	if c.recordConflict(existing.Name) {
		c.log.Error("two nodes use the same node id; stop one of them",
			"node", existing.Name, "address", existing.Address(), "other", other.Address())
	}
}

// ownAddressDisputed reports whether other nodes recently had this node at another address. They
// send no signal when they have corrected that.
func (c *gossipConflicts) ownAddressDisputed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now().Sub(c.byNode[c.ownID].lastSeen) <= conflictGracePeriod
}

// recordConflict records a conflict. It returns true once, when the conflict has persisted for conflictGracePeriod.
func (c *gossipConflicts) recordConflict(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	state := c.byNode[node]
	now := c.now()
	if now.Sub(state.lastSeen) > conflictGracePeriod {
		state = conflict{firstSeen: now}
	}
	state.lastSeen = now
	due := !state.logged && now.Sub(state.firstSeen) >= conflictGracePeriod
	state.logged = state.logged || due
	c.byNode[node] = state
	return due
}

// gossipLog adapts memberlist's log. Memberlist logs an error for every message that it can't send
// or read, although the other end is just as likely to be at fault. gossipLog turns the first one
// into a warning, and repeats into debug lines. It is safe for concurrent use.
type gossipLog struct {
	log    hclog.Logger
	filter *logfilter.Filter
}

func newGossipLog(log hclog.Logger) *stdlog.Logger {
	return stdlog.New(gossipLog{log, logfilter.NewFilter(time.Now)}, "", 0)
}

var (
	// gossipLine splits a line into its level, written as "[WARN] " or as "Err: ", and its text.
	gossipLine = lazy.Regexp(`^(?:\[(\w+)\] |(Err): )?(?:memberlist: )?(.*)`)
	// gossipPort matches port numbers, which differ between otherwise equal messages.
	gossipPort = lazy.Regexp(`:\d+`)
)

// Write implements io.Writer. Each call is one log line.
func (l gossipLog) Write(line []byte) (int, error) {
	parts := gossipLine().FindStringSubmatch(strings.TrimSpace(string(line)))
	kind := parts[1] + parts[2] // at most one of the two forms has matched
	text := parts[3]
	level := hclog.Info
	switch {
	case kind == "DEBUG":
		level = hclog.Debug
	case strings.HasPrefix(text, "Conflicting address for "):
		level = hclog.Debug // most conflicts resolve themselves, and gossipConflicts reports the others
	case slices.Contains([]string{"ERR", "ERROR", "Err", "WARN"}, kind):
		level = l.filter.RecordAndChooseLevel("", gossipPort().ReplaceAllString(text, ""))
	}
	l.log.Log(level, text)
	return len(line), nil
}
