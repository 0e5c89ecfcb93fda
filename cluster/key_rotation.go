package cluster

import (
	"context"
	"crypto/ed25519"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/rotation"
)

// rotator returns the interface to this node that key rotations use. The caller holds n.rotating.
func (n *Node) rotator() rotation.Leader {
	return rotation.Leader{
		ID: n.core.Options.ID, Log: n.core.Log, Repeats: n.core.Refusals.News, Members: n.core.Members, Client: n.core.Peers.At,
		Keyring: n.keyring, SigningKeys: n.core.Identity.SigningKeys, KeepSigningKey: n.core.Identity.KeepSigningKey,
	}
}

func rotationFault(e *rotation.Error) *failure.Error {
	if e == nil {
		return nil
	}
	return &failure.Error{Kind: failure.Code(e.Code), Detail: e.Detail}
}

// spreadKeys brings the keys of all members up to date, unless a rotation is under way.
func (n *Node) spreadKeys(ctx context.Context, answers map[string]peers.Probed) {
	if !n.rotating.TryLock() {
		return
	}
	defer n.rotating.Unlock()
	replies := make(map[string]*clusterpb.ProbeReply, len(answers))
	for address, a := range answers {
		replies[address] = a.Reply
	}
	n.rotator().SpreadGossipKey(ctx, replies)
	n.rotator().SpreadSigningKey(ctx, replies, n.core.View())
}

// shareSigningKey stores a private key on all reachable members. The caller holds n.rotating.
func (n *Node) shareSigningKey(ctx context.Context, key ed25519.PrivateKey) (reached []string, missed []*clusterpb.MissedNode, _ *failure.Error) {
	reached, missed, fault := n.rotator().ShareSigningKey(ctx, key, n.core.View())
	return reached, missed, rotationFault(fault)
}
