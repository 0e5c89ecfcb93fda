package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type member = apiv1.Member

// MemberColumns are the columns of a node.
var MemberColumns = Table[member]{
	{"id", inList, "Node", func(x member) any { return x.ID }},
	{"site", inList, "Site", func(x member) any { return x.Site }},
	{"role", inList, "Role", func(x member) any { return MemberRole(x) }},
	{"healthy|healthy|state", inList, "State", func(x member) any {
		if x.Healthy {
			return Code{"yes", "healthy"}
		}
		return Code{"no", "unhealthy"}
	}},
	{"index?", inList, "", func(x member) any { return ValueOr(x.Index, nil) }},
	{"last contact", inList, "", func(x member) any { return FormatLastContact(x.LastContactMs) }},
	{"clock|clock offset", inList, "", func(x member) any {
		if x.ClockOffsetMs == nil {
			return nil
		}
		return humanize.FormatOffset(*x.ClockOffsetMs)
	}},
	{"address", inList, "", func(x member) any { return x.Address }},
	{"http?", inList, "", func(x member) any { return x.HTTP }},
	{"version?", inList, "Version", func(x member) any { return x.Version }},
}

// MemberRole returns a node's Raft role, worded for the command line and for the console.
func MemberRole(x apiv1.Member) Code {
	switch {
	case x.Leader:
		return Code{"leader", "leader"}
	case x.Voter:
		return Code{"voter", "follower"}
	case x.Replica:
		return Code{"replica", "non-voter"}
	}
	return Code{"non-voter", "non-voter"}
}

// FormatLastContact formats the time since a node last heard from the leader. It returns "" if the time is unknown.
func FormatLastContact(ms *int64) string {
	if ms == nil {
		return ""
	}
	return fmt.Sprintf("%d ms", *ms)
}

// DefaultPartitionGrace is the partition grace period (`ride_out`) of a new pool, in seconds: how long programs at
// an isolated site keep their seats (rule S1).
const DefaultPartitionGrace = 4 * 3600

// Sites returns the sorted sites of a cluster's nodes. An unreachable node reports no site, so its id is
// used instead.
func Sites(members []apiv1.Member) (list []string) {
	for _, m := range members {
		list = append(list, cmp.Or(m.Site, m.ID))
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// ClockWarning warns that the cluster's time, by which contracts expire, differs from the clocks of its
// nodes, and says what to do. aheadMs is negative if the cluster's time is behind.
func ClockWarning(aheadMs int64) (what, next string) {
	// FormatDuration rounds down. Round first, so that a clock in the wrong time zone shows as off by an hour, and
	// not by 59 minutes.
	offset := (time.Duration(aheadMs) * time.Millisecond).Abs()
	offsetText := humanize.FormatDuration(offset.Round(10 * time.Second))
	if aheadMs > 0 {
		return fmt.Sprintf("the cluster's time is %s ahead of its nodes' clocks, "+
				"so contracts expire early and newly borrowed seats may fail verification", offsetText),
			"Check the date on the nodes. If it is right, run `licet cluster set-clock`."
	}
	return fmt.Sprintf("the nodes' clocks have jumped %s ahead, which would make a contract expire, "+
			"so the cluster keeps its own time for up to a day", offsetText),
		"Check the date on the nodes, and correct it if it is wrong. If it is right, " +
			"run `licet cluster set-clock --forward`."
}

type token = apiv1.Token

// TokenColumns are the columns of an API token.
var TokenColumns = Table[token]{
	{"token", inBoth, "", func(x token) any { return x.ID }},
	{"name!", inBoth, "Name", func(x token) any { return x.Name }},
	{"", inConsole, "Name in the audit trail", func(x token) any { return "token-" + humanize.FormatUint(x.ID) }},
	{"role", inBoth, "Role", func(x token) any { return string(x.Role) }},
	{"scope", inBoth, "Scope", func(x token) any { return TokenScope(x) }},
	{"state!", inBoth, "State", func(x token) any {
		if x.Revoked != nil {
			return "revoked"
		}
		return string(x.State)
	}},
	{"created", inBoth | wideOnly, "", func(x token) any { return x.Created }},
	{"expires!", inBoth, "Expires", func(x token) any { return ValueOr(x.Expires, humanize.Never) }},
	{"used|last used", inBoth | wideOnly, "Last used", func(x token) any { return ValueOr(x.Used, "not yet") }},
	{"maker|created by", inBoth | wideOnly, "", func(x token) any { return x.Maker }},
	{"leases", inDetails, "", func(x token) any {
		return showIf(x.MaxLeases != 0, humanize.FormatUint(x.Leases)+" of "+humanize.FormatUint(x.MaxLeases))
	}},
	{"tickets", inDetails, "", func(x token) any {
		return showIf(x.MaxTickets != 0, humanize.FormatUint(x.Tickets)+" of "+humanize.FormatUint(x.MaxTickets))
	}},
	{"priority", inDetails, "", func(x token) any {
		return showIf(x.MaxHeadStart != 0, Textf("up to %s", Seconds(x.MaxHeadStart)))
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
		labelled("sells to", strings.Join(x.SellsTo, "; ")),
		withNames,
	)
}

type delivery = apiv1.Delivery

// DeliveryColumns are the columns of a notification's delivery to one e-mail address or webhook.
var DeliveryColumns = Table[delivery]{
	{"delivery", inList, "", func(x delivery) any { return x.ID }},
	{"notice|notification?", inList, "", func(x delivery) any { return x.Notice }},
	{"kind|kind|about", inList, "About", func(x delivery) any {
		return Code{x.Kind, cmp.Or(x.Subject, humanize.CodeToWords(x.Kind))}
	}},
	{"to!", inList, "To", func(x delivery) any {
		return Code{cmp.Or(labelled("webhook", x.Webhook), x.Address), cmp.Or(x.Address, x.Webhook)}
	}},
	{"state!", inList, "", func(x delivery) any { return x.State }},
	{"", inConsole, "Since", func(x delivery) any { return x.Since }},
	{"failed|failed attempts", inList, "", func(x delivery) any { return x.Attempts }},
	{"reason", inList, "What went wrong", func(x delivery) any { return x.Reason }},
}
