package cluster

import (
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/fsm/fsmpb"
)

// gate wraps a feature.Gate to return *Error. It is nil if no voter lacks a feature.
type gate feature.Gate

func (g gate) refuse(body *fsmpb.Body) *failure.Error {
	return unsupported(feature.Gate(g).Refuse(body))
}

func (g gate) refuseEncoded(c *fsmpb.Command) *failure.Error {
	return unsupported(feature.Gate(g).RefuseEncoded(c))
}

func (g gate) refuseAll() *failure.Error { return unsupported(feature.Gate(g).RefuseAll()) }

func unsupported(err error) *failure.Error {
	if err == nil {
		return nil
	}
	return failure.Errorf(failure.Unsupported, "%v", err)
}

// gate returns the gate for the current voters.
func (n *Node) gate() gate {
	var voters []string
	for _, m := range n.core.Members() {
		if m.Suffrage == raft.Voter {
			voters = append(voters, string(m.ID))
		}
	}
	return gate(n.features.Gate(voters))
}

// dropUnreadable refuses the proposals that some voter can't read, and returns the others.
func (n *Node) dropUnreadable(batch []*proposal) []*proposal {
	g := n.gate()
	if g == nil {
		return batch
	}
	kept := batch[:0]
	for _, p := range batch {
		if fault := g.refuseEncoded(p.command); fault != nil {
			p.done <- answer{err: fault}
		} else {
			kept = append(kept, p)
		}
	}
	return kept
}

// hear records what a member reports in its answer to a probe.
func (n *Node) hear(r *clusterpb.ProbeReply) {
	list, members := n.core.Members(), map[string]bool{}
	for _, m := range list {
		members[string(m.ID)] = true
	}
	// A node without members is still founding or joining. It keeps what its peers know, so that a
	// new cluster starts with the newest rules even if its first leader misses a probe.
	counts := func(id string) bool { return members[id] || len(members) == 0 }
	if !counts(r.Node) || r.Node == n.core.Options.ID {
		return
	}
	if members[r.Node] {
		n.hearOfMembers(r)
		n.progress.note(r.Node, reached{r.Admission, r.LastTerm, r.AppliedIndex}, list)
	}
	if err := n.features.Hear(r.Node, feature.AnnouncementOf(r), counts); err != nil {
		n.core.FailToWrite(err)
	}
}

// snapshotReadable returns an error while a member could not read a snapshot of this build.
func (n *Node) snapshotReadable() error {
	var members []string
	for _, m := range n.core.Members() {
		members = append(members, string(m.ID))
	}
	return n.features.ReadableByAll(members)
}
