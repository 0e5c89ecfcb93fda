package keys

import (
	"context"
	"crypto/ed25519"
	"slices"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/rotation"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/backup"
)

// rotator returns the interface to this node that key rotations use. The caller holds ks.rotationMu.
func (ks *Keys) rotator() rotation.Leader {
	return rotation.Leader{
		ID:             ks.core.Options.ID,
		Log:            ks.core.Log,
		LogFilter:      ks.core.Refusals.Filter,
		Members:        ks.core.Members,
		Client:         ks.core.Peers.ClientAt,
		Keyring:        ks.Keyring,
		SigningKeys:    ks.core.Identity.SigningKeys,
		SaveSigningKey: ks.core.Identity.SaveSigningKey,
	}
}

func rotationFault(e *rotation.Error) *failure.Error {
	if e == nil {
		return nil
	}
	return &failure.Error{Kind: failure.Code(e.Code), Detail: e.Detail}
}

// SyncKeys brings the keys of all members up to date, unless a rotation is under way.
func (ks *Keys) SyncKeys(ctx context.Context, answers map[string]peers.ProbeResult) {
	if !ks.rotationMu.TryLock() {
		return
	}
	defer ks.rotationMu.Unlock()
	replies := make(map[string]*clusterpb.ProbeReply, len(answers))
	for address, probe := range answers {
		replies[address] = probe.Reply
	}
	ks.rotator().SyncGossipKey(ctx, replies)
	ks.rotator().SyncSigningKey(ctx, replies, ks.core.View())
}

// ShareSigningKey stores a private key on all reachable members. The caller holds ks.rotationMu.
func (ks *Keys) ShareSigningKey(
	ctx context.Context, key ed25519.PrivateKey,
) (reached []string, missed []*clusterpb.MissedNode, _ *failure.Error) {
	reached, missed, fault := ks.rotator().ShareSigningKey(ctx, key, ks.core.View())
	return reached, missed, rotationFault(fault)
}

// ImportBackupKey distributes the backup's private key to the members, so that the cluster can sign
// with it. It returns nil if the backup has no key, or if the cluster already knows that key.
func (ks *Keys) ImportBackupKey(
	ctx context.Context, b *backup.Backup, view *fsm.View,
) (ed25519.PublicKey, *failure.Error) {
	if b.SigningKey == nil {
		return nil, nil
	}
	public := signingkey.PublicOf(b.SigningKey)
	for _, known := range slices.Concat(view.SigningKeys(), view.RetiredKeys()) {
		if public.Equal(known) {
			return nil, nil
		}
	}
	ks.rotationMu.Lock()
	defer ks.rotationMu.Unlock()
	_, _, fault := ks.ShareSigningKey(ctx, b.SigningKey)
	return public, fault
}
