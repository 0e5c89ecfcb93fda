package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
)

// PermitKind starts every permit.
const PermitKind = "licet-permit-v1"

// Permit lets an application with accounts work for a time without the cluster, which signs it (rule I7). Its times are UTC, whole seconds.
type Permit struct {
	Cluster  string    `json:"cluster"`
	Serial   uint64    `json:"serial"`
	Contract string    `json:"contract"`
	Issued   time.Time `json:"issued"`
	// Until is when the permit ends; never after Ends.
	Until time.Time `json:"until"`
	// Expiry is the contract's, and Ends the end of its grace.
	Expiry time.Time `json:"expiry"`
	Ends   time.Time `json:"ends"`
	// Denial says why nobody may log in; empty if the instance works.
	Denial Denial `json:"denial,omitempty"`
	// Reports is true if the instance keeps its own accounts.
	Reports bool                  `json:"reports,omitempty"`
	Areas   map[string]PermitArea `json:"areas"`
	// Accounts is the AccountsSum of those who may log in. Their names travel beside the document, which could not hold them all.
	Accounts string `json:"accounts"`
}

// PermitArea counts the accounts of an area.
type PermitArea struct {
	Allocation uint64 `json:"allocation"`
	Active     uint64 `json:"active"`
}

// AccountsSum is the SHA-256 of names with line feeds between them, in hex.
func AccountsSum(names []string) string { return Sum([]byte(strings.Join(names, "\n"))) }

// Denies says why the permit lets nobody log in at a time; empty if it holds.
func (p *Permit) Denies(now time.Time) Denial {
	switch {
	case !now.Before(p.Ends):
		return DeniedEnded
	case p.Denial != "":
		return p.Denial
	case !now.Before(p.Until):
		return DeniedOffline
	}
	return ""
}

// Sign returns the permit as a document. It refuses what Validate refuses.
func (p *Permit) Sign(cluster crypto.Signer) (string, error) { return sign(PermitKind, cluster, p) }

// VerifyPermit returns what a permit says, and the id of the key that signed it. It does not look at a clock: see Denies. Errors wrap
// ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyPermit(document string, keys []ed25519.PublicKey) (*Permit, string, error) {
	p := new(Permit)
	keyID, err := verify(PermitKind, document, keys, p)
	if err != nil {
		return nil, "", err
	}
	return p, keyID, nil
}

// Validate says everything that is wrong with the permit, by field.
func (p *Permit) Validate() error {
	errs := []error{
		CheckName("cluster", p.Cluster), CheckName("contract", p.Contract), checkSum("accounts", p.Accounts),
		checkTime("issued", p.Issued), checkTime("until", p.Until), checkTime("expiry", p.Expiry),
	}
	if p.Serial == 0 {
		errs = append(errs, errors.New("serial: it must be at least 1"))
	}
	if p.Ends.Before(p.Expiry) || p.Ends.Before(p.Until) {
		errs = append(errs, errors.New("ends: it is before expiry or until"))
	}
	for _, area := range slices.Sorted(maps.Keys(p.Areas)) {
		errs = append(errs, CheckName("areas", area))
	}
	return errors.Join(errs...)
}
