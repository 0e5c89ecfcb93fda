package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"time"
)

// JoinTokenKind is the prefix of a join token.
const JoinTokenKind = "licet-join-v1" //nolint:gosec // G101: it is the name of a format, no secret

// JoinToken allows one named node to join a cluster until Expiry. The node also needs its certificate.
// The cluster does not store the token.
type JoinToken struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	// Expiry is in UTC and whole seconds.
	Expiry time.Time `json:"expiry"`
}

// Sign validates the join token and returns it as a signed document.
func (j *JoinToken) Sign(key crypto.Signer) (string, error) { return sign(JoinTokenKind, key, j) }

// VerifyJoinToken verifies a join token and returns its content. The caller must check Expiry.
// Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyJoinToken(token string, keys []ed25519.PublicKey) (*JoinToken, error) {
	j, _, err := verifyAs[JoinToken](JoinTokenKind, token, keys)
	return j, err
}

// Validate returns an error that lists every invalid field.
func (j *JoinToken) Validate() error {
	return errors.Join(CheckName("cluster", j.Cluster), CheckName("node", j.Node), checkTime("expiry", j.Expiry))
}
