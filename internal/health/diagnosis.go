package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
)

// lag is how many entries a node may be behind before it is worth a word.
const lag = 1000

// IfGoneForGood completes the next step for a cluster without a leader. Nodes that are silent may only be isolated.
const IfGoneForGood = "If the missing nodes are gone for good, stop a node that still has its data, and run " +
	"`licet cluster recover --config FILE` on it, as described in docs/backup.md."

// whyNotJoined is the next step for a node that has never received the cluster's data.
const whyNotJoined = "If this is a new cluster, start all its nodes. Otherwise the other nodes may not be able " +
	"to reach the new node: run `licet doctor --config FILE` on its machine."

// whyStopped completes the advice to start a node.
const whyStopped = "If a node stops again, `licet doctor --config FILE` on its machine shows why."

// diagnosis is what is wrong with a cluster, judging by what its nodes report.
type diagnosis struct {
	summary, next, word string
	code                int
	wrong               []problem
}

// problem is one thing that is wrong, and the next step to fix it.
type problem struct{ what, next string }

func (f *diagnosis) add(next, format string, args ...any) {
	f.wrong = append(f.wrong, problem{fmt.Sprintf(format, args...), next})
}

// examine compares what nodes say of themselves and of each other.
// expected is how many nodes should respond. That can include members whose address nobody knows.
func examine(nodes []Asked, members []apiv1.Member, expected int) diagnosis {
	f := diagnosis{code: command.ExitOK}
	answered := 0
	leader := ""
	newest := uint64(0)
	for _, x := range nodes {
		if x.Value == nil {
			e, _ := command.AsFailure(x.err)
			f.add(cmp.Or(e.Next, "Start the node, or check its log."), "%s", describeSilence(x.Endpoint, e.Detail))
			continue
		}
		answered++
		if x.Value.Role == apiv1.RoleLeader && x.Value.Consensus.Term >= newest {
			leader = x.Value.ID
			newest = x.Value.Consensus.Term
		}
		if leader == "" {
			leader = x.Value.Leader
		}
		if c := x.Value.Clock; c != nil && !c.Believed {
			f.add("Correct its clock, and check its time service (`chronyc tracking`).",
				"%s can't process writes: %s", x.Value.ID, c.Reason)
		} else {
			f.readiness(x.Value)
		}
		f.vitals(x.Value, time.Now())
	}
	contradictions := f.compare(nodes)
	f.partitions(nodes)
	f.absent(nodes, members)
	f.quorum(members)
	f.clocks(allowedSkew(nodes), members)
	f.clusterTime(nodes)
	f.conclude(nodes, answered, expected, leader, contradictions)
	if words := brief(nodes); words != "" {
		f.summary = words
		f.next = "Try again in a minute. If the problem persists, contact the vendor."
	}
	return f
}

// conclude sets the summary and the exit code.
func (f *diagnosis) conclude(nodes []Asked, answered, expected int, leader string, contradictions bool) {
	refusal := turnedAway(nodes)
	switch {
	case refusal != nil:
		f.code = refusal.Exit
		f.word = refusal.Code
		f.summary = "All nodes rejected the request."
		f.next = refusal.Next
	case answered == 0:
		f.code = command.ExitUnreachable
		f.word = "unreachable"
		f.summary = "No node responded."
		f.next = "Start the nodes, or specify their addresses with --endpoints. " + whyStopped
	case contradictions:
		f.code = command.ExitInternal
		f.word = "internal"
		f.summary = "The nodes are inconsistent with each other."
		f.next = "Stop making changes, preserve the data directories, and find out which node is wrong."
	case leader == "" && QuorumLost(nodes) != nil:
		f.code = command.ExitUnreachable
		f.word = "no_leader"
		f.next = cluster.RecoverAdvice
		f.summary = fmt.Sprintf("%d of %d nodes responded; the cluster has lost its quorum for good.",
			answered, expected)
	case leader == "" && noneHasJoined(nodes):
		// Such nodes know nothing about the quorum, and have no data to recover from.
		f.code = command.ExitUnreachable
		f.word = "no_leader"
		f.next = whyNotJoined
		f.summary = fmt.Sprintf("%d of %d nodes responded; none of them has joined a cluster yet.", answered, expected)
	case leader == "":
		f.code = command.ExitUnreachable
		f.word = "no_leader"
		f.summary = fmt.Sprintf("%d of %d nodes responded; no leader is known.", answered, expected)
		f.next = "Start more nodes, or repair the network between them: " +
			"the cluster needs a quorum (more than half of the voters). " + IfGoneForGood
	default:
		f.summary = fmt.Sprintf("%d of %d nodes responded; %s is the leader.", answered, expected, leader)
	}
}

// readiness reports why a node does not serve, if so.
func (f *diagnosis) readiness(v *apiv1.NodeStatus) {
	switch {
	case v.QuorumLost:
		f.add(cluster.RecoverAdvice, "%s is not ready: %s", v.ID, v.NotReady)
	case v.LostData:
		f.add(replaceIt(v.ID), "%s is not ready: %s", v.ID, v.NotReady)
	case isJoining(v):
		f.add(whyNotJoined, "%s is not ready: %s", v.ID, v.NotReady)
	case v.AloneSeconds > 0:
		f.add("Repair the network between the nodes, or start the others. "+
			"If they are gone for good, use `licet cluster recover`.",
			"%s has been isolated for %s, and grants no new seats except standby seats: %s",
			v.ID, noun.Lasting(time.Duration(v.AloneSeconds)*time.Second), v.NotReady) //nolint:gosec // G115: seconds since a start
	case !v.Ready:
		f.add("Wait a moment, then check its log.", "%s is not ready: %s", v.ID, cmp.Or(v.NotReady, "no reason given"))
	}
}

// isJoining reports whether a node is new, and still waits for its cluster.
func isJoining(v *apiv1.NodeStatus) bool { return v.Role == apiv1.RoleStarting && !v.LostData }

// noneHasJoined reports whether all the nodes that responded are still joining.
func noneHasJoined(nodes []Asked) bool {
	return !slices.ContainsFunc(nodes, func(x Asked) bool { return x.Value != nil && !isJoining(x.Value) })
}

// QuorumLost returns a node which knows that the cluster needs a recovery, or nil.
func QuorumLost(nodes []Asked) *apiv1.NodeStatus {
	i := slices.IndexFunc(nodes, func(x Asked) bool { return x.Value != nil && x.Value.QuorumLost })
	if i < 0 {
		return nil
	}
	return nodes[i].Value
}

func replaceIt(id string) string { return "Run `licet cluster replace " + id + "`." }

// turnedAway is why nodes that answer tell nothing: they do not take the token, or are overloaded. It is nil unless all do so.
func turnedAway(nodes []Asked) (refusal *command.Failure) {
	for _, x := range nodes {
		if code := client.CodeOf(x.err); code != apiv1.CodeUnauthorized && code != apiv1.CodeForbidden && code != apiv1.CodeOverloaded {
			return nil
		}
		refusal, _ = command.AsFailure(x.err)
	}
	return refusal
}

// examineMembers tells what is wrong by the list of the members alone.
func examineMembers(members []apiv1.Member) diagnosis {
	f := diagnosis{code: command.ExitOK}
	f.absent(nil, members)
	f.quorum(members)
	f.clocks(usualSkew, members)
	if versions := versionsOf(members); len(versions) > 1 {
		f.add("Finish upgrading all nodes.", "the members run %d different versions", len(versions))
	}
	return f
}

// compare looks at pairs of nodes. Only what can't be right is a contradiction.
func (f *diagnosis) compare(nodes []Asked) (contradiction bool) {
	var first, ahead *apiv1.NodeStatus
	digests := map[uint64]*apiv1.NodeStatus{}
	for _, x := range nodes {
		v := x.Value
		if v == nil || v.Cluster == "" {
			continue
		}
		if first == nil {
			first, ahead = v, v
		}
		if v.State.Index > ahead.State.Index {
			ahead = v
		}
		if v.Cluster != first.Cluster {
			f.add("Check the addresses: these are nodes of different clusters.",
				"%s belongs to cluster %s, but %s belongs to %s", v.ID, v.Cluster, first.ID, first.Cluster)
			contradiction = true
			continue
		}
		if v.Version != first.Version {
			f.add("Finish upgrading all nodes.",
				"%s runs version %s, but %s runs %s", v.ID, v.Version, first.ID, first.Version)
		}
		if same := digests[v.State.Index]; same != nil && same.State.Digest != v.State.Digest {
			f.add("Preserve both data directories and the logs, and report this as a bug: "+
				"nodes must never have different data at the same index.",
				"%s and %s differ at index %d (%s, %s)", same.ID, v.ID, v.State.Index, short(same.State.Digest), short(v.State.Digest))
			contradiction = true
		}
		digests[v.State.Index] = v
		f.otherLeader(first, v)
	}
	for _, x := range nodes {
		if x.Value != nil && ahead != nil && x.Value.Cluster == ahead.Cluster && x.Value.State.Index+lag < ahead.State.Index {
			f.add("Wait. If the node does not catch up, check its log and its disk.",
				"%s is %d entries behind %s", x.Value.ID, ahead.State.Index-x.Value.State.Index, ahead.ID)
		}
	}
	return contradiction
}

// otherLeader reports nodes that follow different leaders. Of different terms one of them is only late.
func (f *diagnosis) otherLeader(first, v *apiv1.NodeStatus) {
	if first.Leader == "" || v.Leader == "" || first.Leader == v.Leader {
		return
	}
	f.add("Try again in a few seconds. If nothing changes, check the network: one of them can't reach the other's leader.",
		"%s follows %s (term %d), %s follows %s (term %d)", first.ID, first.Leader, first.Consensus.Term, v.ID, v.Leader, v.Consensus.Term)
}

// absent reports members that the cluster misses and that were not asked.
func (f *diagnosis) absent(nodes []Asked, members []apiv1.Member) {
	for _, m := range members {
		asked := false
		for _, x := range nodes {
			asked = asked || x.Value != nil && x.Value.ID == m.ID
		}
		switch {
		case LostData(m) && !asked:
			f.add(replaceIt(m.ID), "member %s has lost its data", m.ID)
		case LostData(m): // it says so itself
		case !asked && !m.Healthy && topology.Running(m):
			f.add("Check the network between the nodes, and the member's log.",
				"member %s is running, but is not responding to the leader", m.ID)
		case !asked && !m.Healthy:
			f.add("Start the node, or remove it with `licet cluster remove "+m.ID+"` if it is permanently gone.",
				"member %s is not responding to the leader", m.ID)
		case asked && !m.Healthy:
			f.add("Check the network between the nodes, and the member's log.",
				"member %s responds to this command, but not to the leader", m.ID)
		}
	}
}

// describeSilence names the endpoint if the detail does not.
func describeSilence(endpoint, detail string) string {
	if strings.Contains(detail, endpoint) {
		return detail
	}
	return endpoint + ": " + detail
}

// LostData reports a member that answers and has no log.
func LostData(m apiv1.Member) bool { return m.Index != nil && *m.Index == 0 }
