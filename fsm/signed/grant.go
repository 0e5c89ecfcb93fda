package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"time"
)

// GrantKind is the prefix of a grant.
const GrantKind = "licet-grant-v1"

// Grant tells an offline program the contract terms that apply to a borrowed seat (rules C7, C8).
//
// The program has a signed borrow token (Borrow) and a proof, which holds the documents that link the token to the
// vendor's contract. The grant is a separate document in that proof, because programs of earlier releases reject a
// token with new fields.
type Grant struct {
	// SHA256 is the hash of the borrow token, in hex.
	SHA256 string `json:"sha256"`
	// UpdatesUntil is the end of the update period: versions released before it are covered. Nil means
	// that all versions are covered.
	UpdatesUntil *time.Time `json:"updates_until,omitempty"`
	// Values are the contract's custom values for the product.
	Values map[string]string `json:"values,omitempty"`
}

// Sign validates the grant and returns it as a signed document.
func (g *Grant) Sign(clusterKey crypto.Signer) (string, error) { return sign(GrantKind, clusterKey, g) }

// VerifyGrant verifies the grant for a borrow token, and returns its content. Errors wrap
// ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyGrant(document string, keys []ed25519.PublicKey, token string) (*Grant, error) {
	g := new(Grant)
	if _, err := verify(GrantKind, document, keys, g); err != nil {
		return nil, err
	}
	if g.SHA256 != Sum([]byte(token)) {
		return nil, fmt.Errorf("%w: the grant belongs to a different borrow token", ErrMalformed)
	}
	return g, nil
}

// Validate returns an error that lists every invalid field of the grant.
func (g *Grant) Validate() error {
	return errors.Join(
		checkHex32("sha256", g.SHA256),
		checkValues("values", g.Values),
		checkOptionalTime("updates_until", g.UpdatesUntil),
	)
}

// Covers reports whether the grant covers a version of the program that was released at the given
// time.
func (g *Grant) Covers(released time.Time) bool {
	return g.UpdatesUntil == nil || released.Before(*g.UpdatesUntil)
}

// grantMark is appended to Borrow.Cluster if the token is valid only with its grant. The flag is stored in that field
// because programs of earlier releases would reject a new field, or a change to any other field.
const grantMark = ".values"

// RequireGrant marks the token as invalid without its grant, so that a user can't remove the custom
// values by deleting the grant.
func (b *Borrow) RequireGrant() { b.Cluster += grantMark }

// Attach sets the Grant of a verified token, and restores b.Cluster by removing the mark that RequireGrant appended. g
// comes from the token's proof, and is nil if the proof has no grant. Attach returns false if a required grant is
// missing.
func (b *Borrow) Attach(g *Grant) bool {
	cluster, required := strings.CutSuffix(b.Cluster, grantMark)
	b.Cluster = cluster
	b.Grant = g
	return g != nil || !required
}
