package cluster

import (
	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/feature"
)

// dropUnreadable refuses the proposals that some voter can't read, and returns the others.
func (n *Node) dropUnreadable(batch []*proposal) []*proposal {
	g := n.upgrade.Gate()
	if g == nil {
		return batch
	}
	kept := batch[:0]
	for _, p := range batch {
		if fault := g.RefuseEncoded(p.command); fault != nil {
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
	if err := n.upgrade.Features.Hear(r.Node, feature.AnnouncementOf(r), counts); err != nil {
		n.core.FailToWrite(err)
	}
}
