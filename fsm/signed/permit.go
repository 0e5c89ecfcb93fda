package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"strings"
	"time"
)

// PermitKind is the prefix of an offline permit.
const PermitKind = "licet-permit-v1"

// Permit is an offline permit, which lets an instance keep working for a limited time without reaching
// the cluster (rule I7). The cluster signs it. Its times are in UTC and whole seconds.
type Permit struct {
	Cluster  string    `json:"cluster"`
	Serial   uint64    `json:"serial"`
	Contract string    `json:"contract"`
	Issued   time.Time `json:"issued"`
	// Until is when the permit expires. It is never after Ends.
	Until time.Time `json:"until"`
	// Expiry is the contract's expiry, and Ends is the end of its grace period.
	Expiry time.Time `json:"expiry"`
	Ends   time.Time `json:"ends"`
	// Denial is the reason why all logins are denied. It is empty if logins are allowed.
	Denial Denial `json:"denial,omitempty"`
	// Reports is true if the instance manages its own users, and only reports their numbers.
	Reports bool                  `json:"reports,omitempty"`
	Areas   map[string]PermitArea `json:"areas"`
	// Accounts is the AccountsSum of the users who may log in. The names are sent separately, because
	// they may not fit into a document.
	Accounts string `json:"accounts"`
}

// PermitArea is the number of allocated seats and of active users in one area.
type PermitArea struct {
	Allocation uint64 `json:"allocation"`
	Active     uint64 `json:"active"`
}

// AccountsSum joins the names with line feeds and returns their SHA-256, in hex.
func AccountsSum(names []string) string { return Sum([]byte(strings.Join(names, "\n"))) }

// Denies returns the reason why the permit denies all logins at the given time, or "" if it allows
// them.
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

// VerifyPermit verifies an offline permit. It returns the content and the id of the key that signed
// it. The caller must check the expiry with Denies. Errors wrap ErrMalformed, ErrUnknownKey or
// ErrSignature.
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
