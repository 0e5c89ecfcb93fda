package cluster

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/pace"
)

// formEvery is the pause between two attempts to form or join a cluster.
const formEvery = 250 * time.Millisecond

// form brings an empty node into a cluster, and returns when the node has a log. It joins the
// peers' cluster if they have one. Otherwise it founds a new one once the expected number of empty
// nodes is present.
//
// The node with the lowest id is the founder. It needs a promise from each of the others, saved on
// their disks, so that nodes with different peer lists can't found two clusters. A node with data
// never promises, so a founder can't start afresh beside a surviving minority (hashicorp/raft
// #122). The survivors may not be among its peers, so the founder first waits Options.FoundAfter
// for them to call (see outsiders.go).
func (n *Node) form(ctx context.Context) {
	var complete time.Time // when all expected nodes were first present
	for said := ""; !n.core.Formed(); {
		founders, state := n.formOnce(ctx)
		switch {
		case state != "" || founders == nil:
			complete = time.Time{}
		case complete.IsZero() && n.core.Options.FoundAfter > 0:
			complete, state = n.core.Clock.Steady(), "all expected nodes are there and have no data; listening for an existing cluster"
		case n.core.Clock.Since(complete) >= n.core.Options.FoundAfter:
			state = n.foundIfLowest(ctx, founders)
		}
		if state != said && state != "" {
			n.core.Log.Info("forming", "state", state)
			said = state
		}
		if !pace.Sleep(ctx, formEvery) {
			return
		}
	}
}

// formOnce makes one attempt to join a cluster, and returns a status for the log. If there is no
// cluster and one may be founded, it returns the other empty nodes instead, as a non-nil slice.
func (n *Node) formOnce(ctx context.Context) (founders []*clusterpb.ProbeReply, state string) {
	if n.core.Gossip != nil {
		n.core.Gossip.Join()
	}
	addresses := n.guard.Known()
	probing, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
	answers := n.core.Peers.Probe(probing, addresses, n.core.ProbeRequest())
	cancel()
	quiet := silent(addresses, answers)
	n.dismissStrangers(answers)
	fresh, formed, conflict := n.classifyPeers(answers)
	switch {
	case conflict != "":
		return nil, conflict
	case formed != nil:
		return nil, n.join(ctx, *formed)
	case n.calledByCluster() != "":
		return nil, n.calledByCluster()
	case n.core.Options.Expect == 0:
		return nil, "waiting for a cluster to join; with cluster.expect 0 this node founds none"
	case n.core.Options.Nonvoter:
		return nil, "waiting for a cluster to join; a node that never votes can't found one"
	}
	if len(quiet) > 0 {
		// A silent peer may already belong to a cluster, so don't found one.
		return nil, fmt.Sprintf("%d of %d peers answer; waiting for %s", len(addresses)-len(quiet), len(addresses), strings.Join(quiet, ", "))
	}
	if len(fresh)+1 < n.core.Options.Expect {
		return nil, fmt.Sprintf("%d of %d expected nodes are there", len(fresh)+1, n.core.Options.Expect)
	}
	return append([]*clusterpb.ProbeReply{}, fresh...), ""
}

// dismissStrangers forgets callers that no longer have data, or whose cluster never knew this node.
// It also removes their replies, unless they are peers.
func (n *Node) dismissStrangers(answers map[string]peers.Probed) {
	for address, a := range answers {
		if r := a.Reply; !r.Formed || !r.Member && !r.Former {
			n.guard.Outsiders.Forget(r.Node)
			if !slices.Contains(n.guard.Known(), address) {
				delete(answers, address)
			}
		}
	}
}

// calledByCluster explains that this node must not found a cluster because an existing one has
// called it. It returns "" if none has.
func (n *Node) calledByCluster() string {
	callers := n.guard.Outsiders.Names()
	if len(callers) == 0 {
		return ""
	}
	return fmt.Sprintf("node %s founds no cluster, because an existing one called it (%s). To join that one, name its nodes in cluster.peers. "+
		"To found a new one, turn them off and restart this node", n.core.Options.ID, strings.Join(callers, ", "))
}

// classifyPeers splits probe replies into the empty nodes and one node that belongs to a cluster.
// conflict describes a misconfiguration that prevents both joining and founding.
func (n *Node) classifyPeers(answers map[string]peers.Probed) (fresh []*clusterpb.ProbeReply, formed *peers.Probed, conflict string) {
	for _, address := range slices.Sorted(maps.Keys(answers)) {
		a := answers[address]
		switch r := a.Reply; {
		case r.Node == n.core.Options.ID && r.Address == n.core.Options.Advertise:
			// This is the node itself, reached through another name for its address.
		case r.Node == n.core.Options.ID:
			return nil, nil, fmt.Sprintf("node id %s is also used by the node at %s; ids must differ", r.Node, address)
		case r.Formed && formed != nil && formed.Reply.Cluster != r.Cluster:
			return nil, nil, fmt.Sprintf("%s belongs to cluster %s and %s to %s; name peers of one cluster only",
				formed.Reply.Node, formed.Reply.Cluster, r.Node, r.Cluster)
		case r.Formed:
			formed = recoveredLast(formed, &a)
		case r.Nonvoter || r.Expect == 0 || n.core.Options.Expect == 0:
			// Such a node waits for a cluster and takes no part in founding it.
		case int(r.Expect) != n.core.Options.Expect:
			conflict = fmt.Sprintf("%s expects %d nodes, this one %d; they must agree", r.Node, r.Expect, n.core.Options.Expect)
		default:
			fresh = append(fresh, r)
		}
	}
	if formed != nil {
		conflict = ""
	}
	return fresh, formed, conflict
}

// recoveredLast returns a if it belongs to a later recovery than b, and otherwise b. a may be nil.
func recoveredLast(a, b *peers.Probed) *peers.Probed {
	if a != nil && a.Reply.Recovery.GetAtMs() > b.Reply.Recovery.GetAtMs() {
		return a
	}
	return b
}

// silent returns the addresses that didn't answer. If the cause is a rejected certificate, Refusals
// logs it.
func silent(addresses []string, answers map[string]peers.Probed) []string {
	return slices.DeleteFunc(slices.Clone(addresses), func(a string) bool { _, answered := answers[a]; return answered })
}

// foundIfLowest founds the cluster if this node has the lowest id among the founding nodes.
func (n *Node) foundIfLowest(ctx context.Context, fresh []*clusterpb.ProbeReply) string {
	slices.SortFunc(fresh, func(a, b *clusterpb.ProbeReply) int { return strings.Compare(a.Node, b.Node) })
	others := fresh[:n.core.Options.Expect-1]
	if len(others) > 0 && others[0].Node < n.core.Options.ID {
		return "waiting for " + others[0].Node + " to found the cluster"
	}
	if err := n.found(ctx, others); err != nil {
		return "the cluster can't be founded yet: " + err.Error()
	}
	return ""
}

// found collects the promises and bootstraps Raft on this node. The others then get the log from
// it.
func (n *Node) found(ctx context.Context, others []*clusterpb.ProbeReply) error {
	n.forming.Lock()
	defer n.forming.Unlock()
	cluster, founder := n.core.Identity.Cluster()
	signing := n.core.Identity.SigningKeys()
	switch {
	case founder != "" && founder != n.core.Options.ID:
		return fmt.Errorf("this node is promised to %s", founder)
	case founder == "" || signing.Private == nil:
		var err error
		if cluster, signing, err = newCluster(signing); err != nil {
			return err
		}
		if err := n.core.Identity.Bind(cluster, n.core.Options.ID, 0, signing); err != nil {
			return err
		}
	}
	for _, other := range others {
		if err := n.gather(ctx, other, cluster, signing); err != nil {
			n.release(ctx, others, cluster)
			return err
		}
	}
	id, address := core.RaftServer(n.core.Options.ID, n.core.Options.Advertise, 0)
	servers := []raft.Server{{ID: id, Address: address}}
	for _, other := range others {
		id, address := core.RaftServer(other.Node, other.Address, 0)
		servers = append(servers, raft.Server{ID: id, Address: address})
	}
	n.core.Log.Info("founding", "cluster", cluster, "nodes", len(servers))
	return n.core.Raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error()
}

// resumeFounding cleans up after a founder that died in the middle of Raft's bootstrap, between
// writing the term and the first entry. Raft would treat that term as existing data and never
// bootstrap. Only the founder can have started term 1, and a stored vote would show that the
// bootstrap finished.
func (n *Node) resumeFounding() error {
	if _, founder := n.core.Identity.Cluster(); founder != n.core.Options.ID {
		return nil
	}
	voted, err := n.core.StoredTerm(core.LastVoteTerm)
	if err != nil {
		return err
	}
	last, err := n.core.Store.LastIndex()
	if err != nil {
		return err
	}
	list, err := n.core.Snapshots.List()
	if err != nil {
		return err
	}
	term, err := n.core.StoredTerm(core.CurrentTerm)
	if err != nil || term != 1 || voted != 0 || last != 0 || len(list) != 0 {
		return err
	}
	n.core.Log.Info("founding was interrupted and begins again")
	return n.core.Store.SetUint64([]byte(core.CurrentTerm), 0)
}

// newCluster creates a cluster id and a signing key. It reuses a key that an operator has put into
// the founder's directory, so that the replacement for a lost cluster can keep its key.
func newCluster(given signingkey.Set) (id string, signing signingkey.Set, err error) {
	var key ed25519.PrivateKey
	if have := given.Private; have != nil {
		key = have[len(have)-1]
	} else if _, key, err = ed25519.GenerateKey(rand.Reader); err != nil {
		return "", signing, err
	}
	if signing, err = signingkey.New(key, nil); err != nil {
		return "", signing, err
	}
	made, err := ulid.New(ulid.Now(), rand.Reader)
	return made.String(), signing, err
}

func (n *Node) gather(ctx context.Context, other *clusterpb.ProbeReply, cluster string, signing signingkey.Set) error {
	key, err := signed.EncodePrivateKey(signing.Private[0])
	if err != nil {
		return err
	}
	client, err := n.core.Peers.At(other.Address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
	defer cancel()
	reply, err := client.Promise(ctx, &clusterpb.PromiseRequest{Cluster: cluster, Founder: n.core.Options.ID, SigningKey: key})
	if err != nil {
		return fmt.Errorf("node %s did not promise itself: %w", other.Node, err)
	}
	if !reply.Promised {
		return fmt.Errorf("%s", reply.Reason)
	}
	return nil
}

// release withdraws the promises after a failed attempt to found a cluster. If a node can't be
// reached, its promise stays for this founder's next attempt.
func (n *Node) release(ctx context.Context, others []*clusterpb.ProbeReply, cluster string) {
	if err := n.core.Identity.Release(cluster); err != nil {
		n.core.Log.Error("the promise could not be taken back", "reason", err)
		return
	}
	for _, other := range others {
		client, err := n.core.Peers.At(other.Address)
		if err != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
		if _, err := client.Promise(ctx, &clusterpb.PromiseRequest{Cluster: cluster, Founder: n.core.Options.ID, Release: true}); err != nil {
			n.core.Log.Debug("a promise was not taken back", "node", other.Node, "reason", err)
		}
		cancel()
	}
}

// join asks a cluster's leader to admit this node, and returns a status for the log.
func (n *Node) join(ctx context.Context, a peers.Probed) string {
	if bound := n.boundTo(a); bound != "" {
		return bound
	}
	if a.Reply.Member && a.Reply.LeaderAddress == "" {
		_ = n.guard.NoteLost(failure.Errorf(failure.NotReady, "Node %s is a member of this cluster, which has no leader now, and has lost its data.", n.core.Options.ID), "Start the other nodes, then bring it back")
	}
	if a.Reply.LeaderAddress == "" {
		return fmt.Sprintf("cluster %s has no leader now", a.Reply.Cluster)
	}
	ctx, cancel := context.WithTimeout(ctx, core.MemberTimeout)
	defer cancel()
	client, err := n.core.Peers.At(a.Reply.LeaderAddress)
	if err != nil {
		return err.Error()
	}
	reply, err := n.askToJoin(ctx, client)
	if err != nil {
		return "joining: " + err.Error()
	}
	fault := failure.FromProto(reply.Fault)
	switch {
	case fault == nil:
	case fault.Kind == failure.NotLeader, fault.Kind == failure.NumberOffered:
		return "looking for the leader of cluster " + a.Reply.Cluster
	case reply.Lost:
		fault = n.guard.NoteLost(fault, "Bring it back as a new member")
		fallthrough
	default:
		return "joining: " + fault.Error() + " " + fault.Next()
	}
	n.guard.ForgetLost()
	keys, err := keysGiven(reply)
	if err != nil {
		return "joining: " + err.Error()
	}
	if err = n.core.Identity.Adopt(identity.RecoveryOf(reply.Recovery)); err == nil {
		err = n.core.Identity.Bind(reply.Cluster, "", reply.Admission, keys)
	}
	if err != nil {
		n.core.FailToWrite(err)
		return ""
	}
	return "joined cluster " + reply.Cluster
}

// boundTo explains why a node that already belongs or is promised to a cluster must not ask to
// join. It returns "" if the node is free.
func (n *Node) boundTo(a peers.Probed) string {
	switch cluster, founder := n.core.Identity.Cluster(); {
	case cluster == "":
		return ""
	case cluster != a.Reply.Cluster:
		return fmt.Sprintf("this node is promised to cluster %s, but %s belongs to %s; wipe its data directory to join that one", cluster, a.Reply.Node, a.Reply.Cluster)
	case founder == n.core.Options.ID:
		return fmt.Sprintf("cluster %s has gone on without this founder's data; %s", cluster, n.core.ComeBack())
	default:
		return "waiting for the log of cluster " + cluster
	}
}

// keysGiven returns the cluster's signing keys from a successful join reply.
func keysGiven(reply *clusterpb.JoinReply) (signingkey.Set, error) {
	key, err := signed.ParsePrivateKey(reply.SigningKey)
	if err != nil {
		return signingkey.Set{}, err
	}
	return signingkey.New(key, reply.Derivation)
}

// askToJoin sends a join request. If the leader offers an admission number, it saves the number and
// asks again.
func (n *Node) askToJoin(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.JoinReply, error) {
	ask := func() (*clusterpb.JoinReply, error) {
		return leader.Join(ctx, &clusterpb.JoinRequest{Node: n.core.Options.ID, Address: n.core.Options.Advertise, Token: n.core.Options.JoinToken, Admission: n.core.Identity.Offered(), Admissions: true})
	}
	reply, err := ask()
	if err != nil || reply.GetFault().GetCode() != string(failure.NumberOffered) {
		return reply, err
	}
	if err := n.core.Identity.Offer(reply.Admission); err != nil {
		return nil, err
	}
	return ask()
}
