package client

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// The reasons why a Verifier does not trust the clock.
var (
	// ErrClockTurnedBack means that the clock is behind a time that the Verifier has already seen,
	// either on the clock or in a genuine document.
	ErrClockTurnedBack = errors.New("the clock was turned back")
	// ErrMarkUnreadable means that the clock mark can't be read or is damaged. The Verifier never
	// resets it silently.
	ErrMarkUnreadable = errors.New("the record of the last known time can't be read")
	// ErrMarkNotKept means that the clock mark could not be stored.
	ErrMarkNotKept = errors.New("the record of the last known time can't be saved")
)

const (
	// DefaultTolerance is how far the clock may go back before it counts as turned back. It allows
	// for normal clock corrections.
	DefaultTolerance = 5 * time.Minute
	// minMarkAdvance is how far the time must advance before the mark is stored again.
	minMarkAdvance = time.Minute
)

// Verifier verifies license keys and borrow tokens offline, for one user on one host. It accepts
// text pasted from an e-mail (see signed.Received), and detects a clock that was turned back. Keys
// and Mark are required. To verify borrow tokens, also set User and Client. A Verifier is safe for
// concurrent use, but must not be copied or changed after its first use.
//
// The cluster signs the documents. An application that knows only the vendor's keys also needs a
// document's proof, which is a chain of signatures from the vendor's key to the cluster's.
//
// The Verifier stores the latest time that it has seen in Mark. That time comes from the clock, or
// from the issue time of a verified borrow token. Documents are checked against the later of the
// clock and the mark.
//
// The protection has limits. Anybody who can write to the store can restore an older mark or delete
// it, and then turn the clock back. The application decides how hard that is. Also, a clock that
// was once far ahead leaves the mark ahead, so the correct time then looks turned back. Call Trust
// to repair that.
type Verifier struct {
	// Keys holds the trusted public keys: the cluster's signing keys, or the vendor's keys (see
	// ParsePublicKeys). With the vendor's keys, the text must also contain the document's proof, as
	// `licet instance key --proof` writes it (rule C6).
	Keys []ed25519.PublicKey
	// User is the application's user, and Client is the host as it was named in the checkout. A
	// borrow token for another user or host is rejected (rule K4).
	User, Client string
	// Fingerprint identifies this machine, as in the checkout (see the function Fingerprint). A
	// borrow token that is locked to a machine must then have the same fingerprint, and its host
	// name is ignored (rule K12). If Fingerprint is empty, the Verifier doesn't check machine
	// locks.
	Fingerprint string
	// Mark stores the latest time that the Verifier has seen.
	Mark ClockMark
	// Tolerance is how far the clock may go back. 0 means DefaultTolerance.
	Tolerance time.Duration
	// Now returns the current time. Nil means time.Now.
	Now func() time.Time

	mu sync.Mutex
	// latestTime is the latest time seen, and storedTime is the value last written to the mark. Both are
	// zero until the mark is loaded.
	latestTime, storedTime time.Time
	markLoaded             bool
}

// VerifyBorrow checks that a borrow token is valid now for this user and host, and returns its
// content. It can't tell whether the seat was returned early or revoked. If text includes the
// token's proof, the content's Grant has the end of the update period and the contract's custom
// values.
//
// If the token is genuine but not valid, VerifyBorrow returns the content with an error. That error
// wraps one or more of ErrBorrowEnded, ErrOtherUser, ErrOtherClient, ErrClockTurnedBack,
// ErrMarkUnreadable and ErrMarkNotKept. Other errors come without content. They wrap
// signed.ErrMalformed, signed.ErrUnknownKey, signed.ErrSignature or signed.ErrUnproven, or name a
// missing field of the Verifier.
func (v *Verifier) VerifyBorrow(text string) (*signed.Borrow, error) {
	b, _, err := v.verifyBorrow(text)
	return b, err
}

// verifyBorrow is like VerifyBorrow, and also reports whether the token was verified through its proof.
func (v *Verifier) verifyBorrow(text string) (borrow *signed.Borrow, proven bool, err error) {
	if err := errors.Join(v.checkRequiredFields(), v.checkUserAndClient()); err != nil {
		return nil, false, err
	}
	token, trusted, err := v.findDocument(text, signed.BorrowKind)
	if err != nil {
		return nil, false, err
	}
	if borrow, err = signed.VerifyBorrow(token, trusted.keys); err != nil {
		return nil, false, err
	}
	if err := v.attachBorrowDocuments(borrow, trusted, text, token); err != nil {
		return nil, false, err
	}
	now, clockErr := v.advanceClockMark(borrow.Issued)
	contractErr := trusted.checkExpiry(ErrBorrowEnded, now)
	return borrow, trusted.proof != nil, errors.Join(v.checkBorrow(borrow, now), contractErr, clockErr)
}

// attachBorrowDocuments verifies the signed documents that may accompany a token in text, and adds them to borrow:
//
//   - The grant has the covered releases and the contract's custom values.
//   - The validity has the trial status and the contract's end.
//   - The lock has the fingerprint of the machine that may use the seat.
//
// A token says whether it was issued with a grant or a lock, so that nobody can remove them unnoticed.
func (v *Verifier) attachBorrowDocuments(borrow *signed.Borrow, trusted signers, text, token string) error {
	grant, err := verifyBeside(text, signed.GrantKind, signed.VerifyGrant, trusted, token)
	if err != nil {
		return err
	}
	// The grant is part of the proof, so a token that is verified without a proof needs none.
	if !borrow.Attach(grant) && trusted.proof != nil {
		return fmt.Errorf("%w: the part of the proof with the contract's custom values is missing", signed.ErrUnproven)
	}
	borrow.Validity, err = verifyBeside(text, signed.ValidityKind, signed.VerifyValidity, trusted, token)
	if err != nil {
		return err
	}
	lock, err := verifyBeside(text, signed.LockKind, signed.VerifyLock, trusted, token)
	if err != nil {
		return err
	}
	if !borrow.AttachLock(lock) && v.Fingerprint != "" {
		return fmt.Errorf("%w: the part that locks the borrowed seat to a computer is missing", signed.ErrMalformed)
	}
	return nil
}

// VerifyLicenseKey verifies a license key, and returns its content and current phase. It can't tell
// whether a newer key has superseded it.
//
// If the key is genuine but not valid, VerifyLicenseKey returns the content with an error. That
// error wraps one or more of ErrLicenseEnded, ErrClockTurnedBack, ErrMarkUnreadable and
// ErrMarkNotKept. Other errors come without content. They wrap signed.ErrMalformed,
// signed.ErrUnknownKey, signed.ErrSignature or signed.ErrUnproven, or name a missing field of the
// Verifier.
func (v *Verifier) VerifyLicenseKey(text string) (*signed.LicenseKey, Phase, error) {
	key, trusted, err := v.findDocument(text, signed.LicenseKeyKind)
	if err != nil {
		return nil, PhaseEnded, err
	}
	license, err := signed.VerifyLicenseKey(key, trusted.keys)
	if err != nil {
		return nil, PhaseEnded, err
	}
	now, clockErr := v.advanceClockMark(time.Time{})
	contractErr := trusted.checkExpiry(ErrLicenseEnded, now)
	return license, PhaseOf(license, now), errors.Join(checkLicenseEnded(license, now), contractErr, clockErr)
}

// VerifyUsage verifies a signed usage report from Client.ContractUsage and returns its content, for
// billing. text holds the response's Document and Proof. If it also holds the FullDocument, the
// result includes seat hours and named users. VerifyUsage does not check the time, and returns the
// same errors as VerifyBorrow does for an invalid document.
func (v *Verifier) VerifyUsage(text string) (*signed.Usage, error) {
	report, trusted, err := v.findDocument(text, signed.UsageKind)
	if err != nil {
		return nil, err
	}
	usage, err := signed.VerifyUsage(report, trusted.keys)
	if err != nil {
		return nil, err
	}
	if trusted.proof != nil && trusted.proof.Contract != usage.Contract {
		return nil, fmt.Errorf("%w: the proof is for contract %s, but the usage report is for %s",
			signed.ErrUnproven, trusted.proof.Contract, usage.Contract)
	}
	return fullUsage(text, usage, trusted.keys)
}

// fullUsage returns the detailed usage report in text, or plain if there is none. The two must agree.
func fullUsage(text string, plain *signed.Usage, keys []ed25519.PublicKey) (*signed.Usage, error) {
	report, err := signed.ReceivedBeside(text, signed.FullUsageKind)
	if err == nil && report == "" {
		report, err = signed.ReceivedBeside(text, signed.CountedUsageKind)
	}
	if err != nil {
		return nil, err
	}
	if report == "" {
		return plain, nil
	}
	full, err := signed.VerifyUsage(report, keys)
	if err == nil && !reflect.DeepEqual(full.Plain(), plain) {
		return nil, fmt.Errorf("%w: the seat hours and named users belong to another usage report", signed.ErrMalformed)
	}
	return full, err
}

func (v *Verifier) checkRequiredFields() error {
	switch {
	case len(v.Keys) == 0:
		return errors.New("verifier: Keys is missing")
	case v.Mark == nil:
		return errors.New("verifier: Mark is missing")
	case v.Tolerance < 0:
		return fmt.Errorf("verifier: Tolerance is negative, %s", v.Tolerance)
	}
	return nil
}

// checkUserAndClient requires User and Client, because a borrow is valid only for one user on one device.
func (v *Verifier) checkUserAndClient() error {
	switch {
	case v.User == "":
		return errors.New("verifier: User is missing; set it to the user who borrowed the seat")
	case v.Client == "":
		return errors.New("verifier: Client is missing; set it to the host that uses the borrowed seat")
	}
	return nil
}

func (v *Verifier) now() time.Time {
	if v.Now != nil {
		return v.Now()
	}
	return time.Now()
}

// advanceClockMark returns the time to check documents against, and any problem with the clock. It first advances the
// mark to the clock and to signedAt, which is a time from a signed document, or zero.
func (v *Verifier) advanceClockMark(signedAt time.Time) (time.Time, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	clockTime := v.now()
	if err := v.loadMark(); err != nil {
		return clockTime, err
	}
	v.latestTime = later(signedAt, v.latestTime)
	var clockErr error
	if back := v.latestTime.Sub(clockTime); back > cmp.Or(v.Tolerance, DefaultTolerance) {
		clockErr = fmt.Errorf("%w: it shows %s, which is %s before the last known time, %s", ErrClockTurnedBack,
			clockTime.UTC().Format(time.RFC3339), back.Round(time.Second), v.latestTime.UTC().Format(time.RFC3339))
	}
	v.latestTime = later(clockTime, v.latestTime)
	return v.latestTime, errors.Join(clockErr, v.storeMark())
}

// Trust sets the mark to a time from a trusted source, such as the cluster. It works even if that
// time is earlier or the mark is unreadable. Use it to recover from a clock that was ahead, or from
// a damaged mark.
func (v *Verifier) Trust(now time.Time) error {
	if err := v.checkRequiredFields(); err != nil {
		return err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.latestTime = now
	v.storedTime = time.Time{} // forces storeMark to write
	v.markLoaded = true
	return v.storeMark()
}

func (v *Verifier) loadMark() error {
	if v.markLoaded {
		return nil
	}
	mark, err := v.Mark.Load()
	if err == nil && mark != nil {
		v.latestTime, err = decodeMark(mark)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrMarkUnreadable, err)
	}
	v.storedTime = v.latestTime
	v.markLoaded = true
	return nil
}

// storeMark saves v.latestTime, unless it has advanced by less than minMarkAdvance since it was last saved.
func (v *Verifier) storeMark() error {
	if !v.storedTime.IsZero() && v.latestTime.Sub(v.storedTime) < minMarkAdvance {
		return nil
	}
	if err := v.Mark.Store(encodeMark(v.latestTime)); err != nil {
		return fmt.Errorf("%w: %w", ErrMarkNotKept, err)
	}
	v.storedTime = v.latestTime
	return nil
}

// findDocument returns the document of a kind in the user's input, and the keys that may have signed it.
func (v *Verifier) findDocument(text, kind string) (string, signers, error) {
	if err := v.checkRequiredFields(); err != nil {
		return "", signers{}, err
	}
	document, err := signed.Received(text, kind)
	if err != nil {
		return "", signers{}, err
	}
	trusted, err := findSigners(v.Keys, text, document)
	return document, trusted, err
}

// signers holds the keys that may have signed a document.
type signers struct {
	keys []ed25519.PublicKey
	// proof is nil if the keys are trusted directly.
	proof *signed.Origin
}

// findSigners returns the cluster key that the proof in text establishes. It returns keys if there is no proof or an
// unknown key signed it, because a program that trusts the cluster's keys needs no proof.
func findSigners(keys []ed25519.PublicKey, text, document string) (signers, error) {
	proof := signed.ReceivedProof(text)
	if proof == "" {
		return signers{keys: keys}, nil
	}
	origin, err := signed.VerifyProof(proof, keys, "", []byte(document))
	switch {
	case errors.Is(err, signed.ErrUnknownKey):
		return signers{keys: keys}, nil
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
	return fmt.Errorf("%w: the contract expired on %s", kind, s.proof.Expiry.Format(time.RFC3339))
}

// verifyBeside verifies the document of a kind that accompanies a borrow token. It returns nil if text has none.
func verifyBeside[T any](
	text, kind string, verify func(string, []ed25519.PublicKey, string) (*T, error), trusted signers, token string,
) (*T, error) {
	document, err := signed.ReceivedBeside(text, kind)
	if err != nil || document == "" {
		return nil, err
	}
	return verify(document, trusted.keys, token)
}
