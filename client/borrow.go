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
	"github.com/licet/licet/internal/input/names"
)

// Longest is a value for Checkout.BorrowDays. It borrows the seat for as many days as the pool and
// the contract allow (rule K4).
const Longest = signed.MaxBorrowDays

// BorrowText returns the text that a program stores after borrowing a seat, and later passes to a
// Verifier. The text contains the borrow token with its proof, validity and machine lock.
func BorrowText(l apiv1.Lease) string {
	return strings.Join(strings.Fields(l.Proof+" "+l.SignedValidity+" "+l.Token), "\n")
}

// Fingerprint returns the value that identifies a machine in a checkout and in a Verifier
// (rule K12). id is any stable identifier of the machine. The result doesn't reveal id, and is
// different for each product.
func Fingerprint(id, product string) string {
	mac := hmac.New(sha256.New, []byte(id))
	mac.Write([]byte("licet-fingerprint-v1 " + product))
	return hex.EncodeToString(mac.Sum(nil))
}

// The reasons why a genuine borrow token is not valid for this user, host or time (rule K4).
var (
	// ErrBorrowEnded means that the borrowing period is over.
	ErrBorrowEnded = errors.New("the borrowing period ended")
	// ErrOtherUser means that the seat was borrowed by another user.
	ErrOtherUser = errors.New("borrowed by another user")
	// ErrOtherClient means that the seat was borrowed for another host.
	ErrOtherClient = errors.New("borrowed for another computer")
	// ErrReleaseNotCovered means that the program was released after the contract's update period
	// ended (rule C7).
	ErrReleaseNotCovered = errors.New("the license does not cover this version of the program")
)

// checkBorrow checks a verified borrow against the user, client and time. It returns all
// mismatches.
func (v *Verifier) checkBorrow(borrow *signed.Borrow, now time.Time) error {
	var errs []error
	if names.Key(v.User) != names.Key(borrow.User) {
		errs = append(errs, fmt.Errorf("%w: %s", ErrOtherUser, borrow.User))
	}
	// A seat that is locked to a machine is matched by its fingerprint, and any other seat by its host name.
	locked := borrow.Lock != nil && v.Fingerprint != ""
	switch {
	case locked && borrow.Lock.Fingerprint != v.Fingerprint:
		errs = append(errs, fmt.Errorf("%w: it is locked to a different computer named %s",
			ErrOtherClient, borrow.Client))
	case !locked && names.Machine(v.Client) != names.Machine(borrow.Client):
		errs = append(errs, fmt.Errorf("%w: %s", ErrOtherClient, borrow.Client))
	}
	expiry := borrow.Expiry.Format(time.RFC3339)
	licenseExpires := borrow.Validity != nil && borrow.Validity.Ends != nil
	endsWithLicense := licenseExpires && !borrow.Expiry.Before(*borrow.Validity.Ends)
	switch {
	case now.Before(borrow.Expiry):
		// The borrowing period is still running.
	case endsWithLicense:
		errs = append(errs, fmt.Errorf("%w at %s, when the %w", ErrBorrowEnded, expiry, ErrLicenseEnded))
	default:
		errs = append(errs, fmt.Errorf("%w at %s", ErrBorrowEnded, expiry))
	}
	return errors.Join(errs...)
}
