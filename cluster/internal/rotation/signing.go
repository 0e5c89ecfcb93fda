package rotation

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
)

// ShareSigningKey stores a private key on this node and on all reachable members. It returns the nodes that have stored
// the key, and those that it couldn't reach. It fails if a member rejects the key, or if the nodes with the key are not
// a quorum.
func (l Leader) ShareSigningKey(
	ctx context.Context, key ed25519.PrivateKey, v *fsm.View,
) (reached []string, missed []*clusterpb.MissedNode, fault *Error) {
	if err := l.SaveSigningKey(key, v); err != nil {
		return nil, nil, errorf(Incomplete, "The signing key was not rotated: node %s failed to store the new key: %v.",
			l.ID, err)
	}
	text, err := signed.EncodePrivateKey(key)
	if err != nil {
		return nil, nil, errorf(StorageFailed, "%v.", err)
	}
	var followersWithKey []raft.Server
	var failed []string
	reached = []string{l.ID}
	results := callMembers(ctx, l, func(ctx context.Context, node clusterpb.NodeClient) (struct{}, error) {
		return struct{}{}, putSigningKey(ctx, node, text)
	})
	for _, result := range results {
		_, refused := result.err.(*Error) //nolint:errorlint // It is not wrapped.
		switch {
		case status.Code(result.err) == codes.Unimplemented:
			return nil, nil, errorf(Unsupported, "Node %s runs a version that can't rotate signing keys.",
				result.member.ID)
		case refused:
			failed = append(failed, fmt.Sprintf("%s (%s)", result.member.ID, result.reason()))
		case result.err != nil:
			missed = append(missed, &clusterpb.MissedNode{Node: string(result.member.ID), Reason: result.reason()})
		default:
			followersWithKey = append(followersWithKey, result.member)
			reached = append(reached, string(result.member.ID))
		}
	}
	if len(failed) > 0 {
		return nil, nil, errorf(Incomplete, "The signing key was not rotated: storing the new key failed on %s.",
			strings.Join(failed, ", "))
	}
	slices.Sort(reached)
	return reached, missed, l.checkQuorum("signing", followersWithKey)
}

func putSigningKey(ctx context.Context, node clusterpb.NodeClient, key []byte) error {
	reply, err := node.PutSigningKey(ctx, &clusterpb.PutSigningKeyRequest{SigningKey: key})
	if fault := fromFault(reply.GetFault()); fault != nil {
		return fault
	}
	return err
}

// SyncSigningKey runs on the leader. It sends the current key to members that lack it, or fetches
// it from a member if the leader lacks it.
func (l Leader) SyncSigningKey(ctx context.Context, answers map[string]*clusterpb.ProbeReply, v *fsm.View) {
	if len(v.SigningKeys()) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	current := v.SigningKeys()[0]
	id := signed.KeyID(current)
	ownKey := l.SigningKeys().PrivateKeyFor(current)
	for address, reply := range answers {
		leaderHasKey := ownKey != nil
		memberHasKey := slices.Contains(reply.SigningKeys, id)
		memberCanRotate := len(reply.SigningKeys) > 0 // older versions report no keys
		onlyOneHasKey := memberHasKey != leaderHasKey
		if !memberCanRotate || !onlyOneHasKey {
			continue
		}
		client, err := l.Client(address)
		if err == nil {
			err = l.exchangeSigningKey(ctx, client, ownKey, id, v)
		}
		if err != nil {
			reason := status.Convert(err).Message()
			l.Log.Log(l.LogFilter.RecordAndChooseLevel(reply.Node, reason), "signing keys could not be synchronised",
				"node", reply.Node, "reason", reason)
			continue
		}
		ownKey = l.SigningKeys().PrivateKeyFor(current) // the leader may just have fetched it
		l.Log.Info("signing keys synchronised", "node", reply.Node, "key", id)
	}
}

// exchangeSigningKey sends ownKey to a member. If ownKey is nil, it fetches the key from that member instead.
func (l Leader) exchangeSigningKey(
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
	if fault := fromFault(reply.GetFault()); fault != nil {
		return fault
	}
	if err != nil {
		return err
	}
	key, err := signed.ParsePrivateKey(reply.SigningKey)
	if err != nil {
		return err
	}
	return l.SaveSigningKey(key, v)
}
