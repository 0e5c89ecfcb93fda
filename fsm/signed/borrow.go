package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"time"
)

// BorrowKind is the prefix of a borrow token.
const BorrowKind = "licet-borrow-v1"

// Borrow is the content of a borrow token, which lets a user run a product offline until Expiry (rule
// K4). Anybody with the cluster's public key can verify the token without a network.
type Borrow struct {
	Cluster string `json:"cluster"`
	// Lease is the id of the borrowed seat's lease.
	Lease   uint64 `json:"lease"`
	Pool    string `json:"pool"`
	Product string `json:"product"`
	// User is who may use the seats, and Client is the host or device on which they may be used.
	User   string `json:"user"`
	Client string `json:"client"`
	// Count is the number of borrowed seats.
	Count uint64 `json:"count"`
	// Issued and Expiry are in UTC and whole seconds.
	Issued time.Time `json:"issued"`
	Expiry time.Time `json:"expiry"`

	// The remaining fields are not part of the token. They come from separate signed documents that can accompany it,
	// and are nil without those. client.Verifier sets them; VerifyBorrow does not.

	// Grant has the contract's terms for the product: the versions that it covers, and the vendor's custom values.
	Grant *Grant `json:"-"`
	// Validity says when the contract expires, and whether it is a trial.
	Validity *Validity `json:"-"`
	// Lock identifies the machine to which the borrowed seat is locked.
	Lock *Lock `json:"-"`
}

// Sign validates b and returns it as a signed borrow token.
func (b *Borrow) Sign(key crypto.Signer) (string, error) { return sign(BorrowKind, key, b) }

// VerifyBorrow verifies a borrow token and returns its content. The caller must check Expiry.
// Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyBorrow(token string, keys []ed25519.PublicKey) (*Borrow, error) {
	b, _, err := verifyAs[Borrow](BorrowKind, token, keys)
	return b, err
}

// Validate returns an error that lists every invalid field.
func (b *Borrow) Validate() error {
	const maxTextLength = 254
	return errors.Join(
		CheckName("cluster", b.Cluster),
		CheckName("pool", b.Pool),
		CheckName("product", b.Product),
		CheckText("user", b.User, maxTextLength),
		CheckText("client", b.Client, maxTextLength),
		checkTime("issued", b.Issued),
		checkTime("expiry", b.Expiry),
		checkMax("count", b.Count, MaxQuantity),
		errorIf(b.Lease == 0 || b.Count == 0, "lease, count: %d and %d must be at least 1", b.Lease, b.Count),
		errorIf(b.Expiry.Before(b.Issued), "expiry: %s is before issued (%s)",
			b.Expiry.Format(time.RFC3339), b.Issued.Format(time.RFC3339)),
	)
}

// LockKind is the prefix that identifies a signed document as a Lock.
const LockKind = "licet-lock-v1"

// Lock ties a borrow token, the signed permission to use a seat offline, to one machine (rule K12). It is a separate
// document, because verifiers of earlier releases reject a borrow token with new fields.
type Lock struct {
	// SHA256 is the hash of the borrow token, in hex.
	SHA256 string `json:"sha256"`
	// Fingerprint identifies the machine.
	Fingerprint string `json:"fingerprint"`
	// Sessions is how many programs may run on each borrowed seat, or 0 for any number.
	Sessions uint32 `json:"sessions,omitempty"`
	// Final is true if the contract did not allow early return when the seat was borrowed.
	Final bool `json:"final,omitempty"`
}

// Sign validates the lock and returns it as a signed document.
func (l *Lock) Sign(cluster crypto.Signer) (string, error) { return sign(LockKind, cluster, l) }

// VerifyLock verifies the lock for a borrow token, and returns its content. Errors wrap ErrMalformed, ErrUnknownKey or
// ErrSignature.
func VerifyLock(document string, keys []ed25519.PublicKey, token string) (*Lock, error) {
	l, _, err := verifyAs[Lock](LockKind, document, keys)
	if err == nil && l.SHA256 != Sum([]byte(token)) {
		return nil, fmt.Errorf("%w: the lock belongs to a different borrow token", ErrMalformed)
	}
	return l, err
}

// Validate returns an error that lists every invalid field.
func (l *Lock) Validate() error {
	return errors.Join(
		checkHex32("sha256", l.SHA256), CheckFingerprint("fingerprint", l.Fingerprint),
		checkMax("sessions", uint64(l.Sessions), MaxSessions),
	)
}

// CheckFingerprint validates the fingerprint of a machine: a hash of 32 bytes, in lower-case hex.
func CheckFingerprint(field, fingerprint string) error { return checkHex32(field, fingerprint) }

// lockMark says that a borrow token is valid only with its lock. The token can't have a new field for this, so the mark
// is appended to the cluster's id in Borrow.Cluster, as in "ID.locked".
//
// A token can require its Grant, a document with contract terms, in the same way: RequireGrant appends grantMark, and
// Attach removes it. grantMark must come after lockMark, because released verifiers look for it at the end.
const lockMark = ".locked"

// RequireLock marks the token as invalid without its lock, so that a user can't unlock the seat by
// deleting the lock. Call it before RequireGrant.
func (b *Borrow) RequireLock() { b.Cluster += lockMark }

// AttachLock sets the Lock of a verified token, and removes lockMark from b.Cluster. l is nil if no lock came with the
// token. AttachLock returns false if the token requires a lock and l is nil. Call it after Attach, which removes the
// suffix that follows lockMark.
func (b *Borrow) AttachLock(l *Lock) bool {
	cluster, required := strings.CutSuffix(b.Cluster, lockMark)
	b.Cluster = cluster
	b.Lock = l
	return l != nil || !required
}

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
	v, _, err := verifyAs[Validity](ValidityKind, document, keys)
	if err == nil && v.SHA256 != Sum([]byte(token)) {
		return nil, fmt.Errorf("%w: the validity document belongs to a different borrow token", ErrMalformed)
	}
	return v, err
}

// Validate returns an error that lists every invalid field.
func (v *Validity) Validate() error {
	return errors.Join(checkHex32("sha256", v.SHA256), checkOptionalTime("ends", v.Ends))
}
