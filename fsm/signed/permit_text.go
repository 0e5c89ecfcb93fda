package signed

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// A Permit is the signed document that tells an application who may log in. This file has the texts that the
// application shows about it: to a person whose login is denied, and to the application's administrator.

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
	hasExpired := !now.Before(p.Expiry)
	expiresSoon := p.Expiry.Sub(now) <= warnAhead
	isTrial := p.Terms != nil && p.Terms.Trial
	switch {
	case denial == DeniedEnded:
		return fmt.Sprintf("The license expired on %s. Nobody can log in until the vendor renews it.",
			p.Ends.Format(layout))
	case denial != "":
		return denial.sentence() + " Nobody can log in." + p.contactSentence(denial)
	case hasExpired:
		return fmt.Sprintf("The license has expired, and its grace period ends on %s. Ask the vendor to renew it.",
			p.Ends.Format(layout))
	case expiresSoon && isTrial:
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
	hasOverdraft := p.Terms != nil && p.Terms.Overdraft[name] != 0
	if !hasOverdraft || area.Active > area.Allocation {
		return area.String()
	}
	overdraft := p.Terms.Overdraft[name]
	paid := PermitArea{Allocation: area.Allocation - overdraft}
	paid.Active = min(area.Active, paid.Allocation)
	overdraftInUse := area.Active - paid.Active
	return fmt.Sprintf("%s. Overdraft, which the vendor can bill: %d of %d in use",
		paid.String(), overdraftInUse, overdraft)
}

// String describes how many licenses are left, or how many users must be blocked.
func (a PermitArea) String() string {
	switch {
	case a.Active <= a.Allocation:
		return fmt.Sprintf("%d of %d left", a.Allocation-a.Active, a.Allocation)
	case a.Active == a.Allocation+1:
		return fmt.Sprintf("1 user must be blocked (%d active, %d allowed)", a.Active, a.Allocation)
	}
	return fmt.Sprintf("%d users must be blocked (%d active, %d allowed)", a.Active-a.Allocation, a.Active, a.Allocation)
}
