package guard

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/peers"
)

// A node with an empty disk knows only the peers in its configuration, and those may be empty too.
// A node that a recovery left behind knows only the former members. Neither can find the cluster,
// so the cluster probes them every second. They probe back, and decide from the reply what to do. A "caller" is a
// node that has probed this one, and waits to be probed in return.

// maxCallers limits how many nodes can wait to be called back.
const maxCallers = 32

// Outsiders tracks the nodes from outside this node's cluster. It is safe for concurrent use.
type Outsiders struct {
	mu sync.Mutex
	// callers maps the id of each node to call back to its address. Older versions send no address.
	callers map[string]string
	// foreign holds the ids of members whose address is now used by a node of another cluster.
	foreign sync.Map
}

// Add remembers a node to call back, unless too many are waiting.
func (o *Outsiders) Add(node, address string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.callers == nil {
		o.callers = map[string]string{}
	}
	oldAddress, isKnown := o.callers[node]
	hasRoom := isKnown || len(o.callers) < maxCallers
	wouldLoseAddress := address == "" && oldAddress != ""
	if hasRoom && !wouldLoseAddress {
		o.callers[node] = address
	}
}

// ForgetCaller removes a caller that needs no more calls.
func (o *Outsiders) ForgetCaller(node string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.callers, node)
}

// CallerIDs returns the ids of the callers, sorted.
func (o *Outsiders) CallerIDs() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.callers))
}

// CallerAddresses returns the addresses that the callers sent.
func (o *Outsiders) CallerAddresses() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(o.callers)), func(a string) bool { return a == "" })
}

func (o *Outsiders) isForeign(node string) bool {
	_, found := o.foreign.Load(node)
	return found
}

// recordCaller remembers the sender of a probe if this node may belong to the sender's cluster: this node has no
// cluster yet, or has a different one, or has missed a recovery.
func (g *Guard) recordCaller(caller string, request *clusterpb.ProbeRequest) {
	ownCluster, _ := g.core.Identity.Cluster()
	callerIsEmpty := request.Cluster == "" && request.AppliedIndex == 0
	if callerIsEmpty {
		return
	}
	outsideCallersCluster := ownCluster == "" || identity.IsOtherCluster(ownCluster, request.Cluster)
	if outsideCallersCluster || request.RecoveredMs > g.core.Identity.Recovery().AtMs {
		g.Outsiders.Add(caller, request.Address)
	}
}

// ProbeOutsiders probes the known addresses that belong to no member, and returns the replies. Each reply is also
// passed to HandleProbeReply.
func (g *Guard) ProbeOutsiders() map[string]peers.ProbeResult {
	members := g.core.MemberPeers()
	addresses := slices.DeleteFunc(g.KnownAddresses(), func(a string) bool { return members[g.core.ResolvePeer(a)] })
	ctx, cancel := context.WithTimeout(g.core.Ctx, peers.ProbeTimeout)
	defer cancel()
	// A caller may use a member's address, so always call it back.
	addresses = append(addresses, g.TakeCallerAddresses()...)
	return g.core.Peers.ProbeWithResolver(ctx, peers.AnyNodeAt, addresses, g.core.NewProbeRequest())
}

// TakeCallerAddresses returns the callers' addresses and forgets them. That is safe, because a cluster
// keeps calling as long as it needs to.
func (g *Guard) TakeCallerAddresses() []string {
	addresses := g.Outsiders.CallerAddresses()
	for _, node := range g.Outsiders.CallerIDs() {
		g.Outsiders.ForgetCaller(node)
	}
	return addresses
}

// KnownAddresses returns all known node addresses: from the configuration, from gossip, from callers, and of
// members that a recovery left behind.
func (g *Guard) KnownAddresses() []string {
	list := slices.Concat(g.core.Options.Peers, g.Outsiders.CallerAddresses(), g.core.Identity.DroppedAddresses())
	if g.core.Gossip != nil {
		list = append(list, g.core.Gossip.NodeAddresses()...)
	}
	return g.core.WithoutOwnAddress(list)
}
