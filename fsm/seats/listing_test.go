package seats_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/usage"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// ask requests seats of product f with Holder(1), by default one in the pool p. It may wait.
func ask(user string, x *fsmpb.Checkout) *fsmpb.Body {
	x.Pool, x.Product, x.Client = cmp.Or(x.Pool, "p"), cmp.Or(x.Product, "f"), cmp.Or(x.Client, "h")
	x.User, x.Holder, x.Queue = user, Holder(1), true
	if x.Choice != nil {
		x.Pool = ""
	}
	return CheckoutBody(x)
}

func leaseIDs(list []*fsmpb.LeaseStatus) []uint64 {
	return Pluck(list, func(x *fsmpb.LeaseStatus) uint64 { return x.Lease.Id })
}

func ticketIDs(list []*fsmpb.TicketStatus) []uint64 {
	return Pluck(list, func(x *fsmpb.TicketStatus) uint64 { return x.Ticket.Id })
}

func poolNames(list []*pools.Pool) []string { return Pluck(list, (*pools.Pool).GetName) }

// twoBusyCustomers has the pools acme and bolt. Bob has lease 1 in acme, and Ann lease 2 in bolt. The tickets are
// Ann's 1 and 4 in acme, and Cy's 2 and Bob's 3 in bolt.
func twoBusyCustomers(t *testing.T) *Replica {
	r := CustomersReplica(t, "acme", "bolt")
	for i, x := range []string{"acme bob", "bolt ann", "acme ann", "bolt cy", "bolt bob", "acme ann"} {
		pool, user, _ := strings.Cut(x, " ")
		r.Must(ask(user, &fsmpb.Checkout{Pool: pool, Client: fmt.Sprint("h", i)}))
	}
	return r
}

func describeSeats(v *fsm.View, limit int) (list []string) {
	for o := range v.Seats {
		list = append(list, fmt.Sprint(o.GetPool().GetPool().GetPool().GetName(),
			o.GetLease().GetLease().GetId(), "/", o.GetTicket().GetTicket().GetId()))
		if len(list) == limit {
			break
		}
	}
	return list
}

// M4: each list has exactly the rows of its view's customer.
func TestListsOfCustomers(t *testing.T) {
	v := twoBusyCustomers(t).State.View()
	acme, bolt := v.ForCustomer("acme"), v.ForCustomer("bolt")

	all := []string{"acme0/0", "bolt0/0", "1/0", "2/0", "0/1", "0/2", "0/3", "0/4"}
	for n := range all {
		Expect(t, "the first rows", describeSeats(v, n+1), all[:n+1])
	}
	Expect(t, "Bolt's rows", describeSeats(bolt, 9), []string{"bolt0/0", "2/0", "0/2", "0/3"})

	id := func(x *queue.Ticket) uint64 { return x.ID }
	Expect(t, "a page of tickets", Pluck(v.TicketsAfter(1, 2), id), []uint64{2, 3})
	Expect(t, "a page of Acme's", Pluck(acme.TicketsAfter(1, 2), id), []uint64{4})
	Expect(t, "a page of a pool's", ticketIDs(v.Tickets("bolt", 2, 9)), []uint64{3})
	Expect(t, "a page of another's", ticketIDs(v.Tickets("bolt", 1, 1)), []uint64{2})
	Expect(t, "Acme's leases", leaseIDs(acme.Leases(leases.LeaseFilter{Limit: 9})), []uint64{1})

	Expect(t, "visible pools", [][]string{v.VisiblePoolNames(), bolt.VisiblePoolNames()}, [][]string{nil, {"bolt"}})
	Expect(t, "a page of pools", poolNames(v.PoolDefinitionsAfter("", "acme", 9)), []string{"bolt"})
	Expect(t, "a contract's pools", poolNames(v.PoolDefinitionsAfter("acme", "", 9)), []string{"acme"})
	Expect(t, "its next page", poolNames(v.PoolDefinitionsAfter("acme", "acme", 9)), nil)

	var users []pools.SeatUser
	bolt.SeatUsers(func(x pools.SeatUser) { users = append(users, x) })
	Expect(t, "Bolt's users", users, []pools.SeatUser{
		{User: "ann", Client: "h1", Pool: "bolt"},
		{User: "cy", Client: "h3", Pool: "bolt", Waits: true},
		{User: "bob", Client: "h4", Pool: "bolt", Waits: true},
	})
}

// R6: a person's own list has their leases and tickets, in the pools that the caller may see.
func TestSeatsOfOnePerson(t *testing.T) {
	r := twoBusyCustomers(t)
	expect := func(v *fsm.View, hidden string, limit int, wantLeases, wantTickets []uint64) {
		t.Helper()
		leases, tickets := v.SeatsOf([]string{"Ann"}, func(pool string) bool { return pool != hidden }, limit)
		Expect(t, "leases and tickets", [][]uint64{leaseIDs(leases), ticketIDs(tickets)},
			[][]uint64{wantLeases, wantTickets})
	}
	v := r.State.View()
	expect(v, "", 9, []uint64{2}, []uint64{1, 4})
	expect(v, "", 1, []uint64{2}, []uint64{1})
	expect(v, "acme", 9, []uint64{2}, nil)
	expect(v, "bolt", 9, nil, []uint64{1, 4})
	expect(v.ForCustomer("bolt"), "", 9, []uint64{2}, nil)
	expect(v.At(Epoch.Add(time.Hour).UnixMilli()), "", 9, nil, nil)

	for ids, want := range map[[2]uint64]string{{1, 0}: "acme bob true", {0, 2}: "bolt cy true", {7, 0}: "  false"} {
		pool, user, ok := v.LeaseOrTicketOwner(ids[0], ids[1])
		Expect(t, "the owner", fmt.Sprint(pool, " ", user, " ", ok), want)
		Expect(t, "has a handle", slices.Equal(v.HandleHash(ids[0], ids[1]), Holder(1)), ok)
	}
	Expect(t, "lasts", []bool{
		v.LeaseLastsUntil(1, v.Now.LeaseMs()+30_000),
		v.LeaseLastsUntil(1, v.Now.LeaseMs()+30_001), v.LeaseLastsUntil(7, 0),
	}, []bool{true, false, false})
}

// R6, W1: a search finds a login under its address, and nobody of another domain.
func TestLeaseFilters(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 3, LoginDomain: "x.org"}, &fsmpb.Pool{Name: "q", Size: 2})
	r.Must(LoginDomainBody("y.org"))
	for _, x := range []string{"p ann", "p ann@y.org", "q ann", "p bob", "q ann@z.org"} {
		pool, user, _ := strings.Cut(x, " ")
		r.Must(ask(user, &fsmpb.Checkout{Pool: pool, Client: "on-" + pool}))
	}
	v := r.State.View()
	is := func(want string) func(string) bool { return func(name string) bool { return name == want } }

	for _, x := range []struct {
		filter leases.LeaseFilter
		want   []uint64
	}{
		{leases.LeaseFilter{Users: []string{"ann@x.org"}}, []uint64{1}},
		{leases.LeaseFilter{Users: []string{"ann@y.org"}}, []uint64{2, 3}},
		{leases.LeaseFilter{Users: []string{"ann"}}, []uint64{1, 2, 3}},
		{leases.LeaseFilter{Users: []string{"ann", "bob"}, After: 1, Limit: 2}, []uint64{2, 3}},
		{leases.LeaseFilter{Pool: "q"}, []uint64{3, 5}},
		{leases.LeaseFilter{Pool: "q", After: 3}, []uint64{5}},
		{leases.LeaseFilter{Pool: "none"}, nil},
		{leases.LeaseFilter{Project: "ann"}, nil},
		{leases.LeaseFilter{After: 3}, []uint64{4, 5}},
		{leases.LeaseFilter{InPool: is("p")}, []uint64{1, 2, 4}},
		{leases.LeaseFilter{MatchesUserOrHost: is("on-q")}, []uint64{3, 5}},
		{leases.LeaseFilter{MatchesUserOrHost: is("bob@x.org")}, []uint64{4}},
		{leases.LeaseFilter{Selects: func(l *leases.Lease) bool { return l.ID == 2 }}, []uint64{2}},
	} {
		x.filter.Limit = cmp.Or(x.filter.Limit, 9)
		Expect(t, fmt.Sprintf("%+v", x.filter), leaseIDs(v.Leases(x.filter)), x.want)
	}
	Expect(t, "domains", v.PoolDomains(), []person.Domain{"x.org", "y.org"})
	Expect(t, "in an unknown pool", []bool{
		v.IsPersonIn("none", "ann@y.org", "ann"), v.IsPersonIn("none", "ann@x.org", "ann"),
		v.IsPersonIn("p", "bob", "ann"),
	}, []bool{true, false, false})
}

// K7: a user finds their own ticket, and its explanation counts only the tickets before it.
func TestOwnTicketIsExplained(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 2})
	r.Must(ask("holder", &fsmpb.Checkout{Count: 2}))
	for _, user := range []string{"ann", "bob", "cy"} {
		r.Must(ask(user, &fsmpb.Checkout{}))
	}
	r.Must(ask("bob", &fsmpb.Checkout{Count: 2, Client: "laptop"}))
	v := r.State.View()

	find := func(user string, x *fsmpb.Checkout) uint64 {
		request := ask(user, x).GetCheckout()
		return cmp.Or(v.OwnTicket(request.Pool, request), new(queue.Ticket)).ID
	}
	Expect(t, "own tickets", []uint64{
		find("bob", &fsmpb.Checkout{}), find("bob", &fsmpb.Checkout{Client: "laptop", Count: 2}),
		find("bob", &fsmpb.Checkout{Client: "laptop"}), find("bob", &fsmpb.Checkout{Client: "other"}),
		find("bob", &fsmpb.Checkout{Product: "g"}), find("bob", &fsmpb.Checkout{Project: "j"}),
		find("bob", &fsmpb.Checkout{Pool: "none"}), find("dan", &fsmpb.Checkout{}),
	}, []uint64{2, 4, 4, 0, 0, 0, 0, 0})

	for ahead, ticket := range v.TicketsAfter(0, 3) {
		first := v.ExplainTicket("p", ticket, r.Now.UnixMilli())[0]
		Expect(t, "the condition", fmt.Sprint(first.Name, " ", first.Checked), "seats true")
		ExpectRefusal(t, "the explanation", first.Refusal, refusals.PoolFull, "ahead", ahead, "used", 2)
	}
}

// Q3: a ticket's rivals are the earlier tickets that it can't pass.
func TestProspects(t *testing.T) {
	each := func(kind string) []*fsmpb.Limit { return []*fsmpb.Limit{{Name: "each", Each: kind, Seats: 1}} }
	for name, x := range map[string]struct {
		pool   *fsmpb.Pool
		rivals uint64
	}{
		"a plain queue":      {&fsmpb.Pool{}, 4},
		"lingering":          {&fsmpb.Pool{Linger: 60}, 1},
		"passing":            {&fsmpb.Pool{PassFor: 60}, 1},
		"a limit per person": {&fsmpb.Pool{Limits: each("person")}, 1},
		"a limit per host":   {&fsmpb.Pool{Limits: each("machine")}, 2},
	} {
		x.pool.Name, x.pool.Size, x.pool.OfferTtl = "p", 1, 45
		r := SmallReplica(t, x.pool)
		for _, who := range []string{"holder h0", "ann h1", "bob h2", "cy h2", "dan h3", "ann h2"} {
			user, host, _ := strings.Cut(who, " ")
			r.Must(ask(user, &fsmpb.Checkout{Client: host}))
		}
		last, _ := r.State.FindTicket(5)
		Expect(t, name, r.State.ProspectOf(last), queue.Prospect{Ahead: 4, Rivals: x.rivals, OfferTTL: 45})
	}
}

// K16: a person who has the product on that host doesn't count as unserved.
func TestDeniedHoldersAreFound(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 3, Linger: 60, TtlDefault: 600})
	r.Must(ask("ann", &fsmpb.Checkout{Client: "ws.lab"}))
	r.Must(ask("bob", &fsmpb.Checkout{Client: "ws"}))
	r.Must(ask("cy@x.org", &fsmpb.Checkout{Client: "ws"}))
	r.Must(CheckInBody(2, Holder(1)))

	holds := r.State.HolderFinder()
	for who, want := range map[string]bool{
		"ann f ws": true, "ann f pc": false, "ann g ws": false, "bob f ws": false, "cy@x.org f ws": true,
		"cy@y.org f ws": false,
	} {
		x := strings.Fields(who)
		record := &fsmpb.DenialRecord{User: x[0], Product: x[1], Machine: x[2], Pool: "p"}
		Expect(t, who, holds(&usage.Denial{DenialRecord: record}), want)
	}
}

// W3: a limit's use is that of its fullest counter, and a denial names the user's first three hosts.
func TestUseOfLimits(t *testing.T) {
	r := ChoiceReplica(t)
	r.OpenPool(&fsmpb.Pool{Name: "p", Size: 20, Limits: []*fsmpb.Limit{{Name: "each", Each: "person", Seats: 4}}}, "a")
	r.OpenPool(&fsmpb.Pool{Name: "q", Size: 20}, "a")
	r.Must(ask("bob", &fsmpb.Checkout{Pool: "q", Product: "a", Client: "elsewhere"}))
	r.Must(ask("ann", &fsmpb.Checkout{Product: "a", Count: 3}))
	r.Must(ask("cy", &fsmpb.Checkout{Product: "a", Count: 4}))
	for i := range 4 {
		r.Must(ask("bob", &fsmpb.Checkout{Product: "a", Client: fmt.Sprint("h", i)}))
	}
	v := r.State.View()
	p := v.PoolDefinition("p")

	Expect(t, "the use", v.UseOfLimit(p, p.Limits[0]), queue.LimitUse{Used: 4, Full: 2, Fullest: "bob"})
	Expect(t, "hosts", v.HostsInLimit("p", "each", "Bob"), []string{"h0", "h1", "h2"})
	Expect(t, "hosts of another limit", v.HostsInLimit("p", "other", "bob"), nil)
	Expect(t, "hosts of another pool", v.HostsInLimit("none", "each", "bob"), nil)
}

// Q2: an offer is not a granted seat.
func TestGrantedCountsLeaveOutOffers(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5})
	r.Take("p", 0, 3)
	r.Take("p", 1, 2)
	r.Take("p", 2, 1)
	r.Must(CheckInBody(2, Holder(1)))

	var counts []string
	r.State.EachGrantedCount(func(pool, product string, n uint64) {
		counts = append(counts, fmt.Sprint(pool, product, n))
	})
	Expect(t, "the counts", counts, []string{"pf3"})
}

// Q8: the front of the queue is in the order of turns, and a full queue has no room.
func TestFrontOfAQueue(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	editPool(r, func(p *fsmpb.Pool) { p.QueueLimit = 3 })
	for user := range byte(4) {
		Expect(t, "has room", r.State.QueueHasRoom("p"), true)
		r.Take("p", user, 1)
	}
	r.Must(FrontBody(3))
	Expect(t, "the front", ticketIDs(r.State.FrontOfQueue(r.State.PoolDefinition("p"), 2)), []uint64{3, 1})
	Expect(t, "has room at last", []bool{r.State.QueueHasRoom("p"), r.State.QueueHasRoom("none")}, []bool{false, false})
}

// K13: a user is shown the borrows that they could move, which needs the right to revoke them.
func TestMovableBorrowsAreListed(t *testing.T) {
	r := openLab(t)
	activateOn(r, "ann", "pc", "1")
	activateOn(r, "bob", "ws", "2")
	movable := func(x *fsmpb.Checkout, mayRevoke bool) []uint64 {
		x.Product, x.BorrowDays, x.Fingerprint = "cad", 1, "another"
		list := r.State.MovableBorrows(ask("Ann", x).GetCheckout(), mayRevoke)
		return Pluck(list, func(l *leases.Lease) uint64 { return l.ID })
	}
	Expect(t, "movable", [][]uint64{
		movable(&fsmpb.Checkout{Pool: "lab"}, true), movable(&fsmpb.Checkout{Choice: new(fsmpb.Choice)}, true),
		movable(&fsmpb.Checkout{Pool: "lab"}, false), movable(&fsmpb.Checkout{Pool: "none"}, true),
	}, [][]uint64{{1}, {1}, nil, nil})
}

// C6: a lease, its renewal and a ticket are proved by a contract that is bound to the cluster.
func TestWhichContractProvesAnOutcome(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1}, Sale{Quantity: 1, BoundBy: VendorKey})
	m.Open(&fsmpb.Pool{Size: 2}, "a", "b")
	lease := m.WantLease("ann", &fsmpb.Checkout{Proof: true})
	renewal := m.Must(RenewalBody(1, Holder(1)))
	m.WantLease("bob", nil)
	ticket := m.Checkout("cy", &fsmpb.Checkout{Queue: true})
	Expect(t, "the contracts", Pluck([]*fsmpb.Outcome{lease, renewal, ticket, {}}, m.State.ProvingContract),
		[]string{"b", "b", "b", ""})
}

// N1: a person's list has at most its limit of tickets, over all pools together.
func TestLimitOfAPersonsTickets(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1}, &fsmpb.Pool{Name: "q", Size: 1})
	for _, pool := range []string{"p", "p", "p", "q", "q", "q"} {
		r.Must(SeatOrTicket(pool, "ann"))
	}
	_, tickets := r.State.SeatsOf([]string{"ann"}, func(string) bool { return true }, 3)
	Equal(t, "the tickets", ticketIDs(tickets), []uint64{1, 2, 3})
}
