package cluster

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

// outsiders tracks the nodes from outside this node's cluster. It is safe for concurrent use.
type outsiders struct {
	mu sync.Mutex
	// callers maps the id of each node to call back to its address. Older versions send no address.
	callers map[string]string
	// foreign holds the ids of members whose address is now used by a node of another cluster.
	foreign sync.Map
}

func (o *outsiders) called(node, address string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.callers == nil {
		o.callers = map[string]string{}
	}
	known, again := o.callers[node]
	if (again || len(o.callers) < maxCallers) && (address != "" || known == "") {
		o.callers[node] = address
	}
}

// forget removes a caller that needs no more calls.
func (o *outsiders) forget(node string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.callers, node)
}

// names returns the ids of the callers, sorted.
func (o *outsiders) names() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.callers))
}

// addresses returns the addresses that the callers sent.
func (o *outsiders) addresses() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(o.callers)), func(a string) bool { return a == "" })
}

func (o *outsiders) isForeign(node string) bool {
	_, is := o.foreign.Load(node)
	return is
}

// noteCaller remembers the sender of a probe if this node may belong to the sender's cluster.
func (n *Node) noteCaller(caller string, request *clusterpb.ProbeRequest) {
	own, _ := n.core.Identity.Cluster()
	switch {
	case request.Cluster == "" && request.AppliedIndex == 0:
		// The caller has no data.
	case own == "", identity.OtherCluster(own, request.Cluster), request.RecoveredMs > n.core.Identity.Recovery().AtMs:
		n.outsiders.called(caller, request.Address)
	}
}

// callOutsiders probes the known addresses that belong to no member, and returns the replies. Each
// reply is also passed to meet.
func (n *Node) callOutsiders() map[string]peers.Probed {
	members := n.core.MemberPeers()
	addresses := slices.DeleteFunc(n.known(), func(a string) bool { return members[n.core.Locate(a)] })
	ctx, cancel := context.WithTimeout(n.core.Ctx, peers.ProbeTimeout)
	defer cancel()
	// A caller may use a member's address, so always call it back.
	return n.core.Peers.ProbeBy(ctx, peers.Anybody, append(addresses, n.takeCallers()...), n.core.ProbeRequest())
}

// takeCallers returns the callers' addresses and forgets them. That is safe, because a cluster
// keeps calling as long as it needs to.
func (n *Node) takeCallers() []string {
	addresses := n.outsiders.addresses()
	for _, node := range n.outsiders.names() {
		n.outsiders.forget(node)
	}
	return addresses
}

// meet handles every probe reply, and passes on those that come from this node's cluster.
func (n *Node) meet(r *clusterpb.ProbeReply) {
	if n.core.RunningRaft.Load() == nil {
		return // during start-up, refuseOlderData checks the replies
	}
	own, _ := n.core.Identity.Cluster()
	foreign := identity.OtherCluster(own, r.Cluster)
	if m, member := n.core.Server(r.Node); member && string(m.Address) == r.Address {
		n.noteForeign(r, foreign)
	}
	if err := n.mustYield(r); err != nil {
		n.core.Fail(err)
		return
	}
	if foreign || n.core.Identity.Dropped(r.Node) && r.Recovery.GetAtMs() < n.core.Identity.Recovery().AtMs {
		return
	}
	n.hear(r)
	n.compareWith(r)
}

// noteForeign keeps Raft away from a member's address while another cluster answers there. The
// greeting does the same, but older versions neither send nor read it.
func (n *Node) noteForeign(r *clusterpb.ProbeReply, foreign bool) {
	if !foreign {
		n.outsiders.foreign.Delete(r.Node)
		return
	}
	if _, known := n.outsiders.foreign.LoadOrStore(r.Node, true); !known {
		n.core.Log.Error("a node of another cluster answers in the place of a member, and is ignored", "node", r.Node, "address", r.Address, "its_cluster", r.Cluster)
		n.core.Stream.Drop(n.outsiders.isForeign)
	}
}

// mustYield returns an error if a probe reply shows that the real cluster continues without this
// node.
func (n *Node) mustYield(r *clusterpb.ProbeReply) error {
	switch own, _ := n.core.Identity.Cluster(); {
	case own == "" || r.Cluster == "" || !r.Formed || r.Node == n.core.Options.ID:
		return nil
	case r.Cluster == own:
		return n.wasLeftBehind(r)
	default:
		return n.foundedAgain(own, r)
	}
}

// foundedAgain returns an error if this node founded a second cluster while the first couldn't
// reach it. Cluster ids start with a timestamp, so the smaller id is the older cluster.
//
// A cluster with contracts may be the intended replacement for a lost one. It yields only to a
// leader that still expects this node, and its directory stays usable.
func (n *Node) foundedAgain(own string, r *clusterpb.ProbeReply) error {
	if r.Cluster > own || !r.Member && !r.Former {
		return nil
	}
	err := fmt.Errorf("node %s has data of cluster %s, but node %s knows it from the older cluster %s. To return to that one, %s: %w",
		n.core.Options.ID, own, r.Node, r.Cluster, n.core.ComeBack(), identity.ErrNotMember)
	switch view := n.core.View(); {
	case view.ClusterID() != "" && len(view.Contracts("", 1)) == 0:
		return n.core.Identity.Yield(err)
	case r.Leads && !r.Removed:
		return fmt.Errorf("%w. To keep cluster %s, turn the older one off, or run `licet cluster remove %s` there", err, own, n.core.Options.ID)
	}
	return nil
}

// describeMembership notes the caller of a probe, and adds to the reply what this node knows of the
// members and of the caller. The reply must already name this node's cluster.
func (n *Node) describeMembership(ctx context.Context, request *clusterpb.ProbeRequest, reply *clusterpb.ProbeReply, view *fsm.View) {
	members, decided := n.core.Latest(), false
	if len(members) > 0 {
		decided = n.isDecided(members)
	}
	for _, m := range members {
		reply.Member = reply.Member || string(m.ID) == request.Node
		if decided {
			reply.Members = append(reply.Members, string(m.ID))
		}
	}
	if decided {
		reply.MembersIndex = n.core.Identity.MembersIndex()
	}
	if caller, ok := transport.PeerNode(ctx); ok {
		n.noteCaller(caller, request)
		reply.Former, reply.Removed = n.core.Identity.Barred(caller), n.core.Identity.Removed(caller)
		if !identity.OtherCluster(reply.Cluster, request.Cluster) {
			n.progress.note(caller, reached{request.Admission, request.Term, request.AppliedIndex}, members)
		}
		seen := n.progress.of(caller, request.Admission)
		reply.SeenIndex, reply.SeenTerm = seen.index, seen.term
		// This may come from an uncommitted configuration. That is safe, because the old member's
		// removal is committed before a new admission starts.
		reply.CallerAdmission = n.core.AdmissionOf(caller)
	}
	reply.Recovery, reply.Differs = n.core.Identity.Recovery().Proto(), n.comparisons.fault.Load() != nil
	if request.AppliedIndex < view.Index() {
		reply.EarlierIndex, reply.EarlierDigest = request.AppliedIndex, n.core.Replica.Digests.At(request.AppliedIndex)
	}
	reply.Leads = decided && n.core.LeadsTerm.Load() != 0
}
