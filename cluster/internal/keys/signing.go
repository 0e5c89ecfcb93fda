// Package keys signs with the cluster's key and derives secrets from it (signing.go), and rotates the signing and
// gossip keys (rotation.go). The replicated state has only public keys. The members send each other the private keys
// directly (distribution.go), and keep them on disk. Errors are *failure.Error.
package keys

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/cluster/internal/writer"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/transport"
)

// Keys is the part of a node that uses and changes the cluster's keys. It is safe for concurrent use.
type Keys struct {
	core    *core.Core
	upgrade *upgrade.Upgrade
	guard   *guard.Guard
	rights  *rights.Checker
	writer  *writer.Writer

	// Keyring is nil if gossip is not encrypted.
	Keyring *gossip.Keyring
	// rotationMu is held while the leader changes gossip or signing keys.
	rotationMu sync.Mutex
}

// New returns the Keys of a node.
func New(
	core *core.Core, upgrade *upgrade.Upgrade, guard *guard.Guard, rights *rights.Checker, writer *writer.Writer,
) *Keys {
	return &Keys{core: core, upgrade: upgrade, guard: guard, rights: rights, writer: writer}
}

// DeriveHandle derives the secret handle for one item of a request (rule K6). The derivation key comes
// from the cluster's first signing key, and only members have it. A retry through any node
// therefore gets the same handle (rule E1), and handles are never stored.
func (ks *Keys) DeriveHandle(actor, requestID string, item int) (string, error) {
	handle, ok := ks.core.Identity.SigningKeys().DeriveHandle(actor, requestID, item)
	if !ok {
		return "", ks.missingKeyError()
	}
	return handle, nil
}

// Sign calls sign with the signing key that is current in v, so that the signature can be verified with the keys in
// the same view.
func (ks *Keys) Sign(v *fsm.View, sign func(crypto.Signer) (string, error)) (string, error) {
	key, fault := ks.SigningKey(v)
	if fault != nil {
		return "", fault
	}
	return sign(key)
}

// SignBorrow signs a borrow token with the cluster's key, which every member has (rule K4).
func (ks *Keys) SignBorrow(b *signed.Borrow) (string, error) { return ks.Sign(ks.core.View(), b.Sign) }

// DeriveTokenSecret derives the secret for the API token that a request creates. As with a lease's
// handle, a retry through any node gets the same secret (rule E1), and it is never stored.
func (ks *Keys) DeriveTokenSecret(actor, requestID string) ([]byte, error) {
	secret, ok := ks.core.Identity.SigningKeys().DeriveTokenSecret(actor, requestID)
	if !ok {
		return nil, ks.missingKeyError()
	}
	return secret, nil
}

// missingKeyError explains why the node can't sign: it has lost its data, or hasn't received the key from
// the leader yet.
func (ks *Keys) missingKeyError() *failure.Error {
	if err := ks.guard.DataLossError(); err != nil {
		return err
	}
	return failure.Errorf(failure.NotReady, "Node %s does not have the cluster's signing key yet.", ks.core.Options.ID)
}

// SigningKey returns the private key that is current in v. A node that missed a rotation returns an
// error until the leader has sent it the key.
func (ks *Keys) SigningKey(v *fsm.View) (ed25519.PrivateKey, *failure.Error) {
	if key := ks.SigningKeyOrNil(v); key != nil {
		return key, nil
	}
	return nil, ks.missingKeyError()
}

// SigningKeyOrNil is like SigningKey, but returns nil if the node doesn't have the key.
func (ks *Keys) SigningKeyOrNil(v *fsm.View) ed25519.PrivateKey {
	publicKeys := v.SigningKeys()
	if len(publicKeys) == 0 {
		return nil
	}
	return ks.core.Identity.SigningKeys().PrivateKeyFor(publicKeys[0]) // the others are former keys
}

// ServePutSecrets replaces this node's secret files and derivation keys with those that a member sends, as `licet
// cluster revoke-node` does after a node was stolen. The reply lists the CAs that this node trusts, and any
// obstacle to replacing its secrets. An empty request changes nothing.
func (ks *Keys) ServePutSecrets(
	ctx context.Context, request *clusterpb.PutSecretsRequest,
) (*clusterpb.PutSecretsReply, error) {
	if fault := ks.guard.CheckCallerIsMember(ctx); fault != nil {
		return nil, fault
	}
	files := ks.core.Options.SecretFiles
	if files == nil {
		return nil, errors.New("the node has no secret files")
	}
	caller, _ := transport.CallerNodeID(ctx)
	if len(request.Files) > 0 {
		if err := files.Replace(request.Files); err != nil {
			return nil, err
		}
		ks.core.Log.Warn("secrets replaced", "settings", slices.Sorted(maps.Keys(request.Files)), "from", caller)
	}
	if len(request.HandleKey)+len(request.TokenKey) > 0 {
		if err := ks.core.Identity.SaveDerivationKeys(request.HandleKey, request.TokenKey); err != nil {
			return nil, err
		}
		ks.core.Log.Warn("derivation keys replaced",
			"for_handles", len(request.HandleKey) > 0, "for_tokens", len(request.TokenKey) > 0, "from", caller)
	}
	authorities, obstacle := files.Describe()
	reply := &clusterpb.PutSecretsReply{
		Authorities:  authorities,
		HasAuthority: ks.core.Options.Certificates.AuthorityKey() != nil,
	}
	if obstacle != nil {
		reply.Obstacle = obstacle.Error()
	}
	return reply, nil
}
