package seats_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// P13: a guest has the products that they are listed for, and no others.
func TestGuestsHaveTheirProducts(t *testing.T) {
	r := SeatReplica(t)
	guests := func(list ...*fsmpb.Guests) func(*fsmpb.Pool) { return func(p *fsmpb.Pool) { p.Guests = list } }
	of := func(product string, users ...string) *fsmpb.Guests {
		return &fsmpb.Guests{Product: product, Users: users}
	}
	allowed := func() (list []string) {
		for _, x := range []string{"ann a", "ann b", "bob a", "bob b", "cy a", "cy b"} {
			user, product, _ := strings.Cut(x, " ")
			if forkOf(r).Do(ask(user, &fsmpb.Checkout{Pool: "design", Product: product})).Refusal == nil {
				list = append(list, x)
			}
		}
		return list
	}

	changePool(r, byOperator, "design", guests(of("b", "Zoe", "Bob"), of("c"), of("a", "ann")))
	Expect(t, "in an open pool", allowed(), []string{"ann a", "bob b", "cy a", "cy b"})
	Expect(t, "listed products", Pluck(r.State.PoolDefinition("design").Guests, (*fsmpb.Guests).GetProduct),
		[]string{"a", "b"})
	Expect(t, "pools with guests", poolNames(r.State.PoolsWithGuests()), []string{"design"})

	changePool(r, byOperator, "design", func(p *fsmpb.Pool) {
		p.Guests, p.Restriction = nil, &fsmpb.Restriction{IncludeUsers: []string{"dan"}, ExcludeUsers: []string{"bob"}}
	})
	Expect(t, "in a closed pool", allowed(), []string{"ann a"})

	for _, list := range [][]*fsmpb.Guests{{of("a", "ann"), of("a", "bob")}, {of("a b", "ann")}, {of("a", "x\ny")}} {
		ExpectRefusal(t, fmt.Sprint(list), tryChange(r, byOperator, "design", guests(list...)), refusals.Invalid)
	}
}

// R9: an edit reaches every list of users, and a login moves out of the lists of addresses.
func TestEveryListOfUsersIsEdited(t *testing.T) {
	pool := func(users, emails, excludedUsers, excludedEmails []string) *fsmpb.Pool {
		return &fsmpb.Pool{
			Restriction: &fsmpb.Restriction{IncludeUsers: users, IncludeEmails: emails},
			Limits:      []*fsmpb.Limit{{Users: users}}, Guests: []*fsmpb.Guests{{Users: users}},
			Products: []*fsmpb.PoolProduct{{
				Reservations:      []*fsmpb.Reservation{{Users: users}},
				BorrowRestriction: &fsmpb.Restriction{ExcludeUsers: excludedUsers, ExcludeEmails: excludedEmails},
			}},
		}
	}
	one := func(name string) []string { return []string{name} }
	p := pool(one("ann"), one("ann@x.org"), one("bob"), one("bob@x.org"))
	people := slices.Sorted(slices.Values((&pools.Pool{Pool: p}).People()))
	Expect(t, "people", people, []string{"ann", "ann", "ann", "ann", "ann@x.org", "bob", "bob@x.org"})

	err := pools.EditUsers(p, func(which pools.UserList, users []string) []string {
		name := map[bool]string{false: "in", true: "out"}[which.Excludes]
		return Pluck(users, func(string) string { return name })
	})
	Expect(t, "the error", err, nil)
	SameMessage(t, "the pool", p, pool(one("in"), nil, one("out"), nil))

	err = pools.EditUsers(p, func(pools.UserList, []string) []string { return one("both") })
	Expect(t, "including and excluding is an error", err != nil, true)
}

// N1: of the spellings of a name, an excluded one wins, then one with a reservation, and then an allowed one.
func TestSpellingThatAPoolLists(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5})
	editPool(r, func(p *fsmpb.Pool) {
		p.Restriction = &fsmpb.Restriction{ExcludeEmails: []string{"out@x.org"}, ExcludeDomains: []string{"y.org"}}
		x := p.Products[0]
		x.Restriction = &fsmpb.Restriction{ExcludeEmails: []string{"off@x.org"}, ExcludeDomains: []string{"z.org"}}
		x.Reservations = []*fsmpb.Reservation{{Name: "boss", Seats: 1, Users: []string{"boss@x.org"}}}
	})
	for spellings, want := range map[string]string{
		"boss@x.org out@x.org": "out@x.org", "boss@x.org off@x.org": "off@x.org", "a@x.org boss@x.org": "boss@x.org",
		"a@y.org a@z.org a@x.org": "a@x.org", "a@y.org a@z.org": "a@y.org", "Only": "Only",
	} {
		Expect(t, spellings, r.State.ListedSpelling("p", "f", strings.Fields(spellings)), want)
	}
	Expect(t, "without a pool", r.State.ListedSpelling("none", "f", []string{"A", "B"}), "A")
}

// W2: group names ignore case, except for two that earlier rules have stored side by side.
func TestGroupsThatDifferInCase(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5})
	r.SetRules(rules.Revision5)
	setGroup(r, "CAD", &fsmpb.Members{Users: []string{"ann"}})
	setGroup(r, "cad", &fsmpb.Members{Users: []string{"bob"}})
	setGroup(r, "ops", new(fsmpb.Members))
	editPool(r, func(p *fsmpb.Pool) {
		p.Restriction = &fsmpb.Restriction{IncludeGroups: []string{"cad", "ops", "unstored"}}
	})
	admitted := func() (list []string) {
		for _, group := range []string{"CAD", "Cad", "cad", "OPS", "UNSTORED", "others"} {
			if forkOf(r).DoFrom(&fsmpb.Command{Groups: []string{group}}, SeatOrTicket("p", "cy")).Refusal == nil {
				list = append(list, group)
			}
		}
		return list
	}
	Expect(t, "under revision 5", admitted(), []string{"cad"})
	r.SetRules(rules.Newest)
	Expect(t, "today", admitted(), []string{"Cad", "cad", "OPS", "UNSTORED"})

	before := r.State.FindGroup("", "ops").Revision()
	setGroup(r, "OPS", &fsmpb.Members{Users: []string{"cy"}})
	Expect(t, "the changed group", r.State.FindGroup("", "ops").Size(), 1)
	Expect(t, "its revision has changed", r.State.FindGroup("", "ops").Revision() != before, true)
	Expect(t, "that of a missing group", r.State.FindGroup("", "none").Revision(), 1)
}

// W1: which hosts and addresses an entry names.
func TestHostsAndNetworks(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5})
	editPool(r, func(p *fsmpb.Pool) {
		p.Restriction = &fsmpb.Restriction{
			IncludeMachines: []string{"ws-17", "pc.lab.example", "farm*", "*.hq.example", "10"},
			IncludeNetworks: []string{"192.0.2.77/24", "::ffff:198.51.100.1"},
		}
	})
	admits := func(host, ip string) bool {
		return forkOf(r).DoFrom(&fsmpb.Command{Ip: ip}, ask("ann", &fsmpb.Checkout{Client: host})).Refusal == nil
	}
	for host, want := range map[string]bool{
		"ws-17": true, "ws-17.any.example": true, "pc": true, "pc.lab.example.": true, "farm": true, "farm-2": true,
		"x.hq.example": true, "ws-1": false, "pc.other.example": false, "pc.lab": false, "far": false,
		"10.0.0.1": false,
	} {
		Expect(t, host, admits(host, ""), want)
	}
	for ip, want := range map[string]bool{"192.0.2.1": true, "198.51.100.1": true, "198.51.100.2": false} {
		Expect(t, ip, admits("h", ip), want)
	}

	for _, name := range []string{"", "*", "*.", "a*b", "*.a*", "a?"} {
		Expect(t, "invalid host "+name, groups.CheckMachine("hosts", name) != nil, true)
	}
	for _, network := range []string{"10.0.0.0/33", "fe80::1%eth0", "::ffff:10.0.0.0/104", "lab"} {
		Expect(t, "invalid network "+network, groups.CheckNetwork("networks", network) != nil, true)
	}
}
