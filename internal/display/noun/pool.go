package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

type pool = apiv1.Pool

// Pools defines how pools of seats are displayed. Each [Column] has a name for the command line, its
// visibility there, a title for the console, and a value. A name "a|b" is a for scripts and b for people.
var Pools = withSettingColumns(poolColumns, "restriction")

// poolColumns has the hand-written columns, and the generated columns that need a particular position.
var poolColumns = Table[pool]{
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
		if Monitored(x) && x.Watch.Stale {
			return "stale"
		}
		return string(x.State)
	}},
	{"size", inBoth, "", func(x pool) any { return x.Definition.Size }},
	{"counts", inDetails, "", func(x pool) any { return showIf(x.Units != "", "units of product "+x.Units) }},
	{"has now|current capacity", inDetails, "", func(x pool) any {
		return showIf(Has(x) < x.Definition.Size, Joined(": ", Amount(x, Has(x)), LimitedBy(x.Use.LimitedBy)))
	}},
	{"used|in use", inList, "In use", func(x pool) any { return Use{x.Use.Used, Has(x)} }},
	{"", inConsole, "Free", func(x pool) any { return FreeOf(x) }},
	{"offered", inList | wideOnly, "", func(x pool) any { return x.Use.Offered }},
	{"waiting", inList, "Waiting", func(x pool) any { return x.Use.Waiting }},
	{"products", inList, "Products", func(x pool) any { return productsAndCosts(x) }},
	settingColumn("shared"),
	{"created", inDetails, "", func(x pool) any { return x.Created }},
	{"valid until", inDetails, "", func(x pool) any { return valueOr(x.Definition.ValidUntil, nil) }},
	{"ends", inBoth | wideOnly, "", poolEnds},
	{"note", inBoth | wideOnly, "", func(x pool) any { return x.Definition.Note }},
	{"free", inList, "", func(x pool) any { return FreeOf(x) }},
	{"why none|why none free", inList | wideOnly, "", func(x pool) any { return WhyPoolGivesNone(x) }},
	{"order", inBoth | wideOnly, "Order", func(x pool) any { return showIf(x.Definition.Order != 0, x.Definition.Order) }},
	{"watches|monitors", inDetails, "", monitoredServer},
	{"last seen", inBoth | ifUsed, "", ifMonitored(func(x *apiv1.Watch) any { return valueOr(x.Seen, nil) })},
	{"licenses valid", inDetails, "", ifMonitored(func(x *apiv1.Watch) any { return strings.Join(LicenseTerms(x), "; ") })},
	{"server log", inDetails, "", ifMonitored(func(x *apiv1.Watch) any {
		if x.Logged {
			return "read"
		}
		return "not read"
	})},
	{"server queue", inDetails, "", ifMonitored(func(x *apiv1.Watch) any {
		return showIf(x.Queued > 0, Count(x.Queued, "request")+" waiting")
	})},
	{"follow", inDetails, "", func(x pool) any {
		return showIf(Follows(x.Definition), "the size and the products follow the contracts")
	}},
	{"fixed", inDetails, "", func(x pool) any {
		return showIf(Fixed(x.Definition), "only operators can change the size and the end date")
	}},
	{"ttl|lease time", inDetails, "", func(x pool) any {
		return fmt.Sprintf("%d s (%d to %d s)", x.Definition.TTLDefault, x.Definition.TTLMin, x.Definition.TTLMax)
	}},
	settingColumn("linger"),
	settingColumn("ride_out"),
	{"standby seats", inDetails, "", func(x pool) any { return StandbyState(x) }},
	{"idle seats", inDetails, "", func(x pool) any { return idleSeats(x.Definition) }},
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
		return fmt.Sprintf("%d of %s, %d offered", x.Use.Used, Amount(x, Has(x)), x.Use.Offered)
	}},
}

// callerGroups says whether a pool trusts the groups that clients send, if any of its rules name a group.
func callerGroups(trusted, ignored string) func(pool) any {
	return func(x pool) any {
		switch {
		case len(GroupsOf(x.Definition)) == 0:
			return nil
		case TrustsCaller(x.Definition):
			return trusted
		}
		return ignored
	}
}

// Fixed reports whether only operators may change a pool's size and end (rule M5).
func Fixed(d apiv1.PoolDefinition) bool { return d.Fixed != nil && *d.Fixed }

// idleSeats says when a pool releases idle seats.
func idleSeats(d apiv1.PoolDefinition) string {
	var times []string
	if d.IdleAfter != 0 {
		times = append(times, fmt.Sprintf("after %d s", d.IdleAfter))
	}
	for _, name := range sortedKeys(d.Products) {
		if after := d.Products[name].IdleAfter; after != 0 {
			times = append(times, fmt.Sprintf("after %d s for %s", after, name))
		}
	}
	if len(times) == 0 {
		return ""
	}
	condition := ", if somebody is waiting"
	if d.IdleAlways {
		condition = ", even if nobody is waiting"
	}
	return "released " + strings.Join(times, ", ") + condition
}

// stricterSeats lists the products whose seats the pool counts more strictly than its contract.
func stricterSeats(d apiv1.PoolDefinition) string {
	var list []string
	for _, name := range sortedKeys(d.Products) {
		x := d.Products[name]
		sessions := labelled("up to", countIfAny(x.Sessions, "session"))
		if text := Joined(", ", x.Seat, sessions); text != "" {
			list = append(list, name+": "+text)
		}
	}
	return strings.Join(list, "; ")
}

// PoolProduct is a product of a pool with its use.
type PoolProduct struct {
	apiv1.PoolProduct
	apiv1.ProductUse
	Name     string
	PoolSize uint64
}

// Title is the product's name, with the units that a seat takes.
func (x PoolProduct) Title() string { return withCost(x.Name, x.Cost) }

// Has returns the product's cap or the pool's size, or less if the pool can grant less at present.
func (x PoolProduct) Has() uint64 {
	if x.Capacity != nil {
		return *x.Capacity
	}
	return cmp.Or(x.Cap, x.PoolSize)
}

// ProductsOf lists the products of a pool.
func ProductsOf(x apiv1.Pool) (list []PoolProduct) {
	for _, name := range sortedKeys(x.Definition.Products) {
		list = append(list, PoolProduct{x.Definition.Products[name], x.Use.Products[name], name, x.Definition.Size})
	}
	return list
}

// PoolProducts are the columns of a pool's product.
var PoolProducts = Table[PoolProduct]{
	{"product", inList, "Product", func(x PoolProduct) any { return x.Title() }},
	{"cap", inList, "", func(x PoolProduct) any { return showIf(x.Cap != 0, x.Cap) }},
	{"used|in use", inList, "In use", func(x PoolProduct) any { return Use{x.Used, x.Has()} }},
	{"", inConsole, "Free", func(x PoolProduct) any {
		if reason := WhyNoneFree(x.ProductUse); reason != "" {
			return "none: " + reason
		}
		return freeSeats(x.Free, x.Cost != 0)
	}},
	{"offered", inList, "", func(x PoolProduct) any { return x.Offered }},
	{"waiting", inList, "Requests waiting", func(x PoolProduct) any { return x.Waiting }},
	{"borrowed", inList, "Borrowed", func(x PoolProduct) any { return x.Borrowed }},
	{"borrow days", inList, "May be borrowed", func(x PoolProduct) any {
		days := fmt.Sprint(x.MaxCheckoutDays)
		switch x.MaxCheckoutDays {
		case 0:
			return Code{days, "no"}
		case signed.MaxBorrowDays:
			return Code{days, "as long as the contract allows"}
		}
		return Code{days, "for " + Count(x.MaxCheckoutDays, "day")}
	}},
	{"low water|not borrowable", inList, "", func(x PoolProduct) any { return x.LowWater }},
	{"restriction", inList, "", func(x PoolProduct) any {
		borrowers := formatRestriction(x.BorrowRestriction)
		return Joined("; ", formatRestriction(x.Restriction), labelled("to borrow:", borrowers))
	}},
	{"free", inList, "", func(x PoolProduct) any { return freeSeats(x.Free, x.Cost != 0) }},
	{"reserved", inList, "Reserved, unused", func(x PoolProduct) any { return showIf(x.Free != nil, x.Reserved) }},
	{"why none|why none free", inList, "", func(x PoolProduct) any { return WhyNoneFree(x.ProductUse) }},
}

// Reservation is a reservation with its product.
type Reservation struct {
	apiv1.Reservation
	Product string
	units   bool // the pool counts units instead of seats
}

// ReservationsOf lists the reservations of all products of a pool.
func ReservationsOf(x apiv1.Pool) (list []Reservation) {
	for _, product := range ProductsOf(x) {
		for _, r := range product.Reservations {
			list = append(list, Reservation{r, product.Name, x.Units != ""})
		}
	}
	return list
}

// Reservations are the columns of a reservation.
var Reservations = Table[Reservation]{
	{"product", inList, "Product", func(x Reservation) any { return x.Product }},
	{"reservation", inList, "Reservation", func(x Reservation) any { return x.Name }},
	{"seats", inList, "Seats", func(x Reservation) any { return seatsOrUnits(x.Seats, x.units) }},
	{"for", inList, "For", func(x Reservation) any {
		return labelMembers(slices.Concat(x.Users, x.Domains, x.Groups), nil, x.Machines, x.Networks)
	}},
}

// formatRestriction marks allowed entries with a plus and excluded ones with a minus, as in "+acme.example
// -x@acme.example".
func formatRestriction(r *apiv1.Restriction) string {
	if r == nil {
		return ""
	}
	var entries []string
	for _, entry := range Included(r) {
		entries = append(entries, "+"+entry)
	}
	for _, entry := range Excluded(r) {
		entries = append(entries, "-"+entry)
	}
	return strings.Join(entries, " ")
}
