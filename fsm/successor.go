package fsm

import (
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// successor is a signing key that came after another, and the signed text in which that one says so. Programs follow them from the key
// that a vendor knows to the current one (rule C6).
type successor struct {
	// former is the id of the key before.
	former   string
	key      ed25519.PublicKey
	document string
}

func newSuccessor(document string, keys []ed25519.PublicKey) (successor, error) {
	next, former, err := signed.VerifySuccessor(document, keys)
	if err != nil {
		return successor{}, err
	}
	return successor{former: former, key: next.PublicKey(), document: document}, nil
}

// succeed takes in what the current key says of the one that is added. Nodes whose leader did not have its private half, or that are of
// a build before, say nothing.
func (m *meta) succeed(cmd *fsmpb.AddSigningKey) *fsmpb.Refusal {
	if cmd.Successor == "" {
		return nil
	}
	next, err := newSuccessor(cmd.Successor, m.SigningKeys[:min(1, len(m.SigningKeys))])
	if err != nil {
		return invalid(fmt.Errorf("successor: %w", err))
	}
	if !next.key.Equal(ed25519.PublicKey(cmd.Key)) {
		return invalid(fmt.Errorf("successor: it names another key than %s", signed.KeyID(cmd.Key)))
	}
	m.addSuccessor(next)
	return nil
}

// addSuccessor takes the place of what the same key said before: a restoration can make it the current one again.
func (m *meta) addSuccessor(next successor) {
	m.Successors = append(slices.DeleteFunc(slices.Clone(m.Successors), func(x successor) bool { return x.former == next.former }), next)
}

// joinSuccessors adds those of another state whose keys this one has, too.
func (m *meta) joinSuccessors(from *meta) {
	for _, next := range from.Successors {
		known := slices.ContainsFunc(m.Successors, func(x successor) bool { return x.former == next.former })
		if !known && indexOfKey(m.SigningKeys, next.former) >= 0 && indexOfKey(m.SigningKeys, signed.KeyID(next.key)) >= 0 {
			m.addSuccessor(next)
		}
	}
}

// successors are the documents that lead from a key to the one with which the cluster signs, if any do.
func (m *meta) successors(key ed25519.PublicKey) (documents []string, leads bool) {
	for len(m.SigningKeys) > 0 && len(documents) <= len(m.Successors) {
		if key.Equal(m.SigningKeys[0]) {
			return documents, true
		}
		id := signed.KeyID(key)
		i := slices.IndexFunc(m.Successors, func(x successor) bool { return x.former == id })
		if i < 0 {
			break
		}
		documents, key = append(documents, m.Successors[i].document), m.Successors[i].key
	}
	return nil, false
}

// Successors are all documents in which a signing key names the next one.
func (v *View) Successors() (documents []string) {
	for _, next := range v.meta.Successors {
		documents = append(documents, next.document)
	}
	return documents
}
