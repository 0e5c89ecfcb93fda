package client

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/keyfile"
)

// ErrLicenseEnded means that a genuine license key has expired and its grace period is over
// (rule C5). An error wraps both ErrLicenseEnded and ErrBorrowEnded if a borrowed seat has expired
// together with its contract or pool.
var ErrLicenseEnded = errors.New("license ended")

// Phase says whether a license is valid, in its grace period, or past it (rule C5).
type Phase string

// The phases of a license, in order.
const (
	// PhaseValid means that the license has not expired.
	PhaseValid Phase = "valid"
	// PhaseGrace means that the license has expired, but still works during its grace period.
	PhaseGrace Phase = "in grace"
	// PhaseEnded means that the grace period is over and the license no longer works.
	PhaseEnded Phase = "ended"
)

// PhaseOf returns the phase of a license at the given time.
func PhaseOf(k *signed.LicenseKey, now time.Time) Phase {
	switch {
	case now.Before(k.Expiry):
		return PhaseValid
	case now.Before(k.Ends()):
		return PhaseGrace
	default:
		return PhaseEnded
	}
}

// VerifyLicenseKey verifies a license key offline and returns its content. publicKeyPEM holds one
// or more of the cluster's public signing keys (see Client.Keys). The function can't tell whether a
// newer revision has superseded the key.
//
// If the license's grace period is over, it returns the key with an error that wraps
// ErrLicenseEnded. With other errors it returns no key. Those errors wrap signed.ErrMalformed,
// signed.ErrUnknownKey or signed.ErrSignature, or describe invalid PEM.
//
// Use PhaseOf to see whether the key is in its grace period. This function trusts the time in now.
// Applications should use a Verifier instead, which detects a clock that was turned back.
func VerifyLicenseKey(key string, publicKeyPEM []byte, now time.Time) (*signed.LicenseKey, error) {
	keys, err := ParsePublicKeys(publicKeyPEM)
	if err != nil {
		return nil, err
	}
	if key, err = signed.Received(key, signed.LicenseKeyKind); err != nil {
		return nil, err
	}
	k, err := signed.VerifyLicenseKey(key, keys)
	if err != nil {
		return nil, err
	}
	return k, checkLicenseEnded(k, now)
}

func checkLicenseEnded(k *signed.LicenseKey, now time.Time) error {
	if PhaseOf(k, now) == PhaseEnded {
		end := k.Ends().Format(time.RFC3339)
		return fmt.Errorf("%w at %s, %d days after its expiry", ErrLicenseEnded, end, k.GraceDays)
	}
	return nil
}

// ParsePublicKeys parses one or more PEM public keys, as Client.Keys returns them. The text may be
// indented, quoted or saved in another encoding.
func ParsePublicKeys(saved []byte) ([]ed25519.PublicKey, error) { return keyfile.Parse(saved) }
