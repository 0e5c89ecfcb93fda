package watch

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
)

// voterCount counts all voters, and those that a leaderless node can reach, including itself.
type voterCount struct {
	voters, reachable int
	withoutData       []string
}

func (c *voterCount) quorum() int { return c.voters/2 + 1 }

// updateVoterCount records which voters have replied, and which have lost their data. emptyNodes maps the address of
// each node without data to its id.
func (w *Watcher) updateVoterCount(replies []*clusterpb.ProbeReply, emptyNodes map[string]string) {
	count := new(voterCount)
	for _, m := range w.core.Members() {
		if m.Suffrage != raft.Voter {
			continue
		}
		count.voters++
		isFromMember := func(r *clusterpb.ProbeReply) bool { return r.Node == string(m.ID) }
		if string(m.ID) == w.core.Options.ID || slices.ContainsFunc(replies, isFromMember) {
			count.reachable++
		} else if emptyNodes[string(m.Address)] == string(m.ID) {
			count.withoutData = append(count.withoutData, string(m.ID))
		}
	}
	w.voterCount.Store(count)
}

// QuorumLossMessage explains why the cluster can never elect a leader again, or returns "". Silent voters don't count
// as lost, because a network partition looks the same.
func (w *Watcher) QuorumLossMessage() string {
	count := w.voterCount.Load()
	if count == nil || len(count.withoutData) == 0 {
		return ""
	}
	votersWithData := count.voters - len(count.withoutData)
	if votersWithData >= count.quorum() || w.core.Leader.Address() != "" {
		return ""
	}
	return fmt.Sprintf("The cluster has lost its quorum for good. It needs %d of its %d voting nodes to elect a "+
		"leader, but the data of %s is gone.", count.quorum(), count.voters, strings.Join(count.withoutData, " and "))
}

// NoLeaderError returns a NoLeader error that says why the node reaches no leader.
func (w *Watcher) NoLeaderError() *failure.Error {
	if lost := w.QuorumLossMessage(); lost != "" {
		return failure.LostQuorum(failure.NoLeader, lost)
	}
	id := w.core.Options.ID
	links := w.core.Links.Rows() // for each member, the members that it can and can't reach
	if leader := w.core.Leader.ID(); links.IsBroken(id, leader) {
		return failure.Errorf(failure.NoLeader,
			"Node %s hears from leader %s, but can't connect to it to forward writes.", id, leader)
	}
	var missing string
	if list := links[id].Unreachable; list != nil {
		missing = " It can't reach " + strings.Join(list, ", ") + "."
	}
	count := w.voterCount.Load()
	if count == nil {
		return failure.Errorf(failure.NoLeader, "Node %s has no leader.", w.core.Options.ID)
	}
	return failure.Errorf(failure.NoLeader,
		"Node %s has no leader. It can reach %d of %d voting nodes, and a quorum of %d is needed to elect one.%s",
		id, count.reachable, count.voters, count.quorum(), missing)
}
