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
	{Name: "id", Title: "Node", Value: func(x member) any { return x.ID }},
	{Name: "site", Title: "Site", Value: func(x member) any { return x.Site }},
	{Name: "role", Title: "Role", Value: func(x member) any { return MemberRole(x) }},
	{Name: "healthy", Terminal: "state", Title: "State", Value: func(x member) any {
		if x.Healthy {
			return Code{"yes", "healthy"}
		}
		return Code{"no", "unhealthy"}
	}},
	{Name: "index", IfNarrow: Drop, Value: func(x member) any { return ValueOr(x.Index, nil) }},
	{Name: "last contact", Value: func(x member) any { return FormatLastContact(x.LastContactMs) }},
	{Name: "clock offset", Plain: "clock", Value: func(x member) any {
		if x.ClockOffsetMs == nil {
			return nil
		}
		return humanize.FormatOffset(*x.ClockOffsetMs)
	}},
	{Name: "address", Value: func(x member) any { return x.Address }},
	{Name: "http", IfNarrow: Drop, Value: func(x member) any { return x.HTTP }},
	{Name: "version", IfNarrow: Drop, Title: "Version", Value: func(x member) any { return x.Version }},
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
	{Name: "token", In: inBoth, Value: func(x token) any { return x.ID }},
	{Name: "name", IfNarrow: Keep, In: inBoth, Title: "Name", Value: func(x token) any { return x.Name }},
	{Title: "Name in the audit trail", Value: func(x token) any { return "token-" + humanize.FormatUint(x.ID) }},
	{Name: "role", In: inBoth, Title: "Role", Value: func(x token) any { return string(x.Role) }},
	{Name: "scope", In: inBoth, Title: "Scope", Value: func(x token) any { return TokenScope(x) }},
	{Name: "state", IfNarrow: Keep, In: inBoth, Title: "State", Value: func(x token) any {
		if x.Revoked != nil {
			return "revoked"
		}
		return string(x.State)
	}},
	{Name: "created", In: inBoth | wideOnly, Value: func(x token) any { return x.Created }},
	{Name: "expires", IfNarrow: Keep, In: inBoth, Title: "Expires", Value: func(x token) any {
		return ValueOr(x.Expires, humanize.Never)
	}},
	{Name: "last used", Plain: "used", In: inBoth | wideOnly, Title: "Last used", Value: func(x token) any {
		return ValueOr(x.Used, "not yet")
	}},
	{Name: "created by", Plain: "maker", In: inBoth | wideOnly, Value: func(x token) any { return x.Maker }},
	{Name: "leases", In: inDetails, Value: func(x token) any {
		return ShowIf(x.MaxLeases != 0, humanize.FormatUint(x.Leases)+" of "+humanize.FormatUint(x.MaxLeases))
	}},
	{Name: "tickets", In: inDetails, Value: func(x token) any {
		return ShowIf(x.MaxTickets != 0, humanize.FormatUint(x.Tickets)+" of "+humanize.FormatUint(x.MaxTickets))
	}},
	{Name: "priority", In: inDetails, Value: func(x token) any {
		return ShowIf(x.MaxHeadStart != 0, Textf("up to %s", Seconds(x.MaxHeadStart)))
	}},
}

// TokenScope describes what a token is limited to. It is empty for a token without limits.
func TokenScope(x apiv1.Token) string {
	var serial, readOnly, withNames, reportsFaults string
	if x.Instance != 0 {
		serial = humanize.FormatUint(x.Instance)
	}
	if x.ReadOnly {
		readOnly = "read-only"
	}
	if x.Names {
		withNames = "with names"
	}
	if x.ReportsFaults {
		reportsFaults = "may report faults"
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
		reportsFaults,
	)
}

type delivery = apiv1.Delivery

// DeliveryColumns are the columns of a notification's delivery to one e-mail address or webhook.
var DeliveryColumns = Table[delivery]{
	{Name: "delivery", Value: func(x delivery) any { return x.ID }},
	{Name: "notification", Plain: "notice", IfNarrow: Drop, Value: func(x delivery) any { return x.Notice }},
	{Name: "kind", Terminal: "about", Title: "About", Value: func(x delivery) any {
		return Code{x.Kind, cmp.Or(x.Subject, humanize.CodeToWords(x.Kind))}
	}},
	{Name: "to", IfNarrow: Keep, Title: "To", Value: func(x delivery) any {
		return Code{cmp.Or(labelled("webhook", x.Webhook), x.Address), cmp.Or(x.Address, x.Webhook)}
	}},
	{Name: "state", IfNarrow: Keep, Value: func(x delivery) any { return x.State }},
	{Title: "Since", Value: func(x delivery) any { return x.Since }},
	{Name: "failed attempts", Plain: "failed", Value: func(x delivery) any { return x.Attempts }},
	{Name: "reason", Title: "What went wrong", Value: func(x delivery) any { return x.Reason }},
}
