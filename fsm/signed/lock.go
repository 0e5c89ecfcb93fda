package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
)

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
	l := new(Lock)
	if _, err := verify(LockKind, document, keys, l); err != nil {
		return nil, err
	}
	if l.SHA256 != Sum([]byte(token)) {
		return nil, fmt.Errorf("%w: the lock belongs to a different borrow token", ErrMalformed)
	}
	return l, nil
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
