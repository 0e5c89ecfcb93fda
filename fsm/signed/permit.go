package signed

import (
	"cmp"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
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

// Denial is a stable code for the reason why a login is denied (rule A8).
type Denial string

// The reasons for denying a login. The application detects the last three itself; the others come from
// the cluster.
const (
	DeniedRemoved      Denial = "instance_removed"
	DeniedEnded        Denial = "contract_ended"
	DeniedNotStarted   Denial = "contract_not_started"
	DeniedSuspended    Denial = "customer_suspended"
	DeniedNotActivated Denial = "not_activated"
	DeniedNoAccount    Denial = "account_not_found"
	DeniedBlocked      Denial = "blocked"
	DeniedWaiting      Denial = "waiting_for_seat"
	DeniedNotListed    Denial = "not_in_directory"
	DeniedDormant      Denial = "dormant"
	DeniedOffline      Denial = "permit_ended"
	DeniedUnconfirmed  Denial = "not_in_permit"
	DeniedClock        Denial = "clock_not_trusted"
)

var denials = map[Denial]string{
	DeniedRemoved:      "The license for this installation has been revoked.",
	DeniedEnded:        "The license has expired.",
	DeniedNotStarted:   "The license has not started yet.",
	DeniedSuspended:    "The vendor has suspended the license.",
	DeniedNotActivated: "This installation has not been activated with its license key.",
	DeniedNoAccount:    "You have no account in this application.",
	DeniedBlocked:      "An administrator has blocked your account.",
	DeniedWaiting:      "Your account is waiting for a free license.",
	DeniedNotListed:    "Your account is blocked because you are not listed in the company directory.",
	DeniedDormant:      "Your account was blocked for inactivity. Logging in reactivates it if a license is free.",
	DeniedOffline:      "This installation has been out of contact with the license server for too long.",
	DeniedUnconfirmed:  "The license server can't confirm your account at the moment.",
	DeniedClock: "The license can't be checked, because this machine's clock was set back " +
		"or its saved state is damaged.",
}

// sentence describes the denial. A code that this build doesn't know gets a general sentence.
func (d Denial) sentence() string {
	return cmp.Or(denials[d], fmt.Sprintf("The license does not allow this (%s).", string(d)))
}

// Error returns the message to show to the person who can't log in.
func (d Denial) Error() string { return d.sentence() + " Please ask your administrator." }

// Explain returns the message for a person who can't log in. If the vendor has suspended the license and named a
// contact, the message refers to that contact. Otherwise it is d.Error().
func (p *Permit) Explain(d Denial) string {
	if contact := p.contactSentence(d); contact != "" {
		return d.sentence() + contact
	}
	return d.Error()
}

// contactSentence returns the sentence that tells a suspended customer whom to contact, with a leading space, or "".
func (p *Permit) contactSentence(d Denial) string {
	if d != DeniedSuspended || p.Terms == nil || p.Terms.Contact == "" {
		return ""
	}
	return " Contact " + p.Terms.Contact + "."
}

// warnAhead is how long before the expiry Messages starts to warn.
const warnAhead = 60 * 24 * time.Hour

// Messages returns the status messages for the application's administrator, most urgent first.
// Their wording may change.
func (p *Permit) Messages(now time.Time) []string {
	list := []string{}
	if warning := p.validityWarning(now); warning != "" {
		list = append(list, warning)
	}
	for _, name := range slices.Sorted(maps.Keys(p.Areas)) {
		list = append(list, fmt.Sprintf("%s: %s.", name, p.describeArea(name)))
	}
	return list
}

// validityWarning says why nobody can log in, or that the license is running out. It returns "" if all is well.
// Logins keep working during the grace period, which lasts from p.Expiry to p.Ends.
func (p *Permit) validityWarning(now time.Time) string {
	const layout = "2006-01-02 15:04 UTC"
	denial := p.Denies(now)
	expiresSoon := p.Expiry.Sub(now) <= warnAhead
	switch {
	case denial == DeniedEnded:
		return fmt.Sprintf("The license expired on %s. Nobody can log in until the vendor renews it.",
			p.Ends.Format(layout))
	case denial != "":
		return denial.sentence() + " Nobody can log in." + p.contactSentence(denial)
	case !now.Before(p.Expiry):
		return fmt.Sprintf("The license has expired, and its grace period ends on %s. Ask the vendor to renew it.",
			p.Ends.Format(layout))
	case expiresSoon && p.Terms != nil && p.Terms.Trial:
		return fmt.Sprintf("The trial expires on %s.", p.Expiry.Format(layout))
	case expiresSoon:
		return fmt.Sprintf("The license expires on %s. Ask the vendor to renew it.", p.Expiry.Format(layout))
	}
	return ""
}

// describeArea describes the use of an area, which is a class of named users. It counts the paid licenses and the
// overdraft separately; the area's Allocation includes both. If even the overdraft is exceeded, it says only how many
// users must be blocked.
func (p *Permit) describeArea(name string) string {
	area := p.Areas[name]
	if p.Terms == nil || p.Terms.Overdraft[name] == 0 || area.Active > area.Allocation {
		return area.String()
	}
	overdraft := p.Terms.Overdraft[name]
	paid := PermitArea{Allocation: area.Allocation - overdraft}
	paid.Active = min(area.Active, paid.Allocation)
	return fmt.Sprintf("%s. Overdraft, which the vendor can bill: %d of %d in use",
		paid.String(), area.Active-paid.Active, overdraft)
}

// String describes how many licenses are left, or how many users must be blocked.
func (a PermitArea) String() string {
	switch {
	case a.Active <= a.Allocation:
		return fmt.Sprintf("%d of %d left", a.Allocation-a.Active, a.Allocation)
	case a.Active == a.Allocation+1:
		return fmt.Sprintf("1 user must be blocked (%d active, %d allowed)", a.Active, a.Allocation)
	}
	return fmt.Sprintf("%d users must be blocked (%d active, %d allowed)",
		a.Active-a.Allocation, a.Active, a.Allocation)
}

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
	k := new(LicenseKey)
	payload, err := encoding.DecodeString(Payload(document))
	if !strings.HasPrefix(document, LicenseKeyKind+".") || err != nil || decode(payload, k) != nil {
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
