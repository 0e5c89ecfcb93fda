package noun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type account = apiv1.Account

// AccountColumns are the columns of a named user.
var AccountColumns = Table[account]{
	{Name: "name", Title: "Name", Value: func(x account) any { return Person(x.Name) }},
	{Name: "area", Title: "Area", Value: func(x account) any { return x.Area }},
	{Name: "state", Title: "State", Value: func(x account) any { return AccountState(x) }},
	{Name: "changed", In: wideOnly, Value: func(x account) any { return x.Changed }},
	{Name: "last login", Title: "Last login", Value: LastLogin},
	{Name: "never dormant", Plain: "exempt", In: IfUsed, Title: "Never dormant", Value: func(x account) any {
		return Prose(DormancyExemption(x))
	}},
}

// AccountState says whether an account is blocked, and why.
func AccountState(x account) Code {
	reason := x.Reason
	if x.Dormant {
		reason = "dormant"
	}
	explanation := humanize.CodeToWords(reason)
	if x.Deactivated {
		explanation = "by the identity provider"
	}
	if x.Removed != nil && reason != "admin" {
		reason, explanation = "removed", "removed by the application"
	}
	state := string(x.State)
	return Code{withRemark(state, reason), humanize.JoinNonEmpty(": ", state, explanation)}
}

// StaysUnlisted follows the name of a user who is still blocked after an administrator's block is lifted.
const StaysUnlisted = "gets no license, because the directory no longer lists them as active. " +
	"To override the directory, unblock them again"

// SyncResults returns the result for each user of a sync, with "dormant" for users who are blocked
// because they haven't logged in for too long.
func SyncResults(synced apiv1.Synced) []string {
	results := slices.Clone(synced.Results)
	for _, index := range synced.Dormant {
		if int(index) < len(results) {
			results[index] = "dormant"
		}
	}
	return results
}

// LastLogin returns the [Day] of the user's last login, or nil if they have never logged in.
func LastLogin(x account) any { return ValueOr((*Day)(x.LastLogin), nil) }

// DormancyExemption says for how long a user is exempt from being blocked as dormant. It is empty if they aren't.
func DormancyExemption(x account) string {
	if x.ExemptUntil != nil {
		return "until " + humanize.FormatTime(*x.ExemptUntil)
	}
	if x.Exempt {
		return "permanently"
	}
	return ""
}

// DormancyWarning explains the effect if an instance has never reported a login. Otherwise it is empty.
func DormancyWarning(dormant apiv1.DormantAccounts) string {
	const noLogins = "This instance has never reported a login to licet, so every user will eventually look dormant. "
	switch {
	case dormant.Waits:
		return noLogins + "The dormancy rule therefore blocks nobody until the application reports its first login, " +
			"and counts the days from then."
	case dormant.NoLogins:
		return noLogins + "Have the application check its logins with licet."
	}
	return ""
}

type instance = apiv1.Instance

// InstanceColumns are the columns of an instance.
var InstanceColumns = Table[instance]{
	{Title: "Instance", Value: func(x instance) any { return x.Name }},
	{Name: "serial", In: inBoth, Value: func(x instance) any { return x.Serial }},
	{Name: "contract", In: inBoth, Title: "Contract", Value: func(x instance) any { return x.Contract }},
	{Name: "name", IfNarrow: Keep, In: inBoth, Value: func(x instance) any { return x.Name }},
	{Name: "site", In: inDetails, Title: "Site", Value: func(x instance) any { return x.Site }},
	{Name: "state", In: inBoth, Title: "State", Value: func(x instance) any { return InstanceState(x) }},
	{Name: "allocated (active)", Value: instanceAllocations},
	{Title: "Allocated users", Value: func(x instance) any {
		return sumAreas(x, func(a InstanceArea) uint64 { return a.Allocation })
	}},
	{Title: "Active users", Value: func(x instance) any { return sumAreas(x, InstanceArea.ActiveUsers) }},
	{Name: "key revision", Plain: "key", In: wideOnly, Value: func(x instance) any { return x.KeyRevision }},
	{Name: "key revision", In: inDetails, Value: func(x instance) any { return x.KeyRevision }},
	{Name: "created", In: inDetails, Value: func(x instance) any { return x.Created }},
	{Name: "activated", In: inDetails, Value: func(x instance) any { return ValueOr(x.Activated, nil) }},
	{Name: "expiry", Terminal: "valid until", In: inDetails, Value: func(x instance) any {
		return Code{humanize.FormatTime(x.Expiry), humanize.LastDayWithGrace(x.Expiry, x.Ends)}
	}},
	{Name: "grace period", Plain: "grace", Terminal: Hidden, In: inDetails, Value: func(x instance) any {
		return fmt.Sprintf("%d days", x.GraceDays)
	}},
	{Name: "ends", Terminal: Hidden, In: inDetails, Value: func(x instance) any { return x.Ends }},
	{Name: "ends", Terminal: "valid until", In: wideOnly, Value: func(x instance) any {
		return LastDay(x.Ends)
	}},
	{Name: "note", In: inBoth | wideOnly, Value: func(x instance) any { return x.Note }},
}

// InstanceState returns the state of an instance, as a code and in words.
func InstanceState(x instance) Code { return Words(x.State) }

// InstanceArea is a part of an application that has its own allocation of named users.
type InstanceArea struct {
	apiv1.InstanceArea
	Name string
}

// ActiveUsers returns the number of active users, or 0 if it is unknown.
func (a InstanceArea) ActiveUsers() uint64 { return orZero(a.Active) }

// AllowedUsers is how many users may be active.
func (a InstanceArea) AllowedUsers() uint64 { return *cmp.Or(a.Limit, &a.Allocation) + a.Overdraft }

// AreasOf lists the areas of an instance.
func AreasOf(x instance) (list []InstanceArea) {
	for _, name := range slices.Sorted(maps.Keys(x.Areas)) {
		list = append(list, InstanceArea{x.Areas[name], name})
	}
	return list
}

// InstanceAreaColumns are the columns of an instance's area.
var InstanceAreaColumns = Table[InstanceArea]{
	{Name: "area", Title: "Area", Value: func(x InstanceArea) any { return x.Name }},
	{Name: "allocation", Value: func(x InstanceArea) any { return x.Allocation }},
	{Name: "active", Value: func(x InstanceArea) any { return ValueOr(x.Active, nil) }},
	{Title: "Active", Value: func(x InstanceArea) any { return Usage{x.ActiveUsers(), x.AllowedUsers()} }},
	{Title: "Blocked", Value: func(x InstanceArea) any { return x.Blocked }},
	{Title: "Blocked and waiting", Value: func(x InstanceArea) any { return x.Waiting }},
	{Name: "over limit", Plain: "must remove", Value: func(x InstanceArea) any { return x.MustRemove }},
}

// SeparateCopiesHint says what to do if several copies of an application (senders) report different numbers
// of users for one instance (rules I13, I14).
const SeparateCopiesHint = "Give a test or staging copy an instance of its own. " +
	"If you don't know a sender, replace the license key and the instance's tokens."

// SenderColumns are the columns of a report by one copy of an application.
var SenderColumns = Table[apiv1.SenderReport]{
	{Name: "sender", Title: "Sender", Value: func(x apiv1.SenderReport) any { return cmp.Or(x.Sender, "(unnamed)") }},
	{Name: "active", Title: "Active users", Value: func(x apiv1.SenderReport) any { return formatCounts(x.Active) }},
	{Name: "reported", Title: "Last report", Value: func(x apiv1.SenderReport) any { return x.Reported }},
}

// InstanceWarnings says where an instance uses an overdraft, and whether its senders disagree.
func InstanceWarnings(x instance) (lines []string) {
	for _, a := range AreasOf(x) {
		if a.Overdraft > 0 && a.ActiveUsers() > a.Allocation {
			lines = append(lines, fmt.Sprintf("Area %s has %s beyond its allocation, and may have %d. "+
				"The vendor can bill this overdraft.",
				a.Name, humanize.Plural(a.ActiveUsers()-a.Allocation, "user"), a.Overdraft))
		}
	}
	if x.SendersDisagree {
		lines = append(lines, "The senders keep reporting different numbers, "+
			"and the highest counts. "+SeparateCopiesHint)
	}
	return lines
}

// UserWarnings describes the problems with named users that are due within WarnAhead (rules C11, I9).
func UserWarnings(problems []apiv1.UserWarning, now time.Time, forVendor bool) (list []Warning) {
	for _, x := range problems {
		if x.Unallocated > 0 {
			list = append(list, Warning{
				fmt.Sprintf("no instance can use %s in area %s",
					humanize.Plural(x.Unallocated, "purchased named-user license"), x.Area),
				"Once the purchase has started, raise an instance's allocation in the console, " +
					"or with `licet instance update INSTANCE --allocate " + x.Area + "=TOTAL`.",
			})
		}
		if drop := x.Shrinks; drop != nil && drop.At.Sub(now) <= WarnAhead {
			when, next := "on ", "Ask the vendor for more, or block or delete %s by then."
			if forVendor {
				next = "The customer has to buy more, or block or delete %s by then."
			}
			if drop.Trial {
				when = "when the trial ends on "
				next += " Otherwise the newest users lose their licenses."
			}
			list = append(list, Warning{
				fmt.Sprintf("area %s has %s, but will have %s %s", x.Area, humanize.Plural(drop.Active, "active user"),
					humanize.Plural(drop.To, "license"), when+drop.At.UTC().Format("2006-01-02 15:04 UTC")),
				fmt.Sprintf(next, humanize.Plural(drop.Active-drop.To, "user")),
			})
		}
	}
	return list
}

// ShrinkingAreas says which areas of an instance will soon have too few licenses.
func ShrinkingAreas(x instance, now time.Time, forVendor bool) []string {
	var problems []apiv1.UserWarning
	for _, area := range AreasOf(x) {
		problems = append(problems, apiv1.UserWarning{Area: area.Name, Shrinks: area.Shrinks})
	}
	return Sentences(UserWarnings(problems, now, forVendor))
}

// Sentences joins each warning with its next step.
func Sentences(warnings []Warning) (list []string) {
	for _, w := range warnings {
		list = append(list, strings.ToUpper(w.What[:1])+w.What[1:]+". "+w.Next)
	}
	return list
}

// instanceAllocations lists the allocated and the active users of each area, as in "primary 10 (12)".
func instanceAllocations(x instance) any {
	var areas []string
	for _, a := range AreasOf(x) {
		area := a.Name + " " + humanize.FormatUint(a.Allocation)
		if a.Active != nil {
			area = withRemark(area, humanize.FormatUint(*a.Active))
		}
		areas = append(areas, area)
	}
	return strings.Join(areas, ", ")
}

func sumAreas(x instance, count func(InstanceArea) uint64) (n uint64) {
	for _, a := range AreasOf(x) {
		n += count(a)
	}
	return n
}

type request = apiv1.LicenseRequest

// RequestColumns are the columns of a customer's request to the vendor for more licenses.
var RequestColumns = Table[request]{
	{Name: "request", In: inBoth, Title: "Number", Value: func(x request) any { return humanize.FormatUint(x.ID) }},
	{Title: "Requested", Value: func(x request) any { return DescribeRequest(x) }},
	{Name: "contract", In: inBoth, Title: "Contract", Value: func(x request) any { return x.Contract }},
	{Name: "area", In: inBoth, Value: func(x request) any { return ShowIf(x.Product == "", x.Area) }},
	{Name: "product", In: inDetails, Value: func(x request) any { return x.Product }},
	{Name: "seats", In: inBoth, Value: func(x request) any { return x.Seats }},
	{Name: "from", In: inBoth, Value: func(x request) any { return x.From }},
	{Name: "state", In: inBoth, Title: "State", Value: func(x request) any { return x.State }},
	{Name: "note", In: inDetails, Title: "Note", Value: func(x request) any { return x.Note }},
	{Name: "opened", In: inBoth, Title: "Sent", Value: func(x request) any { return x.Opened }},
	{Name: "product", Value: func(x request) any { return x.Product }},
	{Name: "closed", In: inDetails, Value: func(x request) any { return ValueOr(x.Closed, nil) }},
	{Name: "answered by revision", In: inDetails, Value: func(x request) any { return UnlessZero(x.Revision) }},
	{Name: "answer", In: inDetails, Title: "Answer", Value: func(x request) any {
		if x.Revision == 0 {
			return Code{x.Answer, x.Answer}
		}
		return Code{x.Answer, humanize.JoinNonEmpty(": ", fmt.Sprint("by revision ", x.Revision), x.Answer)}
	}},
}

// DescribeRequest says what a request asks for.
func DescribeRequest(x apiv1.LicenseRequest) string {
	switch {
	case x.From != "":
		return fmt.Sprintf("%s moved from %s to %s", humanize.Plural(x.Seats, "user"), x.From, x.Area)
	case x.Product != "":
		return humanize.Plural(x.Seats, "more seat") + " of " + x.Product
	}
	return humanize.Plural(x.Seats, "more user") + " in " + x.Area
}
