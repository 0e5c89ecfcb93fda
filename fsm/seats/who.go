package seats

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
)

// A pool's access rules (restrictions, reservations and limits) each apply to certain users or hosts. This file has the
// lists that name them, and validates their entries. who_requester.go matches a caller against the lists.

// Who says whom a restriction, reservation, limit or group is about (rule W1). A request matches if
// any entry does. All lists are sorted.
type Who struct{ Users, domains, Groups, Machines, networks []string }

// WhoLists is a protobuf message with the five lists of a Who.
type WhoLists interface {
	GetUsers() []string
	GetDomains() []string
	GetGroups() []string
	GetMachines() []string
	GetNetworks() []string
}

// WhoOf returns the lists of a reservation or a limit, without copying them.
func WhoOf(m WhoLists) Who {
	return Who{m.GetUsers(), m.GetDomains(), m.GetGroups(), m.GetMachines(), m.GetNetworks()}
}

// Len returns the number of entries in all lists.
func (w Who) Len() int {
	return len(w.Users) + len(w.domains) + len(w.Groups) + len(w.Machines) + len(w.networks)
}

// normalised returns a copy whose lists are sorted and normalised, and an error for the first invalid entry.
// The names of the lists in an error begin with prefix.
func (w Who) normalised(prefix string) (Who, error) {
	next := Who{
		Users:    NormaliseList(w.Users),
		domains:  NormaliseList(w.domains),
		Groups:   slices.Sorted(slices.Values(w.Groups)),
		Machines: NormaliseList(w.Machines),
		networks: normalNetworks(w.networks),
	}
	return next, cmp.Or(
		plain.CheckList(prefix+"users", next.Users, plain.CheckLine),
		plain.CheckList(prefix+"domains", next.domains, checkDomain),
		plain.CheckList(prefix+"groups", next.Groups, plain.CheckGroup),
		plain.CheckList(prefix+"machines", next.Machines, CheckMachine),
		plain.CheckList(prefix+"networks", next.networks, CheckNetwork))
}

// CheckMachine accepts a host name, a prefix of host names (lab-*), or a domain (*.lab.example).
func CheckMachine(field, name string) error {
	rest, isDomain := strings.CutPrefix(name, "*.")
	if !isDomain {
		rest = strings.TrimSuffix(name, "*")
	}
	badPattern := rest == "" || strings.ContainsAny(rest, "*?")
	if name != "" && badPattern { // CheckLine reports an empty name
		return fmt.Errorf("%s: %.80q is not a machine (ws-17, lab-* or *.lab.example)", field, name)
	}
	return plain.CheckLine(field, name)
}

// CheckNetwork accepts an IP address, or a network in CIDR notation.
func CheckNetwork(field, network string) error {
	if _, ok := parseNetwork(network); !ok {
		return fmt.Errorf("%s: %.80q is not a network (192.0.2.0/24, 2001:db8::/32, or one address)", field, network)
	}
	return nil
}

// parseNetwork reads a network in CIDR notation, or a single address without an IPv6 zone.
func parseNetwork(text string) (netip.Prefix, bool) {
	if ip, err := netip.ParseAddr(text); err == nil {
		unmapped := ip.Unmap() // ::ffff:10.0.0.1 becomes 10.0.0.1
		return netip.PrefixFrom(unmapped, unmapped.BitLen()), ip.Zone() == ""
	}
	network, err := netip.ParsePrefix(text)
	// Addresses are compared as IPv4 where they can be, so ::ffff:10.0.0.0/104 would match nobody.
	return network.Masked(), err == nil && !network.Addr().Is4In6()
}

// normalNetworks returns the networks sorted and in canonical form. Invalid entries stay for CheckNetwork to report.
func normalNetworks(list []string) []string {
	return lists.SortedSet(lists.Map(list, func(text string) string {
		if network, ok := parseNetwork(text); ok {
			return network.String()
		}
		return text
	}))
}
