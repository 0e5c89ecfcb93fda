package cluster

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/identity"
)

// A node id can be reused, for example after a disk is replaced or a group of machines shrinks and
// grows again. Raft must never mistake the new node for the old one, because it lacks that node's
// votes and entries. So each admission gets a new, higher number, and Raft's configuration appends
// it to the member's address: 10.0.0.1:7101#1234. Founders have no number. A node saves its own
// number on disk. When it connects, it sends both the number that it expects and its own.

// raftServer returns a member's id and address in the form of Raft's configuration.
func raftServer(node, address string, admission uint64) (raft.ServerID, raft.ServerAddress) {
	if admission != 0 {
		address += "#" + strconv.FormatUint(admission, 10)
	}
	return raft.ServerID(node), raft.ServerAddress(address)
}

// splitAdmission splits an address from Raft's configuration into the plain address and the
// admission number.
func splitAdmission(a raft.ServerAddress) (address string, admission uint64) {
	address, number, _ := strings.Cut(string(a), "#")
	admission, _ = strconv.ParseUint(number, 10, 64)
	return address, admission
}

// withoutAdmissions returns a copy of servers with plain addresses.
func withoutAdmissions(servers []raft.Server) []raft.Server {
	servers = slices.Clone(servers)
	for i, m := range servers {
		address, _ := splitAdmission(m.Address)
		servers[i].Address = raft.ServerAddress(address)
	}
	return servers
}

// latest returns Raft's latest configuration, including admission numbers. It returns nil before
// Raft has started.
func (n *Node) latest() []raft.Server {
	r := n.runningRaft.Load()
	if r == nil {
		return nil
	}
	future := r.GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	return future.Configuration().Servers
}

// isDecided reports whether servers equals the last configuration known to be committed. Raft can't
// say: in v1.7.3, GetConfiguration always reports index 0.
func (n *Node) isDecided(servers []raft.Server) bool {
	if known := n.committedServers.Load(); known != nil && slices.Equal(*known, servers) {
		return true
	}
	// A configuration from a snapshot never passes through StoreConfiguration, so check the newest
	// snapshot too.
	list, err := n.snapshots.List()
	if err != nil || len(list) == 0 || !slices.Equal(list[0].Configuration.Servers, servers) {
		return false
	}
	n.committedServers.Store(&servers)
	return true
}

// changedAt returns the log index of the last committed membership change that this node knows.
func (n *Node) changedAt() uint64 {
	at := n.identity.MembersIndex()
	if list, err := n.snapshots.List(); err == nil && len(list) > 0 {
		at = max(at, list[0].ConfigurationIndex)
	}
	return at
}

// admissionOf returns a member's admission number, or 0 for a founder or a non-member.
func (n *Node) admissionOf(node string) uint64 {
	for _, m := range n.latest() {
		if string(m.ID) == node {
			_, admission := splitAdmission(m.Address)
			return admission
		}
	}
	return 0
}

// handTo starts a leadership transfer to a member.
func (n *Node) handTo(node raft.ServerID) raft.Future {
	for _, m := range n.latest() {
		if m.ID == node {
			return n.raft.LeadershipTransferToServer(m.ID, m.Address)
		}
	}
	return knownFuture{errors.New("it is no longer a member")}
}

// greet converts an address from Raft's configuration to the address to dial and a greeting. The
// greeting holds the expected admission number, this node's own, and its cluster id. Older versions
// read only the two numbers.
func (n *Node) greet(address string) (dialled, hello string) {
	dialled, to := splitAdmission(raft.ServerAddress(address))
	cluster, _ := n.identity.Cluster()
	return dialled, strings.TrimSuffix(fmt.Sprintf("%d.%d.%s", to, n.identity.Admission(), cluster), ".")
}

// acceptsRaftFrom reports whether this node accepts Raft messages on a connection.
func (n *Node) acceptsRaftFrom(conn net.Conn) bool {
	node, hello := nodeOf(conn)
	var to, from uint64
	var theirs string
	// Versions without admission numbers send no greeting. They only know founders, so 0 is right.
	_, _ = fmt.Sscanf(hello, "%d.%d.%s", &to, &from, &theirs)
	cluster, _ := n.identity.Cluster()
	first := n.waitsFor()
	switch own := n.identity.Admission(); {
	case n.blank():
		n.log.Debug("Raft messages are ignored before this node belongs to a cluster", "from", node)
		n.outsiders.called(node, "")
	case identity.OtherCluster(cluster, theirs), theirs == "" && n.outsiders.isForeign(node):
		n.log.Debug("Raft messages from another cluster are ignored", "from", node, "its_cluster", theirs)
	case first != "" && node != first:
		n.log.Debug("Raft messages are ignored before the node with the longest log leads", "from", node, "longest_log", first)
	case n.identity.Barred(node), from < n.admissionOf(node):
		n.refuseBarred(node)
	case to != own:
		n.log.Debug("Raft messages for another admission of this node are ignored", "from", node, "means", to, "own", own)
	default:
		return true
	}
	return false
}

// blank reports whether the node has neither a log nor a cluster. It may be a voter that lost its
// disk, and with it its votes and acknowledged entries. A node that founds or joins is bound to a
// cluster before it accepts its first entry.
func (n *Node) blank() bool {
	if cluster, _ := n.identity.Cluster(); cluster != "" {
		return false
	}
	r := n.runningRaft.Load()
	return r == nil || r.LastIndex() == 0
}

// wasReplaced returns an error if a probe reply shows that another node has since been admitted
// with this node's id.
func (n *Node) wasReplaced(r *clusterpb.ProbeReply) error {
	cluster, _ := n.identity.Cluster()
	if own := n.identity.Admission(); cluster == "" || r.Cluster != cluster || r.CallerAdmission <= own {
		return nil
	}
	return fmt.Errorf("node %s was replaced, says node %s: another disk has taken the place of this one. To use this one, %s: %w",
		n.options.ID, r.Node, n.comeBack(), identity.ErrNotMember)
}

// hearOfMembers stops this node if a probe reply shows that it was replaced or rolled back. It also
// unbars former members that have been admitted again. A node that missed the admission might
// otherwise only learn of it from the barred member itself.
func (n *Node) hearOfMembers(r *clusterpb.ProbeReply) {
	if err := n.wasReplaced(r); err != nil {
		n.fail(errors.Join(err, n.identity.Leave()))
		return
	}
	// This repeats the check from start-up, when no other node may have been reachable.
	if err := n.checkProgress(r, max(n.raft.LastIndex(), n.View().Index()), n.raft.CurrentTerm()); err != nil {
		n.fail(err)
		return
	}
	if err := n.identity.Readmit(r.MembersIndex, r.Members); err != nil {
		n.failToWrite(err)
	}
}
