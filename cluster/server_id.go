package cluster

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/identity"
)

// isDecided reports whether servers equals the last configuration known to be committed. Raft can't
// say: in v1.7.3, GetConfiguration always reports index 0.
func (n *Node) isDecided(servers []raft.Server) bool {
	if known := n.committedServers.Load(); known != nil && slices.Equal(*known, servers) {
		return true
	}
	// A configuration from a snapshot never passes through StoreConfiguration, so check the newest
	// snapshot too.
	list, err := n.core.Snapshots.List()
	if err != nil || len(list) == 0 || !slices.Equal(list[0].Configuration.Servers, servers) {
		return false
	}
	n.committedServers.Store(&servers)
	return true
}

// changedAt returns the log index of the last committed membership change that this node knows.
func (n *Node) changedAt() uint64 {
	at := n.core.Identity.MembersIndex()
	if list, err := n.core.Snapshots.List(); err == nil && len(list) > 0 {
		at = max(at, list[0].ConfigurationIndex)
	}
	return at
}

// handTo starts a leadership transfer to a member.
func (n *Node) handTo(node raft.ServerID) raft.Future {
	for _, m := range n.core.Latest() {
		if m.ID == node {
			return n.core.Raft.LeadershipTransferToServer(m.ID, m.Address)
		}
	}
	return knownFuture{errors.New("it is no longer a member")}
}

// greet converts an address from Raft's configuration to the address to dial and a greeting. The
// greeting holds the expected admission number, this node's own, and its cluster id. Older versions
// read only the two numbers.
func (n *Node) greet(address string) (dialled, hello string) {
	dialled, to := core.SplitAdmission(raft.ServerAddress(address))
	cluster, _ := n.core.Identity.Cluster()
	return dialled, strings.TrimSuffix(fmt.Sprintf("%d.%d.%s", to, n.core.Identity.Admission(), cluster), ".")
}

// acceptsRaftFrom reports whether this node accepts Raft messages on a connection.
func (n *Node) acceptsRaftFrom(conn net.Conn) bool {
	node, hello := nodeOf(conn)
	var to, from uint64
	var theirs string
	// Versions without admission numbers send no greeting. They only know founders, so 0 is right.
	_, _ = fmt.Sscanf(hello, "%d.%d.%s", &to, &from, &theirs)
	cluster, _ := n.core.Identity.Cluster()
	first := n.waitsFor()
	switch own := n.core.Identity.Admission(); {
	case n.core.Blank():
		n.core.Log.Debug("Raft messages are ignored before this node belongs to a cluster", "from", node)
		n.outsiders.called(node, "")
	case identity.OtherCluster(cluster, theirs), theirs == "" && n.outsiders.isForeign(node):
		n.core.Log.Debug("Raft messages from another cluster are ignored", "from", node, "its_cluster", theirs)
	case first != "" && node != first:
		n.core.Log.Debug("Raft messages are ignored before the node with the longest log leads", "from", node, "longest_log", first)
	case n.core.Identity.Barred(node), from < n.core.AdmissionOf(node):
		n.refuseBarred(node)
	case to != own:
		n.core.Log.Debug("Raft messages for another admission of this node are ignored", "from", node, "means", to, "own", own)
	default:
		return true
	}
	return false
}

// wasReplaced returns an error if a probe reply shows that another node has since been admitted
// with this node's id.
func (n *Node) wasReplaced(r *clusterpb.ProbeReply) error {
	cluster, _ := n.core.Identity.Cluster()
	if own := n.core.Identity.Admission(); cluster == "" || r.Cluster != cluster || r.CallerAdmission <= own {
		return nil
	}
	return fmt.Errorf("node %s was replaced, says node %s: another disk has taken the place of this one. To use this one, %s: %w",
		n.core.Options.ID, r.Node, n.core.ComeBack(), identity.ErrNotMember)
}

// hearOfMembers stops this node if a probe reply shows that it was replaced or rolled back. It also
// unbars former members that have been admitted again. A node that missed the admission might
// otherwise only learn of it from the barred member itself.
func (n *Node) hearOfMembers(r *clusterpb.ProbeReply) {
	if err := n.wasReplaced(r); err != nil {
		n.core.Fail(errors.Join(err, n.core.Identity.Leave()))
		return
	}
	// This repeats the check from start-up, when no other node may have been reachable.
	if err := n.checkProgress(r, max(n.core.Raft.LastIndex(), n.core.View().Index()), n.core.Raft.CurrentTerm()); err != nil {
		n.core.Fail(err)
		return
	}
	if err := n.core.Identity.Readmit(r.MembersIndex, r.Members); err != nil {
		n.core.FailToWrite(err)
	}
}
