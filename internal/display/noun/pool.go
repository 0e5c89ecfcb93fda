package noun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

type pool = apiv1.Pool

// PoolColumns are the columns of a pool.
var PoolColumns = withSettingColumns(basePoolColumns)

// basePoolColumns has the hand-written columns, and the generated columns that need a particular position.
var basePoolColumns = Table[pool]{
	{Name: "name", Title: "Pool", Value: func(x pool) any { return x.Definition.Name }},
	{Name: "pool", In: inDetails, Value: func(x pool) any { return x.Definition.Name }},
	{Terminal: "customer", In: inDetails | notInPlainList, Title: "Customer", Value: func(x pool) any {
		return x.SoldTo
	}},
	{Name: "contract", In: inBoth | wideOnly, Value: func(x pool) any { return ContractsOf(x.Definition) }},
	{Name: "site", In: inDetails, Value: func(x pool) any { return x.Definition.Site }},
	{Name: "revision", In: inDetails, Value: func(x pool) any { return x.Revision }},
	{Plain: "state", In: inBoth, Title: "State", Value: func(x pool) any { return PoolState(x) }},
	{Name: "state", Plain: Hidden, In: inBoth, Value: func(x pool) any {
		if x.Watch != nil && x.Watch.Ignored {
			return "ignored"
		}
		if IsMonitored(x) && x.Watch.Stale {
			return "stale"
		}
		return string(x.State)
	}},
	{Name: "size", IfNarrow: Drop, In: inBoth, Value: func(x pool) any { return x.Definition.Size }},
	{Name: "counts", In: inDetails, Value: func(x pool) any {
		return ShowIf(x.Units != "", "units of product "+x.Units)
	}},
	{Name: "current capacity", Plain: "has now", In: inDetails, Value: func(x pool) any {
		capacity := humanize.JoinNonEmpty(": ", FormatAmount(x, PoolCapacity(x)), CapacityReason(x.Use.LimitedBy))
		return ShowIf(PoolCapacity(x) < x.Definition.Size, capacity)
	}},
	{Name: "in use", Plain: "used", Title: "In use", Value: func(x pool) any {
		return UsageOf(x.Use.Used, PoolCapacity(x), x.SoldTo)
	}},
	{Title: "Free", Value: func(x pool) any { return DescribeFreeSeats(x) }},
	{Name: "offered", In: wideOnly, Value: func(x pool) any { return x.Use.Offered }},
	{Name: "waiting", Title: "Waiting", Value: func(x pool) any { return x.Use.Waiting }},
	{Name: "products", Title: "Products", Value: productsAndCosts},
	settingColumn("shared"),
	{Name: "created", In: inDetails, Value: func(x pool) any { return x.Created }},
	{Name: "valid until", Terminal: "own last day", In: inDetails, Value: func(x pool) any {
		return lastDayOf(ValueOr(x.Definition.ValidUntil, nil))
	}},
	{Name: "ends", Terminal: "valid until", In: inBoth | wideOnly, Value: func(x pool) any {
		return lastDayOf(poolEnds(x))
	}},
	{Name: "note", In: inBoth | wideOnly, Value: func(x pool) any { return x.Definition.Note }},
	{Plain: "free", Value: func(x pool) any { return FormatFreeSeats(x) }},
	{Name: "free", Plain: Hidden, Value: func(x pool) any { return DescribeFreeSeats(x) }},
	{Name: "why none free", Plain: "why none", In: wideOnly, Value: func(x pool) any {
		return PoolNoneFreeReason(x)
	}},
	{Name: "order", In: inBoth | wideOnly, Title: "Order", Value: func(x pool) any {
		return UnlessZero(x.Definition.Order)
	}},
	{Name: "monitors", Plain: "watches", In: inDetails, Value: ifMonitored(func(x *apiv1.Watch) any {
		if x.Stale {
			return "server " + x.Server + " (stale)"
		}
		return "server " + x.Server
	})},
	{
		Name: "last seen", IfNarrow: Drop, In: inBoth | IfUsed,
		Value: ifMonitored(func(x *apiv1.Watch) any { return ValueOr(x.Seen, nil) }),
	},
	{Name: "licenses valid", In: inDetails, Value: ifMonitored(func(x *apiv1.Watch) any {
		return strings.Join(LicenseExpiries(x), "; ")
	})},
	{Name: "server log", In: inDetails, Value: ifMonitored(func(x *apiv1.Watch) any {
		if x.Logged {
			return "read"
		}
		return "not read"
	})},
	{Name: "server queue", In: inDetails, Value: ifMonitored(func(x *apiv1.Watch) any {
		return ShowIf(x.Queued > 0, humanize.Plural(x.Queued, "request")+" waiting")
	})},
	{Name: "follow", In: inDetails, Value: func(x pool) any {
		return ShowIf(FollowsContracts(x.Definition), "the size and the products follow the contracts")
	}},
	{Name: "fixed", In: inDetails, Value: func(x pool) any {
		return ShowIf(IsFixed(x.Definition), "only operators can change the size and the end date")
	}},
	{Name: "lease time", Plain: "ttl", In: inDetails, Value: func(x pool) any {
		d := x.Definition
		minimum := Code{fmt.Sprint(d.TTLMin), Reader{}.Format(Seconds(d.TTLMin))}
		return Textf("%s (%s to %s)", Seconds(d.TTLDefault), minimum, Seconds(d.TTLMax))
	}},
	settingColumn("linger"),
	settingColumn("ride_out"),
	{Name: "standby seats", In: inDetails, Value: func(x pool) any { return StandbyState(x) }},
	{Name: "idle seats", In: inDetails, Value: func(x pool) any { return describeIdleRelease(x.Definition) }},
	{Name: "one seat per", Plain: "one seat", In: inDetails, Value: func(x pool) any {
		return stricterSeats(x.Definition)
	}},
	{Name: "queue", In: inDetails, Value: func(x pool) any {
		return Textf("%s waiting (limit %s); offers expire after %s, tickets after %s",
			x.Use.Waiting, x.Definition.QueueLimit, Seconds(x.Definition.OfferTTL), Seconds(x.Definition.TicketTTL))
	}},
	{Name: "restriction", In: inDetails, Value: func(x pool) any {
		return formatRestriction(x.Definition.Restriction)
	}},
	{Name: "guests", In: inDetails, Value: func(x pool) any { return formatGuests(x.Definition.Guests) }},
	{Name: "login domain", In: inDetails, Value: func(x pool) any {
		return cmp.Or(x.Definition.LoginDomain, x.CompanyDomain)
	}},
	{Plain: "groups", In: inDetails, Value: callerGroups("it believes the caller", "it doesn't believe the caller")},
	{Name: "groups sent by clients", Plain: Hidden, In: inDetails, Value: callerGroups("trusted", "ignored")},
	{Name: "in use", In: inDetails, Value: func(x pool) any {
		return fmt.Sprintf("%d of %s, %d offered", x.Use.Used, FormatAmount(x, PoolCapacity(x)), x.Use.Offered)
	}},
}

// lastDayOf is LastDay for a cell that may hold something other than a time.
func lastDayOf(end any) any {
	if at, isTime := end.(time.Time); isTime {
		return LastDay(at)
	}
	return end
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
func IsFixed(d apiv1.PoolDefinition) bool { return orZero(d.Fixed) }

func describeIdleRelease(definition apiv1.PoolDefinition) any {
	var times []any
	if definition.IdleAfter != 0 {
		times = append(times, Textf("after %s", Seconds(definition.IdleAfter)))
	}
	for _, name := range slices.Sorted(maps.Keys(definition.Products)) {
		if after := definition.Products[name].IdleAfter; after != 0 {
			times = append(times, Textf("after %s for %s", Seconds(after), name))
		}
	}
	condition := "if somebody is waiting"
	if definition.IdleAlways {
		condition = "even if nobody is waiting"
	}
	return ShowIf(len(times) > 0, Textf("released "+strings.Repeat("%s, ", len(times))+condition, times...))
}

// stricterSeats lists the products for which the pool lets fewer sessions share a seat than the contract would.
func stricterSeats(definition apiv1.PoolDefinition) string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(definition.Products)) {
		x := definition.Products[name]
		sessions := labelled("up to", countIfAny(x.Sessions, "session"))
		if text := humanize.JoinNonEmpty(", ", x.Seat, sessions); text != "" {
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
	soldTo   string
}

// Title is the product's name, with the units that a seat takes.
func (x PoolProduct) Title() string { return withCost(x.Name, x.Cost) }

// CurrentCapacity returns the product's cap or the pool's size, or less if the pool can grant less at present.
func (x PoolProduct) CurrentCapacity() uint64 {
	if x.Capacity != nil {
		return *x.Capacity
	}
	return cmp.Or(x.Cap, x.PoolSize)
}

// ProductsOf lists the products of a pool.
func ProductsOf(x pool) (list []PoolProduct) {
	for _, name := range slices.Sorted(maps.Keys(x.Definition.Products)) {
		d := x.Definition
		list = append(list, PoolProduct{d.Products[name], x.Use.Products[name], name, d.Size, x.SoldTo})
	}
	return list
}

// PoolProductColumns are the columns of a pool's product.
var PoolProductColumns = Table[PoolProduct]{
	{Name: "product", Title: "Product", Value: func(x PoolProduct) any { return x.Title() }},
	{Name: "cap", Value: func(x PoolProduct) any { return UnlessZero(x.Cap) }},
	{Name: "in use", Plain: "used", Title: "In use", Value: func(x PoolProduct) any {
		return UsageOf(x.Used, x.CurrentCapacity(), x.soldTo)
	}},
	{Title: "Free", Value: func(x PoolProduct) any {
		if reason := NoneFreeReason(x.ProductUse); reason != "" {
			return "none: " + reason
		}
		return formatFreeCount(x.Free, x.Cost != 0)
	}},
	{Name: "offered", IfNarrow: Drop, Value: func(x PoolProduct) any { return x.Offered }},
	{Name: "waiting", Title: "Requests waiting", Value: func(x PoolProduct) any { return x.Waiting }},
	{Name: "borrowed", IfNarrow: Drop, Title: "Borrowed", Value: func(x PoolProduct) any { return x.Borrowed }},
	{
		Name: "borrow days", Terminal: "may be borrowed", IfNarrow: Drop, Title: "May be borrowed",
		Value: func(x PoolProduct) any {
			days := fmt.Sprint(x.MaxCheckoutDays)
			switch x.MaxCheckoutDays {
			case 0:
				return Code{days, "no"}
			case signed.MaxBorrowDays:
				return Code{days, "as long as the contract allows"}
			}
			return Code{days, "for " + humanize.Plural(x.MaxCheckoutDays, "day")}
		},
	},
	{Name: "not borrowable", Plain: "low water", IfNarrow: Drop, Value: func(x PoolProduct) any { return x.LowWater }},
	{Name: "restriction", Value: func(x PoolProduct) any {
		borrowers := formatRestriction(x.BorrowRestriction)
		return humanize.JoinNonEmpty("; ", formatRestriction(x.Restriction), labelled("to borrow:", borrowers))
	}},
	{Name: "free", Value: func(x PoolProduct) any { return formatFreeCount(x.Free, x.Cost != 0) }},
	{Name: "reserved", IfNarrow: Drop, Title: "Reserved, unused", Value: func(x PoolProduct) any {
		return ShowIf(x.Free != nil, x.Reserved)
	}},
	{Name: "why none free", Plain: "why none", Value: func(x PoolProduct) any { return NoneFreeReason(x.ProductUse) }},
}

// Reservation is a reservation with its product.
type Reservation struct {
	apiv1.Reservation
	Product     string
	countsUnits bool
}

// ReservationsOf lists the reservations of all products of a pool.
func ReservationsOf(x pool) (list []Reservation) {
	for _, product := range ProductsOf(x) {
		for _, r := range product.Reservations {
			list = append(list, Reservation{r, product.Name, x.Units != ""})
		}
	}
	return list
}

// ReservationColumns are the columns of a reservation.
var ReservationColumns = Table[Reservation]{
	{Name: "product", Title: "Product", Value: func(x Reservation) any { return x.Product }},
	{Name: "reservation", Title: "Reservation", Value: func(x Reservation) any { return x.Name }},
	{Name: "seats", Title: "Seats", Value: func(x Reservation) any { return seatsOrUnits(x.Seats, x.countsUnits) }},
	{Name: "for", Title: "For", Value: func(x Reservation) any {
		return labelMembers(slices.Concat(x.Users, x.Domains, x.Groups), nil, x.Machines, x.Networks)
	}},
}

func formatGuests(guests []apiv1.Guests) string {
	var list []string
	for _, x := range guests {
		list = append(list, x.Product+": "+strings.Join(x.Users, ", "))
	}
	return strings.Join(list, "; ")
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

// ProductUsage returns how much of a product is in use in a pool, and how much the pool's definition allows.
func ProductUsage(x pool, product string) (used, size uint64) {
	size = x.Definition.Size
	if x.Units == product {
		// The pool counts units of this product, which all of its other products consume.
		return x.Use.Used, size
	}
	productCap := cmp.Or(x.Definition.Products[product].Cap, size)
	return x.Use.Products[product].Used, min(size, productCap)
}

// settingLine describes how `licet pool show` prints a simple setting of a pool, such as a number of seconds. The
// list settingLines is generated from the `show` keys in api/spec/pools.yaml.
type settingLine struct {
	// field is the setting's name in the API, and name is its label in the output.
	field, name string
	// plain is the label in the plain form, if it differs.
	plain string
	// text has %d in place of a number.
	text string
	// always shows the line even if the setting is 0.
	always bool
}

func (line settingLine) column() Column[pool] {
	return Column[pool]{Name: line.name, Plain: line.plain, In: inDetails, Value: func(x pool) any {
		value := PoolDefinitionFields.Named(line.field).ValueIn(&x.Definition)
		var text any = strings.ReplaceAll(line.text, "%d", fmt.Sprint(value.Interface()))
		if strings.Contains(line.text, "%d s") {
			text = Textf(strings.ReplaceAll(line.text, "%d s", "%s"), Seconds(value.Uint()))
		}
		return ShowIf(line.always || !value.IsZero(), text)
	}}
}

func settingColumn(field string) Column[pool] {
	i := slices.IndexFunc(settingLines, func(line settingLine) bool { return line.field == field })
	return settingLines[i].column()
}

// withSettingColumns inserts all generated columns that a table lacks, in front of the restriction.
func withSettingColumns(table Table[pool]) Table[pool] {
	index := func(name string) int {
		return slices.IndexFunc(table, func(c Column[pool]) bool { return c.Name == name })
	}
	var missing Table[pool]
	for _, line := range settingLines {
		if index(line.name) < 0 {
			missing = append(missing, line.column())
		}
	}
	at := index("restriction")
	return slices.Concat(table[:at], missing, table[at:])
}

// A monitored pool mirrors one feature of a FlexNet or RLM license server, and has the field Watch. A
// server can have hundreds of such pools, so each warning covers all of them at once.

// warnAfterExpiry is for how long licenses that have expired get a warning.
const warnAfterExpiry = 30 * 24 * time.Hour

// IsMonitored reports whether a pool is active and mirrors a feature that the operator hasn't chosen to
// ignore.
func IsMonitored(x pool) bool {
	return x.Watch != nil && !x.Watch.Ignored && x.State == apiv1.PoolStateActive
}

// StaleServerWarnings has one warning for each monitored server that has stale pools (rule O5).
func StaleServerWarnings(pools []apiv1.Pool) (list []Warning) {
	stale := map[string][]string{}
	for _, x := range pools {
		if IsMonitored(x) && x.Watch.Stale {
			stale[x.Watch.Server] = append(stale[x.Watch.Server], x.Definition.Name)
		}
	}
	for _, server := range slices.Sorted(maps.Keys(stale)) {
		list = append(list, Warning{
			fmt.Sprintf("monitored server %s has %s, where jobs get no seats: %s",
				server, humanize.Plural(len(stale[server]), "stale pool"), humanize.AbbreviateList(stale[server])),
			"Check the monitored server and the job that reports its status. " +
				"If the server no longer has a feature, delete that feature's pool.",
		})
	}
	return list
}

// LicenseExpiryWarnings has one warning for each date on which licenses of a monitored server expire soon, or have just
// expired (rule O9).
func LicenseExpiryWarnings(pools []apiv1.Pool, now time.Time) (list []Warning) {
	type expiry struct {
		server string
		ends   time.Time
	}
	var expiries []expiry
	poolsByExpiry := map[expiry][]string{}
	for _, x := range pools {
		if !IsMonitored(x) {
			continue
		}
		for _, date := range expiriesOf(x.Watch) {
			key := expiry{x.Watch.Server, date.Ends.UTC()}
			if left := date.Ends.Sub(now); left > WarnAhead || left < -warnAfterExpiry {
				continue
			}
			if poolsByExpiry[key] == nil {
				expiries = append(expiries, key)
			}
			poolsByExpiry[key] = append(poolsByExpiry[key], x.Definition.Name)
		}
	}
	slices.SortStableFunc(expiries, func(a, b expiry) int { return a.ends.Compare(b.ends) })
	for _, x := range expiries {
		verb := "were"
		if x.ends.After(now) {
			verb = "are"
		}
		list = append(list, Warning{
			fmt.Sprintf("licenses of monitored server %s %s valid only until %s: %s",
				x.server, verb, humanize.LastDay(x.ends), humanize.AbbreviateList(poolsByExpiry[x])),
			"Ask the vendor for a new license file, and install it on that server.",
		})
	}
	return list
}

// LicenseExpiries says until when a monitored pool's licenses are valid, such as "4 seats until 31 Dec 2026".
func LicenseExpiries(x *apiv1.Watch) (list []string) {
	if orZero(x).Permanent {
		return []string{"without an expiry"}
	}
	for _, date := range expiriesOf(x) {
		seats := countIfAny(date.Seats, "seat")
		list = append(list, humanize.JoinNonEmpty(" ", seats, "until", humanize.LastDay(date.Ends)))
	}
	return list
}

func expiriesOf(x *apiv1.Watch) []apiv1.Expiry { return orZero(orZero(x).Expiries) }

// ifMonitored wraps a column's value function, so that the column is empty for pools that aren't monitored.
func ifMonitored(value func(*apiv1.Watch) any) func(pool) any {
	return func(x pool) any {
		if x.Watch == nil {
			return nil
		}
		return value(x.Watch)
	}
}

// poolEnds is when a pool ends. For a monitored pool without an end of its own, that is its first expiry,
// which is unknown until its server has said something about it (O9).
func poolEnds(x pool) any {
	if x.Watch == nil || x.Watch.Permanent || x.Definition.ValidUntil != nil {
		return ValueOr(x.Ends, nil)
	}
	if dates := expiriesOf(x.Watch); len(dates) > 0 {
		return dates[0].Ends
	}
	return "unknown"
}

// Standby seats are set aside for a site, so that its node can grant them during a network partition.

// ParseStandby applies a text such as "lyon=3, paris=0" to a product's standby seats.
func ParseStandby(input string, product *apiv1.PoolProduct) error {
	for item := range strings.SplitSeq(input, ",") {
		site, number, found := strings.Cut(item, "=")
		site = strings.TrimSpace(site)
		if !found || signed.CheckName("site", site) != nil {
			return fmt.Errorf("%.80q is not a site with a number of seats, such as lyon=3", strings.TrimSpace(item))
		}
		maxSeats := PoolProductFields.Named("standby").Of.Max
		n, err := humanize.ParseUint(strings.TrimSpace(number), 0, maxSeats)
		if err != nil {
			return fmt.Errorf("site %s: %w", site, err)
		}
		if product.Standby == nil {
			product.Standby = map[string]uint64{}
		}
		product.Standby[site] = n
		if n == 0 {
			delete(product.Standby, site)
		}
	}
	return nil
}

// FormatStandby formats a product's standby seats, as in "lyon=3, paris=1".
func FormatStandby(x apiv1.PoolProduct) string {
	var items []string
	for _, site := range slices.Sorted(maps.Keys(x.Standby)) {
		items = append(items, fmt.Sprintf("%s=%d", site, x.Standby[site]))
	}
	return strings.Join(items, ", ")
}

// StandbyState says how many of a pool's standby seats are ready, or returns "" if it has none.
func StandbyState(x pool) string {
	var items []string
	for _, s := range x.Use.Standby {
		wanted := x.Definition.Products[s.Product].Standby[s.Site]
		text := fmt.Sprintf("%s at %s: %d of %d ready", s.Product, s.Site, s.Ready, wanted)
		if s.Unconfirmed > 0 {
			text += fmt.Sprintf(", %d held until the site confirms whether they are in use", s.Unconfirmed)
		}
		items = append(items, text)
	}
	return strings.Join(items, "; ")
}

// StandbyNotes returns a note for each pool that denies checkouts because only standby seats remain.
func StandbyNotes(pools []apiv1.Pool) (notes []string) {
	for _, x := range pools {
		if slices.ContainsFunc(ProductsOf(x), func(p PoolProduct) bool { return p.NoneFree == "standby" }) {
			notes = append(notes, "pool "+x.Definition.Name+": "+noneFreeReasons["standby"])
		}
	}
	return notes
}
