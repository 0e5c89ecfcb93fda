package seats

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A pool's restrictions, reservations and limits can name groups. A group belongs either to the whole cluster, in which
// case its customer is empty, or to one of the customers that the cluster hosts. The type Who holds a group's members
// as sorted lists.

// The bounds of the groups that a cluster keeps.
const (
	MaxGroups = 5000
	// MaxMembers bounds one group, and maxAllMembers all groups together.
	MaxMembers    = 10_000
	maxAllMembers = 500_000
)

// Group is a list of users, hosts and networks that pools can name (rule W2). It is immutable.
type Group struct {
	*fsmpb.GroupRecord
	store.Hashed
}

// Message returns the group's record for snapshots and checksums.
func (g *Group) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindGroup, g.GroupRecord
}

// groupKey returns a group's key in GroupTable. The cluster's groups sort first, and then those of each customer (rule
// M3). The prefix 0xff ensures that: the byte never occurs in UTF-8, so it sorts after every name.
func groupKey(customer, name string) string {
	if customer == "" {
		return name
	}
	return "\xff" + store.NameKey(customer, name)
}

// GroupIn returns the group that a pool means by a name, or nil: its customer's, or else the cluster's (rule M3).
func (t *Tables) GroupIn(p *Pool, name string) (group *Group) {
	if t.customerGroups.groups > 0 {
		group = t.FindGroup(t.CustomerOf(p.Contract), name)
	}
	// A name that the customer has put into the pool's rules (privateGroups) never refers to a group of the cluster.
	if group == nil && !sortedContains(p.privateGroups, name) {
		group = t.FindGroup("", name)
	}
	return group
}

type groupCount struct{ groups, members int }

// add adds a group to the count, or subtracts it if d is store.Remove (-1). The group may be nil.
func (c *groupCount) add(d store.Direction, group *Group) {
	if group != nil {
		c.groups += int(d)
		c.members += int(d) * group.Who().Len()
	}
}

// groupTotals returns a running total and its limit. There are two totals: one for the cluster's own groups (if
// customer is empty), and one for the groups of all customers together.
func (t *Tables) groupTotals(customer string) (count *groupCount, limit groupCount) {
	if customer == "" {
		return &t.clusterGroups, groupCount{MaxGroups, maxAllMembers}
	}
	return &t.customerGroups, groupCount{
		groups:  contracts.MaxCustomers * contracts.MaxCustomerGroups,
		members: contracts.MaxCustomers * contracts.MaxCustomerMembers,
	}
}

// Who returns the members. A nil group has none.
func (g *Group) Who() Who {
	if g == nil {
		return Who{}
	}
	return whoOfMembers(g.Members)
}

func whoOfMembers(m *fsmpb.Members) Who {
	return Who{Users: m.GetUsers(), Machines: m.GetMachines(), networks: m.GetNetworks()}
}

// Members returns up to limit entries of each list.
func (w Who) Members(limit int) *fsmpb.Members {
	first := func(list []string) []string { return list[:min(len(list), limit)] }
	return &fsmpb.Members{Users: first(w.Users), Machines: first(w.Machines), Networks: first(w.networks)}
}

// Without returns the members that are not among the others.
func (w Who) Without(others Who) Who {
	subtract := func(list, other []string) []string {
		return slices.DeleteFunc(slices.Clone(list), func(entry string) bool { return sortedContains(other, entry) })
	}
	return Who{
		Users:    subtract(w.Users, others.Users),
		Machines: subtract(w.Machines, others.Machines),
		networks: subtract(w.networks, others.networks),
	}
}

func memberCount(w Who) uint64 { return uint64(w.Len()) } //nolint:gosec // G115: a length is not negative

// Group looks up a group of t.OnlyCustomer, or of the cluster if that is empty. It returns a refusal if there is
// no such group.
func (t *Tables) Group(name string) (*Group, *fsmpb.Refusal) {
	if g := t.FindGroup(t.OnlyCustomer, name); g != nil {
		return g, nil
	}
	return nil, refusals.New(refusals.GroupNotFound, "group", fmt.Sprintf("%.64s", name))
}

// Groups returns up to limit groups of t.OnlyCustomer, or of the cluster if that is empty. They are in name
// order, starting after the given name.
func (t *Tables) Groups(after string, limit int) []*Group {
	return t.CustomerGroups(t.OnlyCustomer, after, limit)
}

// CustomerGroups is like Groups, but for the given customer.
func (t *Tables) CustomerGroups(customer, after string, limit int) []*Group {
	ofCustomer := func(g *Group) bool { return g.Customer == customer }
	firstKey := groupKey(customer, after) + "\x00" // the lowest key after that name
	return lists.UpTo(limit, store.RowsWhile(t.GroupTable, firstKey, ofCustomer))
}

// Size returns the number of members.
func (g *Group) Size() uint64 { return memberCount(g.Who()) }

// Revision returns a hash of the group, by which a caller can detect a concurrent change. A nil group has
// store.AbsentRevision.
func (g *Group) Revision() uint64 {
	if g == nil {
		return store.AbsentRevision
	}
	return store.AsRevision(g.RowHash()[0])
}
