package groups

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
)

// Who says whom a restriction, reservation, limit or group is about (rule W1). All lists are sorted.
type Who struct{ Users, Domains, Groups, Machines, Networks []string }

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
	return len(w.Users) + len(w.Domains) + len(w.Groups) + len(w.Machines) + len(w.Networks)
}

// Normalised returns a normalised copy, and an error for the first invalid entry, whose field begins with prefix.
func (w Who) Normalised(prefix string) (Who, error) {
	next := Who{
		Users:    NormaliseList(w.Users),
		Domains:  NormaliseList(w.Domains),
		Groups:   slices.Sorted(slices.Values(w.Groups)),
		Machines: NormaliseList(w.Machines),
		Networks: normalNetworks(w.Networks),
	}
	return next, cmp.Or(
		plain.CheckList(prefix+"users", next.Users, plain.CheckLine),
		plain.CheckList(prefix+"domains", next.Domains, CheckDomain),
		plain.CheckList(prefix+"groups", next.Groups, plain.CheckGroup),
		plain.CheckList(prefix+"machines", next.Machines, CheckMachine),
		plain.CheckList(prefix+"networks", next.Networks, CheckNetwork))
}

// CheckMachine accepts a host name, a prefix of host names (lab-*), or a domain (*.lab.example).
func CheckMachine(field, name string) error {
	rest, isDomain := strings.CutPrefix(name, "*.")
	if !isDomain {
		rest = strings.TrimSuffix(name, "*")
	}
	if name != "" && (rest == "" || strings.ContainsAny(rest, "*?")) { // CheckLine reports an empty name
		return fmt.Errorf("%s: %.80q is not a machine (ws-17, lab-* or *.lab.example)", field, name)
	}
	return plain.CheckLine(field, name)
}

// CheckNetwork accepts an IP address, or a network in CIDR notation.
func CheckNetwork(field, network string) error {
	if _, ok := ParseNetwork(network); !ok {
		return fmt.Errorf("%s: %.80q is not a network (192.0.2.0/24, 2001:db8::/32, or one address)", field, network)
	}
	return nil
}

// ParseNetwork reads a network in CIDR notation, or a single address without an IPv6 zone.
func ParseNetwork(text string) (netip.Prefix, bool) {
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
		if network, ok := ParseNetwork(text); ok {
			return network.String()
		}
		return text
	}))
}

// NormaliseList returns a list in lower case, sorted and without duplicates.
func NormaliseList(list []string) []string { return lists.SortedSet(lists.Map(list, plain.Lower)) }

// CheckDomain validates a domain. A leading "*." stands for its subdomains.
func CheckDomain(field, domain string) error {
	const maxDomainLength = 253
	rest := strings.TrimPrefix(domain, "*.")
	isInvalid := func(c rune) bool {
		return !('a' <= c && c <= 'z' || '0' <= c && c <= '9' || c == '-' || c == '.')
	}
	emptyLabel := rest == "" || strings.HasPrefix(rest, ".") || strings.HasSuffix(rest, ".") ||
		strings.Contains(rest, "..")
	if emptyLabel || len(domain) > maxDomainLength || strings.ContainsFunc(rest, isInvalid) {
		return fmt.Errorf("%s: %.80q is not a domain (example.org, or *.example.org for its subdomains)", field, domain)
	}
	return nil
}
