package noun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/humanize"
)

// A pool can manage a company's shared resources, such as test rigs, instead of a vendor's licenses. Each resource
// is a numbered seat, which the API calls an "own seat".

// SeatNumbers lists the numbers of the shared resources that a lease holds, such as "1,4".
func SeatNumbers(x apiv1.Lease) string {
	var texts []string
	for _, n := range orZero(x.SeatNumbers) {
		texts = append(texts, fmt.Sprint(n))
	}
	return strings.Join(texts, ",")
}

// SeatNames lists the shared resources that a lease holds, by name or else by number (rule V6).
func SeatNames(x apiv1.Lease) string {
	if x.OwnSeats == nil {
		return SeatNumbers(x)
	}
	texts := make([]string, len(*x.OwnSeats))
	for i, seat := range *x.OwnSeats {
		texts[i] = cmp.Or(seat.Name, fmt.Sprint(seat.Number))
	}
	return strings.Join(texts, ",")
}

// Resource is a shared resource with the lease that holds it. Lease.ID is 0 if there is no such lease.
type Resource struct {
	apiv1.OwnSeat
	Lease apiv1.Lease `json:"lease,omitzero"`
	// Removed says that the pool has shrunk, and the seat is there only until its lease ends.
	Removed bool `json:"removed,omitempty"`
	// Offered says that the seat is kept for a request in the queue.
	Offered bool `json:"offered,omitempty"`
	// HeldBack says that the seat is unused, but kept for a request that waits for further seats.
	HeldBack bool `json:"held_back,omitempty"`
	// Maintenance is the window in progress that covers the seat and ends last, or nil.
	Maintenance *apiv1.Maintenance `json:"maintenance,omitempty"`
}

// HasNameOrNumber reports whether name is the seat's name or its number.
func (x Resource) HasNameOrNumber(name string) bool {
	return name != "" && x.Name == name || fmt.Sprint(x.Number) == name
}

// Title is the seat's name, or else its number.
func (x Resource) Title() string { return cmp.Or(x.Name, fmt.Sprint(x.Number)) }

// Reason says why the seat is out of service. It is empty if the seat is in service.
func (x Resource) Reason() string { return orZero(x.OutOfService) }

// HasResources reports whether a pool manages shared resources (rule V4). Such a pool has a built-in contract named
// "own:POOL". So has a monitored pool, which Watch identifies.
func HasResources(x apiv1.Pool) bool {
	return x.Definition.Contract == "own:"+x.Definition.Name && x.Watch == nil
}

// DefinedResources returns a pool's shared resources. If the definition only has a size, they are numbered from 1.
func DefinedResources(definition apiv1.PoolDefinition) []apiv1.OwnSeat {
	list := slices.Clone(definition.Seats)
	if len(list) > 0 {
		return list
	}
	for n := uint32(1); uint64(n) <= min(definition.Size, plain.MaxSharedResources); n++ {
		list = append(list, apiv1.OwnSeat{Number: n})
	}
	return list
}

// FindResource returns the index of the seat with the given name or number, or -1.
func FindResource(list []apiv1.OwnSeat, name string) int {
	return slices.IndexFunc(list, func(x apiv1.OwnSeat) bool { return Resource{OwnSeat: x}.HasNameOrNumber(name) })
}

// ResourcesOf pairs the seats of a pool with its leases.
func ResourcesOf(pool apiv1.Pool, leases []apiv1.Lease) (list []Resource) {
	holders := map[uint32]apiv1.Lease{}
	for _, l := range leases {
		for _, n := range orZero(l.SeatNumbers) {
			holders[n] = l
		}
	}
	for _, x := range DefinedResources(pool.Definition) {
		_, offered := slices.BinarySearch(pool.Use.OfferedSeats, x.Number)
		_, heldBack := slices.BinarySearch(pool.Use.HeldBackSeats, x.Number)
		list = append(list, Resource{
			OwnSeat: x, Lease: holders[x.Number], Offered: offered, HeldBack: heldBack,
			Maintenance: maintenanceOf(pool, x.Number),
		})
		delete(holders, x.Number)
	}
	// The remaining leases hold resources that the pool no longer defines.
	for n, l := range holders {
		list = append(list, Resource{Number: n, Lease: l, Removed: true})
	}
	slices.SortStableFunc(list, func(a, b Resource) int { return cmp.Compare(a.Number, b.Number) })
	return list
}

// Covers reports whether a maintenance window takes a shared resource out of service.
func Covers(window apiv1.Maintenance, number uint32) bool {
	_, listed := slices.BinarySearch(window.SeatNumbers, number)
	return listed || window.WholePool
}

func maintenanceOf(pool apiv1.Pool, number uint32) (last *apiv1.Maintenance) {
	for i, window := range pool.Maintenance {
		if window.InProgress && Covers(window, number) && (last == nil || window.Until.After(last.Until)) {
			last = &pool.Maintenance[i]
		}
	}
	return last
}

// ResourceColumns are the columns of a shared resource with its holder.
var ResourceColumns = Table[Resource]{
	{Name: "number", Value: func(x Resource) any { return x.Number }},
	{Name: "name", Value: func(x Resource) any { return x.Name }},
	{Title: "Resource", Value: func(x Resource) any { return x.Title() }},
	{Name: "state", Title: "State", Value: func(x Resource) any { return ResourceState(x) }},
	{Name: "lease", Value: func(x Resource) any { return UnlessZero(x.Lease.ID) }},
	{Name: "user", Title: "User", Value: func(x Resource) any { return ShowIf(x.Lease.ID != 0, Person(x.Lease.User)) }},
	{Name: "host", Plain: "client", Title: "Host", Value: func(x Resource) any { return x.Lease.Client }},
	{Name: "job", Title: "Job", Value: func(x Resource) any { return x.Lease.Job }},
	{Name: "since", Title: "Since", Value: func(x Resource) any {
		return ShowIf(x.Lease.ID != 0, Since(x.Lease.Since))
	}},
	{Name: "values", IfNarrow: Drop, Title: "Values", Value: seatValues},
}

// ResourceDefinitionColumns are the columns of a shared resource in the definition of its pool.
var ResourceDefinitionColumns = Table[Resource]{
	{Name: "number", Value: func(x Resource) any { return x.Number }},
	{Name: "name", Value: func(x Resource) any { return x.Name }},
	{Name: "out of service", Value: func(x Resource) any { return x.Reason() }},
	{Name: "values", Value: seatValues},
}

// ValuePairs returns the seat's values as KEY=TEXT, in the order of their keys.
func (x Resource) ValuePairs() (pairs []string) {
	for _, name := range slices.Sorted(maps.Keys(x.Values)) {
		pairs = append(pairs, name+"="+x.Values[name])
	}
	return pairs
}

func seatValues(x Resource) any { return strings.Join(x.ValuePairs(), " ") }

// DescribeSelection says which resources a request accepts, given the one that it names and its conditions.
func DescribeSelection(seat, where string) string {
	return cmp.Or(humanize.JoinNonEmpty(" with ", labelled("seat", seat), where), "any")
}

// ResourceTicketColumns returns TicketColumns for the console's queue of a resource pool. Such a pool has only one
// product, so the selection takes its place.
func ResourceTicketColumns() Table[ticket] {
	columns := slices.Clone(TicketColumns)
	i := slices.IndexFunc(columns, func(c Column[ticket]) bool { return c.Title == "Product" })
	columns[i] = Column[ticket]{Title: "Selection", Value: func(x ticket) any {
		x.Product, x.Seat, x.Where, x.Job = DescribeSelection(x.Seat, x.Where), "", "", ""
		return describeTicket(x)
	}}
	return columns
}

// ResourceState says what a shared resource is doing, such as "in use, then maintenance: new firmware".
func ResourceState(resource Resource) string {
	outage := ""
	if reason := resource.Reason(); reason != "" {
		outage = "out of service: " + reason
	} else if resource.Maintenance != nil {
		outage = "maintenance: " + resource.Maintenance.Reason
	}

	switch {
	case resource.Removed:
		return LeaseState(resource.Lease) + ", then removed"
	case resource.Lease.ID != 0:
		return humanize.JoinNonEmpty(", then ", LeaseState(resource.Lease), outage)
	case resource.Offered:
		return "offered"
	case resource.HeldBack:
		return "held for a waiting job"
	}
	return cmp.Or(outage, "free")
}
