package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// checkReplicas compares the nodes' copies of the data. It fails only if they are inconsistent.
func (r *Report) checkReplicas(s *Snapshot) {
	var problems Problems
	result := Warning
	inconsistent := problems.compareReplicas(s)
	if inconsistent {
		result = Failed
	}
	r.addProblems(result, "replicas", problems)
}

// compareReplicas reports the differences between nodes. Most of them are temporary. Nodes are inconsistent only if
// they belong to different clusters, or have different data at the same log index.
func (p *Problems) compareReplicas(s *Snapshot) (inconsistent bool) {
	replicas := slices.DeleteFunc(s.Statuses(), func(node *apiv1.NodeStatus) bool { return node.Cluster == "" })
	if len(replicas) == 0 {
		return false
	}
	first := replicas[0]
	byIndex := map[uint64]*apiv1.NodeStatus{}
	for _, node := range replicas {
		if node.Cluster != first.Cluster {
			p.add("Check the addresses: these are nodes of different clusters.",
				"%s belongs to cluster %s, but %s belongs to %s", node.ID, node.Cluster, first.ID, first.Cluster)
			inconsistent = true
			continue
		}
		if node.Version != first.Version {
			p.add("Finish upgrading all nodes.",
				"%s runs version %s, but %s runs %s", node.ID, node.Version, first.ID, first.Version)
		}
		if other := byIndex[node.State.Index]; other != nil && other.State.Digest != node.State.Digest {
			p.add("Preserve both data directories and the logs, and report this as a bug: "+
				"nodes must never have different data at the same index.",
				"%s and %s differ at index %d (%s, %s)",
				other.ID, node.ID, node.State.Index, ShortDigest(other.State.Digest), ShortDigest(node.State.Digest))
			inconsistent = true
		}
		byIndex[node.State.Index] = node
		p.compareLeaders(first, node)
	}
	p.checkLag(replicas)
	return inconsistent
}

// checkLag reports the nodes that are far behind the one with the newest data.
func (p *Problems) checkLag(replicas []*apiv1.NodeStatus) {
	byIndex := func(a, b *apiv1.NodeStatus) int { return cmp.Compare(a.State.Index, b.State.Index) }
	newest := slices.MaxFunc(replicas, byIndex)
	for _, node := range replicas {
		if lag := newest.State.Index - node.State.Index; node.Cluster == newest.Cluster && lag > maxLagEntries {
			p.add("Wait. If the node does not catch up, check its log and its disk.",
				"%s is %d entries behind %s", node.ID, lag, newest.ID)
		}
	}
}

// compareLeaders reports two nodes that follow different leaders. One of them may only have missed an election.
func (p *Problems) compareLeaders(a, b *apiv1.NodeStatus) {
	if a.Leader == "" || b.Leader == "" || a.Leader == b.Leader {
		return
	}
	p.add("Try again in a few seconds. If nothing changes, check the network: "+
		"one of them can't reach the other's leader.",
		"%s follows %s (term %d), %s follows %s (term %d)",
		a.ID, a.Leader, a.Consensus.Term, b.ID, b.Leader, b.Consensus.Term)
}

// rollbackWarningAge is how long the doctor warns after a cluster has gone back to an earlier state. By then, the
// leases that the cluster has forgotten have ended, except for long borrows.
const rollbackWarningAge = 31 * 24 * time.Hour

// checkRollback warns if the cluster was recently started from an old copy of its data.
func (r *Report) checkRollback(s *Snapshot) {
	for _, status := range s.Statuses() {
		if status.SetBack == nil || time.Since(*status.SetBack) > rollbackWarningAge {
			continue
		}
		r.Warn("data",
			"This is expected if you have rebuilt the cluster from a backup. "+
				"Otherwise, find out which node was started from an old disk image or an old copy of its data. "+
				"`licet audit list --kind note_setback` shows who detected it.",
			"on %s, a program detected that the cluster had been rolled back to an older copy of its data; "+
				"seats may have been granted twice", humanize.FormatTime(*status.SetBack))
		return
	}
}

// checkCounts warns if a member's running totals, such as the seats in use, don't match its data, and the cluster has
// not corrected them yet (rule D6).
func (r *Report) checkCounts(members []apiv1.Member) {
	for _, m := range members {
		if m.Miscounted != "" {
			r.Warn("counts",
				"If an upgrade is in progress, finish it on all nodes. "+
					"The cluster then recalculates the counts automatically.",
				"the counts on %s don't match its data (%s), so requests may be wrongly granted or denied", m.ID,
				m.Miscounted)
		}
	}
}
