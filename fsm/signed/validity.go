package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"
)

// ValidityKind is the prefix of a validity.
const ValidityKind = "licet-validity-v1"

// Validity tells a program without a network how long the contract behind a borrow lasts (rule C10). It is a document
// of its own, because released verifiers refuse a token or a grant with new fields.
type Validity struct {
	// SHA256 is the hash of the borrow token, in hex.
	SHA256 string `json:"sha256"`
	// Trial says that the seats are a trial's.
	Trial bool `json:"trial,omitempty"`
	// Ends is when the contract ends, or the pool if that is earlier. Nil means never.
	Ends *time.Time `json:"ends,omitempty"`
}

// Sign validates the validity and returns it as a signed document.
func (v *Validity) Sign(cluster crypto.Signer) (string, error) { return sign(ValidityKind, cluster, v) }

// VerifyValidity verifies the validity for a borrow token, and returns its content. Errors wrap ErrMalformed,
// ErrUnknownKey or ErrSignature.
func VerifyValidity(document string, keys []ed25519.PublicKey, token string) (*Validity, error) {
	v := new(Validity)
	if _, err := verify(ValidityKind, document, keys, v); err != nil {
		return nil, err
	}
	if v.SHA256 != Sum([]byte(token)) {
		return nil, fmt.Errorf("%w: the validity belongs to another borrow", ErrMalformed)
	}
	return v, nil
}

// Validate returns an error that lists every invalid field.
func (v *Validity) Validate() error {
	return errors.Join(checkSum("sha256", v.SHA256), checkGivenTime("ends", v.Ends))
}
