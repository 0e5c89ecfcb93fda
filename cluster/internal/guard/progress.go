package guard

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/homenode"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/transport"
)

// errRolledBack means that a data directory lacks entries that the node is known to have had.
var errRolledBack = errors.New("the data directory was rolled back to an older state")

// Progress remembers the highest term and applied index that each other member has reported. Both were on that member's
// disk (rule E3). If a member starts with less, its directory was replaced by an older copy or its disk lost synced
// data. It has then forgotten entries or votes, and letting it vote could lose an acknowledged write.
//
// Progress is kept in memory only, so it is lost if all nodes are down at once. It is safe for concurrent use.
type Progress struct {
	mu    sync.Mutex
	nodes map[string]MemberProgress
}

// MemberProgress is a node's term and applied index. It starts afresh with each admission number.
type MemberProgress struct{ admission, term, Index uint64 }

// record records the progress that a node has reported, and forgets former members.
func (p *Progress) record(node string, reported MemberProgress, members []raft.Server) {
	isMember := func(id string) bool {
		return slices.ContainsFunc(members, func(m raft.Server) bool { return string(m.ID) == id })
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.nodes, func(id string, _ MemberProgress) bool { return !isMember(id) })
	before := p.nodes[node]
	if !isMember(node) || reported.admission < before.admission {
		return
	}
	if reported.admission == before.admission {
		reported.term = max(reported.term, before.term)
		reported.Index = max(reported.Index, before.Index)
	}
	if p.nodes == nil {
		p.nodes = map[string]MemberProgress{}
	}
	p.nodes[node] = reported
}

// HighestSeen returns the highest known progress of a node under an admission number, or zero.
func (p *Progress) HighestSeen(node string, admission uint64) MemberProgress {
	p.mu.Lock()
	defer p.mu.Unlock()
	if known := p.nodes[node]; known.admission == admission {
		return known
	}
	return MemberProgress{}
}

// ProgressFile stores this node's own term and applied index, as "TERM INDEX".
const ProgressFile = "progress"

// creationTerm is the Raft term in which a cluster is created.
const creationTerm = 1

const progressSaveInterval = 5 * time.Second

// SaveProgressPeriodically saves this node's progress regularly, so that the next start notices if Raft's files were
// lost or replaced by older ones. It needs no fsync, because a lost write only understates the progress.
func (g *Guard) SaveProgressPeriodically() {
	saved := ""
	for pace.SleepUntilBeat(g.core.Ctx, progressSaveInterval) {
		term := g.core.Raft.CurrentTerm()
		text := fmt.Sprintf("%d %d\n", term, g.core.View().Index())
		// Save nothing while the cluster is being created. The creation may have to begin again with an empty log,
		// which must not look like a rollback.
		if text == saved || term <= creationTerm {
			continue
		}
		path := filepath.Join(g.core.Options.DataDir, ProgressFile)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil && !errors.Is(err, fs.ErrNotExist) {
			g.core.FailAfterWriteError(err)
		}
		saved = text
	}
}

// savedProgress returns the highest term and index that this directory is known to have reached. It
// ignores an unreadable progress file.
func (g *Guard) savedProgress() (term, index uint64) {
	if text, err := os.ReadFile(filepath.Join(g.core.Options.DataDir, ProgressFile)); err == nil {
		if _, err := fmt.Sscanf(string(text), "%d %d\n", &term, &index); err != nil {
			term = 0
			index = 0
		}
	}
	// The identity file has the index of the last committed member list, so the log once reached that far too.
	if membersIndex := g.core.Identity.MembersIndex(); membersIndex > 0 {
		term = max(term, creationTerm)
		index = max(index, membersIndex)
	}
	return term, index
}

// CheckDataIsCurrent runs before this node votes or acknowledges anything. It compares Raft's stored
// term and log with the node's saved progress, and with what the other nodes have seen. If the node
// had got further, the error wraps errRolledBack. Nodes that don't answer in time are ignored.
func (g *Guard) CheckDataIsCurrent() error {
	lastIndex, err := g.core.Store.LastIndex()
	if err != nil {
		return err
	}
	addresses := slices.Clone(g.core.Options.Peers)
	snapshots, err := g.core.Snapshots.List()
	if err != nil {
		return err
	}
	if len(snapshots) > 0 {
		// The newest snapshot comes first. Its members are worth asking too, besides the configured peers.
		lastIndex = max(lastIndex, snapshots[0].Index)
		addresses = append(addresses, core.Addresses(core.WithoutAdmissions(snapshots[0].Configuration.Servers))...)
	}
	term, err := g.core.StoredTerm(core.CurrentTermKey)
	if err != nil {
		return err
	}
	knownTerm, knownIndex := g.savedProgress()
	if len(snapshots) > 0 {
		knownTerm = max(knownTerm, snapshots[0].Term)
	}
	if lastIndex < knownIndex || term < knownTerm {
		return fmt.Errorf("%w: the log in %s ends at entry %d, term %d, but this node had already reached entry %d, "+
			"term %d. Raft's files were lost or replaced by older ones; %s",
			errRolledBack, g.core.Options.DataDir, lastIndex, term, knownIndex, knownTerm, g.core.RejoinAdvice())
	}
	if lastIndex == 0 {
		return nil // a new or wiped node has no data to compare
	}
	return g.checkDataWithPeers(g.core.WithoutOwnAddress(addresses), lastIndex, term)
}

// checkDataWithPeers asks the nodes at the addresses about this node. It returns an error if the cluster has continued
// without this node, has given its id to another, or has seen it beyond lastIndex or term.
func (g *Guard) checkDataWithPeers(addresses []string, lastIndex, term uint64) error {
	request := &clusterpb.ProbeRequest{Node: g.core.Options.ID, Admission: g.core.Identity.Admission()}
	timeout := g.core.Timeout(roundtrip.Connect)
	if homenode.WasExtending(g.core.Options.DataDir) {
		timeout = roundtrip.Default / 2 // the node is probably still isolated, and its site's leases are running out
	}
	ctx, cancel := context.WithTimeout(g.core.Ctx, timeout)
	defer cancel()
	for _, probe := range g.core.Peers.Probe(ctx, addresses, request) {
		if err := g.retireIfSuperseded(probe.Reply); err != nil {
			return err
		}
		if g.core.Identity.WasDroppedByRecovery(probe.Reply.Node) {
			continue // a recovery has left that node behind, so its log is no longer comparable with this one
		}
		if err := g.checkNotReplaced(probe.Reply); err != nil {
			return errors.Join(err, g.core.Identity.MarkLeft())
		}
		if err := g.checkNotRolledBack(probe.Reply, lastIndex, term); err != nil {
			return err
		}
	}
	return nil
}

// checkNotRolledBack returns an error if a probe reply shows that this node was once beyond the given index or term.
func (g *Guard) checkNotRolledBack(reply *clusterpb.ProbeReply, lastIndex, term uint64) error {
	wasFurther := reply.SeenIndex > lastIndex || reply.SeenTerm > term
	if reply.Cluster != g.core.Identity.ClusterID() || !wasFurther {
		return nil
	}
	return fmt.Errorf("%w: the log in %s ends at entry %d, term %d, but node %s saw this node at entry %d, term %d. "+
		"The directory was replaced by an older copy, or the disk lost synced writes; %s",
		errRolledBack, g.core.Options.DataDir, lastIndex, term,
		reply.Node, reply.SeenIndex, reply.SeenTerm, g.core.RejoinAdvice())
}

// A moved or copied data directory normally rejoins as a new member, after the leader has removed the original. If
// most directories were moved, there is no leader left to do that. The copies then compare their logs (see package
// joining). Once every voter has answered, the copies "resume": they take their originals' places with all their
// data, and elect the node with the longest log.

// longestLogTimeout limits how long resumed copies wait for the node with the longest log to be elected.
const longestLogTimeout = 30 * time.Second

// Resumption is the decision that some copies continue as originals.
type Resumption struct {
	// CopyIDs holds the random numbers that identify the copies' processes.
	CopyIDs []uint64
	// LongestLogNode is the voter with the longest log.
	LongestLogNode string
	// waitUntil is the steady time at which the others stop waiting for LongestLogNode.
	waitUntil time.Time
}

// StartWaitingForLongestLog makes this node wait for the one with the longest log, for up to longestLogTimeout.
func (g *Guard) StartWaitingForLongestLog(r *Resumption) {
	r.waitUntil = g.core.Clock.Steady().Add(longestLogTimeout)
	g.resumption.Store(r)
}

// awaitedLeader returns the only node that a resumed copy accepts Raft messages from, or "". If a copy
// is older than its original, Raft alone could elect a shorter log and truncate the longer one.
func (g *Guard) awaitedLeader() string {
	if r := g.resumption.Load(); r != nil && g.core.Clock.Steady().Before(r.waitUntil) {
		return r.LongestLogNode
	}
	return ""
}

// StopWaitingForLongestLog lets a resumed copy accept all members again, once there is a leader.
func (g *Guard) StopWaitingForLongestLog() {
	if g.awaitedLeader() != "" {
		// Clear only waitUntil. ServeCompareLogs still reports the other fields to copies that ask later.
		r := g.resumption.Load()
		g.resumption.Store(&Resumption{CopyIDs: r.CopyIDs, LongestLogNode: r.LongestLogNode})
	}
}

// DescribeLog builds the CompareLogs reply for a node with this configuration and log end.
func DescribeLog(
	ctx context.Context,
	own *identity.Identity,
	servers []raft.Server,
	end identity.LogPosition,
	request *clusterpb.CompareLogsRequest,
) *clusterpb.CompareLogsReply {
	caller, _ := transport.CallerNodeID(ctx)
	isCaller := func(m raft.Server) bool {
		_, admission := core.SplitAdmission(m.Address)
		return string(m.ID) == caller && admission == request.Admission
	}
	return &clusterpb.CompareLogsReply{
		Node:        own.Node(),
		Cluster:     own.ClusterID(),
		RecoveredMs: own.Recovery().AtMs,
		Admission:   own.Admission(),
		Term:        end.Term,
		Index:       end.Index,
		Member:      slices.ContainsFunc(servers, isCaller),
	}
}

// ServeCompareLogs tells a node with a copied data directory where this node's log ends, and whether the copies
// have already resumed.
func (g *Guard) ServeCompareLogs(
	ctx context.Context, request *clusterpb.CompareLogsRequest,
) (*clusterpb.CompareLogsReply, error) {
	snapshots, err := g.core.Snapshots.List()
	if err != nil {
		return nil, err
	}
	// The log ends at the newest snapshot, unless it has a later entry.
	var end identity.LogPosition
	if len(snapshots) > 0 {
		end = identity.LogPosition{Term: snapshots[0].Term, Index: snapshots[0].Index}
	}
	last := new(raft.Log)
	if err := g.core.Logs.GetLog(g.core.Raft.LastIndex(), last); err == nil && last.Index > end.Index {
		end = identity.LogPosition{Term: last.Term, Index: last.Index}
	}
	reply := DescribeLog(ctx, g.core.Identity, g.core.RaftServers(), end, request)
	reply.Led = g.core.Leader.Address() != "" // this node knows a leader
	if r := g.resumption.Load(); r != nil {
		reply.Resumed = r.CopyIDs
		reply.First = r.LongestLogNode
	}
	return reply, nil
}

// isCommitted reports whether servers equals the last configuration known to be committed. Raft can't
// say: in v1.7.3, GetConfiguration always reports index 0.
func (g *Guard) isCommitted(servers []raft.Server) bool {
	if known := g.committedServers.Load(); known != nil && slices.Equal(*known, servers) {
		return true
	}
	// A configuration from a snapshot never passes through StoreConfiguration, so check the newest snapshot too.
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

// AddressAndGreeting converts an address from Raft's configuration to the address to dial and a greeting. The greeting
// holds the expected admission number, this node's own, and its cluster id.
func (g *Guard) AddressAndGreeting(address string) (dialled, greeting string) {
	dialled, expectedAdmission := core.SplitAdmission(raft.ServerAddress(address))
	greeting = fmt.Sprintf("%d.%d.%s", expectedAdmission, g.core.Identity.Admission(), g.core.Identity.ClusterID())
	return dialled, strings.TrimSuffix(greeting, ".")
}

// acceptsRaftFrom reports whether this node accepts Raft messages on a connection.
func (g *Guard) acceptsRaftFrom(conn net.Conn) bool {
	node, greeting := identifyPeer(conn)
	var expectedAdmission, senderAdmission uint64
	var senderCluster string
	// Whatever the greeting lacks stays zero. The nodes that created the cluster have that admission number.
	_, _ = fmt.Sscanf(greeting, "%d.%d.%s", &expectedAdmission, &senderAdmission, &senderCluster)
	cluster := g.core.Identity.ClusterID()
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

// checkNotReplaced returns an error if a probe reply shows that another node has since joined with this node's id.
func (g *Guard) checkNotReplaced(reply *clusterpb.ProbeReply) error {
	cluster := g.core.Identity.ClusterID()
	if cluster == "" || reply.Cluster != cluster || reply.CallerAdmission <= g.core.Identity.Admission() {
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
