package noun

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
)

type account = apiv1.Account

// Accounts are the columns of an account.
var Accounts = Table[account]{
	{"name", inList, "Name", func(x account) any { return Person(x.Name) }},
	{"area", inList, "Area", func(x account) any { return x.Area }},
	{"state", inList, "State", func(x account) any { return AccountState(x) }},
	{"changed", inList | wideOnly, "", func(x account) any { return x.Changed }},
	{"last login", inList, "Last login", LastLogin},
	{"exempt|never dormant", inList | ifUsed, "Never dormant", func(x account) any { return Exemption(x) }},
}

// AccountState says whether an account is blocked, and why.
func AccountState(x apiv1.Account) Code {
	reason := either(x.Dormant, "dormant", x.Reason)
	words := either(x.Deactivated, "by the identity provider", Spoken(reason))
	return Code{string(x.State) + either(reason == "", "", " ("+reason+")"), Joined(": ", string(x.State), words)}
}

// SyncResults are the results of a sync, with "dormant" for the accounts that are blocked as that.
func SyncResults(x apiv1.Synced) []string {
	results := slices.Clone(x.Results)
	for _, index := range x.Dormant {
		if int(index) < len(results) {
			results[index] = "dormant"
		}
	}
	return results
}

// LastLogin is a Day, or nil if nobody has logged in.
func LastLogin(x apiv1.Account) any { return valueOr((*Day)(x.LastLogin), nil) }

// Exemption says until when an account is not blocked as dormant, or is empty.
func Exemption(x apiv1.Account) string {
	if x.ExemptUntil != nil {
		return "until " + When(*x.ExemptUntil)
	}
	return either(x.Exempt, "permanently", "")
}

// DormancyWarning explains the effect if an instance has never reported a login. Otherwise it is empty.
func DormancyWarning(x apiv1.DormantAccounts) string {
	const noLogins = "This instance has never reported a login to licet, so every user will eventually look dormant. "
	switch {
	case x.Waits:
		return noLogins + "The dormancy rule therefore blocks nobody until the application reports its first login, " +
			"and counts the days from then."
	case x.NoLogins:
		return noLogins + "A blocked user gets their license back only if the application checks their login with licet."
	}
	return ""
}
