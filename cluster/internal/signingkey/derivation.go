package signingkey

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strconv"
)

const (
	// handleInfo is the HKDF label that separates the key for handles from other derived keys.
	handleInfo = "licet secret handles v1"
	// handleBytes is the number of MAC bytes in a handle.
	handleBytes = 24
)

// tokenInfo is the HKDF label that separates the key for tokens from the key for handles.
//
//nolint:gosec // G101: it is no credential, but a label.
const tokenInfo = "licet API tokens v1"

// derivation holds two keys, one for deriving handles (the secrets with which clients use their leases) and one for
// token secrets. It comes from the cluster's first signing key and survives rotations, so that a retried request
// still gets the same handle or token (rule E1). Only `licet cluster revoke-node` replaces it.
type derivation [2 * sha256.Size]byte

func (d *derivation) handleKey() []byte { return d[:sha256.Size] }

func (d *derivation) tokenKey() []byte { return d[sha256.Size:] }

func deriveFrom(firstKey ed25519.PrivateKey) (*derivation, error) {
	d := new(derivation)
	for i, info := range []string{handleInfo, tokenInfo} {
		key, err := hkdf.Key(sha256.New, firstKey.Seed(), nil, info, sha256.Size)
		if err != nil {
			return nil, err
		}
		copy(d[i*sha256.Size:], key)
	}
	return d, nil
}

// DeriveHandle derives the secret handle of one item of a request. ok is false if the set is empty.
func (k Set) DeriveHandle(actor, requestID string, item int) (handle string, ok bool) {
	if k.derivation == nil {
		return "", false
	}
	mac := hmac.New(sha256.New, k.derivation.handleKey())
	mac.Write([]byte(actor + "\x00" + requestID + "\x00" + strconv.Itoa(item)))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:handleBytes]), true
}

// DeriveTokenSecret derives the secret of the token that a request makes. ok is false if the set is
// empty.
func (k Set) DeriveTokenSecret(actor, requestID string) (secret []byte, ok bool) {
	if k.derivation == nil {
		return nil, false
	}
	mac := hmac.New(sha256.New, k.derivation.tokenKey())
	mac.Write([]byte(actor + "\x00" + requestID))
	return mac.Sum(nil), true
}

// DerivationKeys returns the derivation keys that a joining node passes to New. The set must not be
// empty.
func (k Set) DerivationKeys() []byte { return k.derivation[:] }

// WithDerivationKeys returns a copy of the set with new keys for handles and for tokens. An empty argument leaves that
// key unchanged.
func (k Set) WithDerivationKeys(handles, tokens []byte) (Set, error) {
	if k.derivation == nil {
		return k, errors.New("the node does not belong to a cluster yet")
	}
	k.derivation = new(*k.derivation)
	copy(k.derivation.handleKey(), handles)
	copy(k.derivation.tokenKey(), tokens)
	return k, nil
}
