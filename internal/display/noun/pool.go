package noun

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// A pool whose Monitoring field is set is a monitored pool: it mirrors a feature of a FlexNet or RLM license server.

type pool = apiv1.Pool

// PoolColumns defines how pools of seats are displayed. Each [Column] has a name for the command line, its visibility
// there, a title for the console, and a value. If a name has a "|", scripts see its left side and people its right.
var PoolColumns = withSettingColumns(basePoolColumns, "restriction")

// basePoolColumns has the hand-written columns, and the generated columns that need a particular position.
var basePoolColumns = Table[pool]{
	{"name", inList, "Pool", func(x pool) any { return x.Definition.Name }},
	{"pool", inDetails, "", func(x pool) any { return x.Definition.Name }},
	{"contract", inBoth | wideOnly, "", func(x pool) any { return ContractsOf(x.Definition) }},
	{"site", inDetails, "", func(x pool) any { return x.Definition.Site }},
	{"revision", inDetails, "", func(x pool) any { return x.Revision }},
	{"state|", inBoth, "State", func(x pool) any { return PoolState(x) }},
	{"|state", inBoth, "", func(x pool) any {
		if x.Watch != nil && x.Watch.Ignored {
			return "ignored"
		}
		if IsMonitored(x) && x.Watch.Stale {
			return "stale"
		}
		return string(x.State)
	}},
	{"size", inBoth, "", func(x pool) any { return x.Definition.Size }},
	{"counts", inDetails, "", func(x pool) any { return showIf(x.Units != "", "units of product "+x.Units) }},
	{"has now|current capacity", inDetails, "", func(x pool) any {
		capacity := humanize.JoinNonEmpty(": ", FormatAmount(x, PoolCapacity(x)), CapacityReason(x.Use.LimitedBy))
		return showIf(PoolCapacity(x) < x.Definition.Size, capacity)
	}},
	{"used|in use", inList, "In use", func(x pool) any { return Usage{x.Use.Used, PoolCapacity(x)} }},
	{"", inConsole, "Free", func(x pool) any { return FormatFreeSeats(x) }},
	{"offered", inList | wideOnly, "", func(x pool) any { return x.Use.Offered }},
	{"waiting", inList, "Waiting", func(x pool) any { return x.Use.Waiting }},
	{"products", inList, "Products", func(x pool) any { return productsAndCosts(x) }},
	settingColumn("shared"),
	{"created", inDetails, "", func(x pool) any { return x.Created }},
	{"valid until", inDetails, "", func(x pool) any { return valueOr(x.Definition.ValidUntil, nil) }},
	{"ends", inBoth | wideOnly, "", poolEnds},
	{"note", inBoth | wideOnly, "", func(x pool) any { return x.Definition.Note }},
	{"free", inList, "", func(x pool) any { return FormatFreeSeats(x) }},
	{"why none|why none free", inList | wideOnly, "", func(x pool) any { return PoolNoneFreeReason(x) }},
	{"order", inBoth | wideOnly, "Order", func(x pool) any {
		return showIf(x.Definition.Order != 0, x.Definition.Order)
	}},
	{"watches|monitors", inDetails, "", monitoredServer},
	{"last seen", inBoth | ifUsed, "", ifMonitored(func(x *apiv1.Watch) any { return valueOr(x.Seen, nil) })},
	{"licenses valid", inDetails, "", ifMonitored(func(x *apiv1.Watch) any {
		return strings.Join(LicenseExpiries(x), "; ")
	})},
	{"server log", inDetails, "", ifMonitored(func(x *apiv1.Watch) any {
		if x.Logged {
			return "read"
		}
		return "not read"
	})},
	{"server queue", inDetails, "", ifMonitored(func(x *apiv1.Watch) any {
		return showIf(x.Queued > 0, humanize.Plural(x.Queued, "request")+" waiting")
	})},
	{"follow", inDetails, "", func(x pool) any {
		return showIf(FollowsContracts(x.Definition), "the size and the products follow the contracts")
	}},
	{"fixed", inDetails, "", func(x pool) any {
		return showIf(IsFixed(x.Definition), "only operators can change the size and the end date")
	}},
	{"ttl|lease time", inDetails, "", func(x pool) any {
		return fmt.Sprintf("%d s (%d to %d s)", x.Definition.TTLDefault, x.Definition.TTLMin, x.Definition.TTLMax)
	}},
	settingColumn("linger"),
	settingColumn("ride_out"),
	{"standby seats", inDetails, "", func(x pool) any { return StandbyState(x) }},
	{"idle seats", inDetails, "", func(x pool) any { return describeIdleRelease(x.Definition) }},
	{"one seat|one seat per", inDetails, "", func(x pool) any { return stricterSeats(x.Definition) }},
	{"queue", inDetails, "", func(x pool) any {
		return fmt.Sprintf("%d waiting (limit %d); offers expire after %d s, tickets after %d s",
			x.Use.Waiting, x.Definition.QueueLimit, x.Definition.OfferTTL, x.Definition.TicketTTL)
	}},
	{"restriction", inDetails, "", func(x pool) any { return formatRestriction(x.Definition.Restriction) }},
	{"login domain", inDetails, "", func(x pool) any { return x.Definition.LoginDomain }},
	{"groups|", inDetails, "", callerGroups("it believes the caller", "it doesn't believe the caller")},
	{"|groups sent by clients", inDetails, "", callerGroups("trusted", "ignored")},
	{"in use", inDetails, "", func(x pool) any {
		return fmt.Sprintf("%d of %s, %d offered", x.Use.Used, FormatAmount(x, PoolCapacity(x)), x.Use.Offered)
	}},
}

// callerGroups says whether a pool trusts the groups that clients send, if any of its rules name a group.
func callerGroups(trusted, ignored string) func(pool) any {
	return func(x pool) any {
		switch {
		case len(GroupsOf(x.Definition)) == 0:
			return nil
		case TrustsClientGroups(x.Definition):
			return trusted
		}
		return ignored
	}
}

// IsFixed reports whether only operators may change a pool's size and end (rule M5).
func IsFixed(d apiv1.PoolDefinition) bool { return d.Fixed != nil && *d.Fixed }

// describeIdleRelease says when a pool releases idle seats.
func describeIdleRelease(definition apiv1.PoolDefinition) string {
	var times []string
	if definition.IdleAfter != 0 {
		times = append(times, fmt.Sprintf("after %d s", definition.IdleAfter))
	}
	for _, name := range sortedKeys(definition.Products) {
		if after := definition.Products[name].IdleAfter; after != 0 {
			times = append(times, fmt.Sprintf("after %d s for %s", after, name))
		}
	}
	if len(times) == 0 {
		return ""
	}
	condition := ", if somebody is waiting"
	if definition.IdleAlways {
		condition = ", even if nobody is waiting"
	}
	return "released " + strings.Join(times, ", ") + condition
}

// stricterSeats lists the products for which the pool lets fewer sessions share a seat than the contract would.
func stricterSeats(definition apiv1.PoolDefinition) string {
	var list []string
	for _, name := range sortedKeys(definition.Products) {
		x := definition.Products[name]
		sessions := labelled("up to", countIfAny(x.Sessions, "session"))
		if text := humanize.JoinNonEmpty(", ", x.Seat, sessions); text != "" {
			list = append(list, name+": "+text)
		}
	}
	return strings.Join(list, "; ")
}
