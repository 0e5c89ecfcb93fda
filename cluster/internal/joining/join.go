package joining

import (
	"context"
	"fmt"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm/signed"
)

// join asks a cluster's leader to add this node, and returns a status for the log.
func (j *Joiner) join(ctx context.Context, probe peers.ProbeResult) string {
	if message := j.alreadyBoundMessage(probe); message != "" {
		return message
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
	keys, err := signingKeysOf(reply)
	if err != nil {
		return "joining: " + err.Error()
	}
	if err := j.core.Identity.AdoptRecovery(identity.RecoveryFromProto(reply.Recovery)); err != nil {
		j.core.FailAfterWriteError(err)
		return ""
	}
	const noFounder = ""
	if err := j.core.Identity.BindToCluster(reply.Cluster, noFounder, reply.Admission, keys); err != nil {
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

// alreadyBoundMessage explains why a node that already belongs or is promised to a cluster must not ask to
// join. It returns "" if the node is free.
func (j *Joiner) alreadyBoundMessage(probe peers.ProbeResult) string {
	switch cluster, founder := j.core.Identity.Cluster(); {
	case cluster == "":
		return ""
	case cluster != probe.Reply.Cluster:
		return fmt.Sprintf("this node has already agreed to join cluster %s, but %s belongs to cluster %s; "+
			"to join the latter, wipe this node's data directory", cluster, probe.Reply.Node, probe.Reply.Cluster)
	case founder == j.core.Options.ID:
		return fmt.Sprintf("this node created cluster %s, but no longer has its data; %s",
			cluster, j.core.RejoinAdvice())
	default:
		return "waiting for the log of cluster " + cluster
	}
}

func signingKeysOf(reply *clusterpb.JoinReply) (signingkey.Set, error) {
	key, err := signed.ParsePrivateKey(reply.SigningKey)
	if err != nil {
		return signingkey.Set{}, err
	}
	return signingkey.New(key, reply.Derivation)
}

// askToJoin sends a join request. The leader may first offer an admission number, which tells this node from earlier
// ones with the same id. askToJoin then saves the number and asks again.
func (j *Joiner) askToJoin(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.JoinReply, error) {
	sendRequest := func() (*clusterpb.JoinReply, error) {
		return leader.Join(ctx, &clusterpb.JoinRequest{
			Node:       j.core.Options.ID,
			Address:    j.core.Options.Advertise,
			Token:      j.core.Options.JoinToken,
			Admission:  j.core.Identity.OfferedAdmission(),
			Admissions: true, // this version supports admission numbers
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
	if cluster, _ := j.core.Identity.Cluster(); cluster != "" {
		return
	}
	ctx, cancel := context.WithTimeout(j.core.Ctx, peers.ProbeTimeout)
	answers := j.core.Peers.Probe(ctx, j.guard.KnownAddresses(), j.core.NewProbeRequest())
	cancel()
	if _, clusterNode, conflict := j.classifyPeers(answers); clusterNode != nil && conflict == "" {
		j.core.Log.Info("joining again, because the leader that added this node did not respond",
			"state", j.join(j.core.Ctx, *clusterNode))
	}
}
