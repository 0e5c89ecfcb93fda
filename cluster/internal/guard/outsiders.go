package guard

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/transport"
)

// A node with an empty disk knows only the peers in its configuration, and those may be empty too.
// A node that a recovery left behind knows only the former members. Neither can find the cluster,
// so the cluster probes them every second. They probe back, and decide from the reply what to do.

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
	if (isKnown || len(o.callers) < maxCallers) && (address != "" || oldAddress == "") {
		o.callers[node] = address
	}
}

// Forget removes a caller that needs no more calls.
func (o *Outsiders) Forget(node string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.callers, node)
}

// Names returns the ids of the callers, sorted.
func (o *Outsiders) Names() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.callers))
}

// Addresses returns the addresses that the callers sent.
func (o *Outsiders) Addresses() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(o.callers)), func(a string) bool { return a == "" })
}

func (o *Outsiders) isForeign(node string) bool {
	_, found := o.foreign.Load(node)
	return found
}

// recordCaller remembers the sender of a probe if this node may belong to the sender's cluster.
func (g *Guard) recordCaller(caller string, request *clusterpb.ProbeRequest) {
	own, _ := g.core.Identity.Cluster()
	switch {
	case request.Cluster == "" && request.AppliedIndex == 0:
		// The caller has no data.
	case own == "", identity.IsOtherCluster(own, request.Cluster), request.RecoveredMs > g.core.Identity.Recovery().AtMs:
		g.Outsiders.Add(caller, request.Address)
	}
}

// ProbeOutsiders probes the known addresses that belong to no member, and returns the replies. Each
// reply is also passed to Meet.
func (g *Guard) ProbeOutsiders() map[string]peers.ProbeResult {
	members := g.core.MemberPeers()
	addresses := slices.DeleteFunc(g.KnownAddresses(), func(a string) bool { return members[g.core.Locate(a)] })
	ctx, cancel := context.WithTimeout(g.core.Ctx, peers.ProbeTimeout)
	defer cancel()
	// A caller may use a member's address, so always call it back.
	return g.core.Peers.ProbeBy(ctx, peers.AnyNodeAt, append(addresses, g.TakeCallers()...), g.core.ProbeRequest())
}

// TakeCallers returns the callers' addresses and forgets them. That is safe, because a cluster
// keeps calling as long as it needs to.
func (g *Guard) TakeCallers() []string {
	addresses := g.Outsiders.Addresses()
	for _, node := range g.Outsiders.Names() {
		g.Outsiders.Forget(node)
	}
	return addresses
}

// HandleProbeReply handles every probe reply, and passes on those that come from this node's cluster.
func (g *Guard) HandleProbeReply(reply *clusterpb.ProbeReply) {
	if g.core.RunningRaft.Load() == nil {
		return // during start-up, CheckDataIsCurrent checks the replies
	}
	own, _ := g.core.Identity.Cluster()
	foreign := identity.IsOtherCluster(own, reply.Cluster)
	if m, member := g.core.FindMember(reply.Node); member && string(m.Address) == reply.Address {
		g.recordForeignNode(reply, foreign)
	}
	if err := g.checkSuperseded(reply); err != nil {
		g.core.Fail(err)
		return
	}
	if foreign || g.core.Identity.WasDropped(reply.Node) && reply.Recovery.GetAtMs() < g.core.Identity.Recovery().AtMs {
		return
	}
	g.recordReply(reply)
	g.compareState(reply)
}

// recordForeignNode keeps Raft away from a member's address while another cluster answers there. The
// greeting does the same, but older versions neither send nor read it.
func (g *Guard) recordForeignNode(reply *clusterpb.ProbeReply, foreign bool) {
	if !foreign {
		g.Outsiders.foreign.Delete(reply.Node)
		return
	}
	if _, known := g.Outsiders.foreign.LoadOrStore(reply.Node, true); !known {
		g.core.Log.Error("ignoring a node of another cluster that responds at a member's address",
			"node", reply.Node, "address", reply.Address, "its_cluster", reply.Cluster)
		g.core.Stream.Drop(g.Outsiders.isForeign)
	}
}

// checkSuperseded returns an error if a probe reply shows that the real cluster continues without this
// node.
func (g *Guard) checkSuperseded(reply *clusterpb.ProbeReply) error {
	switch own, _ := g.core.Identity.Cluster(); {
	case own == "" || reply.Cluster == "" || !reply.Formed || reply.Node == g.core.Options.ID:
		return nil
	case reply.Cluster == own:
		return g.checkMissedRecovery(reply)
	default:
		return g.checkDuplicateCluster(own, reply)
	}
}

// checkDuplicateCluster returns an error if this node created a second cluster while the first couldn't reach it.
// Cluster ids start with a timestamp, so the smaller id is the older cluster.
//
// A cluster with contracts may be the intended replacement for a lost one. It yields only to a
// leader that still expects this node, and its directory stays usable.
func (g *Guard) checkDuplicateCluster(own string, reply *clusterpb.ProbeReply) error {
	if reply.Cluster > own || !reply.Member && !reply.Former {
		return nil
	}
	err := fmt.Errorf("node %s has data of cluster %s, but node %s knows it as a member of the older cluster %s. "+
		"To rejoin the older cluster, %s: %w",
		g.core.Options.ID, own, reply.Node, reply.Cluster, g.core.RejoinAdvice(), identity.ErrNotMember)
	switch view := g.core.View(); {
	case view.ClusterID() != "" && len(view.Contracts("", 1)) == 0:
		return g.core.Identity.MarkSuperseded(err)
	case reply.Leads && !reply.Removed:
		return fmt.Errorf(
			"%w. To keep cluster %s instead, shut down the older cluster, or run `licet cluster remove %s` there",
			err, own, g.core.Options.ID)
	}
	return nil
}

// DescribeMembership notes the caller of a probe, and adds to the reply what this node knows of the
// members and of the caller. The reply must already name this node's cluster.
func (g *Guard) DescribeMembership(ctx context.Context, request *clusterpb.ProbeRequest, reply *clusterpb.ProbeReply, view *fsm.View) {
	members := g.core.RaftServers()
	committed := false
	if len(members) > 0 {
		committed = g.isCommitted(members)
	}
	for _, m := range members {
		reply.Member = reply.Member || string(m.ID) == request.Node
		if committed {
			reply.Members = append(reply.Members, string(m.ID))
		}
	}
	if committed {
		reply.MembersIndex = g.core.Identity.MembersIndex()
	}
	if caller, ok := transport.PeerNode(ctx); ok {
		g.recordCaller(caller, request)
		reply.Former, reply.Removed = g.core.Identity.IsExcluded(caller), g.core.Identity.WasRemoved(caller)
		if !identity.IsOtherCluster(reply.Cluster, request.Cluster) {
			g.Progress.record(caller, MemberProgress{request.Admission, request.Term, request.AppliedIndex}, members)
		}
		seen := g.Progress.Of(caller, request.Admission)
		reply.SeenIndex, reply.SeenTerm = seen.Index, seen.term
		// This may come from an uncommitted configuration. That is safe, because the old member's
		// removal is committed before a new admission starts.
		reply.CallerAdmission = g.core.AdmissionOf(caller)
	}
	reply.Recovery = g.core.Identity.Recovery().Proto()
	reply.Differs = g.comparisons.fault.Load() != nil
	if request.AppliedIndex < view.Index() {
		reply.EarlierIndex, reply.EarlierDigest = request.AppliedIndex, g.core.Replica.Digests.At(request.AppliedIndex)
	}
	reply.Leads = committed && g.core.LeaderTerm.Load() != 0
}

// KnownAddresses returns all known node addresses: from the configuration, from gossip, from callers, and of
// members that a recovery left behind.
func (g *Guard) KnownAddresses() []string {
	list := slices.Concat(g.core.Options.Peers, g.Outsiders.Addresses(), g.core.Identity.DroppedAddresses())
	if g.core.Gossip != nil {
		list = append(list, g.core.Gossip.Addresses()...)
	}
	slices.Sort(list)
	return slices.DeleteFunc(slices.Compact(list), func(a string) bool { return a == g.core.Options.Advertise })
}
