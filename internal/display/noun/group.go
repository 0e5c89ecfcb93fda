package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// GroupColumns are the columns of a group of users, hosts and networks.
var GroupColumns = Table[apiv1.Group]{
	{Name: "group", In: inBoth, Title: "Group", Value: func(x apiv1.Group) any { return x.Name }},
	{Name: "members", In: inBoth, Title: "Members", Value: func(x apiv1.Group) any { return x.Size }},
	{Name: "pools", In: inBoth, Title: "Used by pools", Value: func(x apiv1.Group) any { return x.Pools }},
}

// MembersOf lists the people, machines and networks of a group, which may be nil.
func MembersOf(m *apiv1.GroupMembers) []string {
	m = cmp.Or(m, new(apiv1.GroupMembers))
	return labelMembers(m.Users, nil, m.Machines, m.Networks)
}

// DescribeGroupChange describes the effects of a change to a group, with one sentence for each.
func DescribeGroupChange(change apiv1.GroupChange) (sentences []string) {
	if change.AddedTotal > 0 {
		added := summariseMembers(change.AddedTotal, change.Added)
		sentences = append(sentences, "Group "+change.Name+" gains "+added+".")
	}
	if change.RemovedTotal > 0 {
		removed := summariseMembers(change.RemovedTotal, change.Removed)
		sentences = append(sentences, "Group "+change.Name+" loses "+removed+".")
	}
	if change.TicketsTotal > 0 {
		requests := humanize.Plural(change.TicketsTotal, "waiting request")
		sentences = append(sentences, "The change removes "+requests+" from the queues.")
	}
	return sentences
}

// summariseMembers returns a text such as "2 members: ann, bob".
func summariseMembers(total uint64, members *apiv1.GroupMembers) string {
	const maxExamples = 10
	examples := MembersOf(members)
	examples = examples[:min(len(examples), maxExamples)]
	separator := ": "
	if uint64(len(examples)) < total {
		separator = ", such as "
	}
	return humanize.Plural(total, "member") + separator + strings.Join(examples, ", ")
}

// labelMembers returns all names in one list, in which groups and machines have a prefix.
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

// Included lists the users, groups, hosts and networks that a restriction allows.
func Included(r *apiv1.Restriction) []string {
	people := slices.Concat(r.IncludeDomains, r.IncludeEmails, r.IncludeUsers)
	return labelMembers(people, r.IncludeGroups, r.IncludeMachines, r.IncludeNetworks)
}

// Excluded lists the users, groups, hosts and networks that a restriction excludes.
func Excluded(r *apiv1.Restriction) []string {
	people := slices.Concat(r.ExcludeDomains, r.ExcludeEmails, r.ExcludeUsers)
	return labelMembers(people, r.ExcludeGroups, r.ExcludeMachines, r.ExcludeNetworks)
}

// SeatLimit is a limit on the seats that some users may hold in a pool.
type SeatLimit struct {
	apiv1.SeatLimit
	countsUnits bool
	use         *apiv1.SeatLimitUse // nil if it is unknown
}

// LimitsOf lists the limits of a pool. uses may be empty.
func LimitsOf(x apiv1.Pool, uses apiv1.PoolLimitUse) (list []SeatLimit) {
	for i, limit := range x.Definition.Limits {
		list = append(list, SeatLimit{SeatLimit: limit, countsUnits: x.Units != ""})
		if use, known := uses.Limits[limit.Name]; known {
			list[i].use = &use
		}
	}
	return list
}

// describeLimitUse gives the use of a limit, as in "3 of 4", or "4 of 4 for ann (2 more at the limit)".
func describeLimitUse(x SeatLimit) any {
	if x.use == nil {
		return nil
	}

	text := humanize.JoinNonEmpty(" for ", fmt.Sprint(x.use.Used, " of ", x.Seats), x.use.Fullest)
	if x.use.Full > 1 {
		text += fmt.Sprintf(" (%d more at the limit)", x.use.Full-1)
	}
	return text
}

// SeatLimitColumns are the columns of a pool's limit.
var SeatLimitColumns = Table[SeatLimit]{
	{Name: "limit", Title: "Limit", Value: func(x SeatLimit) any { return x.Name }},
	{Name: "product", Title: "Product", Value: func(x SeatLimit) any { return cmp.Or(x.Product, "all together") }},
	{Name: "max seats", Plain: "seats", Title: "Maximum seats", Value: func(x SeatLimit) any {
		if x.Uses > 0 {
			return humanize.Plural(x.Uses, "use") + " a month"
		}
		return seatsOrUnits(x.Seats, x.countsUnits)
	}},
	{Name: "in use", In: notInPlainList, Title: "In use", Value: describeLimitUse},
	{Name: "counted", Title: "Counted", Value: func(x SeatLimit) any {
		return cmp.Or(labelled("for each", x.Each), "together")
	}},
	{Name: "applies to", Plain: "for", Title: "Applies to", Value: func(x SeatLimit) any {
		if list := labelMembers(slices.Concat(x.Users, x.Domains), x.Groups, x.Machines, x.Networks); len(list) > 0 {
			return list
		}
		return "everybody"
	}},
}

// TrustsClientGroups reports whether a pool trusts the groups that clients send. A definition that omits the setting
// trusts them.
func TrustsClientGroups(d apiv1.PoolDefinition) bool {
	return d.TrustCallerGroups == nil || *d.TrustCallerGroups
}

// GroupsOf lists the groups that a pool's rules name, sorted.
func GroupsOf(definition apiv1.PoolDefinition) (list []string) {
	restrictions := []*apiv1.Restriction{definition.Restriction}
	for _, x := range definition.Products {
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
	for _, x := range definition.Limits {
		list = append(list, x.Groups...)
	}
	slices.Sort(list)
	return slices.Compact(list)
}
