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
	if i.signing, err = signingkey.Decode(text); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// writeSigningKeys saves the keys and then switches to them. The caller holds i.mu.
func (i *Identity) writeSigningKeys(k signingkey.Set) error {
	text, err := k.Encode()
	if err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(i.dir, signingFile), text); err != nil {
		return err
	}
	i.signing = k
	return nil
}

// SigningKeys returns the node's keys. There are none until it belongs to a cluster.
func (i *Identity) SigningKeys() signingkey.Set {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.signing
}

// KeepSigningKey saves a new private key, and drops all others except the one that is current in v.
// It ignores a key that v lists as a former one.
func (i *Identity) KeepSigningKey(key ed25519.PrivateKey, v *fsm.View) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	k, changed, err := i.signing.With(key, v)
	if !changed {
		return err
	}
	return i.writeSigningKeys(k)
}

// ForgetFormerKeys deletes obsolete private keys, once the node has the current one. Every key
// received before the current one is obsolete, even if its rotation never finished and the state
// doesn't list it.
func (i *Identity) ForgetFormerKeys(v *fsm.View) (forgotten []string, err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	k, forgotten := i.signing.WithoutFormer(v)
	if len(forgotten) == 0 {
		return nil, nil
	}
	return forgotten, i.writeSigningKeys(k)
}

// KeepDerivation saves other keys for deriving handles and token secrets.
func (i *Identity) KeepDerivation(handles, tokens []byte) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	k, err := i.signing.Deriving(handles, tokens)
	if err != nil {
		return err
	}
	return i.writeSigningKeys(k)
}
