package base

import (
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// A vendor binds a contract to the key with which the cluster signs at that time. When the cluster rotates its signing
// key, the old key signs a successor document that names the new one. Programs follow these documents from the key
// that the vendor knows to the current key, which is Meta.SigningKeys[0] (rule C6).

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
	var allowedSigners []ed25519.PublicKey
	if len(m.SigningKeys) > 0 {
		allowedSigners = m.SigningKeys[:1] // only the current key
	}
	next, err := newSuccessor(cmd.Successor, allowedSigners)
	if err != nil {
		return refusals.BadInput(fmt.Errorf("successor: %w", err))
	}
	if !next.key.Equal(ed25519.PublicKey(cmd.Key)) {
		return refusals.BadInput(fmt.Errorf("successor: it names a key other than %s", signed.KeyID(cmd.Key)))
	}
	m.addSuccessor(next)
	return nil
}

// addSuccessor stores next and drops any earlier successor of the same key. A key can be rotated twice,
// because restoring a backup can make an old key current again.
func (m *Meta) addSuccessor(next successor) {
	m.Successors = slices.DeleteFunc(slices.Clone(m.Successors), func(x successor) bool {
		return x.formerID == next.formerID
	})
	m.Successors = append(m.Successors, next)
}

// mergeSuccessors adds another state's successor documents, if m has both keys and no successor for
// the former key.
func (m *Meta) mergeSuccessors(from *Meta) {
	for _, next := range from.Successors {
		known := slices.ContainsFunc(m.Successors, func(x successor) bool { return x.formerID == next.formerID })
		if !known && containsKey(m.SigningKeys, next.formerID) && containsKey(m.SigningKeys, signed.KeyID(next.key)) {
			m.addSuccessor(next)
		}
	}
}

// SuccessorChain returns the documents that lead from key to the current signing key. ok is false if
// there is no such chain.
func (m *Meta) SuccessorChain(key ed25519.PublicKey) (documents []string, ok bool) {
	if len(m.SigningKeys) == 0 {
		return nil, false
	}
	currentKey := m.SigningKeys[0]
	// A chain uses each document at most once, so the length check ends any cycle.
	for len(documents) <= len(m.Successors) {
		if key.Equal(currentKey) {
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
