package seats

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A pool's access rules (restrictions, reservations and limits) each apply to certain users or hosts. A user's name is
// either a login (ann) or an e-mail address (ann@example.org). A client can claim any group, so the receiving node adds
// the request's origin: the address that it saw (Ip), and the groups of the caller's token or login (VouchedGroups).

// Who says whom a restriction, reservation, limit or group is about (rule W1). All lists are sorted.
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

// normalised returns a normalised copy, and an error for the first invalid entry, whose field begins with prefix.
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
	if name != "" && (rest == "" || strings.ContainsAny(rest, "*?")) { // CheckLine reports an empty name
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

// MaxVouchedGroups bounds the groups that a node vouches for in one command.
const MaxVouchedGroups = plain.MaxEntries

// AddObservedOrigin fills in the fields of a normalised request that a command's body can't set (rule W1). The node
// puts them outside the body, so that a retry from another address still counts as the same request (rule E1).
func (s *State) AddObservedOrigin(ask *fsmpb.Checkout) {
	if !s.HasRule(rules.PoolsKnowWhoAsks) {
		return
	}
	// Logins lets the login ann match ann@example.org. Apart keeps a ticket from waiting behind one that needs another
	// contract (rule Q1). Both are stored with a ticket, so that an upgrade doesn't change how it is treated.
	ask.Logins = true
	ask.Apart = ask.Queue && s.HasRule(rules.QueuesAreServedLast)
	ask.SignIn = s.signInBeside(ask.User)
	c := s.Command
	if s.HasRule(rules.ProofsGetBoundSeats) {
		// A caller who asks for a proof, or names the vendor keys that they trust, gets only seats with one (rule C6).
		ask.TrustedKeys = s.KnownVendorKeys(slices.Concat(ask.Choice.GetVendorKeys(), c.GetTrustedKeys()))
		ask.Proof = c.GetProof() || len(ask.TrustedKeys) > 0
	}
	const longestIP = len("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff")
	if len(c.GetIp()) <= longestIP {
		ask.Ip = c.GetIp()
	}
	// A command's strings point into its whole log entry. Copy them, so that a ticket doesn't keep the entry in memory.
	if ask.Queue {
		ask.Ip = strings.Clone(ask.Ip)
	}
	for _, name := range c.GetGroups() {
		if len(ask.VouchedGroups) < MaxVouchedGroups && s.AcceptsGroup(name) {
			ask.VouchedGroups = append(ask.VouchedGroups, strings.Clone(name))
		}
	}
}

// receiveForExplaining is receive at nowMs, for a checkout that carries its own origin. s must be a copy of the state.
func (s *State) receiveForExplaining(cmd *fsmpb.Checkout, nowMs int64) (*fsmpb.Checkout, error) {
	s.Now = s.Now.Tick(nowMs, 0)
	s.Command = &fsmpb.Command{
		Ip: cmd.GetIp(), Groups: cmd.GetVouchedGroups(), ActorName: cmd.GetSignIn(),
		Proof: cmd.GetProof(), TrustedKeys: cmd.GetTrustedKeys(),
	}
	return s.receive(cmd)
}

// recordOrigin adds to the outcome the address and groups by which a pool judged a request, for reports to replay.
func (s *State) recordOrigin(p *Pool, ask *fsmpb.Checkout) {
	if p == nil || !p.lookup.needsOrigin || s.Recorder.Outcome == nil {
		return
	}
	requester := s.RequesterOf(p, ask)
	recorded := PublicAsk(ask) // a copy without secrets and without the fields that AddObservedOrigin sets
	recorded.Ip = ask.Ip
	for _, name := range p.lookup.groups {
		if requester.InGroup(name) && len(recorded.VouchedGroups) < MaxVouchedGroups {
			recorded.VouchedGroups = append(recorded.VouchedGroups, name)
		}
	}
	// Without an address or groups, the command's body already says everything.
	if recorded.Ip != "" || len(recorded.VouchedGroups) > 0 {
		s.Recorder.Outcome.Ask = recorded
	}
}

// RestrictionsOf returns all restrictions of a pool. Some may be nil.
func RestrictionsOf(p *fsmpb.Pool) []*fsmpb.Restriction {
	list := []*fsmpb.Restriction{p.Restriction}
	for _, product := range p.Products {
		list = append(list, product.Restriction, product.BorrowRestriction)
	}
	return list
}

// WhosOf returns everybody whom a pool's access rules name, apart from a restriction's lists of e-mail addresses.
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
	for _, x := range p.Guests {
		list = append(list, Who{Users: x.Users})
	}
	return list
}

type poolLookup struct {
	groups       []string                  // sorted
	guests       []string                  // sorted
	needsOrigin  bool                      // the pool names a network, or a group, which may contain some
	resources    map[string]*fsmpb.OwnSeat // by name
	outOfService []*fsmpb.OwnSeat
	reserved     uint64 // the seats of all reservations
	// oneSeat has the charge of one plain seat for each of several contracts. Most leases share these.
	oneSeat map[string]*fsmpb.Charge
}

func newPoolLookup(p *fsmpb.Pool) (lookup poolLookup) {
	for _, who := range WhosOf(p) {
		lookup.groups = append(lookup.groups, who.Groups...)
		lookup.needsOrigin = lookup.needsOrigin || len(who.Groups)+len(who.networks) > 0
	}
	lookup.groups = lists.SortedSet(lookup.groups)
	lookup.guests = GuestsOf(p)
	lookup.reserved = lists.Sum(p.Products, func(x *fsmpb.PoolProduct) uint64 { return ReservedSeats(x, "") })
	lookup.resources, lookup.outOfService = indexResources(p.Seats)
	lookup.oneSeat = chargesOfOneSeat(p)
	return lookup
}

// hasRevision4AccessRules reports whether a pool has access rules that need rules.Revision4: any but restrictions by
// domain or e-mail address, and reservations for users, domains or groups.
func hasRevision4AccessRules(p *fsmpb.Pool) bool {
	isNewerRestriction := func(r *fsmpb.Restriction) bool {
		return Included(r).Len()+excluded(r).Len() > len(r.GetIncludeDomains())+len(r.GetExcludeDomains())
	}
	isNewerReservation := func(r *fsmpb.Reservation) bool { return len(r.GetMachines())+len(r.GetNetworks()) > 0 }
	hasNewerRules := func(product *fsmpb.PoolProduct) bool {
		return product.GetBorrowRestriction() != nil || isNewerRestriction(product.GetRestriction()) ||
			slices.ContainsFunc(product.GetReservations(), isNewerReservation)
	}
	return p.TrustCallerGroups != nil || p.LoginDomain != "" || len(p.Limits) > 0 ||
		isNewerRestriction(p.Restriction) || slices.ContainsFunc(p.Products, hasNewerRules)
}

// Requester describes a user who requests or holds seats, as a pool's access rules see them.
type Requester struct {
	Tables *Tables
	Pool   *Pool
	// User, machine and claimedGroups come from the caller.
	User, machine string
	claimedGroups []string
	// ip and vouchedGroups were observed or verified by the receiving node. ip is empty if the address is unknown.
	ip                string
	vouchedGroups     []string
	LoginsMatchEmails bool   // a login can match an e-mail address
	isInvited         bool   // they are a guest of the product that MayUse has last checked
	filterHash        uint64 // the login's hash for a loginFilter, or 0 until it is needed
}

// RequesterOf returns who is behind a request. It is short enough to be inlined, which saves an allocation.
func (t *Tables) RequesterOf(p *Pool, ask *fsmpb.Checkout) *Requester {
	return new(t.requesterOf(p, ask))
}

func (t *Tables) requesterOf(p *Pool, ask *fsmpb.Checkout) Requester {
	return Requester{
		Tables: t, Pool: p, User: ask.User, machine: machineOf(ask), claimedGroups: ask.Groups,
		ip: ask.Ip, vouchedGroups: ask.VouchedGroups, LoginsMatchEmails: ask.Logins,
	}
}

// HolderOf returns who holds a lease, as far as the lease has recorded it.
func (t *Tables) HolderOf(p *Pool, l *Lease) *Requester { return new(t.holderOf(p, l)) }

func (t *Tables) holderOf(p *Pool, l *Lease) Requester {
	details := l.details()
	return Requester{
		Tables: t, Pool: p, User: l.User, machine: l.hostName(), claimedGroups: details.Groups,
		ip: l.ip, vouchedGroups: details.vouchedGroups, LoginsMatchEmails: t.HasRule(rules.PoolsKnowWhoAsks),
	}
}

// Machine returns the name of the requester's host.
func (r *Requester) Machine() string { return r.machine }

// Matches reports whether any entry of w names the requester (rule W1).
func (r *Requester) Matches(w Who) bool {
	return r.IsOneOf(w.Users) || matchDomain(w.domains, r.domain()) || slices.ContainsFunc(w.Groups, r.InGroup) ||
		r.onMachine(w.Machines) || r.inNetwork(w.networks)
}

func (r *Requester) emailAddress() string { return r.Pool.Domain().Address(r.User) }

// Domain returns the login domain that applies in the pool: its own, or else its company's (rule W1).
func (p *Pool) Domain() person.Domain { return cmp.Or(person.Domain(p.LoginDomain), p.CompanyDomain) }

// personIn returns the name by which a pool identifies a user (rule W1).
func (t *Tables) personIn(p *Pool, user string) string {
	if !t.HasRule(rules.LoginIsThePerson) {
		return user
	}
	return p.Domain().Key(user)
}

// loginHash is the key by which indexes find a person's rows under both the login and the e-mail address.
func loginHash(user string) uint64 { return store.Hash64(person.Login(user)) }

func (r *Requester) domain() string { return person.DomainOf(r.emailAddress()) }

// IsOneOf reports whether a sorted list has the user (rule W1).
func (r *Requester) IsOneOf(users []string) bool {
	if !r.LoginsMatchEmails {
		return sortedContains(users, r.User)
	}
	return len(users) > 0 && r.Tables.ParseName(r.Pool.Domain(), r.User).In(users)
}

// ParseName reads a name as the cluster's access rules do. Without a state (nil), the newest rules apply.
func (t *Tables) ParseName(d person.Domain, name string) person.Name {
	if t != nil && !t.HasRule(rules.NamesSplitAtTheFirstAtSign) {
		return d.ParseEarlier(name)
	}
	return d.Parse(name)
}

func anyHasPrefix(sorted []string, prefix string) bool {
	i, _ := slices.BinarySearch(sorted, prefix)
	return i < len(sorted) && strings.HasPrefix(sorted[i], prefix)
}

// InGroup reports whether the requester is in a group (rule W2). The node may vouch for that, the caller may claim
// it if the pool trusts callers, or a stored group may list the requester.
func (r *Requester) InGroup(name string) bool {
	if r.listsGroup(r.vouchedGroups, name) || r.Pool.TrustsCaller() && r.listsGroup(r.claimedGroups, name) {
		return true
	}
	g := r.Tables.GroupIn(r.Pool, name)
	return g != nil && g.lists(r)
}

// ShortHostName returns a host's name without its domain.
func ShortHostName(machine string) string {
	short, _, _ := strings.Cut(machine, ".")
	if strings.Trim(short, "0123456789") == "" {
		return machine // an IPv4 address has no domain
	}
	return short
}

// onMachine reports whether a list has the requester's host. A name without a domain matches in any domain.
func (r *Requester) onMachine(machines []string) bool {
	if len(machines) == 0 {
		return false
	}
	name := strings.TrimSuffix(r.machine, ".")
	// The host ws-17.lab.example matches its full name, *.lab.example and ws-17.
	if matchDomain(machines, name) || sortedContains(machines, ShortHostName(name)) {
		return true
	}
	if !strings.Contains(name, ".") && anyHasPrefix(machines, name+".") { // ws-17 matches ws-17.lab.example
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

// TrustsCaller reports whether the pool accepts the groups that a request claims, as it does by default (rule W2).
func (p *Pool) TrustsCaller() bool { return p.TrustCallerGroups == nil || *p.TrustCallerGroups }

// SeatUser says who has a lease or a ticket, and where.
type SeatUser struct {
	User, Client, Pool string
	Waits              bool
}

// SeatUsers visits the users of all leases and tickets. It builds no statuses, so that searching is quick.
func (t *Tables) SeatUsers(visit func(SeatUser)) {
	for l := range t.matchingLeases(new(LeaseFilter)) {
		if !l.Lingering {
			visit(SeatUser{User: l.User, Client: l.Client, Pool: l.Pool})
		}
	}
	for _, ticket := range t.viewTickets() {
		visit(SeatUser{User: ticket.Ask.User, Client: ticket.Ask.Client, Pool: ticket.Ask.Pool, Waits: true})
	}
}

// People returns the logins and addresses in a pool's restrictions, reservations, limits and guests.
func (p *Pool) People() (list []string) {
	for _, r := range RestrictionsOf(p.Pool) {
		list = append(list, r.GetIncludeEmails()...)
		list = append(list, r.GetExcludeEmails()...)
	}
	for _, selector := range WhosOf(p.Pool) {
		list = append(list, selector.Users...)
	}
	return list
}

// UserList identifies one of a pool's lists of users across its definitions. A restriction's users and e-mail addresses
// count as one list.
type UserList struct {
	kind, product, name string
	Excludes            bool
}

// EditUsers replaces each list of users in a definition, and checks the result. edit returns a sorted list.
func EditUsers(p *fsmpb.Pool, edit func(which UserList, users []string) []string) (err error) {
	editBoth := func(which UserList, users, emails *[]string) {
		*users, *emails = edit(which, *users), edit(which, *emails)
		logins := slices.DeleteFunc(slices.Clone(*emails), person.IsAddress)
		*users, *emails = lists.Union(*users, logins), lists.Difference(*emails, logins)
	}
	editRestriction := func(kind, product string, r *fsmpb.Restriction) {
		if r != nil {
			editBoth(UserList{kind: kind, product: product}, &r.IncludeUsers, &r.IncludeEmails)
			editBoth(UserList{kind: kind, product: product, Excludes: true}, &r.ExcludeUsers, &r.ExcludeEmails)
			_, invalid := normalRestriction("pool "+p.Name+": restriction", r)
			err = cmp.Or(err, invalid)
		}
	}

	editRestriction("restriction", "", p.Restriction)
	for _, x := range p.Limits {
		x.Users = edit(UserList{kind: "limit", name: x.Name}, x.Users)
	}
	for _, x := range p.Guests {
		x.Users = edit(UserList{kind: "guests", product: x.Product}, x.Users)
	}
	for _, x := range p.Products {
		editRestriction("restriction", x.Name, x.Restriction)
		editRestriction("borrow restriction", x.Name, x.BorrowRestriction)
		for _, r := range x.Reservations {
			r.Users = edit(UserList{kind: "reservation", product: x.Name, name: r.Name}, r.Users)
		}
	}
	return err
}

// GroupsOf returns the names of the groups that list any spelling of a person's name (rules N1, W1).
func (t *Tables) GroupsOf(spellings []string) (list []string) {
	domain := t.LoginDomainOf(t.OnlyCustomer)
	for _, g := range t.Groups("", math.MaxInt) {
		isMember := func(user string) bool { return t.ParseName(domain, user).In(g.Members.GetUsers()) }
		if slices.ContainsFunc(spellings, isMember) {
			list = append(list, g.Name)
		}
	}
	return list
}

// ListedSpelling picks the spelling of a user's name that matches the pool's lists, in which older builds stored names
// as they were typed. It prefers an excluded spelling, then an allowed one with a reservation, then any allowed one,
// and then the first. The node computes the spellings, because that needs Unicode tables (rules D1, N1).
func (t *Tables) ListedSpelling(pool, product string, spellings []string) string {
	p, _ := t.PoolTable.Get(pool)
	if p == nil || len(spellings) < 2 {
		return spellings[0]
	}
	poolProduct := p.Product(product)
	poolRules, productRules := p.Restriction, poolProduct.GetRestriction()
	var reserved, allowed []string
	for _, user := range lists.Map(spellings, plain.Lower) {
		requester := &Requester{Tables: t, Pool: p, User: user}
		switch {
		case sortedContains(poolRules.GetExcludeEmails(), user), sortedContains(productRules.GetExcludeEmails(), user):
			return user // another spelling must not get the user past an exclusion
		case requester.ExcludedBy(poolRules) != "", requester.ExcludedBy(productRules) != "":
		case requester.reservationFor(poolProduct) != "":
			reserved = append(reserved, user)
		default:
			allowed = append(allowed, user)
		}
	}
	return slices.Concat(reserved, allowed, spellings)[0]
}
