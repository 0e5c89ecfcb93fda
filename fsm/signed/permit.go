package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"time"
)

// A signed document begins with its kind, which names its format. An offline permit has two formats: FullPermitKind has
// Terms, and PermitKind has none, because clients up to release 0.5.0 can't read them.
const (
	PermitKind     = "licet-permit-v1"
	FullPermitKind = "licet-permit-v2"
)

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
	// Terms is nil in a permit of PermitKind.
	Terms *PermitTerms `json:"terms,omitempty"`
}

// PermitTerms say what the customer has bought, and for which users (rule I11).
type PermitTerms struct {
	Purchase
	// Users gives the area of each name that is sent with the permit (see Permit.Accounts). For example, the first 3
	// names may belong to one area, and the next 5 to another.
	Users []PermitUsers `json:"users,omitempty"`
	// Overdraft is the part of each area's Allocation that the vendor bills if it is used (rule I15).
	Overdraft map[string]uint64 `json:"overdraft,omitempty"`
	// Contact is whom the users of a suspended customer should contact (rule M8).
	Contact string `json:"contact,omitempty"`
}

// Purchase describes the contracts under which an instance works.
type Purchase struct {
	// Application is the name that the vendor has given the application in its contracts, if any.
	Application string `json:"application,omitempty"`
	// Trial is true if all of these contracts are trials.
	Trial bool `json:"trial,omitempty"`
	// Values are the vendor's custom values, such as the edition.
	Values map[string]string `json:"values,omitempty"`
}

// PermitUsers says that the next Count names of a permit belong to Area.
type PermitUsers struct {
	Area  string `json:"area"`
	Count uint64 `json:"count"`
	// Ends is when the area's contracts end, which can be before the instance's other contracts do.
	Ends time.Time `json:"ends"`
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
func (p *Permit) Sign(cluster crypto.Signer) (string, error) { return sign(p.kind(), cluster, p) }

// kind returns the format that the permit's content requires.
func (p *Permit) kind() string {
	if p.Terms != nil {
		return FullPermitKind
	}
	return PermitKind
}

// VerifyPermit verifies an offline permit. It returns the content and the id of the key that signed
// it. The caller must check the expiry with Denies. Errors wrap ErrMalformed, ErrUnknownKey or
// ErrSignature.
func VerifyPermit(document string, keys []ed25519.PublicKey) (*Permit, string, error) {
	kind := PermitKind
	if Kind(document) == FullPermitKind {
		kind = FullPermitKind
	}
	p, signer, err := verifyAs[Permit](kind, document, keys)
	if err == nil && p.kind() != kind {
		// The document has Terms although its kind allows none, or the reverse.
		return nil, "", fmt.Errorf("%w: its fields are those of %s", ErrMalformed, p.kind())
	}
	return p, signer, err
}

// Validate returns an error that lists every invalid field of the permit.
func (p *Permit) Validate() error {
	return errors.Join(
		CheckName("cluster", p.Cluster), CheckName("contract", p.Contract), checkHex32("accounts", p.Accounts),
		checkTime("issued", p.Issued), checkTime("until", p.Until), checkTime("expiry", p.Expiry),
		errorIf(p.Serial == 0, "serial: it must be at least 1"),
		errorIf(p.Ends.Before(p.Expiry) || p.Ends.Before(p.Until), "ends: it is before expiry or until"),
		checkNames("areas", p.Areas),
	)
}
