package client

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/names"
)

// Longest is the BorrowDays of a checkout that asks for as many days as the pool and the contract allow (rule K4).
const Longest = signed.MaxBorrowDays

// BorrowText returns what a program stores of a new borrow, and later gives to a Verifier: the token, with its proof,
// its validity and its lock.
func BorrowText(l apiv1.Lease) string {
	return strings.Join(strings.Fields(l.Proof+" "+l.SignedValidity+" "+l.Token), "\n")
}

// Fingerprint returns what identifies a machine in a checkout and in a Verifier (rule K12). id is any stable id of the
// machine. The result doesn't reveal it, and differs for each product.
func Fingerprint(id, product string) string {
	mac := hmac.New(sha256.New, []byte(id))
	mac.Write([]byte("licet-fingerprint-v1 " + product))
	return hex.EncodeToString(mac.Sum(nil))
}

// The reasons why a genuine borrow token is not valid here and now (rule K4).
var (
	// ErrBorrowEnded means that the borrow has expired.
	ErrBorrowEnded = errors.New("borrow ended")
	// ErrOtherUser means that the borrow belongs to another user.
	ErrOtherUser = errors.New("borrowed by another user")
	// ErrOtherClient means that the borrow is for another host or device.
	ErrOtherClient = errors.New("borrowed for another client")
	// ErrReleaseNotCovered means that the program was released after the updates ended (rule C7).
	ErrReleaseNotCovered = errors.New("this release is not covered")
)

// borrowFaults checks a verified borrow against the user, client and time. It returns all
// mismatches.
func (v *Verifier) borrowFaults(b *signed.Borrow, now time.Time) error {
	var errs []error
	if names.Key(v.User) != names.Key(b.User) {
		errs = append(errs, fmt.Errorf("%w: %s", ErrOtherUser, b.User))
	}
	switch locked := b.Lock != nil && v.Fingerprint != ""; {
	case locked && b.Lock.Fingerprint != v.Fingerprint:
		errs = append(errs, fmt.Errorf("%w: it is locked to another machine, called %s", ErrOtherClient, b.Client))
	case !locked && names.Machine(v.Client) != names.Machine(b.Client):
		errs = append(errs, fmt.Errorf("%w: %s", ErrOtherClient, b.Client))
	}
	switch at := b.Expiry.Format(time.RFC3339); {
	case now.Before(b.Expiry):
	case b.Validity != nil && b.Validity.Ends != nil && !b.Expiry.Before(*b.Validity.Ends):
		errs = append(errs, fmt.Errorf("%w at %s, when the %w", ErrBorrowEnded, at, ErrLicenseEnded))
	default:
		errs = append(errs, fmt.Errorf("%w at %s", ErrBorrowEnded, at))
	}
	return errors.Join(errs...)
}
