// Package joining brings a node into a cluster. An empty node creates one or asks to join, and a copied
// directory rejoins or resumes.
package joining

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
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

// Joiner is the part of a node that finds it a cluster. It is safe for concurrent use.
type Joiner struct {
	core  *core.Core
	guard *guard.Guard

	// forming is held while the node makes a promise or creates a cluster.
	forming core.ChanMutex
}

// New returns a Joiner.
func New(core *core.Core, guard *guard.Guard) *Joiner {
	return &Joiner{core: core, guard: guard}
}

// retryInterval is the pause between two attempts to form or join a cluster.
const retryInterval = 250 * time.Millisecond

// JoinOrCreate brings an empty node into a cluster, and returns when the node has a log. It joins the peers'
// cluster if they have one. Otherwise it creates a new one once the expected number of empty nodes is
// present.
//
// The node with the lowest id is the founder. It needs a promise from each of the others, saved on
// their disks, so that nodes with different peer lists can't found two clusters. A node with data
// never promises, so a founder can't start afresh beside a surviving minority (hashicorp/raft
// #122). The survivors may not be among its peers, so the founder first waits Options.FoundAfter
// for them to call (see guard.Outsiders).
func (j *Joiner) JoinOrCreate(ctx context.Context) {
	var allPresentSince time.Time // when all expected nodes were first present
	for logged := ""; !j.core.HasClusterData(); {
		founders, state := j.tryToJoin(ctx)
		switch {
		case state != "" || founders == nil:
			allPresentSince = time.Time{}
		case allPresentSince.IsZero() && j.core.Options.FoundAfter > 0:
			allPresentSince = j.core.Clock.Steady()
			state = "all expected nodes are reachable and have no data; checking for an existing cluster"
		case j.core.Clock.Since(allPresentSince) >= j.core.Options.FoundAfter:
			state = j.createIfLowestID(ctx, founders)
		}
		if state != logged && state != "" {
			j.core.Log.Info("looking for a cluster", "state", state)
			logged = state
		}
		if !pace.Sleep(ctx, retryInterval) {
			return
		}
	}
}

// tryToJoin makes one attempt to join a cluster, and returns a status for the log. If there is no cluster
// and one may be created, it returns the other empty nodes instead, as a non-nil slice.
func (j *Joiner) tryToJoin(ctx context.Context) (founders []*clusterpb.ProbeReply, state string) {
	if j.core.Gossip != nil {
		j.core.Gossip.Join()
	}
	addresses := j.guard.KnownAddresses()
	probeCtx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
	answers := j.core.Peers.Probe(probeCtx, addresses, j.core.ProbeRequest())
	cancel()
	unreachable := unansweredAddresses(addresses, answers)
	j.dropUnrelatedCallers(answers)
	emptyNodes, clusterNode, conflict := j.classifyPeers(answers)
	switch {
	case conflict != "":
		return nil, conflict
	case clusterNode != nil:
		return nil, j.join(ctx, *clusterNode)
	case j.existingClusterMessage() != "":
		return nil, j.existingClusterMessage()
	case j.core.Options.Expect == 0:
		return nil, "waiting for a cluster to join; this node won't create one, because cluster.expect is 0"
	case j.core.Options.Nonvoter:
		return nil, "waiting for a cluster to join; a non-voting node can't create one"
	}
	if len(unreachable) > 0 {
		// A silent peer may already belong to a cluster, so don't found one.
		return nil, fmt.Sprintf("%d of %d peers are reachable; waiting for %s",
			len(addresses)-len(unreachable), len(addresses), strings.Join(unreachable, ", "))
	}
	if len(emptyNodes)+1 < j.core.Options.Expect {
		return nil, fmt.Sprintf("%d of %d expected nodes are reachable", len(emptyNodes)+1, j.core.Options.Expect)
	}
	return append([]*clusterpb.ProbeReply{}, emptyNodes...), ""
}

// dropUnrelatedCallers forgets callers that no longer have data, or whose cluster never knew this node.
// It also removes their replies, unless they are peers.
func (j *Joiner) dropUnrelatedCallers(answers map[string]peers.ProbeResult) {
	for address, probe := range answers {
		if r := probe.Reply; !r.Formed || !r.Member && !r.Former {
			j.guard.Outsiders.Forget(r.Node)
			if !slices.Contains(j.guard.KnownAddresses(), address) {
				delete(answers, address)
			}
		}
	}
}

// existingClusterMessage explains that this node must not found a cluster because an existing one has
// called it. It returns "" if none has.
func (j *Joiner) existingClusterMessage() string {
	callers := j.guard.Outsiders.Names()
	if len(callers) == 0 {
		return ""
	}
	return fmt.Sprintf("node %s won't create a cluster, because nodes of an existing cluster have contacted it (%s). "+
		"To join that cluster, list its nodes in cluster.peers. To create a new one, shut those nodes down and "+
		"restart this node", j.core.Options.ID, strings.Join(callers, ", "))
}

// classifyPeers splits probe replies into the empty nodes and one node that belongs to a cluster. conflict
// describes a misconfiguration that prevents both joining and creating a cluster.
func (j *Joiner) classifyPeers(answers map[string]peers.ProbeResult) (emptyNodes []*clusterpb.ProbeReply, clusterNode *peers.ProbeResult, conflict string) {
	for _, address := range slices.Sorted(maps.Keys(answers)) {
		probe := answers[address]
		switch r := probe.Reply; {
		case r.Node == j.core.Options.ID && r.Address == j.core.Options.Advertise:
			// This is the node itself, reached through another name for its address.
		case r.Node == j.core.Options.ID:
			return nil, nil, fmt.Sprintf("node id %s is also used by the node at %s; each node needs its own id",
				r.Node, address)
		case r.Formed && clusterNode != nil && clusterNode.Reply.Cluster != r.Cluster:
			return nil, nil, fmt.Sprintf("%s belongs to cluster %s, but %s belongs to cluster %s; "+
				"list only nodes of one cluster in cluster.peers",
				clusterNode.Reply.Node, clusterNode.Reply.Cluster, r.Node, r.Cluster)
		case r.Formed:
			clusterNode = withLaterRecovery(clusterNode, &probe)
		case r.Nonvoter || r.Expect == 0 || j.core.Options.Expect == 0:
			// Such a node waits for a cluster and takes no part in creating it.
		case int(r.Expect) != j.core.Options.Expect:
			conflict = fmt.Sprintf(
				"%s expects %d nodes, but this node expects %d; set cluster.expect to the same value on both",
				r.Node, r.Expect, j.core.Options.Expect)
		default:
			emptyNodes = append(emptyNodes, r)
		}
	}
	if clusterNode != nil {
		conflict = ""
	}
	return emptyNodes, clusterNode, conflict
}

// withLaterRecovery returns a if it belongs to a later recovery than b, and otherwise b. a may be nil.
func withLaterRecovery(a, b *peers.ProbeResult) *peers.ProbeResult {
	if a != nil && a.Reply.Recovery.GetAtMs() > b.Reply.Recovery.GetAtMs() {
		return a
	}
	return b
}

// unansweredAddresses returns the addresses that didn't answer. If the cause is a rejected certificate, Refusals
// logs it.
func unansweredAddresses(addresses []string, answers map[string]peers.ProbeResult) []string {
	return slices.DeleteFunc(slices.Clone(addresses), func(probe string) bool { _, answered := answers[probe]; return answered })
}

// createIfLowestID creates the cluster if this node has the lowest id among the nodes that take part.
func (j *Joiner) createIfLowestID(ctx context.Context, emptyNodes []*clusterpb.ProbeReply) string {
	slices.SortFunc(emptyNodes, func(probe, b *clusterpb.ProbeReply) int { return strings.Compare(probe.Node, b.Node) })
	others := emptyNodes[:j.core.Options.Expect-1]
	if len(others) > 0 && others[0].Node < j.core.Options.ID {
		return "waiting for " + others[0].Node + " to create the cluster"
	}
	if err := j.createCluster(ctx, others); err != nil {
		return "can't create the cluster yet: " + err.Error()
	}
	return ""
}

// createCluster collects the promises and bootstraps Raft on this node. The others then get the log from
// it.
func (j *Joiner) createCluster(ctx context.Context, others []*clusterpb.ProbeReply) error {
	j.forming.Lock()
	defer j.forming.Unlock()
	cluster, founder := j.core.Identity.Cluster()
	signing := j.core.Identity.SigningKeys()
	switch {
	case founder != "" && founder != j.core.Options.ID:
		return fmt.Errorf("this node has already agreed to join the cluster that %s is creating", founder)
	case founder == "" || signing.Private == nil:
		var err error
		if cluster, signing, err = newCluster(signing); err != nil {
			return err
		}
		if err := j.core.Identity.Bind(cluster, j.core.Options.ID, 0, signing); err != nil {
			return err
		}
	}
	for _, other := range others {
		if err := j.requestPromise(ctx, other, cluster, signing); err != nil {
			j.releasePromises(ctx, others, cluster)
			return err
		}
	}
	id, address := core.RaftServer(j.core.Options.ID, j.core.Options.Advertise, 0)
	servers := []raft.Server{{ID: id, Address: address}}
	for _, other := range others {
		id, address := core.RaftServer(other.Node, other.Address, 0)
		servers = append(servers, raft.Server{ID: id, Address: address})
	}
	j.core.Log.Info("creating the cluster", "cluster", cluster, "nodes", len(servers))
	return j.core.Raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error()
}

// ResetInterruptedBootstrap cleans up after a founder that died in the middle of Raft's bootstrap, between
// writing the term and the first entry. Raft would treat that term as existing data and never
// bootstrap. Only the founder can have started term 1, and a stored vote would show that the
// bootstrap finished.
func (j *Joiner) ResetInterruptedBootstrap() error {
	if _, founder := j.core.Identity.Cluster(); founder != j.core.Options.ID {
		return nil
	}
	voted, err := j.core.StoredTerm(core.LastVoteTerm)
	if err != nil {
		return err
	}
	last, err := j.core.Store.LastIndex()
	if err != nil {
		return err
	}
	snapshots, err := j.core.Snapshots.List()
	if err != nil {
		return err
	}
	term, err := j.core.StoredTerm(core.CurrentTerm)
	if err != nil || term != 1 || voted != 0 || last != 0 || len(snapshots) != 0 {
		return err
	}
	j.core.Log.Info("creating the cluster was interrupted; starting again")
	return j.core.Store.SetUint64([]byte(core.CurrentTerm), 0)
}

// newCluster creates a cluster id and a signing key. It reuses a key that an operator has put into
// the founder's directory, so that the replacement for a lost cluster can keep its key.
func newCluster(given signingkey.Set) (id string, signing signingkey.Set, err error) {
	var key ed25519.PrivateKey
	if existing := given.Private; existing != nil {
		key = existing[len(existing)-1]
	} else if _, key, err = ed25519.GenerateKey(rand.Reader); err != nil {
		return "", signing, err
	}
	if signing, err = signingkey.New(key, nil); err != nil {
		return "", signing, err
	}
	clusterID, err := ulid.New(ulid.Now(), rand.Reader)
	return clusterID.String(), signing, err
}

func (j *Joiner) requestPromise(ctx context.Context, other *clusterpb.ProbeReply, cluster string, signing signingkey.Set) error {
	key, err := signed.EncodePrivateKey(signing.Private[0])
	if err != nil {
		return err
	}
	client, err := j.core.Peers.ClientAt(other.Address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
	defer cancel()
	reply, err := client.Promise(ctx, &clusterpb.PromiseRequest{Cluster: cluster, Founder: j.core.Options.ID, SigningKey: key})
	if err != nil {
		return fmt.Errorf("node %s did not agree to join the new cluster: %w", other.Node, err)
	}
	if !reply.Promised {
		return fmt.Errorf("%s", reply.Reason)
	}
	return nil
}

// releasePromises withdraws the promises after a failed attempt to found a cluster. If a node can't be
// reached, its promise stays for this founder's next attempt.
func (j *Joiner) releasePromises(ctx context.Context, others []*clusterpb.ProbeReply, cluster string) {
	if err := j.core.Identity.Unbind(cluster); err != nil {
		j.core.Log.Error("failed to cancel the attempt to create a cluster", "reason", err)
		return
	}
	for _, other := range others {
		client, err := j.core.Peers.ClientAt(other.Address)
		if err != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
		release := &clusterpb.PromiseRequest{Cluster: cluster, Founder: j.core.Options.ID, Release: true}
		if _, err := client.Promise(ctx, release); err != nil {
			j.core.Log.Debug("failed to tell a node that the attempt to create a cluster was cancelled",
				"node", other.Node, "reason", err)
		}
		cancel()
	}
}

// ServePromise answers another node's call. An empty node promises itself to one founder at a time
// and saves the promise, so two founders can't both collect enough.
func (j *Joiner) ServePromise(ctx context.Context, request *clusterpb.PromiseRequest) (*clusterpb.PromiseReply, error) {
	j.forming.Lock()
	defer j.forming.Unlock()
	if caller, ok := transport.PeerNode(ctx); !ok || caller != request.Founder {
		return &clusterpb.PromiseReply{Reason: fmt.Sprintf("node %s sent a request on behalf of node %s",
			caller, request.Founder)}, nil
	}
	cluster, founder := j.core.Identity.Cluster()
	switch {
	case j.core.HasClusterData():
		return &clusterpb.PromiseReply{Reason: fmt.Sprintf("node %s already has data of cluster %s",
			j.core.Options.ID, cluster)}, nil
	case j.core.Options.Expect == 0:
		return &clusterpb.PromiseReply{Reason: fmt.Sprintf(
			"node %s only joins existing clusters, because its cluster.expect is 0", j.core.Options.ID)}, nil
	case founder != "" && founder != request.Founder:
		return &clusterpb.PromiseReply{Reason: fmt.Sprintf(
			"node %s has already agreed to join the cluster that %s is creating", j.core.Options.ID, founder)}, nil
	case request.Release:
		return &clusterpb.PromiseReply{}, j.core.Identity.Unbind(request.Cluster)
	case j.existingClusterMessage() != "":
		return &clusterpb.PromiseReply{Reason: j.existingClusterMessage()}, nil
	}
	key, err := signed.ParsePrivateKey(request.SigningKey)
	if err != nil {
		return nil, err
	}
	keys, err := signingkey.New(key, nil)
	if err != nil {
		return nil, err
	}
	if err := j.core.Identity.Bind(request.Cluster, request.Founder, 0, keys); err != nil {
		j.core.FailToWrite(err)
		return nil, err
	}
	return &clusterpb.PromiseReply{Promised: true}, nil
}
