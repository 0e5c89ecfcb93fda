package signed

import (
	"crypto"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"
)

// StatementKind is the prefix of a key rotation record. LimitedKind is the prefix of a record that
// adds a key with limits.
const (
	StatementKind = "licet-vendor-v1"
	LimitedKind   = "licet-vendor-v2"
)

// MaxStatementDays is the longest time for which a key rotation record can be valid, in days of 24
// hours.
const MaxStatementDays = 366

// Statement is a key rotation record. It adds a vendor key, revokes one, or both, and is signed with
// one of the vendor's existing keys (rule C2). If it does both, the new key takes the old key's rank
// among the vendor's keys.
type Statement struct {
	// Cluster restricts the record to the cluster with this id. Empty means any cluster.
	Cluster string `json:"cluster,omitempty"`
	// Adds is the public key to add, in hex, and Name is its name. Both may be empty.
	Adds string `json:"adds,omitempty"`
	Name string `json:"name,omitempty"`
	// Revokes is the id of the key to revoke. It may be empty.
	Revokes string `json:"revokes,omitempty"`
	// Issued is when the record was created. Clusters accept it until Expiry. Both are in UTC and
	// whole seconds.
	Issued time.Time `json:"issued"`
	Expiry time.Time `json:"expiry"`
	// Limits restricts what the added key may sign, for example for a reseller. Nil means no
	// limits. The format of StatementKind has no such field, so limitedStatement encodes it.
	Limits *Limits `json:"-"`
}

// limitedStatement is the JSON payload of a statement with limits.
type limitedStatement struct {
	*Statement
	Limits *Limits `json:"limits"`
}

// Validate copies the decoded limits into the embedded Statement, and then validates it.
func (s *limitedStatement) Validate() error {
	if s.Statement == nil || s.Limits == nil {
		return errors.New("limits: the value is missing")
	}
	s.Statement.Limits = s.Limits
	return s.Statement.Validate()
}

// Sign validates the key rotation record and returns it as a signed document.
func (s *Statement) Sign(vendor crypto.Signer) (string, error) {
	if s.Limits != nil {
		return sign(LimitedKind, vendor, &limitedStatement{s, s.Limits})
	}
	return sign(StatementKind, vendor, s)
}

// VerifyStatement verifies a key rotation record. It returns the content and the id of the vendor key
// that signed it. The caller must check Expiry. Errors wrap ErrMalformed, ErrUnknownKey or
// ErrSignature.
func VerifyStatement(document string, vendors []ed25519.PublicKey) (*Statement, string, error) {
	if !strings.HasPrefix(strings.TrimSpace(document), LimitedKind+".") {
		return VerifyPlainStatement(document, vendors)
	}
	s, keyID, err := verifyAs[limitedStatement](LimitedKind, document, vendors)
	if err != nil {
		return nil, "", err
	}
	return s.Statement, keyID, nil
}

// VerifyPlainStatement is like VerifyStatement, but rejects records with limits, as the earliest
// versions of licet did.
func VerifyPlainStatement(document string, vendors []ed25519.PublicKey) (*Statement, string, error) {
	return verifyAs[Statement](StatementKind, document, vendors)
}

// ReadStatement returns the content of a key rotation record without verifying the signature. Use it
// only for stored records that were verified earlier.
func ReadStatement(document string) (*Statement, error) {
	text, err := encoding.DecodeString(Payload(document))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: the payload is not base64url", ErrMalformed)
	case strings.HasPrefix(document, LimitedKind+"."):
		s := new(limitedStatement)
		err = decode(text, s)
		return s.Statement, err
	}
	s := new(Statement)
	return s, decode(text, s)
}

// AddedKey returns Adds decoded from hex, or nil if the record adds no key.
func (s *Statement) AddedKey() ed25519.PublicKey {
	if s.Adds == "" {
		return nil
	}
	return publicKey(s.Adds)
}

// Validate returns an error that lists every invalid field of the key rotation record.
func (s *Statement) Validate() error {
	errs := []error{checkTime("issued", s.Issued), checkTime("expiry", s.Expiry)}
	if s.Cluster != "" {
		errs = append(errs, CheckName("cluster", s.Cluster))
	}
	switch {
	case s.Adds == "" && s.Revokes == "":
		errs = append(errs, errors.New("adds, revokes: at least one of them is required"))
	case s.Adds != "":
		errs = append(errs, checkHex32("adds", s.Adds), CheckName("name", s.Name))
	case s.Name != "":
		errs = append(errs, errors.New("name: it is only allowed when a key is added"))
	}
	switch {
	case s.Limits == nil: // limits are optional
	case s.Adds == "" || s.Revokes != "":
		errs = append(errs, errors.New("limits: they are only allowed when a key is added and none is revoked"))
	default:
		errs = append(errs, s.Limits.validate())
	}
	if s.Revokes != "" {
		key := s.AddedKey()
		errs = append(errs,
			CheckKeyID("revokes", s.Revokes),
			errorIf(key != nil && KeyID(key) == s.Revokes, "adds, revokes: both are the same key"),
		)
	}
	if latest := s.Issued.AddDate(0, 0, MaxStatementDays); !s.Issued.Before(s.Expiry) || latest.Before(s.Expiry) {
		errs = append(errs, fmt.Errorf("expiry: it must be after issued, by at most %d days", MaxStatementDays))
	}
	return errors.Join(errs...)
}

// CheckKeyID validates a key id. Errors begin with the field's name.
func CheckKeyID(field, id string) error {
	if raw, err := hex.DecodeString(id); err != nil || len(raw) != keyIDBytes || hex.EncodeToString(raw) != id {
		return fmt.Errorf("%s: %.40q is not 16 lower-case hex digits", field, id)
	}
	return nil
}
