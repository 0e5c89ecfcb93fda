package rotation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/gossip"
)

// This file rotates the key that encrypts gossip. A node's keyring has the key that it encrypts with (Primary), and
// during a rotation a second key that it also accepts (Other). Each step of a rotation produces a new keyring, whose
// generation is one higher. A fault is an error that can be sent to another node inside a reply.

// These tell Keyring.Replace where keys come from. Only the leader's keys replace other keys of the same generation.
const (
	fromLeader = true
	fromMember = false
)

// RotateGossipKey takes all members that answer through the remaining steps of a rotation, and
// logs who asked for it. The steps are: accept the new key, encrypt with it, and drop the old key.
func (l Leader) RotateGossipKey(ctx context.Context, actor string) (*clusterpb.RotateKeyringReply, *Error) {
	reached, missed, fault := l.gatherKeyrings(ctx)
	if fault != nil {
		return nil, fault
	}
	if fault := l.checkQuorum("gossip", reached); fault != nil {
		return nil, fault
	}
	if fault := l.applyRemainingGossipSteps(ctx, reached); fault != nil {
		return nil, fault
	}
	reply := &clusterpb.RotateKeyringReply{Keyring: l.keyringState(), Reached: []string{l.ID}, Missed: missed}
	var missedIDs []string
	for _, m := range reached {
		reply.Reached = append(reply.Reached, string(m.ID))
	}
	for _, m := range missed {
		missedIDs = append(missedIDs, m.Node)
	}
	slices.Sort(reply.Reached)
	l.Log.Info("gossip key rotated",
		"key", reply.Keyring.Primary, "generation", reply.Keyring.Generation,
		"nodes", reply.Reached, "missed", missedIDs, "by", actor)
	return reply, nil
}

// applyRemainingGossipSteps completes the rotation in progress, or else carries out a whole new one.
func (l Leader) applyRemainingGossipSteps(ctx context.Context, reached []raft.Server) *Error {
	const onlyNewKeyLeft = clusterpb.KeyringStep_KEYRING_STEP_UNSPECIFIED
	keyring := l.Keyring.Current()
	for {
		keyring = gossip.NextRotationStep(keyring)
		if fault := l.applyStep(ctx, keyring, reached); fault != nil {
			l.Log.Warn("rotation of the gossip key stopped", "generation", keyring.Generation, "reason", fault)
			return fault
		}
		if keyring.Step == onlyNewKeyLeft {
			return nil
		}
	}
}

// gatherKeyrings adopts the newest keys that any member has, and returns which members answered. It fails
// if a member's version can't rotate keys, because a rotation would isolate that member.
func (l Leader) gatherKeyrings(
	ctx context.Context,
) (reached []raft.Server, missed []*clusterpb.MissedNode, fault *Error) {
	results := callMembers(ctx, l, func(ctx context.Context, node clusterpb.NodeClient) (*clusterpb.Keyring, error) {
		reply, err := node.GetKeyring(ctx, &clusterpb.GetKeyringRequest{})
		if fault := fromFault(reply.GetFault()); fault != nil {
			err = fault
		}
		return reply.GetKeyring(), err
	})
	for _, result := range results {
		if status.Code(result.err) == codes.Unimplemented {
			return nil, nil, errorf(Unsupported, "Node %s runs a version that can't rotate gossip keys.",
				result.member.ID)
		}
		if result.err == nil {
			// Replace ignores keys that are not newer. If it fails, the member counts as missed.
			_, result.err = l.Keyring.Replace(result.reply, fromMember)
		}
		if result.err != nil {
			missed = append(missed, &clusterpb.MissedNode{Node: string(result.member.ID), Reason: result.reason()})
			continue
		}
		reached = append(reached, result.member)
	}
	return reached, missed, nil
}

// applyStep installs one step's keyring on this node and then on the other members. It must succeed on
// every member in reached, which are those that answered when the rotation began.
func (l Leader) applyStep(ctx context.Context, keyring *clusterpb.Keyring, reached []raft.Server) *Error {
	accepted, err := l.Keyring.Replace(keyring, fromLeader)
	switch {
	case err != nil:
		return errorf(Incomplete, "The gossip key was not rotated: node %s failed to install key generation %d: %v.",
			l.ID, keyring.Generation, err)
	case !accepted:
		return errorf(Incomplete, "The gossip key was not rotated: another rotation has reached key generation %d.",
			l.Keyring.Current().Generation)
	}
	var failed []string
	results := callMembers(ctx, l, func(ctx context.Context, node clusterpb.NodeClient) (*clusterpb.Keyring, error) {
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
		return errorf(Incomplete,
			"The gossip key is only partly rotated: %d of %d nodes have key generation %d. It failed on %s.",
			nodeCount-len(failed), nodeCount, keyring.Generation, strings.Join(failed, ", "))
	}
	return nil
}

func putKeyring(ctx context.Context, node clusterpb.NodeClient, keyring *clusterpb.Keyring) error {
	reply, err := node.PutKeyring(ctx, &clusterpb.PutKeyringRequest{Keyring: keyring})
	if fault := fromFault(reply.GetFault()); fault != nil {
		return fault
	}
	return err
}

// SyncGossipKey runs on the leader. It sends the current keys to members that missed a rotation,
// or fetches them if the leader missed it. answers has the members' replies to the leader's probes, by address.
func (l Leader) SyncGossipKey(ctx context.Context, answers map[string]*clusterpb.ProbeReply) {
	if l.Keyring == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	for address, reply := range answers {
		own := l.keyringState()
		theirs := reply.Keyring
		if theirs == nil {
			continue
		}
		if theirs.Generation == own.Generation && theirs.Primary == own.Primary && theirs.Other == own.Other {
			continue
		}
		memberIsAhead := theirs.Generation > own.Generation
		if err := l.syncKeyringWith(ctx, address, memberIsAhead); err != nil {
			reason := status.Convert(err).Message()
			l.Log.Log(l.LogFilter.RecordAndChooseLevel(reply.Node, reason), "gossip keys could not be synchronised",
				"node", reply.Node, "reason", reason)
			continue
		}
		l.Log.Info("gossip keys synchronised",
			"node", reply.Node, "key", l.keyringState().Primary, "generation", l.keyringState().Generation)
	}
}

// syncKeyringWith fetches a member's keys if they are newer, and otherwise sends it the leader's keys.
func (l Leader) syncKeyringWith(ctx context.Context, address string, memberIsAhead bool) error {
	client, err := l.Client(address)
	if err != nil {
		return err
	}
	if memberIsAhead {
		return l.pullKeyring(ctx, client)
	}
	return putKeyring(ctx, client, l.Keyring.Current())
}

func (l Leader) pullKeyring(ctx context.Context, node clusterpb.NodeClient) error {
	reply, err := node.GetKeyring(ctx, &clusterpb.GetKeyringRequest{})
	if fault := fromFault(reply.GetFault()); fault != nil {
		return fault
	}
	if err != nil {
		return err
	}
	_, err = l.Keyring.Replace(reply.Keyring, fromMember)
	return err
}

func (l Leader) keyringState() *clusterpb.KeyringState {
	return gossip.DescribeKeyring(l.Keyring.Current())
}
