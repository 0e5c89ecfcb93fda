package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
)

// LockKind is the prefix of a lock.
const LockKind = "licet-lock-v1"

// Lock ties a borrow to one machine (rule K12). It is a document of its own, because released verifiers refuse a token
// with new fields.
type Lock struct {
	// SHA256 is the hash of the borrow token, in hex.
	SHA256 string `json:"sha256"`
	// Fingerprint identifies the machine.
	Fingerprint string `json:"fingerprint"`
	// Sessions is how many programs may run on each borrowed seat, or 0 for any number.
	Sessions uint32 `json:"sessions,omitempty"`
	// Final says that the contract allowed no early return when the borrow was signed.
	Final bool `json:"final,omitempty"`
}

// Sign validates the lock and returns it as a signed document.
func (l *Lock) Sign(cluster crypto.Signer) (string, error) { return sign(LockKind, cluster, l) }

// VerifyLock verifies the lock for a borrow token, and returns its content. Errors wrap ErrMalformed, ErrUnknownKey or
// ErrSignature.
func VerifyLock(document string, keys []ed25519.PublicKey, token string) (*Lock, error) {
	l := new(Lock)
	if _, err := verify(LockKind, document, keys, l); err != nil {
		return nil, err
	}
	if l.SHA256 != Sum([]byte(token)) {
		return nil, fmt.Errorf("%w: the lock belongs to another borrow", ErrMalformed)
	}
	return l, nil
}

// Validate returns an error that lists every invalid field.
func (l *Lock) Validate() error {
	return errors.Join(
		checkSum("sha256", l.SHA256), CheckFingerprint("fingerprint", l.Fingerprint),
		checkMax("sessions", uint64(l.Sessions), MaxSessions),
	)
}

// CheckFingerprint validates the fingerprint of a machine: a hash of 32 bytes, in lower-case hex.
func CheckFingerprint(field, fingerprint string) error { return checkSum(field, fingerprint) }

// lockMark follows the cluster's name in a token that has a lock. It comes before grantMark, which released verifiers
// look for at the end.
const lockMark = ".locked"

// RequireLock marks the token, so that a borrower can't get rid of the lock by deleting it. Call it before
// RequireGrant.
func (b *Borrow) RequireLock() { b.Cluster += lockMark }

// AttachLock gives a verified token its lock, which is nil if there was none. It reports false if the token requires
// one. Call it after Attach.
func (b *Borrow) AttachLock(l *Lock) bool {
	cluster, required := strings.CutSuffix(b.Cluster, lockMark)
	b.Cluster, b.Lock = cluster, l
	return l != nil || !required
}
