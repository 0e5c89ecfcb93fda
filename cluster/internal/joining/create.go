package joining

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/transport"
)

// initialAdmission is the admission number of the nodes that create a cluster.
const initialAdmission = 0

// createIfLowestID creates the cluster if this node has the lowest id among the nodes that take part. It returns a
// status for the log, or "" if it has created the cluster.
func (j *Joiner) createIfLowestID(ctx context.Context, emptyNodes []*clusterpb.ProbeReply) string {
	others := emptyNodes[:j.core.Options.ExpectedNodes-1] // the expected number of nodes includes this one
	if len(others) > 0 && others[0].Node < j.core.Options.ID {
		return "waiting for " + others[0].Node + " to create the cluster"
	}
	if err := j.createCluster(ctx, others); err != nil {
		return "can't create the cluster yet: " + err.Error()
	}
	return ""
}

// createCluster collects the promises and bootstraps Raft on this node. The others then get the log from it.
func (j *Joiner) createCluster(ctx context.Context, others []*clusterpb.ProbeReply) error {
	j.promiseMu.Lock()
	defer j.promiseMu.Unlock()
	cluster, signing, err := j.promiseToOwnCluster()
	if err != nil {
		return err
	}
	for _, other := range others {
		if err := j.requestPromise(ctx, other, cluster, signing); err != nil {
			j.releasePromises(ctx, others, cluster)
			return err
		}
	}
	id, address := core.RaftIDAndAddress(j.core.Options.ID, j.core.Options.Advertise, initialAdmission)
	servers := []raft.Server{{ID: id, Address: address}}
	for _, other := range others {
		id, address := core.RaftIDAndAddress(other.Node, other.Address, initialAdmission)
		servers = append(servers, raft.Server{ID: id, Address: address})
	}
	j.core.Log.Info("creating the cluster", "cluster", cluster, "nodes", len(servers))
	return j.core.Raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error()
}

// promiseToOwnCluster saves the founder's own promise, and returns the new cluster's id and signing key. If an earlier
// attempt has left an id and a key, it uses them again. The caller holds j.promiseMu.
func (j *Joiner) promiseToOwnCluster() (cluster string, signing signingkey.Set, err error) {
	cluster, founder := j.core.Identity.Cluster()
	signing = j.core.Identity.SigningKeys()
	if founder != "" && founder != j.core.Options.ID {
		return "", signing, fmt.Errorf("this node has already agreed to join the cluster that %s is creating", founder)
	}
	if founder != "" && signing.Private != nil {
		return cluster, signing, nil
	}
	cluster, signing, err = newCluster(signing)
	if err != nil {
		return "", signing, err
	}
	return cluster, signing, j.core.Identity.BindToCluster(cluster, j.core.Options.ID, initialAdmission, signing)
}

// ResetInterruptedBootstrap cleans up after a founder that died in the middle of Raft's bootstrap. The bootstrap writes
// term 1, and then the first log entry. If only the term was written, Raft would treat it as existing data and never
// bootstrap again. Resetting the term is safe on a founder that has no entry, no snapshot and no vote, because no
// other node can have started term 1.
func (j *Joiner) ResetInterruptedBootstrap() error {
	if _, founder := j.core.Identity.Cluster(); founder != j.core.Options.ID {
		return nil
	}
	votedTerm, voteErr := j.core.StoredTerm(core.LastVoteTermKey)
	lastIndex, indexErr := j.core.Store.LastIndex()
	snapshots, snapshotsErr := j.core.Snapshots.List()
	term, termErr := j.core.StoredTerm(core.CurrentTermKey)
	if err := cmp.Or(voteErr, indexErr, snapshotsErr, termErr); err != nil {
		return err
	}
	if term != 1 || votedTerm != 0 || lastIndex != 0 || len(snapshots) != 0 {
		return nil
	}
	j.core.Log.Info("creating the cluster was interrupted; starting again")
	return j.core.Store.SetUint64([]byte(core.CurrentTermKey), 0)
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

// requestPromise asks an empty node to commit itself to the new cluster, and sends it the signing key.
func (j *Joiner) requestPromise(
	ctx context.Context, other *clusterpb.ProbeReply, cluster string, signing signingkey.Set,
) error {
	key, err := signed.EncodePrivateKey(signing.Private[0])
	if err != nil {
		return err
	}
	client, err := j.core.Peers.ClientAt(other.Address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, j.core.Timeout(roundtrip.Connect))
	defer cancel()
	request := &clusterpb.PromiseRequest{Cluster: cluster, Founder: j.core.Options.ID, SigningKey: key}
	reply, err := client.Promise(ctx, request)
	if err != nil {
		return fmt.Errorf("node %s did not agree to join the new cluster: %w", other.Node, err)
	}
	if !reply.Promised {
		return errors.New(reply.Reason)
	}
	return nil
}

// releasePromises withdraws the promises after a failed attempt to create a cluster. If a node can't be reached,
// its promise stays for this founder's next attempt.
func (j *Joiner) releasePromises(ctx context.Context, others []*clusterpb.ProbeReply, cluster string) {
	if err := j.core.Identity.UnbindFromCluster(cluster); err != nil {
		j.core.Log.Error("failed to cancel the attempt to create a cluster", "reason", err)
		return
	}
	for _, other := range others {
		client, err := j.core.Peers.ClientAt(other.Address)
		if err != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, j.core.Timeout(roundtrip.Connect))
		release := &clusterpb.PromiseRequest{Cluster: cluster, Founder: j.core.Options.ID, Release: true}
		if _, err := client.Promise(ctx, release); err != nil {
			j.core.Log.Debug("failed to tell a node that the attempt to create a cluster was cancelled",
				"node", other.Node, "reason", err)
		}
		cancel()
	}
}

// ServePromise handles a founder's request to join the cluster that it is creating. An empty node promises itself
// to one founder at a time and saves the promise, so two founders can't both collect enough. With request.Release, the
// founder has given up, and the node withdraws its promise.
func (j *Joiner) ServePromise(ctx context.Context, request *clusterpb.PromiseRequest) (*clusterpb.PromiseReply, error) {
	j.promiseMu.Lock()
	defer j.promiseMu.Unlock()
	refuse := func(format string, args ...any) (*clusterpb.PromiseReply, error) {
		return &clusterpb.PromiseReply{Reason: fmt.Sprintf(format, args...)}, nil
	}
	if caller, ok := transport.CallerNodeID(ctx); !ok || caller != request.Founder {
		return refuse("node %s sent a request on behalf of node %s", caller, request.Founder)
	}
	cluster, founder := j.core.Identity.Cluster()
	switch {
	case j.core.HasClusterData():
		return refuse("node %s already has data of cluster %s", j.core.Options.ID, cluster)
	case j.core.Options.ExpectedNodes == 0:
		return refuse("node %s only joins existing clusters, because its cluster.expect is 0", j.core.Options.ID)
	case founder != "" && founder != request.Founder:
		return refuse("node %s has already agreed to join the cluster that %s is creating", j.core.Options.ID, founder)
	case request.Release:
		return &clusterpb.PromiseReply{}, j.core.Identity.UnbindFromCluster(request.Cluster)
	case j.existingClusterMessage() != "": // a node of an existing cluster has contacted this one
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
	if err := j.core.Identity.BindToCluster(request.Cluster, request.Founder, initialAdmission, keys); err != nil {
		j.core.FailAfterWriteError(err)
		return nil, err
	}
	return &clusterpb.PromiseReply{Promised: true}, nil
}
