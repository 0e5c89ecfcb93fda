package api

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/support"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/names"
)

// nameSearch is one search for customers, people, hosts, pools and so on, with the best matches so far.
type nameSearch struct {
	*visibility
	pattern                    names.Pattern
	customers                  support.Best[apiv1.FoundCustomer]
	people                     support.Best[apiv1.FoundPerson]
	hosts                      support.Best[support.Best[struct{}]] // each host has its users
	pools, products, contracts support.Best[struct{}]
	groups                     support.Best[struct{}]
	resources                  support.Best[apiv1.FoundResource]
}

func (s *service) find(c *call) (any, error) {
	return s.findText(c, c.query.RequiredText("q", request.CheckPerson))
}

func (s *service) findPrivately(c *call) (any, error) {
	text := c.form.TextUpTo("q", support.MaxMailBytes)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if _, _, hasKey := connection.FindCredential(text); hasKey || request.CheckPerson("q", text) == nil {
		return s.findText(c, text)
	}

	text = support.NameIn(text) // no name looks like the text, but a whole e-mail does
	if request.CheckPerson("q", text) != nil {
		return nil, problems.Newf(apiv1.CodeBadRequest,
			"The text is not a name, and has no key, e-mail address or order in it.").
			WithNext("Search for one name of at most 254 bytes.")
	}
	return s.findText(c, text)
}

func (s *service) findText(c *call, text string) (any, error) {
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	search := &nameSearch{visibility: s.visibilityOf(c, v)}
	if search.searchKey(text) {
		return search.results(), nil
	}

	search.pattern = names.PatternOf(text)
	pools := []string{}
	for _, search.view = range search.viewsToSearch(text) {
		pools = append(search.view.VisiblePoolNames(), pools...) // nil for the view of all pools, which comes alone
		for _, step := range []func(){
			search.searchContracts, search.searchSeats, search.searchAccounts, search.searchGroups, search.searchPools,
		} {
			if err := c.ctx.Err(); err != nil {
				return nil, err
			}
			step()
		}
	}
	search.view = v
	search.searchHistory(pools)
	search.searchGroupNames()
	search.searchResources(strings.Contains(text, "="))

	found := search.results()
	if name := support.NameIn(text); name != "" && name != text && support.IsEmpty(found) {
		return s.findText(c, name)
	}
	return found, nil
}

func (s *nameSearch) results() apiv1.Found {
	found := apiv1.Found{
		People:    []apiv1.FoundPerson{},
		Machines:  []apiv1.FoundMachine{},
		Pools:     s.pools.Names(),
		Products:  s.products.Names(),
		Contracts: s.contracts.Names(),
		Groups:    s.groups.Names(),
		More: s.people.Truncated || s.hosts.Truncated || s.pools.Truncated || s.products.Truncated ||
			s.customers.Truncated || s.contracts.Truncated || s.groups.Truncated || s.resources.Truncated,
	}
	for _, m := range s.resources.List {
		found.Resources = append(found.Resources, m.Value)
	}
	for _, m := range s.customers.List {
		found.Customers = append(found.Customers, m.Value)
	}
	for _, m := range s.people.List {
		m.Value.Name, m.Value.Customer = m.Name, m.Customer
		found.People = append(found.People, m.Value)
	}
	for _, m := range s.hosts.List {
		host := apiv1.FoundMachine{Name: m.Name, Customer: m.Customer, People: m.Value.Names()}
		found.Machines = append(found.Machines, host)
	}
	return found
}

// matchPerson adds a person to the results and returns their entry, or nil if they are not among the best matches.
// The person also matches if otherText does, which can be their full name, for example.
func (s *nameSearch) matchPerson(customer string, domain person.Domain, name, otherText string) *apiv1.FoundPerson {
	name = domain.Address(name)
	rank, found := s.pattern.Rank(name)
	if !found && otherText != "" {
		found = s.pattern.Matches(otherText) // rank stays at its worst value, because the name didn't match
	}
	if !found || auditindex.IsErasedName(name) {
		return nil
	}
	if person.IsAddress(name) {
		customer = "" // an address is the same person everywhere (rule M7)
	}
	return s.people.FindOrInsert(rank, names.Key(name), s.shownCustomer(customer))
}

// matchRequester records the host and the user of a lease or request if they match and the caller may see them.
// It returns the user's entry, or nil.
func (s *nameSearch) matchRequester(user, host, pool string) *apiv1.FoundPerson {
	domain := s.view.DomainIn(pool)
	rank, hostMatches := s.pattern.Rank(host)
	matches := hostMatches || s.pattern.Matches(domain.Address(user))
	if !matches || !s.seesSeats(s.isCallerIn(pool, user), pool) {
		return nil
	}
	customer := s.view.CustomerOfPool(pool)
	if hostMatches && !auditindex.IsErasedName(user) {
		if users := s.hosts.FindOrInsert(rank, plain.Lower(host), s.shownCustomer(customer)); users != nil {
			users.FindOrInsert(0, domain.Address(names.Key(user)), "") // a host's users all have the same rank
		}
		s.matchCustomer(customer, "host", host)
	}
	return s.matchPerson(customer, domain, user, "")
}

func (s *nameSearch) searchSeats() {
	visit := func(x pools.SeatUser) {
		found := s.matchRequester(x.User, x.Client, x.Pool)
		switch {
		case found == nil:
		case x.Waits:
			found.Tickets++
		default:
			found.Leases++
		}
	}
	if s.callerName != "" {
		s.matchPerson("", s.view.DomainIn(""), s.callerName, "") // callers can find themselves even without a seat
	}
	if s.seesOtherPeople {
		s.view.SeatUsers(visit)
	} else if s.callerName != "" {
		owns := func(pool string) bool { return s.call.mayManageOwnSeatsIn(s.view, pool) }
		leases, tickets := s.view.SeatsOf(names.Spellings(s.callerName), owns, maxItemsPerPerson)
		for _, x := range leases {
			visit(pools.SeatUser{User: s.callerName, Client: x.Lease.Client, Pool: x.Lease.Pool})
		}
		for _, x := range tickets {
			visit(pools.SeatUser{User: s.callerName, Client: x.Ticket.Ask.Client, Pool: x.Ticket.Ask.Pool, Waits: true})
		}
	}
}

// searchHistory searches the node's index of recent users, and the newest audit entries that are not indexed yet.
// It reads the users of the given pools, or of all if pools is nil.
func (s *nameSearch) searchHistory(pools []string) {
	if !s.seesOtherPeople && s.callerName == "" {
		return
	}
	// Callers see their own history at least as far back as that of others, so nothing before ownSinceMs is visible.
	othersSinceMs := s.historyStart(false).UnixMilli()
	ownSinceMs := s.historyStart(true).UnixMilli()
	visit := func(requester auditindex.Requester, ms int64) {
		tooOldToSee := ms < ownSinceMs || ms < othersSinceMs && !s.isCallerIn(requester.Pool, requester.User)
		if tooOldToSee || s.predatesPool(requester.Pool, ms) {
			return
		}
		found := s.matchRequester(requester.User, requester.Host, requester.Pool)
		if found != nil && (found.LastSeen == nil || found.LastSeen.UnixMilli() < ms) {
			found.LastSeen = new(convert.Time(ms))
		}
	}
	s.visitRecentRequesters(s.view, pools, visit)
}

// visitRecentRequesters visits who has asked the given pools for a seat in the last month, and when. If pools is nil,
// it visits the users of all pools.
func (s *service) visitRecentRequesters(v *fsm.View, pools []string, visit func(auditindex.Requester, int64)) {
	indexedSeq := s.Node.TrailIndex().VisitRequesters(pools, visit)
	lastSeq := newestAuditSeq(v)
	scanLimitSeq := lastSeq - min(lastSeq, maxExaminedEntries)
	for _, entry := range v.WritesAfter(max(indexedSeq, scanLimitSeq), maxExaminedEntries) {
		if !fold.IsHeartbeat(entry) {
			outcome, _ := entry.DecodeOutcome() // an entry that can't be read names nobody
			auditindex.VisitRequesters(entry, outcome, func(x auditindex.Requester) {
				if pools == nil || slices.Contains(pools, x.Pool) {
					visit(x, entry.WallMs)
				}
			})
		}
	}
}

func (s *nameSearch) searchAccounts() {
	if !s.hasRight(roles.MayReadInstance) {
		return
	}
	for _, instance := range s.view.Instances("", 0, math.MaxInt) {
		if !s.seesInstance(instance.Serial) {
			continue
		}
		customer := s.view.CustomerOf(instance.Contract)
		domain := s.view.LoginDomainOf(customer)
		list, _ := s.view.Accounts(instance.Serial, "", math.MaxInt) // empty if the instance manages its own users
		for _, account := range list {
			otherText := fullName(account)
			for _, email := range account.Profile.GetEmails() {
				otherText += " " + email.Value
			}
			if found := s.matchPerson(customer, domain, account.Name, otherText); found != nil {
				found.HasAccount = true
				found.DisplayName = cmp.Or(found.DisplayName, fullName(account))
			}
		}
	}
}

func fullName(a *accounts.Account) string {
	p := a.Profile
	return cmp.Or(p.GetDisplayName(), p.GetFormattedName(), strings.TrimSpace(p.GetGivenName()+" "+p.GetFamilyName()))
}

func (s *nameSearch) searchGroups() {
	if s.hasRight(roles.MayReadGroups) {
		for _, g := range s.view.Groups("", groups.MaxGroups) {
			s.matchListedUsers(g.Customer, s.view.LoginDomainOf(g.Customer), g.Members.GetUsers())
		}
	}
}

// searchGroupNames finds the groups that the caller can list, which for an operator excludes those of hosted customers.
func (s *nameSearch) searchGroupNames() {
	if s.hasRight(roles.MayReadGroups) {
		for _, g := range s.view.Groups("", groups.MaxGroups) {
			s.matchName(&s.groups, g.Name)
		}
	}
}

// searchResources finds shared resources by what getPool would show of them. withKeys compares values as KEY=TEXT.
func (s *nameSearch) searchResources(withKeys bool) {
	seesValues := s.hasRight(roles.MayReadUse)
	for _, pool := range s.view.ListingPools() {
		if !s.view.MayRead(s.call.principal, fsm.ReadTarget{Right: roles.MayReadPool, Pool: pool.Name}) {
			continue
		}
		for _, x := range pool.Seats {
			rank, found := s.pattern.Rank(x.Name)
			match := ""
			if !found && seesValues {
				rank, match = s.bestValue(x.Values, withKeys)
			}
			if !found && match == "" {
				continue
			}
			if result := s.resources.FindOrInsert(rank, pools.ResourceTitle(x), pool.Name); result != nil {
				*result = apiv1.FoundResource{Pool: pool.Name, Name: pools.ResourceTitle(x), Match: match}
			}
		}
	}
}

// bestValue returns the value that matches best as KEY=TEXT, or "" if none does.
func (s *nameSearch) bestValue(values []*fsmpb.SeatValue, withKeys bool) (best int, match string) {
	for _, v := range values {
		text := v.Value
		if withKeys {
			text = v.Name + "=" + v.Value
		}
		if rank, found := s.pattern.Rank(text); found && (match == "" || rank < best) {
			best, match = rank, v.Name+"="+v.Value
		}
	}
	return best, match
}

func (s *nameSearch) matchListedUsers(customer string, domain person.Domain, users []string) {
	for _, user := range users {
		if p := s.matchPerson(customer, domain, user, ""); p != nil {
			p.Listed = true
		}
	}
}

func (s *nameSearch) matchName(matches *support.Best[struct{}], name string) {
	if rank, found := s.pattern.Rank(name); found {
		matches.FindOrInsert(rank, name, "")
	}
}

func (s *nameSearch) searchPools() {
	for _, pool := range s.view.PoolDefinitions() {
		inScope := s.coversPool(pool.Name)
		if inScope && s.hasRight(roles.MayList) {
			s.matchListedUsers(s.view.CustomerOf(pool.Contract), pool.Domain(), pool.People())
		}
		// Callers find a pool if they may see who uses it, may read the pool itself, or may check out its product.
		seesAllUse := inScope && (s.seesOtherPeople || s.hasRight(roles.MayReport))
		target := fsm.ReadTarget{Right: roles.MayReadPool, Pool: pool.Name}
		seesPool := seesAllUse || s.view.MayRead(s.call.principal, target)
		for _, product := range pool.Products {
			if !s.pattern.Matches(pool.Name) && !s.pattern.Matches(product.Name) {
				continue
			}
			if seesPool || s.mayUse(pool, product.Name) {
				s.matchName(&s.pools, pool.Name)
				s.matchName(&s.products, product.Name)
			}
		}
	}
}

// mayUse considers only an exclusion of the caller, and not other denials such as a full pool, as listMyPools does.
func (s *nameSearch) mayUse(p *pools.Pool, product string) bool {
	if s.callerName == "" || !p.Active || !s.call.mayManageOwnSeatsIn(s.view, p.Name) {
		return false
	}
	return s.simulateOwnCheckout(s.call, s.view, p.Name, product) != apiv1.CodeUserBarred
}

func (s *nameSearch) searchContracts() {
	if !s.hasRight(roles.MayReadContracts) {
		return
	}
	for _, contract := range s.view.Contracts("", math.MaxInt) {
		if s.view.MayRead(s.call.principal, fsm.ReadTarget{Right: roles.MayReadContracts, Contract: contract.Key()}) {
			for name := range contract.Doc.Products {
				s.matchName(&s.products, name)
			}
			s.matchName(&s.contracts, contract.Key())
			s.view.VisitCustomerNames(contract.Contract, func(kind, text string) {
				s.matchCustomer(contract.Customer(), kind, text)
			})
		}
	}
}

// visibility decides what a caller may see of people (rule R6). The search and a person's summary share it.
type visibility struct {
	*service
	call            *call
	view            *fsm.View
	callerName      string // empty unless the caller is a person
	seesOtherPeople bool
}

func (s *service) visibilityOf(c *call, v *fsm.View) *visibility {
	viewer := &visibility{service: s, call: c, view: v, callerName: names.Key(c.personName())}
	viewer.seesOtherPeople = viewer.hasRight(roles.MayListSeats)
	return viewer
}

func (v *visibility) hasRight(right roles.Right) bool { return hasRight(v.call.principal, right) }

// shownCustomer returns a hosted customer's id if the caller may list customers, and otherwise "".
func (v *visibility) shownCustomer(id string) string {
	if !v.hasRight(roles.MayRead) {
		return ""
	}
	return v.view.CompanyOf(id)
}

func (v *visibility) isCallerIn(pool, user string) bool {
	return v.callerName != "" && v.view.IsPersonIn(pool, names.Key(user), v.callerName)
}

// coversPool reports whether a pool belongs to the caller's site and customer. A pool that doesn't exist is
// covered only for callers who are limited to neither.
func (v *visibility) coversPool(pool string) bool {
	p := v.call.principal
	return p.Scope.Site == "" && p.Scope.Customer == "" || v.view.CoversPool(p, pool)
}

// seesSeats reports whether the caller may see seats in a pool: their own if own is set, and otherwise other
// people's. The pool is empty for a checkout that found none.
func (v *visibility) seesSeats(own bool, pool string) bool {
	switch {
	case v.seesOtherPeople && v.coversPool(pool):
		return true
	case !own:
		return false
	case pool == "":
		return v.call.hasClusterWideName(v.view)
	}
	return v.call.mayManageOwnSeatsIn(v.view, pool)
}

// predatesPool reports whether something happened in an earlier pool of the same name. That pool may have had
// another owner, so a caller who is limited to a site or customer must not see its history (rule M2).
func (v *visibility) predatesPool(pool string, ms int64) bool {
	if scope := v.call.principal.Scope; scope.Site == "" && scope.Customer == "" {
		return false
	}
	p := v.view.PoolDefinition(pool)
	return p != nil && ms < p.CreatedMs
}

func (v *visibility) seesInstance(serial uint64) bool {
	return v.view.MayRead(v.call.principal, fsm.ReadTarget{Right: roles.MayReadInstance, Instance: serial})
}

// historyStart returns how far back the caller may see their own history, or that of others. Where reports use
// pseudonyms, the history of others is only for callers who may read the audit trail (rule R5).
func (v *visibility) historyStart(own bool) time.Time {
	const day = 24 * time.Hour
	period := auditindex.RecentPeriod
	if days := v.view.Settings().PseudonymDays; !own && !v.hasRight(roles.MayRead) && days != base.ForEver {
		period = min(period, time.Duration(days)*day) //nolint:gosec // G115: the setting is at most ForEver
	}
	return v.Node.Wall().Add(-period).UTC().Truncate(time.Millisecond)
}
