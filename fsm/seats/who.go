package seats

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A pool's access rules (restrictions, reservations and limits) each apply to certain users or hosts. This file has the
// lists that name them (Who), the matching of a caller against such lists (Requester), and summaries of whom a pool's
// rules name.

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

// normalNetworks sorts networks in their canonical form. It keeps invalid entries, so that CheckNetwork reports them.
func normalNetworks(list []string) []string {
	return lists.SortedSet(lists.Map(list, func(text string) string {
		if network, ok := parseNetwork(text); ok {
			return network.String()
		}
		return text
	}))
}

// Requester describes a user who requests or holds seats, as a pool's access rules see them.
type Requester struct {
	Tables *Tables
	Pool   *Pool
	// User, machine and claimedGroups come from the caller.
	User, machine string
	claimedGroups []string
	// ip and vouchedGroups were observed or verified by the receiving node. ip is empty if the address is unknown.
	ip            string
	vouchedGroups []string
	// LoginsMatchEmails is true if a login (ann) can match an e-mail address (ann@example.org). It is false before
	// rules.Revision4.
	LoginsMatchEmails bool
}

// RequesterOf returns who is behind a request.
func (t *Tables) RequesterOf(p *Pool, ask *fsmpb.Checkout) *Requester {
	return &Requester{
		Tables: t, Pool: p, User: ask.User, machine: machineOf(ask), claimedGroups: ask.Groups,
		ip: ask.Ip, vouchedGroups: ask.VouchedGroups, LoginsMatchEmails: ask.Logins,
	}
}

// HolderOf returns who holds a lease, as far as the lease has recorded it.
func (t *Tables) HolderOf(p *Pool, l *Lease) *Requester {
	requester := &Requester{
		Tables:            t,
		Pool:              p,
		User:              l.User,
		machine:           plain.Lower(l.Client),
		LoginsMatchEmails: t.Follows(rules.PoolsKnowWhoAsks),
	}
	if details := l.Details; details != nil {
		requester.claimedGroups = details.Groups
		requester.ip = details.ip
		requester.vouchedGroups = details.vouchedGroups
		requester.machine = cmp.Or(details.machine, requester.machine)
	}
	return requester
}

// Machine returns the name of the requester's host.
func (a *Requester) Machine() string { return a.machine }

// Matches reports whether any entry of w names the requester (rule W1).
func (a *Requester) Matches(w Who) bool {
	return a.IsOneOf(w.Users) || matchDomain(w.domains, a.domain()) || slices.ContainsFunc(w.Groups, a.InGroup) ||
		a.onMachine(w.Machines) || a.inNetwork(w.networks)
}

// emailAddress returns the user's e-mail address. If the pool's login domain is example.org, ann becomes
// ann@example.org. Without a login domain, a login stays as it is.
func (a *Requester) emailAddress() string {
	if a.Pool.LoginDomain == "" || strings.Contains(a.User, "@") {
		return a.User
	}
	return a.User + "@" + a.Pool.LoginDomain
}

// personIn returns the name by which a pool identifies a user (rule W1). If the pool's login domain is example.org,
// both ann and ann@example.org become ann.
func (t *Tables) personIn(p *Pool, user string) string {
	login, domain, _ := strings.Cut(user, "@")
	if login != "" && domain == p.LoginDomain && domain != "" && t.Follows(rules.LoginIsThePerson) {
		return login
	}
	return user
}

// LoginOf returns the part of a user's name before the first @.
func LoginOf(user string) string {
	login, _, _ := strings.Cut(user, "@")
	return login
}

// loginHash is the key by which indexes find a person's rows under both the login and the e-mail address.
func loginHash(user string) uint64 { return store.Hash64(LoginOf(user)) }

// domain returns the domain of the user's e-mail address, or "" if they have only a login.
func (a *Requester) domain() string { return domainOf(a.emailAddress()) }

// IsOneOf reports whether a list has the user. A login stands for its address at the pool's login
// domain, or at any domain if the pool has none.
func (a *Requester) IsOneOf(users []string) bool {
	if sortedContains(users, a.User) {
		return true
	}
	if len(users) == 0 || !a.LoginsMatchEmails {
		return false
	}
	loginDomain := a.Pool.LoginDomain
	if at := strings.LastIndexByte(a.User, '@'); at >= 0 {
		// The user is an address, so look for its login.
		domainFits := loginDomain == "" || loginDomain == domainOf(a.User)
		return domainFits && sortedContains(users, a.User[:at])
	}
	// The user is a login, so look for its address.
	if loginDomain != "" {
		return sortedContains(users, a.emailAddress())
	}
	return anyHasPrefix(users, a.User+"@")
}

// anyHasPrefix reports whether an entry of a sorted list begins with prefix.
func anyHasPrefix(sorted []string, prefix string) bool {
	i, _ := slices.BinarySearch(sorted, prefix)
	return i < len(sorted) && strings.HasPrefix(sorted[i], prefix)
}

// InGroup reports whether the requester is in a group (rule W2). The node may vouch for that, the caller may claim
// it if the pool trusts callers, or a stored group may list the requester.
func (a *Requester) InGroup(name string) bool {
	if a.listsGroup(a.vouchedGroups, name) {
		return true
	}
	if a.Pool.TrustsCaller() && a.listsGroup(a.claimedGroups, name) {
		return true
	}
	g := a.Tables.GroupIn(a.Pool, name)
	return g != nil && a.Matches(g.Who())
}

// ShortHostName returns a host's name without its domain.
func ShortHostName(machine string) string {
	short, _, _ := strings.Cut(machine, ".")
	if strings.Trim(short, "0123456789") == "" {
		return machine // an IPv4 address has no domain
	}
	return short
}

// onMachine reports whether a list has the requester's host. A name without a domain matches that name in any domain,
// so ws-17 and ws-17.lab.example match each other.
func (a *Requester) onMachine(machines []string) bool {
	if len(machines) == 0 {
		return false
	}
	name := strings.TrimSuffix(a.machine, ".")
	// The host ws-17.lab.example matches its full name, *.lab.example and ws-17.
	if matchDomain(machines, name) || sortedContains(machines, ShortHostName(name)) {
		return true
	}
	// The host ws-17 matches ws-17.lab.example.
	if !strings.Contains(name, ".") && anyHasPrefix(machines, name+".") {
		return true
	}
	// Try each wildcard that would match. For the host lab, these are l*, la* and lab*.
	for i := range len(name) {
		if sortedContains(machines, name[:i+1]+"*") {
			return true
		}
	}
	return false
}

func (a *Requester) inNetwork(networks []string) bool {
	if len(networks) == 0 {
		return false
	}
	ip, err := netip.ParseAddr(a.ip)
	return err == nil && slices.ContainsFunc(networks, func(text string) bool {
		network, _ := parseNetwork(text)
		return network.Contains(ip)
	})
}

// reservationFor returns the name of the product's first reservation that matches the requester, or "" if none does
// (rule P7).
func (a *Requester) reservationFor(product *fsmpb.PoolProduct) string {
	for _, r := range product.GetReservations() {
		if a.Matches(WhoOf(r)) {
			return r.Name
		}
	}
	return ""
}

// ReservationFor is like Requester.reservationFor, but costs nothing for a product without reservations.
func (t *Tables) ReservationFor(p *Pool, product *fsmpb.PoolProduct, ask *fsmpb.Checkout) string {
	if len(product.GetReservations()) == 0 {
		return ""
	}
	return t.RequesterOf(p, ask).reservationFor(product)
}

// TrustsCaller reports whether the pool accepts the groups that a request claims, as it does by default (rule W2).
func (p *Pool) TrustsCaller() bool { return p.TrustCallerGroups == nil || *p.TrustCallerGroups }

// RestrictionsOf returns all restrictions of a pool. Some may be nil.
func RestrictionsOf(p *fsmpb.Pool) []*fsmpb.Restriction {
	list := []*fsmpb.Restriction{p.Restriction}
	for _, product := range p.Products {
		list = append(list, product.Restriction, product.BorrowRestriction)
	}
	return list
}

// WhosOf returns everybody whom a pool's restrictions, reservations and limits name. A restriction's separate lists of
// e-mail addresses are not part of a Who, and are left out.
func WhosOf(p *fsmpb.Pool) []Who {
	list := slices.Concat(lists.Map(RestrictionsOf(p), Included), lists.Map(RestrictionsOf(p), excluded))
	for _, x := range p.Products {
		for _, r := range x.Reservations {
			list = append(list, WhoOf(r))
		}
	}
	for _, x := range p.Limits {
		list = append(list, WhoOf(x))
	}
	return list
}

// poolLookup holds the groups and seats that a pool's definition names, for quick lookups.
type poolLookup struct {
	// groups is sorted.
	groups []string
	// needsOrigin is true if the IP address of a request can matter: the pool names a network, or a group, which
	// may contain networks.
	needsOrigin bool
	// resources finds a resource pool's seats by their names, and outOfService lists those that can't be used.
	resources    map[string]*fsmpb.OwnSeat
	outOfService []*fsmpb.OwnSeat
}

func newPoolLookup(p *fsmpb.Pool) (n poolLookup) {
	for _, who := range WhosOf(p) {
		n.groups = append(n.groups, who.Groups...)
		n.needsOrigin = n.needsOrigin || len(who.Groups)+len(who.networks) > 0
	}
	n.groups = lists.SortedSet(n.groups)
	n.resources, n.outOfService = indexResources(p.Seats)
	return n
}

// hasRevision4AccessRules reports whether a pool has access rules that need rules.Revision4.
func hasRevision4AccessRules(p *fsmpb.Pool) bool {
	if p == nil {
		return false
	}
	// Earlier rules restrict only by domain and e-mail address, and don't reserve for hosts or networks.
	isNewerRestriction := func(r *fsmpb.Restriction) bool {
		allEntries := Included(r).Len() + excluded(r).Len() // e-mail addresses are not counted
		domainEntries := len(r.GetIncludeDomains()) + len(r.GetExcludeDomains())
		return allEntries > domainEntries
	}
	isNewerReservation := func(r *fsmpb.Reservation) bool { return len(r.GetMachines())+len(r.GetNetworks()) > 0 }
	hasNewerRules := func(product *fsmpb.PoolProduct) bool {
		return product.GetBorrowRestriction() != nil || isNewerRestriction(product.GetRestriction()) ||
			slices.ContainsFunc(product.GetReservations(), isNewerReservation)
	}
	return p.TrustCallerGroups != nil || p.LoginDomain != "" || len(p.Limits) > 0 ||
		isNewerRestriction(p.Restriction) || slices.ContainsFunc(p.Products, hasNewerRules)
}
