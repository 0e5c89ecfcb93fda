package health

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/health/topology"
)

// RecoverAdvice is the next step when the quorum is lost for good. Nodes give the same advice in their errors.
const RecoverAdvice = "Stop a node that still has its data, and run `licet cluster recover --config FILE` on it, " +
	"as described in docs/backup.md."

// ConditionalRecoverAdvice completes the next step for a cluster without a leader. Unlike RecoverAdvice it is
// conditional, because nodes that don't respond may only be isolated.
const ConditionalRecoverAdvice = "If the missing nodes are gone for good, stop a node that still has its data, and run " +
	"`licet cluster recover --config FILE` on it, as described in docs/backup.md."

// joinAdvice is the next step for a node that has never received the cluster's data.
const joinAdvice = "If this is a new cluster, start all its nodes. Otherwise the other nodes may not be able " +
	"to reach the new node: run `licet doctor --config FILE` on its machine."

// stoppedAdvice completes the advice to start a node.
const stoppedAdvice = "If a node stops again, `licet doctor --config FILE` on its machine shows why."

// State says whether a cluster is working, or why not.
type State int

// The states of a cluster.
const (
	Working      State = iota // it has a leader, though it may have problems
	Rejected                  // all nodes rejected the caller's token, or are overloaded
	Unreachable               // no node responded
	Inconsistent              // nodes have different data, or belong to different clusters
	NoLeader                  // nodes responded, but none of them knows a leader
)

// Diagnosis sums up the health of a cluster.
type Diagnosis struct {
	State State
	// Summary is one sentence, and Next is the next step if the cluster is not working.
	Summary, Next string
	Problems      Problems
}

// Diagnose compares what the nodes report about themselves and about each other.
func (s *Snapshot) Diagnose() Diagnosis {
	var problems Problems
	for _, node := range s.Nodes {
		problems.checkNodeResponse(node)
	}
	inconsistent := problems.compareReplicas(s)
	problems.checkOngoingPartitions(s)
	problems.checkPresence(s)
	problems.checkQuorum(s.Members)
	problems.checkClocks(s)
	problems.checkClusterTime(s)
	for _, finding := range topology.Cluster(s.Members).Findings() {
		if finding.Next != "" { // a finding without a next step is only information
			problems.add(finding.Next, "%s", finding.What)
		}
	}

	diagnosis := s.summarise(inconsistent)
	diagnosis.Problems = problems
	if s.DetailsWithheld() {
		// The caller is a customer on a cluster that a vendor hosts, so the nodes have said only whether they are
		// ready.
		diagnosis.Summary = fmt.Sprintf("The license server is ready at %d of its %d addresses. "+
			"Only its operators can see more details.", len(readyNodes(s.Nodes)), len(s.Nodes))
		diagnosis.Next = "Try again in a minute. If the problem persists, contact the vendor."
	}
	return diagnosis
}

// checkNodeResponse adds the problems that a node reports about itself, or its failure to respond.
func (p *Problems) checkNodeResponse(node Node) {
	status := node.Status
	if status == nil {
		p.add(cmp.Or(node.Failure.Next, "Start the node, or check its log."), "%s", node.Failure.Detail)
		return
	}
	hasWrongClock := status.Clock != nil && !status.Clock.Believed
	if hasWrongClock {
		p.add("Correct its clock, and check its time service (`chronyc tracking`).",
			"%s can't process writes: %s", status.ID, status.Clock.Reason)
	} else {
		p.checkReadiness(status)
	}
	p.checkResources(status)
}

// summarise returns a diagnosis without the list of problems.
func (s *Snapshot) summarise(inconsistent bool) Diagnosis {
	statuses := s.Statuses()
	responded := fmt.Sprintf("%d of %d nodes responded; ", len(statuses), s.ExpectedNodes)
	switch leader := s.leader(); {
	case s.UnanimousRejection() != nil:
		return Diagnosis{
			State:   Rejected,
			Summary: "All nodes rejected the request.",
			Next:    s.UnanimousRejection().Failure.Next,
		}
	case len(statuses) == 0:
		return Diagnosis{
			State: Unreachable, Summary: "No node responded.",
			Next: "Start the nodes, or specify their addresses with --endpoints. " + stoppedAdvice,
		}
	case inconsistent:
		return Diagnosis{
			State: Inconsistent, Summary: "The nodes are inconsistent with each other.",
			Next: "Stop making changes, preserve the data directories, and find out which node is wrong.",
		}
	case leader != "":
		if s.PublicURL() != "" && len(s.IndirectEndpoints) > 0 {
			responded += fmt.Sprintf("the cluster reports %d more as healthy; ", len(s.IndirectEndpoints))
		}
		return Diagnosis{State: Working, Summary: responded + leader + " is the leader."}
	case NodeReportingLostQuorum(s.Nodes) != nil:
		return Diagnosis{
			State: NoLeader, Summary: responded + "the cluster has lost its quorum for good.", Next: RecoverAdvice,
		}
	case !slices.ContainsFunc(statuses, hasJoined):
		// Such nodes know nothing about the quorum, and have no data to recover from.
		return Diagnosis{
			State: NoLeader, Summary: responded + "none of them has joined a cluster yet.", Next: joinAdvice,
		}
	}
	return Diagnosis{
		State: NoLeader, Summary: responded + "no leader is known.",
		Next: "Start more nodes, or repair the network between them: " +
			"the cluster needs a quorum (more than half of the voters). " + ConditionalRecoverAdvice,
	}
}

// leader returns the node that leads in the newest term, or else the leader that a follower names, or "".
func (s *Snapshot) leader() (id string) {
	var newestTerm uint64
	for _, status := range s.Statuses() {
		if status.Role == apiv1.RoleLeader && status.Consensus.Term >= newestTerm {
			id = status.ID
			newestTerm = status.Consensus.Term
		}
		if id == "" {
			id = status.Leader
		}
	}
	return id
}

// UnanimousRejection checks whether every node has rejected the request, because of the caller's token or an overload.
// If so, it returns the last node as an example, and otherwise nil.
func (s *Snapshot) UnanimousRejection() (last *Node) {
	for i, node := range s.Nodes {
		code := client.CodeOf(node.Err)
		if code != apiv1.CodeUnauthorized && code != apiv1.CodeForbidden && code != apiv1.CodeOverloaded {
			return nil
		}
		last = &s.Nodes[i]
	}
	return last
}

// NodeReportingLostQuorum returns a node which knows that the cluster needs a recovery, or nil.
func NodeReportingLostQuorum(nodes []Node) *apiv1.NodeStatus {
	i := slices.IndexFunc(nodes, func(node Node) bool { return node.Status != nil && node.Status.QuorumLost })
	if i < 0 {
		return nil
	}
	return nodes[i].Status
}
