package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"strings"
	"time"
)

// PermitKind is the prefix of a permit.
const PermitKind = "licet-permit-v1"

// Permit lets an instance work for a while without reaching the cluster (rule I7). The cluster
// signs it. Its times are in UTC and whole seconds.
type Permit struct {
	Cluster  string    `json:"cluster"`
	Serial   uint64    `json:"serial"`
	Contract string    `json:"contract"`
	Issued   time.Time `json:"issued"`
	// Until is when the permit ends. It is never after Ends.
	Until time.Time `json:"until"`
	// Expiry is the contract's expiry, and Ends is the end of its grace.
	Expiry time.Time `json:"expiry"`
	Ends   time.Time `json:"ends"`
	// Denial says why nobody may log in. It is empty if logins are allowed.
	Denial Denial `json:"denial,omitempty"`
	// Reports is true if the instance keeps its own accounts.
	Reports bool                  `json:"reports,omitempty"`
	Areas   map[string]PermitArea `json:"areas"`
	// Accounts is the AccountsSum of the accounts that may log in. The names are sent separately,
	// because they may not fit into a document.
	Accounts string `json:"accounts"`
}

// PermitArea counts the accounts of an area.
type PermitArea struct {
	Allocation uint64 `json:"allocation"`
	Active     uint64 `json:"active"`
}

// AccountsSum joins the names with line feeds and returns their SHA-256, in hex.
func AccountsSum(names []string) string { return Sum([]byte(strings.Join(names, "\n"))) }

// Denies returns why the permit lets nobody log in at the given time, or "" if it is valid.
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

// Sign validates the permit and returns it as a signed document.
func (p *Permit) Sign(cluster crypto.Signer) (string, error) { return sign(PermitKind, cluster, p) }

// VerifyPermit verifies a permit. It returns the content and the id of the key that signed it. Use
// Denies to check the time. Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyPermit(document string, keys []ed25519.PublicKey) (*Permit, string, error) {
	return verifyAs[Permit](PermitKind, document, keys)
}

// Validate returns an error that lists every invalid field of the permit.
func (p *Permit) Validate() error {
	return errors.Join(
		CheckName("cluster", p.Cluster), CheckName("contract", p.Contract), checkSum("accounts", p.Accounts),
		checkTime("issued", p.Issued), checkTime("until", p.Until), checkTime("expiry", p.Expiry),
		faultIf(p.Serial == 0, "serial: it must be at least 1"),
		faultIf(p.Ends.Before(p.Expiry) || p.Ends.Before(p.Until), "ends: it is before expiry or until"),
		checkNames("areas", p.Areas),
	)
}
