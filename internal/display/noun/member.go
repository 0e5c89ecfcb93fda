package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type member = apiv1.Member

// MemberColumns defines how the nodes of a cluster are displayed. Each [Column] has a name for the command line, its
// visibility there, a title for the console, and a value. If a name has a "|", scripts see its left side and people
// its right.
var MemberColumns = Table[member]{
	{"id", inList, "Node", func(x member) any { return x.ID }},
	{"site", inList, "Site", func(x member) any { return x.Site }},
	{"role", inList, "Role", func(x member) any { return MemberRole(x) }},
	{"healthy", inList, "State", func(x member) any {
		if x.Healthy {
			return Code{"yes", "healthy"}
		}
		return Code{"no", "unhealthy"}
	}},
	{"index", inList, "", func(x member) any { return valueOr(x.Index, nil) }},
	{"last contact", inList, "", func(x member) any { return FormatLastContact(x.LastContactMs) }},
	{"clock|clock offset", inList, "", func(x member) any {
		if x.ClockOffsetMs == nil {
			return nil
		}
		return humanize.FormatOffset(*x.ClockOffsetMs)
	}},
	{"address", inList, "", func(x member) any { return x.Address }},
	{"http", inList, "", func(x member) any { return x.HTTP }},
	{"version", inList, "Version", func(x member) any { return x.Version }},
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
