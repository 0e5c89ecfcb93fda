package noun

import (
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type token = apiv1.Token

// TokenColumns defines how API tokens are displayed. Each [Column] has a name for the command line, its visibility
// there, a title for the console, and a value. If a name has a "|", scripts see its left side and people its right.
var TokenColumns = Table[token]{
	{"token", inBoth, "", func(x token) any { return x.ID }},
	{"name", inBoth, "Name", func(x token) any { return x.Name }},
	{"", inConsole, "Name in the audit trail", func(x token) any { return "token-" + humanize.FormatUint(x.ID) }},
	{"role", inBoth, "Role", func(x token) any { return string(x.Role) }},
	{"scope", inBoth, "Scope", func(x token) any { return TokenScope(x) }},
	{"state", inBoth, "State", func(x token) any {
		if x.Revoked != nil {
			return "revoked"
		}
		return string(x.State)
	}},
	{"created", inBoth | wideOnly, "", func(x token) any { return x.Created }},
	{"expires", inBoth, "Expires", func(x token) any { return valueOr(x.Expires, humanize.Never) }},
	{"used|last used", inBoth | wideOnly, "Last used", func(x token) any { return valueOr(x.Used, "not yet") }},
	{"maker|created by", inBoth | wideOnly, "", func(x token) any { return x.Maker }},
	{"leases", inDetails, "", func(x token) any {
		return showIf(x.MaxLeases != 0, humanize.FormatUint(x.Leases)+" of "+humanize.FormatUint(x.MaxLeases))
	}},
	{"tickets", inDetails, "", func(x token) any {
		return showIf(x.MaxTickets != 0, humanize.FormatUint(x.Tickets)+" of "+humanize.FormatUint(x.MaxTickets))
	}},
	{"priority", inDetails, "", func(x token) any {
		return showIf(x.MaxHeadStart != 0, "up to "+humanize.FormatUint(uint64(x.MaxHeadStart))+" s")
	}},
}

// TokenScope describes what a token is limited to. It is empty for a token without limits.
func TokenScope(x apiv1.Token) string {
	var serial, readOnly, withNames string
	if x.Instance != 0 {
		serial = humanize.FormatUint(x.Instance)
	}
	if x.ReadOnly {
		readOnly = "read-only"
	}
	if x.Names {
		withNames = "with names"
	}
	return humanize.JoinNonEmpty(", ",
		labelled("person", x.Person),
		labelled("site", x.Site),
		labelled("pools", strings.Join(x.Pools, ",")),
		labelled("user", x.User),
		labelled("groups", strings.Join(x.Groups, ",")),
		labelled("instance", serial),
		readOnly,
		labelled("customer", x.Customer),
		labelled("vendor", x.Vendor),
		labelled("only", x.Only),
		withNames,
	)
}
