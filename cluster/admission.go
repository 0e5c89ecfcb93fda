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
)

// A name can be a member's more than once: a disk is replaced, a set of machines shrinks and grows again. Raft must never take the new
// node for the former one, whose votes and entries it does not have. So each admission has a number, which only grows, and Raft's
// configuration has it behind the member's address: 10.0.0.1:7101#1234. Founders have none. A node keeps its own on disk, and who
// connects says whom it means, and who it is itself.

// raftServer is a member as Raft's configuration has it.
func raftServer(node, address string, admission uint64) (raft.ServerID, raft.ServerAddress) {
	if admission != 0 {
		address += "#" + strconv.FormatUint(admission, 10)
	}
	return raft.ServerID(node), raft.ServerAddress(address)
}

// placeOf takes a member's address in Raft's configuration apart.
func placeOf(a raft.ServerAddress) (address string, admission uint64) {
	address, number, _ := strings.Cut(string(a), "#")
	admission, _ = strconv.ParseUint(number, 10, 64)
	return address, admission
}

// placed are the members of a configuration without their admissions.
func placed(servers []raft.Server) []raft.Server {
	servers = slices.Clone(servers)
	for i, m := range servers {
		address, _ := placeOf(m.Address)
		servers[i].Address = raft.ServerAddress(address)
	}
	return servers
}

// latest are the members of Raft's latest configuration as they stand there; none before Raft is here.
func (n *Node) latest() []raft.Server {
	r := n.directory.Load()
	if r == nil {
		return nil
	}
	future := r.GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	return future.Configuration().Servers
}

// isDecided reports whether members are those of the last configuration that is known to be on a majority. Raft does not tell: the index of its
// latest one is always 0 (v1.7.3, GetConfiguration).
func (n *Node) isDecided(servers []raft.Server) bool {
	if known := n.electorate.Load(); known != nil && slices.Equal(*known, servers) {
		return true
	}
	// One that came with a snapshot was not applied.
	list, err := n.snapshots.List()
	if err != nil || len(list) == 0 || !slices.Equal(list[0].Configuration.Servers, servers) {
		return false
	}
	n.electorate.Store(&servers)
	return true
}

// changedAt is an entry up to which this node knows all changes of the members.
func (n *Node) changedAt() uint64 {
	at := n.identity.membersIndex()
	if list, err := n.snapshots.List(); err == nil && len(list) > 0 {
		at = max(at, list[0].ConfigurationIndex)
	}
	return at
}

// admissionOf is which admission of a name the member is; 0 if it is a founder or none.
func (n *Node) admissionOf(node string) uint64 {
	for _, m := range n.latest() {
		if string(m.ID) == node {
			_, admission := placeOf(m.Address)
			return admission
		}
	}
	return 0
}

// handTo has Raft hand leadership to a member.
func (n *Node) handTo(node raft.ServerID) raft.Future {
	for _, m := range n.latest() {
		if m.ID == node {
			return n.raft.LeadershipTransferToServer(m.ID, m.Address)
		}
	}
	return knownFuture{errors.New("it is no member any more")}
}

// greet says where an address of Raft's leads, and what is said there first: the admission that is meant, and this node's own.
func (n *Node) greet(address string) (dialled, hello string) {
	dialled, to := placeOf(raft.ServerAddress(address))
	if from := n.identity.admission(); to != 0 || from != 0 {
		hello = fmt.Sprintf("%d.%d", to, from)
	}
	return dialled, hello
}

// candidate is the id under which Raft is to judge who asks for a vote. hashicorp/raft refuses whom its latest configuration does not have as a voter. A voter that was away
// while a member was added or promoted would then never vote for it, though that may be the only one with the whole log: no leader would be there for ever. Raft
// itself asks for a log that is new enough, and for nothing else (Ongaro's thesis, section 4.1). So such a candidate is judged as one of the voters is; who was
// removed is not heard at all.
func (n *Node) candidate(id []byte) []byte {
	var voter []byte
	for _, m := range n.latest() {
		if m.ID == raft.ServerID(id) && m.Suffrage == raft.Voter {
			return id
		}
		if m.Suffrage == raft.Voter {
			voter = []byte(m.ID)
		}
	}
	if voter == nil {
		return id
	}
	return voter
}

// hears reports whether this node takes part in Raft with the other end of a connection.
func (n *Node) hears(conn net.Conn) bool {
	node, hello := nodeOf(conn)
	var to, from uint64
	// Builds that know no admissions say nothing, and know founders alone.
	_, _ = fmt.Sscanf(hello, "%d.%d", &to, &from)
	switch own := n.identity.admission(); {
	case n.blank():
		n.log.Debug("Raft is not heard before this node belongs to a cluster", "from", node)
	case n.identity.barred(node), from < n.admissionOf(node):
		n.refuseBarred(node)
	case to != own:
		n.log.Debug("Raft is not heard from who means another admission of this node", "from", node, "means", to, "own", own)
	default:
		return true
	}
	return false
}

// blank reports a node without a log that belongs to no cluster. It may be a voter whose disk was lost: it has forgotten in which terms it
// voted, and which entries it confirmed. Who founds or joins is bound to a cluster before it gets its first entry.
func (n *Node) blank() bool {
	if cluster, _ := n.identity.cluster(); cluster != "" {
		return false
	}
	r := n.directory.Load()
	return r == nil || r.LastIndex() == 0
}

// wasReplaced returns an error if an answer shows that another node was taken in under this one's name since.
func (n *Node) wasReplaced(r *clusterpb.ProbeReply) error {
	cluster, _ := n.identity.cluster()
	if own := n.identity.admission(); cluster == "" || r.Cluster != cluster || r.CallerAdmission <= own {
		return nil
	}
	return fmt.Errorf("node %s was replaced, says node %s: another disk has taken the place of this one. To use this one, %s: %w",
		n.options.ID, r.Node, n.comeBack(), ErrNotMember)
}

// hearOfMembers ends this node if another one has its name, and hears those again who were taken in again. A node that was down then, and would
// learn of it from the very node that it does not hear, has the word of others.
func (n *Node) hearOfMembers(r *clusterpb.ProbeReply) {
	if err := n.wasReplaced(r); err != nil {
		n.fail(errors.Join(err, n.identity.leave()))
		return
	}
	// Who could ask nobody at its start notices it later.
	if err := n.wasFurther(r, max(n.raft.LastIndex(), n.replica.view.Load().Index()), n.raft.CurrentTerm()); err != nil {
		n.fail(err)
		return
	}
	if err := n.identity.readmit(r.MembersIndex, r.Members); err != nil {
		n.fail(fmt.Errorf("the node's identity can't be written: %w", err))
	}
}

// readmit hears former members again who are members by a newer configuration than this node has.
func (i *identity) readmit(index uint64, members []string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	still := slices.DeleteFunc(slices.Clone(i.is.Removed), func(node string) bool { return slices.Contains(members, node) })
	if index <= i.is.MembersIndex || len(still) == len(i.is.Removed) {
		return nil
	}
	i.is.Removed = still
	return i.save()
}

// admission is which admission of its name the node is; 0 of a founder, and of who belongs to no cluster.
func (i *identity) admission() uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.is.Cluster == "" {
		return 0
	}
	return i.is.Admission
}

// offered is the number with which the node may ask to join, 0 if none was offered.
func (i *identity) offered() uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.is.Admission
}

// offer keeps a number on disk before it is used.
func (i *identity) offer(admission uint64) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.is.Admission = admission
	return i.save()
}
