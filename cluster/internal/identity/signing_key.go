package identity

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/atomicfile"
)

func (i *Identity) loadSigningKeys() error {
	path := filepath.Join(i.dir, signingFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if i.signingKeys, err = signingkey.Decode(text); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// writeSigningKeys saves the keys and then switches to them. The caller holds i.mu.
func (i *Identity) writeSigningKeys(keys signingkey.Set) error {
	text, err := keys.Encode()
	if err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(i.dir, signingFile), text); err != nil {
		return err
	}
	i.signingKeys = keys
	return nil
}

// SigningKeys returns the node's keys. There are none until it belongs to a cluster.
func (i *Identity) SigningKeys() signingkey.Set {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.signingKeys
}

// SaveSigningKey saves a new private key, and drops all others except the one that is current in v.
// It ignores a key that v lists as a former one.
func (i *Identity) SaveSigningKey(key ed25519.PrivateKey, v *fsm.View) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	keys, changed, err := i.signingKeys.WithNextKey(key, v)
	if err != nil || !changed {
		return err
	}
	return i.writeSigningKeys(keys)
}

// DeleteObsoleteKeys deletes obsolete private keys, once the node has the current one. Every key
// received before the current one is obsolete, even if its rotation never finished and the state
// doesn't list it.
func (i *Identity) DeleteObsoleteKeys(v *fsm.View) (forgotten []string, err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	keys, forgotten := i.signingKeys.WithoutObsolete(v)
	if len(forgotten) == 0 {
		return nil, nil
	}
	return forgotten, i.writeSigningKeys(keys)
}

// SaveDerivationKeys replaces the keys for deriving handles and token secrets.
func (i *Identity) SaveDerivationKeys(handles, tokens []byte) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	keys, err := i.signingKeys.WithDerivationKeys(handles, tokens)
	if err != nil {
		return err
	}
	return i.writeSigningKeys(keys)
}
