package noun

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

// Groups are the columns of a group.
var Groups = Table[apiv1.Group]{
	{"group", inBoth, "Group", func(x apiv1.Group) any { return x.Name }},
	{"members", inBoth, "Members", func(x apiv1.Group) any { return x.Size }},
	{"pools", inBoth, "Used by pools", func(x apiv1.Group) any { return x.Pools }},
}

// MembersOf lists the people, machines and networks of a group, which may be nil.
func MembersOf(m *apiv1.GroupMembers) []string {
	m = cmp.Or(m, new(apiv1.GroupMembers))
	return labelMembers(m.Users, nil, m.Machines, m.Networks)
}

// GroupChanged says in sentences what the change of a group does.
func GroupChanged(x apiv1.GroupChange) (words []string) {
	for _, part := range []struct {
		verb    string
		total   uint64
		members *apiv1.GroupMembers
	}{{"gains", x.AddedTotal, x.Added}, {"loses", x.RemovedTotal, x.Removed}} {
		if part.total > 0 {
			some := MembersOf(part.members)
			some = some[:min(len(some), 10)]
			summary := "Group " + x.Name + " " + part.verb + " " + Count(part.total, "member")
			separator := either(uint64(len(some)) < part.total, ", such as ", ": ")
			words = append(words, summary+separator+strings.Join(some, ", ")+".")
		}
	}
	if x.TicketsTotal > 0 {
		words = append(words, "The change removes "+Count(x.TicketsTotal, "waiting request")+" from the queues.")
	}
	return words
}

// labelMembers lists people and networks as they are, and says which names are groups or machines.
func labelMembers(people, groups, machines, networks []string) []string {
	list := slices.Clone(people)
	for _, name := range groups {
		list = append(list, "group:"+name)
	}
	for _, name := range machines {
		list = append(list, "machine:"+name)
	}
	return append(list, networks...)
}

// Included lists whom a restriction lets in.
func Included(r *apiv1.Restriction) []string {
	return labelMembers(slices.Concat(r.IncludeDomains, r.IncludeEmails, r.IncludeUsers), r.IncludeGroups, r.IncludeMachines, r.IncludeNetworks)
}

// Excluded lists whom a restriction keeps out.
func Excluded(r *apiv1.Restriction) []string {
	return labelMembers(slices.Concat(r.ExcludeDomains, r.ExcludeEmails, r.ExcludeUsers), r.ExcludeGroups, r.ExcludeMachines, r.ExcludeNetworks)
}

// SeatLimit is a limit that knows what its pool counts.
type SeatLimit struct {
	apiv1.SeatLimit
	units bool
}

// LimitsOf lists the limits of a pool.
func LimitsOf(x apiv1.Pool) (list []SeatLimit) {
	for _, limit := range x.Definition.Limits {
		list = append(list, SeatLimit{limit, x.Units != ""})
	}
	return list
}

// SeatLimits are the columns of a pool's limit.
var SeatLimits = Table[SeatLimit]{
	{"limit", inList, "Limit", func(x SeatLimit) any { return x.Name }},
	{"product", inList, "Product", func(x SeatLimit) any { return cmp.Or(x.Product, "all together") }},
	{"seats|max seats", inList, "Maximum seats", func(x SeatLimit) any { return seatsOrUnits(x.Seats, x.units) }},
	{"counted", inList, "Counted", func(x SeatLimit) any { return either(x.Each == "", "together", "for each "+x.Each) }},
	{"for|applies to", inList, "Applies to", func(x SeatLimit) any {
		if list := labelMembers(slices.Concat(x.Users, x.Domains), x.Groups, x.Machines, x.Networks); len(list) > 0 {
			return list
		}
		return "everybody"
	}},
}

// TrustsCaller reports whether a pool believes the groups that a request names. Nodes that don't
// say so do.
func TrustsCaller(d apiv1.PoolDefinition) bool {
	return d.TrustCallerGroups == nil || *d.TrustCallerGroups
}

// GroupsOf lists the groups that a pool's rules name, sorted.
func GroupsOf(d apiv1.PoolDefinition) (list []string) {
	restrictions := []*apiv1.Restriction{d.Restriction}
	for _, x := range d.Products {
		restrictions = append(restrictions, x.Restriction, x.BorrowRestriction)
		for _, r := range x.Reservations {
			list = append(list, r.Groups...)
		}
	}
	for _, r := range restrictions {
		if r != nil {
			list = slices.Concat(list, r.IncludeGroups, r.ExcludeGroups)
		}
	}
	for _, x := range d.Limits {
		list = append(list, x.Groups...)
	}
	slices.Sort(list)
	return slices.Compact(list)
}
