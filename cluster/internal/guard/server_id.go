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

// isDecided reports whether servers equals the last configuration known to be committed. Raft can't
// say: in v1.7.3, GetConfiguration always reports index 0.
func (g *Guard) isDecided(servers []raft.Server) bool {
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

// ChangedAt returns the log index of the last committed membership change that this node knows.
func (g *Guard) ChangedAt() uint64 {
	at := g.core.Identity.MembersIndex()
	if list, err := g.core.Snapshots.List(); err == nil && len(list) > 0 {
		at = max(at, list[0].ConfigurationIndex)
	}
	return at
}

// Greet converts an address from Raft's configuration to the address to dial and a greeting. The
// greeting holds the expected admission number, this node's own, and its cluster id. Older versions
// read only the two numbers.
func (g *Guard) Greet(address string) (dialled, hello string) {
	dialled, to := core.SplitAdmission(raft.ServerAddress(address))
	cluster, _ := g.core.Identity.Cluster()
	return dialled, strings.TrimSuffix(fmt.Sprintf("%d.%d.%s", to, g.core.Identity.Admission(), cluster), ".")
}

// acceptsRaftFrom reports whether this node accepts Raft messages on a connection.
func (g *Guard) acceptsRaftFrom(conn net.Conn) bool {
	node, hello := nodeOf(conn)
	var to, from uint64
	var theirs string
	// Versions without admission numbers send no greeting. They only know founders, so 0 is right.
	_, _ = fmt.Sscanf(hello, "%d.%d.%s", &to, &from, &theirs)
	cluster, _ := g.core.Identity.Cluster()
	first := g.waitsFor()
	switch own := g.core.Identity.Admission(); {
	case g.core.Blank():
		g.core.Log.Debug("ignoring Raft messages until this node belongs to a cluster", "from", node)
		g.Outsiders.Called(node, "")
	case identity.OtherCluster(cluster, theirs), theirs == "" && g.Outsiders.isForeign(node):
		g.core.Log.Debug("ignoring Raft messages from another cluster", "from", node, "its_cluster", theirs)
	case first != "" && node != first:
		g.core.Log.Debug("ignoring Raft messages until the node with the longest log is the leader",
			"from", node, "longest_log", first)
	case g.core.Identity.Barred(node), from < g.core.AdmissionOf(node):
		g.refuseBarred(node)
	case to != own:
		g.core.Log.Debug("ignoring Raft messages meant for another node with this node's id",
			"from", node, "means", to, "own", own)
	default:
		return true
	}
	return false
}

// wasReplaced returns an error if a probe reply shows that another node has since been admitted
// with this node's id.
func (g *Guard) wasReplaced(r *clusterpb.ProbeReply) error {
	cluster, _ := g.core.Identity.Cluster()
	if own := g.core.Identity.Admission(); cluster == "" || r.Cluster != cluster || r.CallerAdmission <= own {
		return nil
	}
	return fmt.Errorf("node %s was replaced, according to node %s: a node with another data directory now has its "+
		"id. To use this machine again, %s: %w",
		g.core.Options.ID, r.Node, g.core.ComeBack(), identity.ErrNotMember)
}

// hearOfMembers stops this node if a probe reply shows that it was replaced or rolled back. It also
// unbars former members that have been admitted again. A node that missed the admission might
// otherwise only learn of it from the barred member itself.
func (g *Guard) hearOfMembers(r *clusterpb.ProbeReply) {
	if err := g.wasReplaced(r); err != nil {
		g.core.Fail(errors.Join(err, g.core.Identity.Leave()))
		return
	}
	// This repeats the check from start-up, when no other node may have been reachable.
	if err := g.checkProgress(r, max(g.core.Raft.LastIndex(), g.core.View().Index()), g.core.Raft.CurrentTerm()); err != nil {
		g.core.Fail(err)
		return
	}
	if err := g.core.Identity.Readmit(r.MembersIndex, r.Members); err != nil {
		g.core.FailToWrite(err)
	}
}
