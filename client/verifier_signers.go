package client

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// The cluster signs documents such as borrow tokens. A Verifier trusts the cluster's key either directly or through a
// proof, which is a chain of signatures from the vendor's key to the cluster's.
//
// In this file, text is the user's whole input. It holds a document, and perhaps its proof and accompanying documents.

// signers holds the keys that may have signed a document.
type signers struct {
	keys []ed25519.PublicKey
	// proof is nil if the keys are trusted directly.
	proof *signed.Origin
}

// findSigners returns the cluster key that the proof in text establishes. It returns the Verifier's own
// keys if there is no proof or an unknown key signed it, because a program that trusts the
// cluster's keys needs no proof.
func (v *Verifier) findSigners(text, document string) (signers, error) {
	proof := signed.ReceivedProof(text)
	if proof == "" {
		return signers{keys: v.Keys}, nil
	}
	const noRequestID = "" // the proof is for a document, and not for the response to a request
	origin, err := signed.VerifyProof(proof, v.Keys, noRequestID, []byte(document))
	switch {
	case errors.Is(err, signed.ErrUnknownKey):
		return signers{keys: v.Keys}, nil
	case err != nil:
		return signers{}, err
	}
	return signers{[]ed25519.PublicKey{origin.Key}, origin}, nil
}

// checkExpiry returns an error that wraps kind if the proof's contract has ended, whatever the document's
// own expiry is.
func (s signers) checkExpiry(kind error, now time.Time) error {
	if s.proof == nil || now.Before(s.proof.Expiry) {
		return nil
	}
	return fmt.Errorf("%w: contract %s expired on %s", kind, s.proof.Contract, s.proof.Expiry.Format(time.RFC3339))
}

// verifyGrant returns the releases and custom values that a borrow token covers, or nil if text has no such document.
func (s signers) verifyGrant(text, token string) (*signed.Grant, error) {
	document, err := signed.ReceivedBeside(text, signed.GrantKind)
	if err != nil || document == "" {
		return nil, err
	}
	return signed.VerifyGrant(document, s.keys, token)
}

// verifyValidity returns the trial status and the end of a borrow token's contract, or nil if text has no such
// document.
func (s signers) verifyValidity(text, token string) (*signed.Validity, error) {
	document, err := signed.ReceivedBeside(text, signed.ValidityKind)
	if err != nil || document == "" {
		return nil, err
	}
	return signed.VerifyValidity(document, s.keys, token)
}

// verifyLock returns the document that locks a borrow token to one machine, or nil if text has none.
func (s signers) verifyLock(text, token string) (*signed.Lock, error) {
	document, err := signed.ReceivedBeside(text, signed.LockKind)
	if err != nil || document == "" {
		return nil, err
	}
	return signed.VerifyLock(document, s.keys, token)
}
