// Package signingkey holds the private halves of a cluster's signing keys.
//
// The replicated state has only the public halves, and says which key is current. Each node keeps a Set in its file
// signing.key. To rotate the key, the nodes first add the next key (WithNextKey), the state then makes it current, and
// the nodes finally drop the old one (WithoutObsolete).
//
// A Set also derives the secret handles of leases and the secrets of tokens. Every member derives the same values for a
// request, before and after a rotation, so none of them is stored.
package signingkey

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"hash"
	"slices"
	"strconv"
	"sync"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
)

// derivationBlock is the type of the PEM block in signing.key that holds Set.derivation. The block is only written
// once the signing key has been rotated. Until then, the derivation keys can be computed from the signing key.
const derivationBlock = "LICET DERIVATION KEY"

// Set is an immutable set of a node's private signing keys. The state says which key is current, so
// a key left over from an unfinished rotation does no harm.
type Set struct {
	// Private holds the current key and possibly the next one, oldest first.
	Private []ed25519.PrivateKey
	// derivation holds the keys from which lease handles and token secrets are derived. It is nil if there is no key.
	derivation *derivation
}

// New returns a set with one key. If derivationKeys is empty, the key is taken to be the cluster's first, and the
// derivation is computed from it.
func New(key ed25519.PrivateKey, derivationKeys []byte) (Set, error) {
	k := Set{Private: []ed25519.PrivateKey{key}}
	const wantBytes = len(derivation{})
	var err error
	switch len(derivationKeys) {
	case 0:
		k.derivation, err = deriveFrom(key)
	case wantBytes:
		k.derivation = (*derivation)(derivationKeys)
	default:
		err = fmt.Errorf("the derivation keys have %d bytes instead of %d", len(derivationKeys), wantBytes)
	}
	return k, err
}

// PrivateKeyFor returns the private key for a public key, or nil if the set doesn't have it.
func (k Set) PrivateKeyFor(public ed25519.PublicKey) ed25519.PrivateKey {
	for _, key := range k.Private {
		if public.Equal(PublicOf(key)) {
			return key
		}
	}
	return nil
}

// IDs returns the ids of the keys.
func (k Set) IDs() (list []string) {
	for _, key := range k.Private {
		list = append(list, signed.KeyID(PublicOf(key)))
	}
	return list
}

// Encode returns the content of signing.key. If the key was never rotated, older versions can read it too.
func (k Set) Encode() ([]byte, error) {
	var text []byte
	for _, key := range k.Private {
		block, err := signed.EncodePrivateKey(key)
		if err != nil {
			return nil, err
		}
		text = append(text, block...)
	}
	defaultDerivation, err := deriveFrom(k.Private[0])
	if err != nil {
		return text, err
	}
	if len(k.Private) == 1 && *k.derivation == *defaultDerivation {
		return text, nil // the key was never rotated
	}
	return append(text, pem.EncodeToMemory(&pem.Block{Type: derivationBlock, Bytes: k.derivation[:]})...), nil
}

// Decode is the reverse of Encode. Its errors never quote the input.
func Decode(text []byte) (Set, error) {
	var k Set
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == derivationBlock && len(block.Bytes) == len(derivation{}) {
			k.derivation = (*derivation)(block.Bytes)
			continue
		}
		key, err := signed.ParsePrivateKey(pem.EncodeToMemory(block))
		if err != nil {
			return k, err
		}
		k.Private = append(k.Private, key)
	}
	if len(k.Private) == 0 {
		return k, errors.New("no private key found")
	}
	var err error
	if k.derivation == nil {
		k.derivation, err = deriveFrom(k.Private[0])
	}
	return k, err
}

// WithNextKey returns the set for a rotation to key: it holds the key that is current in v, and the new one. If v names
// no current key, all existing keys are kept. Nothing changes if the set already has key, or v lists it as a former
// one.
func (k Set) WithNextKey(key ed25519.PrivateKey, v *fsm.View) (next Set, changed bool, err error) {
	if k.PrivateKeyFor(PublicOf(key)) != nil || isFormer(PublicOf(key), v) {
		return k, false, nil
	}
	if len(k.Private) == 0 {
		return k, false, errors.New("the node does not belong to a cluster yet; it gets its keys when it joins")
	}
	publicKeys := v.SigningKeys() // the current key comes first
	next = Set{derivation: k.derivation}
	for _, existing := range k.Private {
		if len(publicKeys) == 0 || publicKeys[0].Equal(PublicOf(existing)) {
			next.Private = append(next.Private, existing)
		}
	}
	next.Private = append(next.Private, key)
	return next, true, nil
}

// WithoutObsolete returns the set without its obsolete keys, and the ids of those keys. A key is obsolete if it is
// older than the current one, or if v lists it as a former key. Nothing is dropped until the set has the current key.
func (k Set) WithoutObsolete(v *fsm.View) (next Set, removed []string) {
	publicKeys := v.SigningKeys() // the current key comes first
	if len(k.Private) < 2 || len(publicKeys) == 0 || k.PrivateKeyFor(publicKeys[0]) == nil {
		return k, nil
	}
	next = Set{derivation: k.derivation}
	for _, key := range k.Private { // oldest first
		isCurrent := publicKeys[0].Equal(PublicOf(key))
		passedCurrent := len(next.Private) > 0 // the current key is the first that this loop keeps
		olderThanCurrent := !isCurrent && !passedCurrent
		if olderThanCurrent || isFormer(PublicOf(key), v) {
			removed = append(removed, signed.KeyID(PublicOf(key)))
		} else {
			next.Private = append(next.Private, key)
		}
	}
	return next, removed
}

// isFormer reports whether a key was once the cluster's signing key but no longer is.
func isFormer(key ed25519.PublicKey, v *fsm.View) bool {
	matches := func(k ed25519.PublicKey) bool { return bytes.Equal(k, key) }
	isPrevious := slices.IndexFunc(v.SigningKeys(), matches) > 0 // the current key comes first
	return isPrevious || slices.ContainsFunc(v.RetiredKeys(), matches)
}

// PublicOf returns the public half of a key.
func PublicOf(key ed25519.PrivateKey) ed25519.PublicKey {
	return key.Public().(ed25519.PublicKey)
}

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

// derivation holds two keys, one for deriving handles and one for token secrets. It comes from the cluster's first
// signing key and survives rotations, so that a retried request still gets the same handle or token (rule E1). Only
// `licet cluster revoke-node` replaces it.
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
	mac, _ := handleMACs.Get().(*handleMAC)
	if mac == nil || mac.keys != *k.derivation {
		mac = &handleMAC{Hash: hmac.New(sha256.New, k.derivation.handleKey()), keys: *k.derivation}
	}
	defer handleMACs.Put(mac)
	mac.Reset()
	b := append(append(mac.buffer[:0], actor...), 0)
	b = append(append(b, requestID...), 0)
	_, _ = mac.Write(strconv.AppendInt(b, int64(item), 10)) // it never fails
	return base64.RawURLEncoding.EncodeToString(mac.Sum(mac.buffer[:0])[:handleBytes]), true
}

// handleMACs holds values of type *handleMAC. Setting up a MAC costs more than deriving a handle with it.
var handleMACs sync.Pool

type handleMAC struct {
	hash.Hash
	keys   derivation
	buffer [128]byte
}

// DeriveTokenSecret derives the secret of the token that a request makes. ok is false if the set is empty.
func (k Set) DeriveTokenSecret(actor, requestID string) (secret []byte, ok bool) {
	if k.derivation == nil {
		return nil, false
	}
	mac := hmac.New(sha256.New, k.derivation.tokenKey())
	mac.Write([]byte(actor + "\x00" + requestID))
	return mac.Sum(nil), true
}

// DerivationKeys returns the derivation keys that a joining node passes to New. The set must not be empty.
func (k Set) DerivationKeys() []byte { return k.derivation[:] }

// TokenKey returns the key for deriving token secrets. The set must not be empty.
func (k Set) TokenKey() []byte { return k.derivation.tokenKey() }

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
