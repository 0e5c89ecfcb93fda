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
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A pool's access rules (restrictions, reservations and limits) each apply to certain users or hosts.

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

// This part completes a checkout request (ask) before it is decided, and saves the parts that are needed afterwards.
//
// The main addition is the request's origin. A pool may admit only the network 10.1.0.0/16 or the group cad, and a
// client can claim anything in ask.Groups. So the receiving node supplies the address that it saw (Ip), and the groups
// of the caller's token or login (VouchedGroups).
//
//	AddObservedOrigin  adds the origin, and the other fields that the state machine sets
//	recordOrigin       saves the origin in the command's outcome, for reports
//	leaseDetailsOf     saves the origin, the host and the program's requirements in the lease, for later checks
//
// HasRule(rules.X) is true today. It is false only for log entries from before change X, which must replay as they ran.

// MaxVouchedGroups bounds the groups that a node vouches for in one command.
const MaxVouchedGroups = plain.MaxEntries

// AddObservedOrigin fills in the fields of a normalised request that a command's body can't set: two compatibility
// flags, the sign-in, the demand for a proof, and the origin (rule W1). The node puts the origin outside the body, so
// that a retry from another address still counts as the same request (rule E1).
func (s *State) AddObservedOrigin(ask *fsmpb.Checkout) {
	if !s.HasRule(rules.PoolsKnowWhoAsks) {
		return
	}
	// A queued request (a ticket) is stored with these two flags, so a ticket from before an upgrade lacks them and
	// keeps its old behaviour. Logins lets the login ann match ann@example.org in access rules.
	ask.Logins = true
	// Apart is set today for every request that may queue. If Ann's ticket needs contract A and Bob's needs B, it keeps
	// Bob from waiting behind Ann (rule Q1). QueuesAreServedLast only identifies the revision that added this.
	ask.Apart = s.HasRule(rules.QueuesAreServedLast) && ask.Queue

	ask.SignIn = s.signInBeside(ask.User)

	c := s.Command
	if s.HasRule(rules.ProofsGetBoundSeats) {
		// A proof is a signed response which shows that a seat comes from the program's vendor. A caller asks for one
		// explicitly, or by naming the vendor keys that they trust, and then gets only seats that have one (rule C6).
		ask.TrustedKeys = s.knownVendorKeys(slices.Concat(ask.Choice.GetVendorKeys(), c.GetTrustedKeys()))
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

// prepareExplain prepares s, a temporary copy of the state, to explain whether a checkout would succeed at nowMs. cmd
// is the checkout as it was received, and ask is its normalised form, which gets the origin from cmd.
func (s *State) prepareExplain(ask, cmd *fsmpb.Checkout, nowMs int64) {
	s.Now = s.Now.Tick(nowMs, 0)
	// AddObservedOrigin reads the current command. An explanation has none, so make one up.
	s.Command = &fsmpb.Command{Ip: cmd.Ip, Groups: cmd.VouchedGroups, TrustedKeys: cmd.TrustedKeys}
	s.AddObservedOrigin(ask)
}

// recordOrigin adds to the outcome the address and the groups by which a pool judged a request, so that a
// report can replay it. It records nothing for a pool whose rules use neither.
func (s *State) recordOrigin(p *Pool, ask *fsmpb.Checkout) {
	outcome := s.Recorder.Outcome // nil if the details of this command are not recorded
	if p == nil || !p.lookup.needsOrigin || outcome == nil {
		return
	}
	requester := s.RequesterOf(p, ask)
	recorded := PublicAsk(ask) // a copy without secrets and without the fields that AddObservedOrigin sets
	recorded.Ip = ask.Ip
	// Of the groups that the pool's access rules mention, record those that the requester is in.
	for _, name := range p.lookup.groups {
		if requester.InGroup(name) && len(recorded.VouchedGroups) < MaxVouchedGroups {
			recorded.VouchedGroups = append(recorded.VouchedGroups, name)
		}
	}
	// Without an address or groups, the command's body already says everything.
	if recorded.Ip != "" || len(recorded.VouchedGroups) > 0 {
		outcome.Ask = recorded
	}
}

// leaseDetailsOf returns what a lease keeps of its request, or nil if there is nothing.
func leaseDetailsOf(r *Request) *LeaseDetails {
	details := LeaseDetails{
		CostCentre: r.Ask.CostCentre, Job: r.Ask.Job, Groups: r.Ask.Groups, vouchedGroups: r.Ask.VouchedGroups,
		signIn: r.Ask.SignIn,
	}
	if r.pool.lookup.needsOrigin {
		details.ip = strings.Clone(r.Ask.Ip)
	}
	// Client is the host name as it was sent, and Machine is its canonical name (rule N1). A lease without a machine
	// falls back on Client in lower case, which is enough if both give the same short host name.
	if r.Ask.Machine != "" && ShortHostName(r.Ask.Machine) != ShortHostName(plain.Lower(r.Ask.Client)) {
		details.machine = r.Ask.Machine
	}
	details.needsProof = r.Ask.Proof
	details.trustedKeys = r.Ask.TrustedKeys
	// If its contract ends, the lease can move only to one that covers the program's release date. Old log entries kept
	// the date only for products that are licensed per project.
	if r.Ask.Project != "" || r.Tables.HasRule(rules.SeatsMoveAsRequests) {
		details.releasedMs = r.Ask.ReleasedMs
	}
	// A borrowed seat can be locked to a host's fingerprint. If several logins on that host share the seat, the others
	// keep their access when one of them extends the borrow.
	details.fingerprint, details.locked = r.leaseLock()
	details.otherLogins = r.inheritedLogins()
	return NewLeaseDetails(details)
}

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

func newPoolLookup(p *fsmpb.Pool) (lookup poolLookup) {
	for _, who := range WhosOf(p) {
		lookup.groups = append(lookup.groups, who.Groups...)
		lookup.needsOrigin = lookup.needsOrigin || len(who.Groups)+len(who.networks) > 0
	}
	lookup.groups = lists.SortedSet(lookup.groups)
	lookup.resources, lookup.outOfService = indexResources(p.Seats)
	return lookup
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

// This part decides whether a pool's access rules apply to a caller. Each rule has a Who, which is a set of sorted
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

// SeatUser says who has a lease or a ticket, and where.
type SeatUser struct {
	User, Client, Pool string
	Waits              bool
}

// SeatUsers visits the users of all leases and tickets. It copies nothing, so that a search for a
// part of a name is quick.
func (t *Tables) SeatUsers(visit func(SeatUser)) {
	t.ascendLeases(new(LeaseFilter), func(l *Lease) bool {
		if !l.Lingering { // a lingering lease has been checked in already
			visit(SeatUser{User: l.User, Client: l.Client, Pool: l.Pool})
		}
		return true
	})
	t.ascendTickets(func(ticket *Ticket) bool {
		visit(SeatUser{User: ticket.Ask.User, Client: ticket.Ask.Client, Pool: ticket.Ask.Pool, Waits: true})
		return true
	})
}

// People returns the logins and addresses in a pool's restrictions, reservations and limits.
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

// GroupsOf returns the names of the groups that list any spelling of a person's name (rule N1). The login "ann"
// matches the address ann@ at any domain, as it does in a pool without a login domain (rule W1).
func (t *Tables) GroupsOf(spellings []string) (list []string) {
	poolWithoutDomain := &Pool{Pool: new(fsmpb.Pool)}
	for _, g := range t.Groups("", math.MaxInt) {
		isMember := func(user string) bool {
			requester := &Requester{Pool: poolWithoutDomain, User: user, LoginsMatchEmails: true}
			return requester.IsOneOf(g.Members.GetUsers())
		}
		if slices.ContainsFunc(spellings, isMember) {
			list = append(list, g.Name)
		}
	}
	return list
}

// Older builds stored names as they were typed, so a pool's lists and its tickets may spell one person's name in
// different ways. The state machine can't compute the possible spellings, because it must not depend on Unicode tables
// (rules D1, N1). So the node that receives a request computes them, and uses the queries below to find the spelling
// that is stored.

// ListedSpelling picks the spelling of a user's name that matches the pool's lists. It prefers an excluded
// spelling, then an allowed one with a reservation, then any allowed one. Otherwise it returns
// the first spelling.
func (t *Tables) ListedSpelling(pool, product string, spellings []string) string {
	p, _ := t.PoolTable.Get(pool)
	if p == nil || len(spellings) < 2 {
		return spellings[0]
	}
	poolProduct := p.Product(product)
	best := spellings[0]
	bestRank := spellingNotAllowed
	for _, user := range spellings {
		user = plain.Lower(user)
		rank := rankSpelling(&Requester{Tables: t, Pool: p, User: user}, poolProduct)
		if rank == spellingExcluded {
			return user // another spelling must not get the user past an exclusion
		}
		if rank > bestRank {
			best = user
			bestRank = rank
		}
	}
	return best
}

// The ranks of a spelling. ListedSpelling prefers the later ones.
const (
	spellingNotAllowed = iota // denied without being named, for example by an allow list that lacks it
	spellingAllowed
	spellingReserved // allowed, and has a reservation
	spellingExcluded // named in a list of excluded users
)

// rankSpelling says how the rules of a pool and of one of its products treat the requester's name.
func rankSpelling(requester *Requester, product *fsmpb.PoolProduct) int {
	poolRules := requester.Pool.Restriction
	productRules := product.GetRestriction()
	user := requester.User
	if sortedContains(poolRules.GetExcludeEmails(), user) || sortedContains(productRules.GetExcludeEmails(), user) {
		return spellingExcluded
	}
	if requester.ExcludedBy(poolRules) != "" || requester.ExcludedBy(productRules) != "" {
		return spellingNotAllowed
	}
	if reservation := requester.reservationFor(product); reservation != "" {
		return spellingReserved
	}
	return spellingAllowed
}

// WaitingClient returns the host on which the user already waits for the pool's product, or "" if
// the user has no such ticket (rule Q5).
func (t *Tables) WaitingClient(ask *fsmpb.Checkout) string {
	onAnyHost := &fsmpb.Checkout{Pool: ask.Pool, Product: ask.Product, User: plain.Lower(ask.User)}
	if ticket := t.firstTicketFor(onAnyHost); t.ticketAlive(ticket) {
		return ticket.Ask.Client
	}
	return ""
}
