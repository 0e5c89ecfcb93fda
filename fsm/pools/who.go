package pools

import (
	"cmp"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A pool's access rules (restrictions, reservations and limits) each apply to certain users or hosts. A user's name is
// either a login (ann) or an e-mail address (ann@example.org). A client can claim any group, so the receiving node adds
// the request's origin: the address that it saw (Ip), and the groups of the caller's token or login (VouchedGroups).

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
	ask.SignIn = s.SignInBeside(ask.User)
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

// RestrictionsOf returns all restrictions of a pool. Some may be nil.
func RestrictionsOf(p *fsmpb.Pool) []*fsmpb.Restriction {
	list := []*fsmpb.Restriction{p.Restriction}
	for _, product := range p.Products {
		list = append(list, product.Restriction, product.BorrowRestriction)
	}
	return list
}

// WhosOf returns everybody whom a pool's access rules name, apart from a restriction's lists of e-mail addresses.
func WhosOf(p *fsmpb.Pool) []groups.Who {
	list := slices.Concat(lists.Map(RestrictionsOf(p), Included), lists.Map(RestrictionsOf(p), excluded))
	for _, x := range p.Products {
		for _, r := range x.Reservations {
			list = append(list, groups.WhoOf(r))
		}
	}
	for _, x := range p.Limits {
		list = append(list, groups.WhoOf(x))
	}
	for _, x := range p.Guests {
		list = append(list, groups.Who{Users: x.Users})
	}
	return list
}

// Lookup has what checkouts need to know of a pool's definition.
type Lookup struct {
	Groups      []string // sorted
	Guests      []string // sorted
	NeedsOrigin bool     // the pool names a network, or a group, which may contain some
	Reserved    uint64   // the seats of all reservations
	// OneSeat has the charge of one plain seat for each of several contracts. Most leases share these.
	OneSeat map[string]*fsmpb.Charge
	resourceLookup
	maintenanceLookup
}

func newPoolLookup(p *fsmpb.Pool) (lookup Lookup) {
	for _, who := range WhosOf(p) {
		lookup.Groups = append(lookup.Groups, who.Groups...)
		lookup.NeedsOrigin = lookup.NeedsOrigin || len(who.Groups)+len(who.Networks) > 0
	}
	lookup.Groups = lists.SortedSet(lookup.Groups)
	lookup.Guests = GuestsOf(p)
	lookup.Reserved = lists.Sum(p.Products, func(x *fsmpb.PoolProduct) uint64 { return ReservedSeats(x, "") })
	lookup.OneSeat = chargesOfOneSeat(p)
	return lookup
}

// Requester describes a user who requests or holds seats, as a pool's access rules see them.
type Requester struct {
	Tables *Tables
	Pool   *Pool
	// User, Machine and ClaimedGroups come from the caller.
	User, Machine string
	ClaimedGroups []string
	// IP and VouchedGroups were observed or verified by the receiving node. IP is empty if the address is unknown.
	IP                string
	VouchedGroups     []string
	LoginsMatchEmails bool   // a login can match an e-mail address
	IsInvited         bool   // they are a guest of the product that MayUse has last checked
	filterHash        uint64 // the login's hash for Group.MayList, or 0 until it is needed
}

// RequesterOf returns who is behind a request. It is short enough to be inlined, which saves an allocation.
func (t *Tables) RequesterOf(p *Pool, ask *fsmpb.Checkout) *Requester {
	return new(t.requesterOf(p, ask))
}

func (t *Tables) requesterOf(p *Pool, ask *fsmpb.Checkout) Requester {
	return Requester{
		Tables: t, Pool: p, User: ask.User, Machine: MachineOf(ask), ClaimedGroups: ask.Groups,
		IP: ask.Ip, VouchedGroups: ask.VouchedGroups, LoginsMatchEmails: ask.Logins,
	}
}

// IsAdmittedBy is like Matches, for a rule that grants something. A login and an address then need a login domain to
// count as one person (rule W1).
func (r *Requester) IsAdmittedBy(w groups.Who) bool {
	isMember := func(name string) bool { return r.inGroup(name, (*groups.Group).Wide) }
	return r.isAdmittedAs(w.Users, r.Pool.Wide) || matchDomain(w.Domains, r.domain()) ||
		slices.ContainsFunc(w.Groups, isMember) || r.onMachine(w.Machines) || r.inNetwork(w.Networks)
}

// Matches reports whether any entry of w may mean the requester (rule W1).
func (r *Requester) Matches(w groups.Who) bool {
	return r.IsOneOf(w.Users) || matchDomain(w.Domains, r.domain()) || slices.ContainsFunc(w.Groups, r.InGroup) ||
		r.onMachine(w.Machines) || r.inNetwork(w.Networks)
}

func (r *Requester) emailAddress() string { return r.Pool.Domain().Address(r.User) }

// Domain returns the login domain that applies in the pool: its own, or else its company's (rule W1).
func (p *Pool) Domain() person.Domain { return cmp.Or(person.Domain(p.LoginDomain), p.CompanyDomain) }

// PersonIn returns the name by which a pool identifies a user (rule W1).
func (t *Tables) PersonIn(p *Pool, user string) string {
	if !t.HasRule(rules.LoginIsThePerson) {
		return user
	}
	return p.Domain().Key(user)
}

// LoginHash is the key by which indexes find a person's rows under both the login and the e-mail address.
func LoginHash(user string) uint64 { return store.Hash64(person.Login(user)) }

func (r *Requester) domain() string { return person.DomainOf(r.emailAddress()) }

// IsOneOf reports whether an entry of a sorted list may mean the user (rule W1).
func (r *Requester) IsOneOf(users []string) bool { return r.isAdmittedAs(users, person.Wide{}) }

func (r *Requester) isAdmittedAs(users []string, wide person.Wide) bool {
	if !r.LoginsMatchEmails {
		return sortedContains(users, r.User)
	}
	return len(users) > 0 && r.Tables.ParseName(r.Pool.Domain(), r.User).Admitted(users, wide)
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
	return r.inGroup(name, func(*groups.Group) person.Wide { return person.Wide{} })
}

func (r *Requester) inGroup(name string, wideNames func(*groups.Group) person.Wide) bool {
	if r.listsGroup(r.VouchedGroups, name) || r.Pool.TrustsCaller() && r.listsGroup(r.ClaimedGroups, name) {
		return true
	}
	g := r.Tables.GroupIn(r.Pool, name)
	return g != nil && r.isMemberOf(g, wideNames(g))
}

// onMachine reports whether a list has the requester's host. A name without a domain matches in any domain.
func (r *Requester) onMachine(machines []string) bool {
	if len(machines) == 0 {
		return false
	}
	name := strings.TrimSuffix(r.Machine, ".")
	// The host ws-17.lab.example matches its full name, *.lab.example and ws-17.
	if matchDomain(machines, name) || sortedContains(machines, plain.ShortHostName(name)) {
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
	ip, err := netip.ParseAddr(r.IP)
	return err == nil && slices.ContainsFunc(networks, func(text string) bool {
		network, _ := groups.ParseNetwork(text)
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

// PoolsAboutPeople returns those of the view's pools that can matter to a person who has no seat or ticket in them,
// sorted by name. They name people, reserve seats, or leave it to a monitored server who gets one.
func (t *Tables) PoolsAboutPeople() []*Pool {
	if t.OnlyCustomer != "" {
		return slices.DeleteFunc(t.CustomerPools(t.OnlyCustomer), func(p *Pool) bool { return !p.isAboutPeople() })
	}
	return lists.Map(t.personalPools.Keys(), t.PoolDefinition)
}

func (p *Pool) isAboutPeople() bool {
	reserves := func(x *fsmpb.PoolProduct) bool { return len(x.Reservations) > 0 }
	return p.Monitoring != nil || slices.ContainsFunc(p.Products, reserves) || len(p.People()) > 0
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

// AdmittedPeople returns, sorted, the names to which a definition grants something.
func AdmittedPeople(p *fsmpb.Pool) []string {
	list := slices.Concat(GuestsOf(p), Reserved(p).Users)
	for _, r := range RestrictionsOf(p) {
		list = append(append(list, r.GetIncludeUsers()...), r.GetIncludeEmails()...)
	}
	return lists.SortedSet(list)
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
	p := t.PoolDefinition(pool)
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
		case requester.ReservationFor(poolProduct) != "":
			reserved = append(reserved, user)
		default:
			allowed = append(allowed, user)
		}
	}
	return slices.Concat(reserved, allowed, spellings)[0]
}

// MachineOf returns the canonical name of a request's machine (rule N1).
func MachineOf(ask *fsmpb.Checkout) string { return cmp.Or(ask.Machine, plain.Lower(ask.Client)) }
