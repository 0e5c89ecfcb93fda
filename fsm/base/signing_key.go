package base

import (
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// The cluster signs with its current key, which is the first in Meta.SigningKeys. The other keys in that list are
// former keys, whose signatures are still valid. A retired key is in Meta.RetiredKeys, and its signatures are invalid.
//
// A vendor binds a contract to the key with which the cluster signs at that time. When the cluster rotates its signing
// key, the old key signs a successor document that names the new one. Programs follow these documents from the key
// that the vendor knows to the current key (rule C6).

// currentKeyIndex is the position of the current key in Meta.SigningKeys.
const currentKeyIndex = 0

// MaxKeys is the maximum number of a vendor's active keys, and also of the cluster's signing keys.
const MaxKeys = 16

// MaxRetired is how many retired signing keys the state remembers, so that a backup can't bring
// them back. Beyond it, the oldest is forgotten.
const MaxRetired = 64

// PublicKeys converts raw Ed25519 public keys. It fails if one has the wrong length.
func PublicKeys(raw [][]byte) ([]ed25519.PublicKey, error) {
	keys := make([]ed25519.PublicKey, len(raw))
	for i, key := range raw {
		if len(key) != ed25519.PublicKeySize {
			return nil, fmt.Errorf("key %d has %d bytes instead of %d", i+1, len(key), ed25519.PublicKeySize)
		}
		keys[i] = key
	}
	return keys, nil
}

// indexOfKey returns the index of the key with the given id, or -1.
func indexOfKey(keys []ed25519.PublicKey, id string) int {
	return slices.IndexFunc(keys, func(k ed25519.PublicKey) bool { return signed.KeyID(k) == id })
}

func containsKey(keys []ed25519.PublicKey, id string) bool { return indexOfKey(keys, id) >= 0 }

// knowsKey reports whether the key with the given id is a valid or a retired signing key.
func (m *Meta) knowsKey(id string) bool {
	return containsKey(m.SigningKeys, id) || containsKey(m.RetiredKeys, id)
}

// AddSigningKey sets the cluster's current signing key. Documents signed by former keys stay valid.
func (s *State) AddSigningKey(cmd *fsmpb.AddSigningKey) (fsmpb.Result, *fsmpb.Refusal) {
	if n := len(cmd.Key); n != ed25519.PublicKeySize {
		return nil, refusals.BadInput(fmt.Errorf("key: it has %d bytes instead of %d", n, ed25519.PublicKeySize))
	}
	id := signed.KeyID(cmd.Key)
	i := indexOfKey(s.Meta.SigningKeys, id)
	switch {
	case i > currentKeyIndex || containsKey(s.Meta.RetiredKeys, id):
		return nil, refusals.BadInput(fmt.Errorf("key: %s was a signing key before, and can't be used again", id))
	case i == currentKeyIndex:
		return signingKeyResult(cmd.Key), nil // adding the current key again changes nothing
	case len(s.Meta.SigningKeys) >= MaxKeys:
		return nil, refusals.New(refusals.SigningKeyLimitReached, "max", uint64(MaxKeys))
	}
	m := store.Edit(s.Meta)
	if refusal := m.recordSuccessor(cmd); refusal != nil {
		return nil, refusal
	}
	m.SigningKeys = slices.Insert(slices.Clone(m.SigningKeys), currentKeyIndex, ed25519.PublicKey(cmd.Key))
	s.SetMeta(m)
	return signingKeyResult(cmd.Key), nil
}

// RetireSigningKey invalidates a former signing key and everything that it signed.
func (s *State) RetireSigningKey(cmd *fsmpb.RetireSigningKey) (fsmpb.Result, *fsmpb.Refusal) {
	if err := signed.CheckKeyID("key", cmd.Key); err != nil {
		return nil, refusals.BadInput(err)
	}
	if i := indexOfKey(s.Meta.RetiredKeys, cmd.Key); i >= 0 {
		return signingKeyResult(s.Meta.RetiredKeys[i]), nil
	}
	i := indexOfKey(s.Meta.SigningKeys, cmd.Key)
	switch {
	case i < 0:
		return nil, refusals.New(refusals.SigningKeyNotFound, "key", cmd.Key)
	case i == currentKeyIndex:
		return nil, refusals.New(refusals.SigningKeyInUse, "key", cmd.Key)
	}
	m := store.Edit(s.Meta)
	m.retire(i)
	s.SetMeta(m)
	return signingKeyResult(m.RetiredKeys[0]), nil
}

// retire moves signing key i to the front of RetiredKeys, and drops the successor documents that involve it.
func (m *Meta) retire(i int) {
	m.RetiredKeys = slices.Insert(slices.Clone(m.RetiredKeys), 0, m.SigningKeys[i])
	m.RetiredKeys = m.RetiredKeys[:min(len(m.RetiredKeys), MaxRetired)]
	id := signed.KeyID(m.SigningKeys[i])
	m.Successors = slices.DeleteFunc(slices.Clone(m.Successors), func(x successor) bool {
		return x.formerID == id || signed.KeyID(x.key) == id
	})
	m.SigningKeys = slices.Delete(slices.Clone(m.SigningKeys), i, i+1)
}

// MergeSigningKeys adds the signing keys of another state, except those that either state has retired. If current
// is among the resulting keys, it becomes the current key; it may be nil. The merge fails if it results in more
// than MaxKeys keys. It changes m, which must therefore be a copy of the stored Meta.
func (m *Meta) MergeSigningKeys(from *Meta, current ed25519.PublicKey) error {
	m.mergeRetiredKeys(from)
	m.SigningKeys = slices.Clone(m.SigningKeys)
	for _, key := range from.SigningKeys {
		if !m.knowsKey(signed.KeyID(key)) {
			m.SigningKeys = append(m.SigningKeys, key)
		}
	}
	if n := len(m.SigningKeys); n > MaxKeys {
		return fmt.Errorf("the cluster and the backup have %d signing keys in total, but the limit is %d", n, MaxKeys)
	}
	m.mergeSuccessors(from)
	if current == nil {
		return nil
	}
	if i := indexOfKey(m.SigningKeys, signed.KeyID(current)); i > currentKeyIndex {
		others := slices.Delete(m.SigningKeys, i, i+1)
		m.SigningKeys = slices.Insert(others, currentKeyIndex, current)
	}
	return nil
}

// mergeRetiredKeys retires the former keys that another state has retired, and remembers that state's other retired
// keys as far as there is room. The current key is never retired.
func (m *Meta) mergeRetiredKeys(from *Meta) {
	// Go backwards, because retire removes the key from the list.
	for i := len(m.SigningKeys) - 1; i > currentKeyIndex; i-- {
		if containsKey(from.RetiredKeys, signed.KeyID(m.SigningKeys[i])) {
			m.retire(i)
		}
	}
	for _, key := range from.RetiredKeys {
		if !m.knowsKey(signed.KeyID(key)) && len(m.RetiredKeys) < MaxRetired {
			m.RetiredKeys = append(slices.Clone(m.RetiredKeys), key)
		}
	}
}

func signingKeyResult(key ed25519.PublicKey) *fsmpb.Outcome_SigningKey {
	return &fsmpb.Outcome_SigningKey{SigningKey: &fsmpb.SigningKeyStatus{Key: key}}
}

// SigningKeys returns the cluster's valid public keys: the current key, and then the others from newest to oldest.
func (t *Tables) SigningKeys() []ed25519.PublicKey { return t.Meta.SigningKeys }

// RetiredKeys returns the retired signing keys, most recently retired first.
func (t *Tables) RetiredKeys() []ed25519.PublicKey { return t.Meta.RetiredKeys }

// successor holds a signing key and the document in which the previous key names it.
type successor struct {
	// formerID is the id of the previous key.
	formerID string
	key      ed25519.PublicKey
	document string
}

// newSuccessor parses a successor document, which one of keys must have signed.
func newSuccessor(document string, keys []ed25519.PublicKey) (successor, error) {
	next, former, err := signed.VerifySuccessor(document, keys)
	if err != nil {
		return successor{}, err
	}
	return successor{formerID: former, key: next.PublicKey(), document: document}, nil
}

// recordSuccessor verifies and stores the document in which the current key names the new one. The command has no
// such document if the leader lacked the current private key, or if older nodes are still in the cluster.
func (m *Meta) recordSuccessor(cmd *fsmpb.AddSigningKey) *fsmpb.Refusal {
	if cmd.Successor == "" {
		return nil
	}
	currentKey := m.SigningKeys[:min(len(m.SigningKeys), 1)]
	next, err := newSuccessor(cmd.Successor, currentKey)
	if err != nil {
		return refusals.BadInput(fmt.Errorf("successor: %w", err))
	}
	if !next.key.Equal(ed25519.PublicKey(cmd.Key)) {
		return refusals.BadInput(fmt.Errorf("successor: it names a key other than %s", signed.KeyID(cmd.Key)))
	}
	// Drop any earlier successor. A key can be rotated twice, because a restore can make an old key current again.
	m.Successors = slices.Clone(m.Successors)
	m.Successors = slices.DeleteFunc(m.Successors, func(x successor) bool { return x.formerID == next.formerID })
	m.Successors = append(m.Successors, next)
	return nil
}

// mergeSuccessors adds another state's successor documents, if m has both keys and no successor for the former key.
func (m *Meta) mergeSuccessors(from *Meta) {
	for _, next := range from.Successors {
		known := slices.ContainsFunc(m.Successors, func(x successor) bool { return x.formerID == next.formerID })
		if !known && containsKey(m.SigningKeys, next.formerID) && containsKey(m.SigningKeys, signed.KeyID(next.key)) {
			m.Successors = append(slices.Clone(m.Successors), next)
		}
	}
}

// SuccessorChain returns the documents that lead from key to the current signing key, and whether a chain exists.
func (m *Meta) SuccessorChain(key ed25519.PublicKey) (documents []string, ok bool) {
	if len(m.SigningKeys) == 0 {
		return nil, false
	}
	// A chain uses each document at most once, so the length check ends any cycle.
	for len(documents) <= len(m.Successors) {
		if key.Equal(m.SigningKeys[currentKeyIndex]) {
			return documents, true
		}
		id := signed.KeyID(key)
		i := slices.IndexFunc(m.Successors, func(x successor) bool { return x.formerID == id })
		if i < 0 {
			break
		}
		documents = append(documents, m.Successors[i].document)
		key = m.Successors[i].key
	}
	return nil, false
}

// Successors returns all documents in which a signing key names its successor.
func (t *Tables) Successors() []string { return t.Meta.successorDocuments() }

func (m *Meta) successorDocuments() []string {
	return lists.Map(m.Successors, func(next successor) string { return next.document })
}
