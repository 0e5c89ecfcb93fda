package noun

import "github.com/licet/licet/api/apiv1"

type account = apiv1.Account

// Accounts are the columns of an account.
var Accounts = Table[account]{
	{"name", inList, "Name", func(x account) any { return Person(x.Name) }},
	{"area", inList, "Area", func(x account) any { return x.Area }},
	{"state", inList, "State", func(x account) any { return AccountState(x) }},
	{"changed", inList, "", func(x account) any { return x.Changed }},
	{"last login", inList, "Last login", LastLogin},
}

// AccountState says whether an account is blocked, and why.
func AccountState(x apiv1.Account) Code {
	return Code{string(x.State) + either(x.Reason == "", "", " ("+x.Reason+")"), Joined(": ", string(x.State), Spoken(x.Reason))}
}

// LastLogin is a Day, or nil if nobody has logged in.
func LastLogin(x apiv1.Account) any { return or((*Day)(x.LastLogin), nil) }
