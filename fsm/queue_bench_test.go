package fsm_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// queueShape describes a pool in which jobs wait for 2,000 seats of "f0". Zero values stand for the usual farm.
type queueShape struct {
	name                                     string
	users, hosts, contracts, products, pools int
	perUser, perHost, perGroup               uint64
	terms                                    signed.Terms
	linger, passFor, priority                uint32
	size, reserved                           uint64
	// awaited is the number of products that jobs ask for, with rising costs if they have any.
	awaited int
}

var queueShapes = []queueShape{
	{name: "no limits"},
	{name: "users", perUser: 20, perGroup: 1000},
	{name: "many users", users: 1500, perUser: 1},
	{name: "many users with large jobs", users: 400, perUser: 4},
	{name: "hosts", hosts: 400, perHost: 4, perUser: 500},
	{name: "users and hosts", hosts: 100, perHost: 4, perUser: 20},
	{name: "one host", users: 10_000, hosts: 1, perHost: 100, perUser: 4},
	{name: "groups", users: 10_000, perGroup: 100, perUser: 4},
	{name: "priorities", perUser: 20, passFor: 3600, priority: 600, reserved: 50},
	{name: "lingering", users: 100, perUser: 10, perHost: 8, linger: 600},
	{name: "units", perUser: 60, terms: signed.Terms{Uses: "units", Cost: 3}},
	{name: "units for many products", awaited: 99, terms: signed.Terms{Uses: "units", Cost: 1}},
	{
		name: "units for many products, with limits", awaited: 99, terms: signed.Terms{Uses: "units", Cost: 1},
		users: 500, hosts: 1000, contracts: 4, perUser: 28, perHost: 28, perGroup: 650, size: 2400,
	},
	{
		name: "units for many products, with everything", awaited: 99, terms: signed.Terms{Uses: "units", Cost: 1},
		users: 500, hosts: 1000, contracts: 4, perUser: 28, perHost: 28, perGroup: 650, size: 2400,
		passFor: 600, reserved: 7,
	},
	{name: "shared seats", users: 100, perUser: 8, terms: signed.Terms{Seat: signed.SeatPerson, Sessions: 2}},
	{name: "pools", pools: 4, perUser: 40},
	{name: "contracts", contracts: 256, perUser: 200},
	{name: "products", products: 3999, contracts: 3, perUser: 20},
}

type benchQueue struct {
	queueShape
	b       *testing.B
	state   *fsm.State
	dice    *rand.Rand
	running []uint64
}

func newBenchQueue(b *testing.B, shape queueShape, tickets int) *benchQueue {
	b.Helper()
	r := NewReplica(b)
	r.SetRules(rules.Newest)
	q := &benchQueue{queueShape: shape, b: b, state: r.State, dice: rand.New(rand.NewPCG(1, 2))}
	q.users, q.hosts, q.contracts = cmp.Or(q.users, 20), cmp.Or(q.hosts, 2000), cmp.Or(q.contracts, 10)

	groups := []string{"g0", "g1", "g2", "g3"}
	for i, name := range groups {
		members := new(fsmpb.Members)
		for user := i; user < q.users; user += len(groups) {
			members.Users = append(members.Users, fmt.Sprint("u", user))
		}
		q.must(ChangeGroupBody(&fsmpb.ChangeGroup{Group: name, Replace: true, Add: members}))
	}
	p := &fsmpb.Pool{
		Size: cmp.Or(q.size, 100_000), Shared: true, QueueLimit: pools.MaxQueue, Linger: q.linger, PassFor: q.passFor,
		MaxHeadStart: q.priority,
	}
	for i := range cmp.Or(q.products, 100) {
		p.Products = append(p.Products, &fsmpb.PoolProduct{Name: fmt.Sprint("f", i)})
	}
	if q.reserved > 0 {
		p.Products[0].Reservations = []*fsmpb.Reservation{{Name: "r", Seats: q.reserved, Groups: groups[:1]}}
	}
	for _, limit := range []*fsmpb.Limit{
		{Each: pools.EachPerson, Seats: q.perUser},
		{Each: pools.EachMachine, Seats: q.perHost},
		{Each: pools.EachGroup, Seats: q.perGroup, Groups: groups},
	} {
		if limit.Seats > 0 {
			limit.Name = limit.Each
			p.Limits = append(p.Limits, limit)
		}
	}
	q.buy(p)
	for i := range max(q.pools, 1) {
		p.Name = fmt.Sprint("p", i)
		q.must(PoolBody(p, true))
		q.must(ActivatePoolBody(p.Name, true))
	}

	for q.state.TicketTable().Len() < tickets {
		q.submit()
	}
	return q
}

func (q *benchQueue) buy(p *fsmpb.Pool) {
	var keys []string
	for i := range q.contracts {
		units := signed.Product{Model: signed.Floating, Quantity: 600}
		doc := SeatContract(fmt.Sprint("c", i), map[string]signed.Product{"units": units})
		doc.Terms = map[string]signed.Terms{}
		for n, x := range p.Products {
			doc.Products[x.Name] = signed.Product{Model: signed.Floating, Quantity: uint64(2000 / q.contracts)}
			if q.terms.Cost > 0 || q.terms.Seat != "" {
				terms := q.terms
				terms.Cost *= uint64(1 + n%max(q.awaited, 1)%7)
				doc.Terms[x.Name] = terms
			}
		}
		q.must(BoundContractBody(q.b, doc, VendorKey, ClusterKey))
		keys = append(keys, doc.ID)
	}
	p.Contract, p.MoreContracts = keys[0], keys[1:]
}

func (q *benchQueue) must(body *fsmpb.Body) *fsmpb.Outcome {
	q.state.LastIndex++
	c := MustCommand(q.b, fmt.Sprint("q", q.state.LastIndex), body)
	c.Proof = true
	o := q.state.Step(c, body)
	if o.Refusal != nil {
		q.b.Fatal(o.Refusal)
	}
	for _, change := range seats.SeatChanges(o) {
		if ticket := q.state.TicketTable().Row(change.Ticket); ticket != nil && ticket.Offered {
			q.running = append(q.running, q.must(ClaimBody(ticket.ID, Holder(1))).GetLease().GetLease().GetId())
		}
	}
	return o
}

func (q *benchQueue) submit() {
	count := []uint64{1, 1, 1, 1, 2, 4}[q.dice.IntN(6)]
	o := q.must(CheckoutBody(&fsmpb.Checkout{
		Product: fmt.Sprint("f", q.dice.IntN(max(q.awaited, 1))),
		Choice:  new(fsmpb.Choice), Count: min(count, cmp.Or(q.perUser, count)), Queue: true,
		User: fmt.Sprint("u", q.dice.IntN(q.users)), Client: fmt.Sprint("h", q.dice.IntN(q.hosts)), Holder: Holder(1),
		HeadStart: q.dice.Uint32N(q.priority + 1),
	}))
	if l := o.GetLease(); l != nil {
		q.running = append(q.running, l.Lease.Id)
	}
}

// BenchmarkQueue measures what a long queue costs: a job that ends while another arrives, a checkout and check-in of
// another product, and reading the pool.
func BenchmarkQueue(b *testing.B) {
	for _, shape := range queueShapes {
		for _, tickets := range []int{900, 9000} {
			b.Run(fmt.Sprint(shape.name, "/", tickets), func(b *testing.B) {
				q := newBenchQueue(b, shape, tickets)
				measure := func(name string, step func()) {
					b.Run(name, func(b *testing.B) {
						q.b = b
						for b.Loop() {
							step()
						}
					})
				}
				measure("handover", func() {
					q.must(CheckInBody(q.running[0], Holder(1)))
					q.running = q.running[1:]
					q.submit()
				})
				measure("other product", func() {
					ask := &fsmpb.Checkout{Pool: "p0", Product: "f99", User: "ann", Client: "desk", Holder: Holder(1)}
					q.must(CheckInBody(q.must(CheckoutBody(ask)).GetLease().GetLease().GetId(), Holder(1)))
				})
				measure("status", func() { q.state.PoolStatus(q.state.PoolDefinition("p0")).Capacities() })
			})
		}
	}
}
