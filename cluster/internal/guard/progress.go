package guard

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/internal/system/pace"
)

// This file detects at startup that a node's Raft data is older than it once was. It has two sources for how far the
// node had got: what the other nodes remember (Progress), and a file that the node writes itself (ProgressFile).

// errRolledBack means that a data directory lacks entries that the node is known to have had.
var errRolledBack = errors.New("the data directory was rolled back to an older state")

// Progress remembers the highest term and applied index that each other member has reported. Both
// were on that member's disk (rule E3). If a member starts with less, its directory was replaced by
// an older copy or its disk lost synced data. It has then forgotten entries or votes, and letting
// it vote could lose an acknowledged write.
//
// Progress is kept in memory only, so it is lost if all nodes are down at once. It is safe for concurrent use.
type Progress struct {
	mu    sync.Mutex
	nodes map[string]MemberProgress
}

// MemberProgress is a node's term and applied index. A node that is wiped and added again keeps its id, but gets a
// higher admission number, and its progress starts afresh.
type MemberProgress struct{ admission, term, Index uint64 }

// record records the progress that a node has reported, and forgets former members.
func (p *Progress) record(node string, reported MemberProgress, members []raft.Server) {
	isMember := func(id string) bool {
		return slices.ContainsFunc(members, func(m raft.Server) bool { return string(m.ID) == id })
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for id := range p.nodes {
		if !isMember(id) {
			delete(p.nodes, id)
		}
	}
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

// SaveProgressPeriodically saves this node's progress regularly, so that the next start notices if Raft's
// files were lost or replaced by older ones. It needs no fsync, because a lost write only
// understates the progress.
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
		if count, err := fmt.Sscanf(string(text), "%d %d\n", &term, &index); err != nil || count != 2 {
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
		for _, m := range core.WithoutAdmissions(snapshots[0].Configuration.Servers) {
			addresses = append(addresses, string(m.Address))
		}
	}
	term, err := g.core.StoredTerm(core.CurrentTermKey)
	if err != nil {
		return err
	}
	// term and lastIndex are what Raft has now. knownTerm and knownIndex are what it is known to have had.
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
	ctx, cancel := context.WithTimeout(g.core.Ctx, peers.ProbeTimeout)
	defer cancel()
	request := &clusterpb.ProbeRequest{Node: g.core.Options.ID, Admission: g.core.Identity.Admission()}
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

// checkNotRolledBack returns an error if a probe reply shows that this node was once beyond the given
// index or term.
func (g *Guard) checkNotRolledBack(reply *clusterpb.ProbeReply, lastIndex, term uint64) error {
	cluster, _ := g.core.Identity.Cluster()
	wasFurther := reply.SeenIndex > lastIndex || reply.SeenTerm > term
	if reply.Cluster != cluster || !wasFurther {
		return nil
	}
	return fmt.Errorf("%w: the log in %s ends at entry %d, term %d, but node %s saw this node at entry %d, term %d. "+
		"The directory was replaced by an older copy, or the disk lost synced writes; %s",
		errRolledBack, g.core.Options.DataDir, lastIndex, term,
		reply.Node, reply.SeenIndex, reply.SeenTerm, g.core.RejoinAdvice())
}
