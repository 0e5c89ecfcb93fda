package signed

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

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

func (d Denial) sentence() string {
	return cmp.Or(denials[d], fmt.Sprintf("The license does not allow this (%s).", string(d)))
}

// Error returns the message to show to the person who can't log in.
func (d Denial) Error() string { return d.sentence() + " Please ask your administrator." }

// Explain is like d.Error, but names the vendor's contact during a suspension.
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
	const layout = "2006-01-02 15:04 UTC"
	list := []string{}
	switch denial := p.Denies(now); {
	case denial == DeniedEnded:
		list = append(list, fmt.Sprintf("The license expired on %s. Nobody can log in until the vendor renews it.",
			p.Ends.Format(layout)))
	case denial != "":
		list = append(list, denial.sentence()+" Nobody can log in."+p.contactSentence(denial))
	case !now.Before(p.Expiry):
		list = append(list, fmt.Sprintf("The license has expired, and its grace period ends on %s. "+
			"Ask the vendor to renew it.", p.Ends.Format(layout)))
	case p.Terms != nil && p.Terms.Trial && p.Expiry.Sub(now) <= warnAhead:
		list = append(list, fmt.Sprintf("The trial expires on %s.", p.Expiry.Format(layout)))
	case p.Expiry.Sub(now) <= warnAhead:
		list = append(list, fmt.Sprintf("The license expires on %s. Ask the vendor to renew it.",
			p.Expiry.Format(layout)))
	}
	for _, name := range slices.Sorted(maps.Keys(p.Areas)) {
		list = append(list, fmt.Sprintf("%s: %s.", name, p.describeArea(name)))
	}
	return list
}

// describeArea describes the use of an area, which is a class of named users. It counts the paid licenses and the
// overdraft separately; the area's Allocation includes both. If even the overdraft is exceeded, it says only how many
// users must be blocked.
func (p *Permit) describeArea(name string) string {
	a := p.Areas[name]
	if p.Terms == nil || p.Terms.Overdraft[name] == 0 || a.Active > a.Allocation {
		return a.String()
	}
	overdraft := p.Terms.Overdraft[name]
	paid := PermitArea{Allocation: a.Allocation - overdraft}
	paid.Active = min(a.Active, paid.Allocation)
	return fmt.Sprintf("%s. Overdraft, which the vendor can bill: %d of %d in use",
		paid, a.Active-paid.Active, overdraft)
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
