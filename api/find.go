package api

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/input/names"
)

// maxFound is the length of each list that a search returns.
const maxFound = 25

// topMatches keeps the best matches of a search: an equal name, then those that begin with the text, then
// the shortest.
type topMatches[T any] struct {
	list      []*match[T]
	truncated bool
}

type match[T any] struct {
	rank  int
	name  string
	value T
}

// at returns the value that is kept for a name, or nil if there are enough better matches.
func (b *topMatches[T]) at(rank int, name string) *T {
	i, known := slices.BinarySearchFunc(b.list, name, func(m *match[T], name string) int {
		return cmp.Or(m.rank-rank, len(m.name)-len(name), strings.Compare(m.name, name))
	})
	if !known {
		b.truncated = b.truncated || len(b.list) == maxFound
		if i == maxFound {
			return nil
		}
		b.list = slices.Insert(b.list[:min(len(b.list), maxFound-1)], i, &match[T]{rank: rank, name: name})
	}
	return &b.list[i].value
}

func (b *topMatches[T]) names() []string {
	list := make([]string, len(b.list))
	for i, m := range b.list {
		list[i] = m.name
	}
	return list
}

// nameSearch is one search for people, hosts, pools and products, with the best matches so far.
type nameSearch struct {
	*visibility
	pattern         names.Pattern
	people          topMatches[apiv1.FoundPerson]
	machines        topMatches[topMatches[struct{}]]
	pools, products topMatches[struct{}]
}

func (s *service) find(c *call) (*answer, error) {
	text := c.query.RequiredText("q", request.Normalised(plain.CheckLine))
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	f := &nameSearch{visibility: s.visibilityOf(c, v), pattern: names.PatternOf(text)}
	f.inSeats()
	f.inHistory()
	f.inAccounts()
	f.inGroups()
	f.inPools()
	f.inContracts()
	found := apiv1.Found{
		People:   []apiv1.FoundPerson{},
		Machines: []apiv1.FoundMachine{},
		Pools:    f.pools.names(),
		Products: f.products.names(),
		More:     f.people.truncated || f.machines.truncated || f.pools.truncated || f.products.truncated,
	}
	for _, m := range f.people.list {
		m.value.Name = m.name
		found.People = append(found.People, m.value)
	}
	for _, m := range f.machines.list {
		found.Machines = append(found.Machines, apiv1.FoundMachine{Name: m.name, People: m.value.names()})
	}
	return ok(found), nil
}

// person returns what is kept of a person, or nil if the name is not among the best matches.
// also is another text that may match, such as the full name.
func (f *nameSearch) person(name, also string) *apiv1.FoundPerson {
	rank, found := f.pattern.Rank(name)
	if !found && (also == "" || !f.pattern.Matches(also)) || auditindex.IsErasedName(name) {
		return nil
	}
	return f.people.at(rank, names.Key(name))
}

// asker records the host and the user of a lease or request if they match and the caller may see them.
// It returns the user's entry, or nil.
func (f *nameSearch) asker(user, client, pool string) *apiv1.FoundPerson {
	rank, onMachine := f.pattern.Rank(client)
	if !onMachine && !f.pattern.Matches(user) || !f.seesSeats(f.isSelf(user), pool) {
		return nil
	}
	if onMachine && !auditindex.IsErasedName(user) {
		if users := f.machines.at(rank, names.LowerASCII(client)); users != nil {
			users.at(0, names.Key(user))
		}
	}
	return f.person(user, "")
}

func (f *nameSearch) inSeats() {
	note := func(x seats.SeatUser) {
		switch p := f.asker(x.User, x.Client, x.Pool); {
		case p == nil:
		case x.Waits:
			p.Tickets++
		default:
			p.Leases++
		}
	}
	if f.self != "" {
		f.person(f.self, "")
	}
	if f.seesOthers {
		f.view.SeatUsers(note)
	} else if f.self != "" {
		owns := func(pool string) bool { return f.call.ownsIn(f.view, pool) }
		leases, tickets := f.view.SeatsOf(names.Spellings(f.self), owns, maxPerPerson)
		for _, x := range leases {
			note(seats.SeatUser{User: f.self, Client: x.Lease.Client, Pool: x.Lease.Pool})
		}
		for _, x := range tickets {
			note(seats.SeatUser{User: f.self, Client: x.Ticket.Ask.Client, Pool: x.Ticket.Ask.Pool, Waits: true})
		}
	}
}

// inHistory searches the node's index of recent users, and the audit rows that are not indexed yet.
func (f *nameSearch) inHistory() {
	if !f.seesOthers && f.self == "" {
		return
	}
	others := f.since(false).UnixMilli()
	own := f.since(true).UnixMilli()
	note := func(a auditindex.Requester, ms int64) {
		if ms < own || ms < others && !f.isSelf(a.User) || f.predates(a.Pool, ms) {
			return
		}
		if p := f.asker(a.User, a.Client, a.Pool); p != nil && (p.LastSeen == nil || p.LastSeen.UnixMilli() < ms) {
			p.LastSeen = new(time.UnixMilli(ms).UTC())
		}
	}
	known := f.Node.TrailIndex().VisitRequesters(f.view.VisiblePoolNames(), note)
	last, _, _ := f.view.Chain()
	for _, w := range f.view.WritesAfter(max(known, last-min(last, maxScan)), maxScan) {
		if !fold.IsHeartbeat(w) {
			o, _ := w.DecodeOutcome() // a row that can't be read names nobody
			auditindex.VisitRequesters(w, o, func(a auditindex.Requester) { note(a, w.WallMs) })
		}
	}
}

func (f *nameSearch) inAccounts() {
	if !f.may(roles.MayReadInstance) {
		return
	}
	for _, x := range f.view.Instances("", 0, math.MaxInt) {
		if !f.seesInstance(x.Serial) {
			continue
		}
		list, _ := f.view.Accounts(x.Serial, "", math.MaxInt) // an instance that reports has none here
		for _, a := range list {
			also := fullName(a)
			for _, email := range a.Profile.GetEmails() {
				also += " " + email.Value
			}
			if p := f.person(a.Name, also); p != nil {
				p.HasAccount = true
				p.DisplayName = cmp.Or(p.DisplayName, fullName(a))
			}
		}
	}
}

func fullName(a *accounts.Account) string {
	p := a.Profile
	if p == nil {
		return ""
	}
	return cmp.Or(p.DisplayName, p.FormattedName, strings.TrimSpace(p.GivenName+" "+p.FamilyName))
}

func (f *nameSearch) listed(users []string) {
	for _, user := range users {
		if p := f.person(user, ""); p != nil {
			p.Listed = true
		}
	}
}

func (f *nameSearch) inGroups() {
	if f.may(roles.MayReadGroups) {
		for _, g := range f.view.Groups("", seats.MaxGroups) {
			f.listed(g.Members.GetUsers())
		}
	}
}

func (f *nameSearch) add(to *topMatches[struct{}], name string) {
	if rank, found := f.pattern.Rank(name); found {
		to.at(rank, name)
	}
}

func (f *nameSearch) inPools() {
	for _, p := range f.view.PoolDefinitions() {
		covered := f.covers(p.Name)
		if covered && f.may(roles.MayList) {
			f.listed(p.People())
		}
		seesAllUse := covered && (f.seesOthers || f.may(roles.MayReport))
		whole := seesAllUse || f.view.MayReach(f.call.principal, fsm.Reach{Right: roles.MayReadPool, Pool: p.Name})
		for _, x := range p.Products {
			if (f.pattern.Matches(p.Name) || f.pattern.Matches(x.Name)) && (whole || f.mayUse(p, x.Name)) {
				f.add(&f.pools, p.Name)
				f.add(&f.products, x.Name)
			}
		}
	}
}

// mayUse reports whether the caller may use a product of a pool, by the same test as listMyPools.
func (f *nameSearch) mayUse(p *seats.Pool, product string) bool {
	if f.self == "" || !p.Active || !f.call.ownsIn(f.view, p.Name) {
		return false
	}
	return f.ownDenial(f.call, f.view, p.Name, product) != apiv1.CodeUserBarred
}

func (f *nameSearch) inContracts() {
	if !f.may(roles.MayReadContracts) {
		return
	}
	for _, x := range f.view.Contracts("", math.MaxInt) {
		if f.view.MayReach(f.call.principal, fsm.Reach{Right: roles.MayReadContracts, Contract: x.Key()}) {
			for name := range x.Doc.Products {
				f.add(&f.products, name)
			}
		}
	}
}
