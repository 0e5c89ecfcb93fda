package guard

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

// A node id can be reused after a node is replaced, so each member also has an admission number, which rises each
// time its id joins (see package core). This file checks those numbers, so that Raft never mistakes a new node for
// the old one.

// isCommitted reports whether servers equals the last configuration known to be committed. Raft can't
// say: in v1.7.3, GetConfiguration always reports index 0.
func (g *Guard) isCommitted(servers []raft.Server) bool {
	if known := g.committedServers.Load(); known != nil && slices.Equal(*known, servers) {
		return true
	}
	// A configuration from a snapshot never passes through StoreConfiguration, so check the newest
	// snapshot too.
	list, err := g.core.Snapshots.List()
	if err != nil || len(list) == 0 || !slices.Equal(list[0].Configuration.Servers, servers) {
		return false
	}
	g.committedServers.Store(&servers)
	return true
}

// LastMembershipChangeIndex returns the log index of the last committed membership change that this node knows.
func (g *Guard) LastMembershipChangeIndex() uint64 {
	index := g.core.Identity.MembersIndex()
	if list, err := g.core.Snapshots.List(); err == nil && len(list) > 0 {
		index = max(index, list[0].ConfigurationIndex)
	}
	return index
}

// AddressAndGreeting converts an address from Raft's configuration to the address to dial and a greeting. The
// greeting holds the expected admission number, this node's own, and its cluster id. Older versions
// read only the two numbers.
func (g *Guard) AddressAndGreeting(address string) (dialled, greeting string) {
	dialled, expectedAdmission := core.SplitAdmission(raft.ServerAddress(address))
	cluster, _ := g.core.Identity.Cluster()
	greeting = fmt.Sprintf("%d.%d.%s", expectedAdmission, g.core.Identity.Admission(), cluster)
	return dialled, strings.TrimSuffix(greeting, ".")
}

// acceptsRaftFrom reports whether this node accepts Raft messages on a connection.
func (g *Guard) acceptsRaftFrom(conn net.Conn) bool {
	node, greeting := identifyPeer(conn)
	var expectedAdmission, senderAdmission uint64
	var senderCluster string
	// Versions without admission numbers send no greeting. Both numbers then stay 0, as for the nodes that created
	// the cluster.
	_, _ = fmt.Sscanf(greeting, "%d.%d.%s", &expectedAdmission, &senderAdmission, &senderCluster)
	cluster, _ := g.core.Identity.Cluster()
	// awaitedLeader is empty unless this node has just been resumed from a copy of its data directory.
	awaitedLeader := g.awaitedLeader()
	switch ownAdmission := g.core.Identity.Admission(); {
	case g.core.IsBlank():
		g.core.Log.Debug("ignoring Raft messages until this node belongs to a cluster", "from", node)
		g.Outsiders.Add(node, "") // call the sender back later; its address is not known here
	case identity.IsOtherCluster(cluster, senderCluster), senderCluster == "" && g.Outsiders.isForeign(node):
		g.core.Log.Debug("ignoring Raft messages from another cluster", "from", node, "its_cluster", senderCluster)
	case awaitedLeader != "" && node != awaitedLeader:
		g.core.Log.Debug("ignoring Raft messages until the node with the longest log is the leader",
			"from", node, "longest_log", awaitedLeader)
	case g.core.Identity.IsFormerMember(node), senderAdmission < g.core.AdmissionOf(node):
		// The sender was removed from the cluster, or a newer node has taken over its id.
		g.logRejection(node)
	case expectedAdmission != ownAdmission:
		g.core.Log.Debug("ignoring Raft messages meant for another node with this node's id",
			"from", node, "means", expectedAdmission, "own", ownAdmission)
	default:
		return true
	}
	return false
}

// checkNotReplaced returns an error if a probe reply shows that another node has since been admitted
// with this node's id.
func (g *Guard) checkNotReplaced(reply *clusterpb.ProbeReply) error {
	cluster, _ := g.core.Identity.Cluster()
	ownAdmission := g.core.Identity.Admission()
	sameCluster := cluster != "" && reply.Cluster == cluster
	if !sameCluster || reply.CallerAdmission <= ownAdmission {
		return nil
	}
	return fmt.Errorf("node %s was replaced, according to node %s: a node with another data directory now has its "+
		"id. To use this machine again, %s: %w",
		g.core.Options.ID, reply.Node, g.core.RejoinAdvice(), identity.ErrNotMember)
}

// reconcileMembership stops this node if a probe reply shows that it was replaced or rolled back. It also accepts
// former members that have been added again. Otherwise, if such a member became the leader, this node would refuse
// the very log entries that announce its return.
func (g *Guard) reconcileMembership(reply *clusterpb.ProbeReply) {
	if err := g.checkNotReplaced(reply); err != nil {
		g.core.Fail(errors.Join(err, g.core.Identity.MarkLeft()))
		return
	}
	// Check that this node's data was not rolled back. It checked that at start-up, but may have reached nobody then.
	lastIndex := max(g.core.Raft.LastIndex(), g.core.View().Index())
	if err := g.checkNotRolledBack(reply, lastIndex, g.core.Raft.CurrentTerm()); err != nil {
		g.core.Fail(err)
		return
	}
	if err := g.core.Identity.ReinstateMembers(reply.MembersIndex, reply.Members); err != nil {
		g.core.FailAfterWriteError(err)
	}
}
