package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
)

type member = apiv1.Member

// Members are the columns of a member of the cluster.
var Members = Table[member]{
	{"id", inList, "Node", func(x member) any { return x.ID }},
	{"site", inList, "Site", func(x member) any { return x.Site }},
	{"role", inList, "Role", func(x member) any { return MemberRole(x) }},
	{"healthy", inList, "State", func(x member) any {
		return Code{YesNo(x.Healthy), either(x.Healthy, "healthy", "unhealthy")}
	}},
	{"index", inList, "", func(x member) any { return valueOr(x.Index, nil) }},
	{"last contact", inList, "", func(x member) any { return Contact(x.LastContactMs) }},
	{"clock|clock offset", inList, "", func(x member) any {
		if x.ClockOffsetMs == nil {
			return nil
		}
		return Offset(*x.ClockOffsetMs)
	}},
	{"address", inList, "", func(x member) any { return x.Address }},
	{"http", inList, "", func(x member) any { return x.HTTP }},
	{"version", inList, "Version", func(x member) any { return x.Version }},
}

// MemberRole says whether a member leads, votes or only follows.
func MemberRole(x apiv1.Member) Code {
	switch {
	case x.Leader:
		return Code{"leader", "leader"}
	case x.Voter:
		return Code{"voter", "follower"}
	}
	return Code{either(x.Replica, "replica", "non-voter"), "non-voter"}
}

// Contact is how long ago a node has heard of its leader; it is empty if nobody knows.
func Contact(ms *int64) string {
	if ms == nil {
		return ""
	}
	return fmt.Sprintf("%d ms", *ms)
}
