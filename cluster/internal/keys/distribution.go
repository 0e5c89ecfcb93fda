package keys

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/roundtrip"
)

// Secret keys never enter the Raft log. The leader sends them to each member over the node port, and a member writes
// them to disk before it answers. A rotation needs a quorum.
//
// A member that was down gets its keys later: the leader compares the key ids in each round of probes, and sends what
// is missing. If the leader itself missed a rotation, it fetches the keys.
//
// The callers of the methods in this file hold ks.rotationMu.

// stepTimeout limits one rotation step on one node, including its write to disk.
const stepTimeout = roundtrip.Connect

// callError returns the fault in a member's reply, or else the call's own error.
func callError(fault *clusterpb.Fault, err error) error {
	if fault != nil {
		return failure.FromProto(fault)
	}
	return err
}

// checkQuorum refuses a key rotation unless a quorum has answered. others are the other members that have answered.
func (ks *Keys) checkQuorum(keyKind string, others []raft.Server) *failure.Error {
	reachableVoters := 1 // this node
	for _, m := range others {
		if m.Suffrage == raft.Voter {
			reachableVoters++
		}
	}
	allVoters := len(ks.core.Voters())
	if reachableVoters <= allVoters/2 {
		return failure.Errorf(failure.RotationIncomplete,
			"The %s key was not rotated: only %d of %d voting nodes are reachable.",
			keyKind, reachableVoters, allVoters)
	}
	return nil
}

type memberResult[T any] struct {
	member raft.Server
	reply  T
	err    error
}

func (a memberResult[T]) reason() string { return status.Convert(a.err).Message() }

// callMembers runs call on all other members in parallel, and waits at most stepTimeout.
func callMembers[T any](
	ctx context.Context, ks *Keys, call func(context.Context, clusterpb.NodeClient) (T, error),
) []memberResult[T] {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	members := ks.core.OtherMembers()
	results := make([]memberResult[T], len(members))
	var done sync.WaitGroup
	for i, m := range members {
		results[i].member = m
		done.Go(func() {
			client, err := ks.core.Peers.ClientAt(string(m.Address))
			if err == nil {
				results[i].reply, err = call(ctx, client)
			}
			results[i].err = err
		})
	}
	done.Wait()
	return results
}

// These tell Keyring.Replace where keys come from. Only the leader's keys replace other keys of the same generation.
const (
	fromLeader = true
	fromMember = false
)

// rotateKeyring completes the rotation in progress, or else carries out a whole new one, on all members that answer.
// It logs who asked for it. See gossip.NextRotationStep for the steps.
func (ks *Keys) rotateKeyring(ctx context.Context, actor string) (*clusterpb.RotateKeyringReply, *failure.Error) {
	reached, missed := ks.gatherKeyrings(ctx)
	if fault := ks.checkQuorum("gossip", reached); fault != nil {
		return nil, fault
	}
	keyring := ks.Keyring.Current()
	for {
		keyring = gossip.NextRotationStep(keyring)
		if fault := ks.applyStep(ctx, keyring, reached); fault != nil {
			ks.core.Log.Warn("rotation of the gossip key stopped", "generation", keyring.Generation, "reason", fault)
			return nil, fault
		}
		if keyring.Step == clusterpb.KeyringStep_KEYRING_STEP_UNSPECIFIED {
			break // only the new key is left
		}
	}
	reply := &clusterpb.RotateKeyringReply{Keyring: ks.KeyringState(), Missed: missed}
	reply.Reached = append(core.IDs(reached), ks.core.Options.ID)
	var missedIDs []string
	for _, m := range missed {
		missedIDs = append(missedIDs, m.Node)
	}
	slices.Sort(reply.Reached)
	ks.core.Log.Info("gossip key rotated",
		"key", reply.Keyring.Primary, "generation", reply.Keyring.Generation,
		"nodes", reply.Reached, "missed", missedIDs, "by", actor)
	return reply, nil
}

// gatherKeyrings adopts the newest keys that any member has, and returns which members answered.
func (ks *Keys) gatherKeyrings(ctx context.Context) (reached []raft.Server, missed []*clusterpb.MissedNode) {
	results := callMembers(ctx, ks, func(ctx context.Context, node clusterpb.NodeClient) (*clusterpb.Keyring, error) {
		reply, err := node.GetKeyring(ctx, &clusterpb.GetKeyringRequest{})
		return reply.GetKeyring(), callError(reply.GetFault(), err)
	})
	for _, result := range results {
		if result.err == nil {
			// Replace ignores keys that are not newer. If it fails, the member counts as missed.
			_, result.err = ks.Keyring.Replace(result.reply, fromMember)
		}
		if result.err != nil {
			missed = append(missed, &clusterpb.MissedNode{Node: string(result.member.ID), Reason: result.reason()})
			continue
		}
		reached = append(reached, result.member)
	}
	return reached, missed
}

// applyStep installs one step's keyring on this node and then on the other members. It must succeed on
// every member in reached, which are those that answered when the rotation began.
func (ks *Keys) applyStep(ctx context.Context, keyring *clusterpb.Keyring, reached []raft.Server) *failure.Error {
	accepted, err := ks.Keyring.Replace(keyring, fromLeader)
	switch {
	case err != nil:
		return failure.Errorf(failure.RotationIncomplete,
			"The gossip key was not rotated: node %s failed to install key generation %d: %v.",
			ks.core.Options.ID, keyring.Generation, err)
	case !accepted:
		return failure.Errorf(failure.RotationIncomplete,
			"The gossip key was not rotated: another rotation has reached key generation %d.",
			ks.Keyring.Current().Generation)
	}
	var failed []string
	results := callMembers(ctx, ks, func(ctx context.Context, node clusterpb.NodeClient) (*clusterpb.Keyring, error) {
		return nil, putKeyring(ctx, node, keyring)
	})
	for _, result := range results {
		required := slices.ContainsFunc(reached, func(m raft.Server) bool { return m.ID == result.member.ID })
		if result.err != nil && required {
			failed = append(failed, fmt.Sprintf("%s (%s)", result.member.ID, result.reason()))
		}
	}
	if len(failed) > 0 {
		nodeCount := len(reached) + 1 // including this node
		return failure.Errorf(failure.RotationIncomplete,
			"The gossip key is only partly rotated: %d of %d nodes have key generation %d. It failed on %s.",
			nodeCount-len(failed), nodeCount, keyring.Generation, strings.Join(failed, ", "))
	}
	return nil
}

func putKeyring(ctx context.Context, node clusterpb.NodeClient, keyring *clusterpb.Keyring) error {
	reply, err := node.PutKeyring(ctx, &clusterpb.PutKeyringRequest{Keyring: keyring})
	return callError(reply.GetFault(), err)
}

// syncGossipKey sends the current keys to members that missed a rotation, or fetches them if the leader missed it.
// answers has the members' replies to the leader's probes, by address.
func (ks *Keys) syncGossipKey(ctx context.Context, answers map[string]peers.ProbeResult) {
	if ks.Keyring == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	for address, probe := range answers {
		own := ks.KeyringState()
		theirs := probe.Reply.Keyring
		if theirs == nil {
			continue
		}
		if theirs.Generation == own.Generation && theirs.Primary == own.Primary && theirs.Other == own.Other {
			continue
		}
		if err := ks.syncKeyringWith(ctx, address, theirs.Generation > own.Generation); err != nil {
			ks.logSyncFailure("gossip keys could not be synchronised", probe.Reply.Node, err)
			continue
		}
		ks.core.Log.Info("gossip keys synchronised",
			"node", probe.Reply.Node, "key", ks.KeyringState().Primary, "generation", ks.KeyringState().Generation)
	}
}

// logSyncFailure warns of a new failure, and logs a repeated one at debug level.
func (ks *Keys) logSyncFailure(message, node string, err error) {
	reason := status.Convert(err).Message()
	level := ks.core.Refusals.Filter.RecordAndChooseLevel(node, reason)
	ks.core.Log.Log(level, message, "node", node, "reason", reason)
}

// syncKeyringWith fetches a member's keys if they are newer, and otherwise sends it the leader's keys.
func (ks *Keys) syncKeyringWith(ctx context.Context, address string, memberIsAhead bool) error {
	client, err := ks.core.Peers.ClientAt(address)
	if err != nil {
		return err
	}
	if !memberIsAhead {
		return putKeyring(ctx, client, ks.Keyring.Current())
	}
	reply, err := client.GetKeyring(ctx, &clusterpb.GetKeyringRequest{})
	if err := callError(reply.GetFault(), err); err != nil {
		return err
	}
	_, err = ks.Keyring.Replace(reply.Keyring, fromMember)
	return err
}

// ShareSigningKey stores a private key on this node and on all reachable members. It returns the nodes that have stored
// the key, and those that it couldn't reach. It fails if a member rejects the key, or if the nodes with the key are not
// a quorum.
func (ks *Keys) ShareSigningKey(
	ctx context.Context, key ed25519.PrivateKey,
) (reached []string, missed []*clusterpb.MissedNode, fault *failure.Error) {
	if err := ks.core.Identity.SaveSigningKey(key, ks.core.View()); err != nil {
		return nil, nil, failure.Errorf(failure.RotationIncomplete,
			"The signing key was not rotated: node %s failed to store the new key: %v.", ks.core.Options.ID, err)
	}
	text, err := signed.EncodePrivateKey(key)
	if err != nil {
		return nil, nil, failure.Errorf(failure.StorageFailed, "%v.", err)
	}
	var followersWithKey []raft.Server
	var failed []string
	results := callMembers(ctx, ks, func(ctx context.Context, node clusterpb.NodeClient) (struct{}, error) {
		return struct{}{}, putSigningKey(ctx, node, text)
	})
	for _, result := range results {
		_, refused := result.err.(*failure.Error) //nolint:errorlint // It is not wrapped.
		switch {
		case refused:
			failed = append(failed, fmt.Sprintf("%s (%s)", result.member.ID, result.reason()))
		case result.err != nil:
			missed = append(missed, &clusterpb.MissedNode{Node: string(result.member.ID), Reason: result.reason()})
		default:
			followersWithKey = append(followersWithKey, result.member)
		}
	}
	if len(failed) > 0 {
		return nil, nil, failure.Errorf(failure.RotationIncomplete,
			"The signing key was not rotated: storing the new key failed on %s.", strings.Join(failed, ", "))
	}
	reached = append(core.IDs(followersWithKey), ks.core.Options.ID)
	slices.Sort(reached)
	return reached, missed, ks.checkQuorum("signing", followersWithKey)
}

func putSigningKey(ctx context.Context, node clusterpb.NodeClient, key []byte) error {
	reply, err := node.PutSigningKey(ctx, &clusterpb.PutSigningKeyRequest{SigningKey: key})
	return callError(reply.GetFault(), err)
}

// syncSigningKey sends the current key to members that lack it, or fetches it from a member if the leader lacks it.
func (ks *Keys) syncSigningKey(ctx context.Context, answers map[string]peers.ProbeResult) {
	v := ks.core.View()
	if len(v.SigningKeys()) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	current := v.SigningKeys()[0]
	id := signed.KeyID(current)
	ownKey := ks.core.Identity.SigningKeys().PrivateKeyFor(current)
	for address, probe := range answers {
		reply := probe.Reply
		leaderHasKey := ownKey != nil
		memberHasKey := slices.Contains(reply.SigningKeys, id)
		if len(reply.SigningKeys) == 0 || memberHasKey == leaderHasKey { // a node without keys has yet to join
			continue
		}
		client, err := ks.core.Peers.ClientAt(address)
		if err == nil {
			err = ks.exchangeSigningKey(ctx, client, ownKey, id, v)
		}
		if err != nil {
			ks.logSyncFailure("signing keys could not be synchronised", reply.Node, err)
			continue
		}
		ownKey = ks.core.Identity.SigningKeys().PrivateKeyFor(current) // the leader may just have fetched it
		ks.core.Log.Info("signing keys synchronised", "node", reply.Node, "key", id)
	}
}

// exchangeSigningKey sends ownKey to a member. If ownKey is nil, it fetches the key from that member instead.
func (ks *Keys) exchangeSigningKey(
	ctx context.Context, node clusterpb.NodeClient, ownKey ed25519.PrivateKey, id string, v *fsm.View,
) error {
	if ownKey != nil {
		text, err := signed.EncodePrivateKey(ownKey)
		if err != nil {
			return err
		}
		return putSigningKey(ctx, node, text)
	}
	reply, err := node.GetSigningKey(ctx, &clusterpb.GetSigningKeyRequest{Key: id})
	if err := callError(reply.GetFault(), err); err != nil {
		return err
	}
	key, err := signed.ParsePrivateKey(reply.SigningKey)
	if err != nil {
		return err
	}
	return ks.core.Identity.SaveSigningKey(key, v)
}
