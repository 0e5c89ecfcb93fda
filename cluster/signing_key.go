package cluster

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
)

func (i *identity) loadSigningKeys() error {
	path := filepath.Join(i.dir, signingFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if i.signing, err = signingkey.Decode(text); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// writeSigningKeys saves the keys and then switches to them. The caller holds i.mu.
func (i *identity) writeSigningKeys(k signingkey.Set) error {
	text, err := k.Encode()
	if err != nil {
		return err
	}
	if err := renameio.WriteFile(filepath.Join(i.dir, signingFile), text, 0o600); err != nil {
		return err
	}
	i.signing = k
	return nil
}

// signingKeys returns the node's keys. There are none until it belongs to a cluster.
func (i *identity) signingKeys() signingkey.Set {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.signing
}

// keepSigningKey saves a new private key, and drops all others except the one that is current in v.
// It ignores a key that v lists as a former one.
func (i *identity) keepSigningKey(key ed25519.PrivateKey, v *fsm.View) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	k, changed, err := i.signing.With(key, v)
	if !changed {
		return err
	}
	return i.writeSigningKeys(k)
}

// forgetFormerKeys deletes obsolete private keys, once the node has the current one. Every key
// received before the current one is obsolete, even if its rotation never finished and the state
// doesn't list it.
func (i *identity) forgetFormerKeys(v *fsm.View) (forgotten []string, err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	k, forgotten := i.signing.WithoutFormer(v)
	if len(forgotten) == 0 {
		return nil, nil
	}
	return forgotten, i.writeSigningKeys(k)
}

// keyless explains why the node can't sign: it has lost its data, or hasn't received the key from
// the leader yet.
func (n *Node) keyless() *failure.Error {
	if err := n.lostData(); err != nil {
		return err
	}
	return failure.Errorf(failure.NotReady, "Node %s does not have the cluster's signing key yet.", n.options.ID)
}

// signingKey returns the private key that is current in v. A node that missed a rotation returns an
// error until the leader has sent it the key.
func (n *Node) signingKey(v *fsm.View) (ed25519.PrivateKey, *failure.Error) {
	if key := n.heldSigningKey(v); key != nil {
		return key, nil
	}
	return nil, n.keyless()
}

// heldSigningKey is like signingKey, but returns nil if the node doesn't have the key.
func (n *Node) heldSigningKey(v *fsm.View) ed25519.PrivateKey {
	current := v.SigningKeys()
	if len(current) == 0 {
		return nil
	}
	return n.identity.signingKeys().Of(current[0])
}
