// Package joining brings a node into a cluster. A node without data (an "empty" node) creates a cluster (create.go) or
// asks to join one (joiner.go). A node that starts from a copy of a data directory rejoins its old cluster as a new
// member (rejoin.go), or resumes in its original's place (resume.go).
package joining

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/pace"
)

// Joiner is the part of a node that finds it a cluster. It is safe for concurrent use.
type Joiner struct {
	core  *core.Core
	guard *guard.Guard

	// promiseMu is held while the node makes a promise or creates a cluster.
	promiseMu core.ChanMutex
}

// New returns a Joiner.
func New(core *core.Core, guard *guard.Guard) *Joiner {
	return &Joiner{core: core, guard: guard}
}

// retryInterval is the pause between two attempts to form or join a cluster.
const retryInterval = 250 * time.Millisecond

// JoinOrCreate brings an empty node into a cluster, and returns when the node has a log. It joins the peers' cluster if
// they have one. Otherwise it creates a new one once the expected number of empty nodes is present.
//
// The node with the lowest id, the founder, creates the cluster. Three rules keep it from creating a second one:
//   - Each of the other nodes must promise to join, and saves its promise on disk. So nodes with different peer lists
//     can't follow two founders.
//   - A node with data never promises. So if most nodes lose their data, they can't start afresh beside the survivors
//     (hashicorp/raft #122).
//   - The survivors may not be among the founder's peers, so it first waits Options.CreateAfter for them to call. Such
//     callers are recorded in guard.Outsiders, and the founder creates no cluster while there are any.
func (j *Joiner) JoinOrCreate(ctx context.Context) {
	var allPresentSince time.Time // when all expected nodes were first present
	loggedStatus := ""
	for !j.core.HasClusterData() {
		emptyNodes, mayCreate, status := j.tryToJoin(ctx)
		switch {
		case !mayCreate:
			allPresentSince = time.Time{} // the wait starts again
		case allPresentSince.IsZero() && j.core.Options.CreateAfter > 0:
			allPresentSince = j.core.Clock.Steady()
			status = "all expected nodes are reachable and have no data; checking for an existing cluster"
		case j.core.Clock.Since(allPresentSince) >= j.core.Options.CreateAfter:
			status = j.createIfLowestID(ctx, emptyNodes)
		}
		if status != loggedStatus && status != "" {
			j.core.Log.Info("looking for a cluster", "state", status)
			loggedStatus = status
		}
		if !pace.Sleep(ctx, retryInterval) {
			return
		}
	}
}

// tryToJoin makes one attempt to join a cluster, and returns a status for the log. If there is no cluster and all
// expected nodes are present, it sets mayCreate and returns the other empty nodes instead.
func (j *Joiner) tryToJoin(ctx context.Context) (emptyNodes []*clusterpb.ProbeReply, mayCreate bool, status string) {
	if j.core.Gossip != nil {
		j.core.Gossip.JoinSeeds()
	}
	addresses := j.guard.KnownAddresses()
	answers := j.core.Probe(ctx, addresses...)
	unreachable := slices.DeleteFunc(slices.Clone(addresses), func(address string) bool {
		_, answered := answers[address]
		return answered
	})
	j.dropUnrelatedCallers(answers)
	emptyNodes, clusterNode, conflict := j.classifyPeers(answers)
	switch {
	case conflict != "":
		return nil, false, conflict
	case clusterNode != nil:
		return nil, false, j.join(ctx, *clusterNode)
	case j.existingClusterMessage() != "":
		return nil, false, j.existingClusterMessage()
	case j.core.Options.ExpectedNodes == 0:
		return nil, false, "waiting for a cluster to join; this node won't create one, because cluster.expect is 0"
	case j.core.Options.Nonvoter:
		return nil, false, "waiting for a cluster to join; a non-voting node can't create one"
	}
	if len(unreachable) > 0 {
		// A silent peer may already belong to a cluster, so don't create one.
		return nil, false, fmt.Sprintf("%d of %d peers are reachable; waiting for %s",
			len(addresses)-len(unreachable), len(addresses), strings.Join(unreachable, ", "))
	}
	present := len(emptyNodes) + 1 // including this node
	if present < j.core.Options.ExpectedNodes {
		return nil, false, fmt.Sprintf("%d of %d expected nodes are reachable", present, j.core.Options.ExpectedNodes)
	}
	return emptyNodes, true, ""
}

// dropUnrelatedCallers forgets the callers in guard.Outsiders that should not keep this node from creating a cluster:
// those that no longer have data, and those whose cluster never had this node as a member.
func (j *Joiner) dropUnrelatedCallers(answers map[string]peers.ProbeResult) {
	for address, probe := range answers {
		reply := probe.Reply
		if reply.HasClusterData() && reply.CallerIsOrWasMember() {
			continue
		}
		j.guard.Outsiders.ForgetCaller(reply.Node)
		// If the address was known only because that node had called, ignore its reply too.
		if !slices.Contains(j.guard.KnownAddresses(), address) {
			delete(answers, address)
		}
	}
}

// existingClusterMessage explains that this node must not create a cluster because an existing one has called it.
// It returns "" if none has.
func (j *Joiner) existingClusterMessage() string {
	callers := j.guard.Outsiders.CallerIDs()
	if len(callers) == 0 {
		return ""
	}
	return fmt.Sprintf("node %s won't create a cluster, because nodes of an existing cluster have contacted it (%s). "+
		"To join that cluster, list its nodes in cluster.peers. To create a new one, shut those nodes down and "+
		"restart this node", j.core.Options.ID, strings.Join(callers, ", "))
}

// classifyPeers splits probe replies into the empty nodes, sorted by id, and one node that belongs to a cluster.
// conflict describes a misconfiguration that prevents both joining and creating a cluster.
func (j *Joiner) classifyPeers(
	answers map[string]peers.ProbeResult,
) (emptyNodes []*clusterpb.ProbeReply, clusterNode *peers.ProbeResult, conflict string) {
	for _, address := range slices.Sorted(maps.Keys(answers)) {
		probe := answers[address]
		reply := probe.Reply
		switch {
		case reply.Node == j.core.Options.ID && reply.Address == j.core.Options.Advertise:
			// This is the node itself, reached through another name for its address.
		case reply.Node == j.core.Options.ID:
			return nil, nil, fmt.Sprintf("node id %s is also used by the node at %s; each node needs its own id",
				reply.Node, address)
		case reply.HasClusterData() && clusterNode != nil && clusterNode.Reply.Cluster != reply.Cluster:
			return nil, nil, fmt.Sprintf("%s belongs to cluster %s, but %s belongs to cluster %s; "+
				"list only nodes of one cluster in cluster.peers",
				clusterNode.Reply.Node, clusterNode.Reply.Cluster, reply.Node, reply.Cluster)
		case reply.HasClusterData():
			clusterNode = withLaterRecovery(clusterNode, &probe)
		case reply.Nonvoter || reply.Expect == 0 || j.core.Options.ExpectedNodes == 0:
			// One of the two nodes only joins existing clusters, so they won't create one together.
		case int(reply.Expect) != j.core.Options.ExpectedNodes:
			conflict = fmt.Sprintf(
				"%s expects %d nodes, but this node expects %d; set cluster.expect to the same value on both",
				reply.Node, reply.Expect, j.core.Options.ExpectedNodes)
		default:
			emptyNodes = append(emptyNodes, reply)
		}
	}
	if clusterNode != nil {
		conflict = "" // cluster.expect matters only for creating a cluster
	}
	// A node may have replied under several names for its address, and must count once.
	byID := func(a, b *clusterpb.ProbeReply) int {
		return strings.Compare(a.Node+" "+a.Address, b.Node+" "+b.Address)
	}
	slices.SortFunc(emptyNodes, byID)
	emptyNodes = slices.CompactFunc(emptyNodes, func(a, b *clusterpb.ProbeReply) bool { return byID(a, b) == 0 })
	return emptyNodes, clusterNode, conflict
}

// withLaterRecovery chooses which of two nodes of one cluster to join. It returns b in a tie, or if a is nil.
func withLaterRecovery(a, b *peers.ProbeResult) *peers.ProbeResult {
	if a != nil && a.Reply.Recovery.GetAtMs() > b.Reply.Recovery.GetAtMs() {
		return a
	}
	return b
}

// join asks a cluster's leader to add this node, and returns a status for the log.
func (j *Joiner) join(ctx context.Context, probe peers.ProbeResult) string {
	switch cluster, founder := j.core.Identity.Cluster(); {
	case cluster == "":
		// Only a node that neither belongs nor is promised to a cluster may ask.
	case cluster != probe.Reply.Cluster:
		return fmt.Sprintf("this node has already agreed to join cluster %s, but %s belongs to cluster %s; "+
			"to join the latter, wipe this node's data directory", cluster, probe.Reply.Node, probe.Reply.Cluster)
	case founder == j.core.Options.ID:
		return fmt.Sprintf("this node created cluster %s, but no longer has its data; %s",
			cluster, j.core.RejoinAdvice())
	default:
		return "waiting for the log of cluster " + cluster
	}
	if probe.Reply.LeaderAddress == "" {
		return j.recordNoLeader(probe.Reply)
	}
	ctx, cancel := context.WithTimeout(ctx, core.MemberChangeTimeout)
	defer cancel()
	client, err := j.core.Peers.ClientAt(probe.Reply.LeaderAddress)
	if err != nil {
		return err.Error()
	}
	reply, err := j.askToJoin(ctx, client)
	if err != nil {
		return "joining: " + err.Error()
	}
	fault := failure.FromProto(reply.Fault)
	if fault == nil {
		return j.saveJoinReply(reply)
	}
	if fault.Kind == failure.NotLeader || fault.Kind == failure.AdmissionOffered {
		return "looking for the leader of cluster " + probe.Reply.Cluster
	}
	if reply.Lost {
		// This node has the id of a current or former member, but not that member's data.
		fault = j.guard.RecordDataLoss(fault, "Add the node again as a new member")
	}
	return "joining: " + fault.Error() + " " + fault.Next()
}

// saveJoinReply stores the cluster's id and signing keys after the leader has added this node. It returns a status for
// the log, or "" after a write error, which FailAfterWriteError reports.
func (j *Joiner) saveJoinReply(reply *clusterpb.JoinReply) string {
	j.guard.ClearDataLoss()
	key, err := signed.ParsePrivateKey(reply.SigningKey)
	if err != nil {
		return "joining: " + err.Error()
	}
	keys, err := signingkey.New(key, reply.Derivation)
	if err != nil {
		return "joining: " + err.Error()
	}
	err = j.core.Identity.AdoptRecovery(identity.RecoveryFromProto(reply.Recovery))
	if err == nil {
		err = j.core.Identity.BindToCluster(reply.Cluster, "", reply.Admission, keys)
	}
	if err != nil {
		j.core.FailAfterWriteError(err)
		return ""
	}
	return "joined cluster " + reply.Cluster
}

// recordNoLeader records why a cluster without a leader can't add this node, and returns a status for the log.
func (j *Joiner) recordNoLeader(r *clusterpb.ProbeReply) string {
	if r.CallerIsMember() && r.QuorumLost != "" {
		j.guard.RecordQuorumLoss(r.QuorumLost)
		return r.QuorumLost + " " + failure.RecoverAdvice
	}
	if r.CallerIsMember() {
		// The result is the error that later requests get, and not a failure of this call.
		_ = j.guard.RecordDataLoss(failure.Errorf(failure.NotReady,
			"Node %s is a member of this cluster but has lost its data, and the cluster currently has no leader.",
			j.core.Options.ID),
			"Start the other nodes, then add this node again")
	}
	return fmt.Sprintf("cluster %s currently has no leader", r.Cluster)
}

// askToJoin sends a join request. If the leader offers an admission number, it saves the number and asks again.
func (j *Joiner) askToJoin(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.JoinReply, error) {
	sendRequest := func() (*clusterpb.JoinReply, error) {
		return leader.Join(ctx, &clusterpb.JoinRequest{
			Node:       j.core.Options.ID,
			Address:    j.core.Options.Advertise,
			Token:      j.core.Options.JoinToken,
			Admission:  j.core.Identity.OfferedAdmission(),
			Admissions: true, // a leader of 0.9.0 offers an admission number only then
		})
	}
	reply, err := sendRequest()
	if err != nil || reply.GetFault().GetCode() != string(failure.AdmissionOffered) {
		return reply, err
	}
	if err := j.core.Identity.SaveOfferedAdmission(reply.Admission); err != nil {
		return nil, err
	}
	return sendRequest()
}

// JoinAgain repeats the join for a node that has log entries but no cluster id. That happens if the leader died
// while adding it. If the admission was not committed, the node would wait for a leader for ever. If it was, the
// node is a member without the cluster's id and signing key.
func (j *Joiner) JoinAgain() {
	if j.core.Identity.ClusterID() != "" {
		return
	}
	answers := j.core.Probe(j.core.Ctx, j.guard.KnownAddresses()...)
	if _, clusterNode, conflict := j.classifyPeers(answers); clusterNode != nil && conflict == "" {
		j.core.Log.Info("joining again, because the leader that added this node did not respond",
			"state", j.join(j.core.Ctx, *clusterNode))
	}
}
