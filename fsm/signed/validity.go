package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"
)

// ValidityKind is the prefix of a validity document.
const ValidityKind = "licet-validity-v1"

// Validity tells an offline program when the contract behind a borrowed seat expires, and whether it
// is a trial (rule C10). It is a separate document, because verifiers of earlier releases reject a
// borrow token or a grant with new fields.
type Validity struct {
	// SHA256 is the hash of the borrow token, in hex.
	SHA256 string `json:"sha256"`
	// Trial is true if the seats come from a trial contract.
	Trial bool `json:"trial,omitempty"`
	// Ends is when the contract expires, or when the pool does if that is earlier. Nil means never.
	Ends *time.Time `json:"ends,omitempty"`
}

// Sign validates v and returns it as a signed document.
func (v *Validity) Sign(cluster crypto.Signer) (string, error) { return sign(ValidityKind, cluster, v) }

// VerifyValidity verifies the validity document of a borrow token, and returns its content. Errors
// wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyValidity(document string, keys []ed25519.PublicKey, token string) (*Validity, error) {
	v := new(Validity)
	if _, err := verify(ValidityKind, document, keys, v); err != nil {
		return nil, err
	}
	if v.SHA256 != Sum([]byte(token)) {
		return nil, fmt.Errorf("%w: the validity document belongs to a different borrow token", ErrMalformed)
	}
	return v, nil
}

// Validate returns an error that lists every invalid field.
func (v *Validity) Validate() error {
	return errors.Join(checkHex32("sha256", v.SHA256), checkOptionalTime("ends", v.Ends))
}
