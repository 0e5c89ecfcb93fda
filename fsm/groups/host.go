package groups

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// indexHosts indexes a group, which may be nil, under its networks and the first labels of its hosts.
func (s *State) indexHosts(d store.Direction, g *Group) {
	for _, entry := range slices.Concat(lists.Map(g.Who().Machines, firstLabel), g.Who().Networks) {
		s.UpdateIndex(&s.groupHosts, d, store.OwnedName{Owner: groupKey(g.Customer, entry), Name: g.Name})
	}
}

func firstLabel(machine string) string {
	label, _, _ := strings.Cut(machine, ".")
	return label
}

// GroupsListHosts reports whether any group lists a host or a network.
func (t *Tables) GroupsListHosts() bool { return t.groupHosts.Keys.Len() > 0 }

// GroupsNearHost returns those of a customer's groups, or the cluster's, that may list a host or its address.
func (t *Tables) GroupsNearHost(customer, machine, ip string) []*Group {
	var names []string
	lookUp := func(entry string) {
		names = append(names, store.NamesOwnedBy(t.groupHosts, groupKey(customer, entry))...)
	}

	label := firstLabel(machine)
	lookUp(label)
	for i := range len(label) + 1 {
		lookUp(label[:i] + "*")
	}
	if address, err := netip.ParseAddr(ip); err == nil {
		for bits := range address.BitLen() + 1 {
			lookUp(netip.PrefixFrom(address, bits).Masked().String())
		}
	}
	return lists.Map(lists.SortedSet(names), func(name string) *Group { return t.GroupNamedExactly(customer, name) })
}
