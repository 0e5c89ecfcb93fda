package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"time"
)

// LicenseKeyKind is the prefix of a license key.
const LicenseKeyKind = "licet-key-v1"

// LicenseKey states how many named users an instance (an installation of an application) may have, and until when.
// Serial identifies the instance. The cluster signs the key (rule I4).
type LicenseKey struct {
	Cluster  string `json:"cluster"`
	Serial   uint64 `json:"serial"`
	Contract string `json:"contract"`
	// Revision increases with every change of allocation or expiry. The cluster rejects an older key
	// with the error key_stale.
	Revision uint64 `json:"revision"`
	// Expiry and GraceDays come from the contract.
	Expiry    time.Time `json:"expiry"`
	GraceDays uint32    `json:"grace_days"`
	// Allocation maps each area (a class of users) to its maximum number of active named users.
	Allocation map[string]uint64 `json:"allocation"`
}

// Ends returns the end of the grace period, when the instance stops working (rule C5).
func (k *LicenseKey) Ends() time.Time {
	return k.Expiry.Add(time.Duration(k.GraceDays) * 24 * time.Hour)
}

// Sign validates the license key and returns it as a signed document.
func (k *LicenseKey) Sign(cluster crypto.Signer) (string, error) {
	return sign(LicenseKeyKind, cluster, k)
}

// VerifyLicenseKey verifies a license key and returns its content. The caller must compare Ends
// with the current time. Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyLicenseKey(document string, clusters []ed25519.PublicKey) (*LicenseKey, error) {
	k, _, err := verifyAs[LicenseKey](LicenseKeyKind, document, clusters)
	return k, err
}

// ReadLicenseKey returns a license key's content and its signer's key id, without verifying the
// signature. Errors wrap ErrMalformed.
func ReadLicenseKey(document string) (*LicenseKey, string, error) {
	hasPrefix := strings.HasPrefix(document, LicenseKeyKind+".")
	k := new(LicenseKey)
	payload, err := encoding.DecodeString(Payload(document))
	if !hasPrefix || err != nil || decode(payload, k) != nil {
		return nil, "", fmt.Errorf("%w: the text contains no complete license key (one starts with %s)",
			ErrMalformed, LicenseKeyKind)
	}
	return k, SignerOf(document), nil
}

// Validate returns an error that lists every invalid field of the license key.
func (k *LicenseKey) Validate() error {
	return errors.Join(
		CheckName("cluster", k.Cluster),
		CheckName("contract", k.Contract),
		checkTime("expiry", k.Expiry),
		checkMax("grace_days", uint64(k.GraceDays), MaxGraceDays),
		checkMax("number of areas in allocation", uint64(len(k.Allocation)), MaxAreas),
		errorIf(k.Serial == 0 || k.Revision == 0, "serial, revision: they must be at least 1"),
		errorIf(len(k.Allocation) == 0, "allocation: the value is missing"),
		checkQuantities("allocation", k.Allocation),
	)
}
