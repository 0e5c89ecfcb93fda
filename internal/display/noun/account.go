package noun

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type account = apiv1.Account

// AccountColumns defines how the named users of an instance are displayed. Each [Column] has a name for the command
// line, its visibility there, a title for the console, and a value. If a name has a "|", scripts see its left side
// and people its right.
var AccountColumns = Table[account]{
	{"name", inList, "Name", func(x account) any { return Person(x.Name) }},
	{"area", inList, "Area", func(x account) any { return x.Area }},
	{"state", inList, "State", func(x account) any { return AccountState(x) }},
	{"changed", inList | wideOnly, "", func(x account) any { return x.Changed }},
	{"last login", inList, "Last login", LastLogin},
	{"exempt|never dormant", inList | ifUsed, "Never dormant", func(x account) any { return DormancyExemption(x) }},
}

// AccountState says whether an account is blocked, and why.
func AccountState(x apiv1.Account) Code {
	reason := x.Reason
	if x.Dormant {
		reason = "dormant"
	}
	explanation := humanize.CodeToWords(reason)
	if x.Deactivated {
		explanation = "by the identity provider"
	}
	state := string(x.State)
	return Code{withRemark(state, reason), humanize.JoinNonEmpty(": ", state, explanation)}
}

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
func LastLogin(x apiv1.Account) any { return valueOr((*Day)(x.LastLogin), nil) }

// DormancyExemption says for how long a user is exempt from being blocked as dormant. It is empty if they aren't.
func DormancyExemption(x apiv1.Account) string {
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
		return noLogins + "A blocked user gets their license back only " +
			"if the application checks their login with licet."
	}
	return ""
}
