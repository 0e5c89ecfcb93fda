package seats

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file decides whether a pool's access rules apply to a caller. Each rule has a Who, which is a set of sorted
// lists of users, e-mail domains, groups, hosts and networks. A user's name is either a login (ann) or an e-mail
// address (ann@example.org).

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
		LoginsMatchEmails: t.HasRule(rules.PoolsKnowWhoAsks),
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
func (r *Requester) Machine() string { return r.machine }

// Matches reports whether any entry of w names the requester (rule W1).
func (r *Requester) Matches(w Who) bool {
	return r.IsOneOf(w.Users) || matchDomain(w.domains, r.domain()) || slices.ContainsFunc(w.Groups, r.InGroup) ||
		r.onMachine(w.Machines) || r.inNetwork(w.networks)
}

// emailAddress returns the user's e-mail address. If the pool's login domain is example.org, ann becomes
// ann@example.org. Without a login domain, a login stays as it is.
func (r *Requester) emailAddress() string {
	if r.Pool.LoginDomain == "" || strings.Contains(r.User, "@") {
		return r.User
	}
	return r.User + "@" + r.Pool.LoginDomain
}

// personIn returns the name by which a pool identifies a user (rule W1). If the pool's login domain is example.org,
// both ann and ann@example.org become ann.
func (t *Tables) personIn(p *Pool, user string) string {
	login, domain, _ := strings.Cut(user, "@")
	if login != "" && domain == p.LoginDomain && domain != "" && t.HasRule(rules.LoginIsThePerson) {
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
func (r *Requester) domain() string { return domainOf(r.emailAddress()) }

// IsOneOf reports whether a list has the user. A login stands for its address at the pool's login
// domain, or at any domain if the pool has none.
func (r *Requester) IsOneOf(users []string) bool {
	if sortedContains(users, r.User) {
		return true
	}
	if len(users) == 0 || !r.LoginsMatchEmails {
		return false
	}
	loginDomain := r.Pool.LoginDomain
	if at := strings.LastIndexByte(r.User, '@'); at >= 0 {
		// The user is an address, so look for its login.
		domainFits := loginDomain == "" || loginDomain == domainOf(r.User)
		return domainFits && sortedContains(users, r.User[:at])
	}
	// The user is a login, so look for its address.
	if loginDomain != "" {
		return sortedContains(users, r.emailAddress())
	}
	return anyHasPrefix(users, r.User+"@")
}

// anyHasPrefix reports whether an entry of a sorted list begins with prefix.
func anyHasPrefix(sorted []string, prefix string) bool {
	i, _ := slices.BinarySearch(sorted, prefix)
	return i < len(sorted) && strings.HasPrefix(sorted[i], prefix)
}

// InGroup reports whether the requester is in a group (rule W2). The node may vouch for that, the caller may claim
// it if the pool trusts callers, or a stored group may list the requester.
func (r *Requester) InGroup(name string) bool {
	if r.listsGroup(r.vouchedGroups, name) {
		return true
	}
	if r.Pool.TrustsCaller() && r.listsGroup(r.claimedGroups, name) {
		return true
	}
	g := r.Tables.GroupIn(r.Pool, name)
	return g != nil && r.Matches(g.Who())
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
func (r *Requester) onMachine(machines []string) bool {
	if len(machines) == 0 {
		return false
	}
	name := strings.TrimSuffix(r.machine, ".")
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

func (r *Requester) inNetwork(networks []string) bool {
	if len(networks) == 0 {
		return false
	}
	ip, err := netip.ParseAddr(r.ip)
	return err == nil && slices.ContainsFunc(networks, func(text string) bool {
		network, _ := parseNetwork(text)
		return network.Contains(ip)
	})
}

// reservationFor returns the name of the product's first reservation that matches the requester, or "" if none does
// (rule P7).
func (r *Requester) reservationFor(product *fsmpb.PoolProduct) string {
	for _, reservation := range product.GetReservations() {
		if r.Matches(WhoOf(reservation)) {
			return reservation.Name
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
