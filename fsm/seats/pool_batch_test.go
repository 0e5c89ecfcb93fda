package seats_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// grantTwoProducts loads a contract with n seats each of f and g.
func grantTwoProducts(r *Replica, id string, revision, n uint64) {
	c := NewContract(id, revision, nil)
	line := signed.Product{Model: signed.Floating, Quantity: n}
	c.Products = map[string]signed.Product{"f": line, "g": line}
	r.Must(ContractBody(MustSign(r.T, c, VendorKey)))
}

func cappedPool(name string, f, g uint64, contracts ...string) *fsmpb.Pool {
	return &fsmpb.Pool{
		Name: name, Contract: contracts[0], MoreContracts: contracts[1:], Size: f + g, QueueLimit: 10,
		Products: []*fsmpb.PoolProduct{{Name: "f", Cap: f}, {Name: "g", Cap: g}},
	}
}

// P12: only the sums decide, whichever way the seats move.
func TestPutPoolsAcceptsExactlyWhatFits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const limit = 10
		r := NewReplica(t)
		contracts := []string{"one"}
		site := ""
		switch Pick(t, "limited by", "a contract", "two contracts", "a quota") {
		case "a contract":
			grantTwoProducts(r, "one", 1, limit)
		case "two contracts":
			grantTwoProducts(r, "one", 1, 4)
			grantTwoProducts(r, "two", 1, limit-4)
			contracts = append(contracts, "two")
		default:
			grantTwoProducts(r, "one", 1, 100)
			site = "lyon"
			products := []*fsmpb.Quantity{{Name: "f", N: limit}, {Name: "g", N: limit}}
			share := &fsmpb.PutShare{Share: &fsmpb.ShareRecord{Contract: "one", Site: site, Products: products}}
			r.Must(&fsmpb.Body{Kind: &fsmpb.Body_PutShare{PutShare: share}})
		}
		want := map[string][2]uint64{}
		for range 12 {
			var puts []*fsmpb.PutPool
			var sumF, sumG uint64
			drawn := map[string][2]uint64{}
			for _, name := range rapid.Permutation([]string{"a", "b", "c"}).Draw(t, "order") {
				f, g := Pick[uint64](t, "f", 3, 4, 2, 5, 1), Pick[uint64](t, "g", 3, 4, 2, 5, 1)
				p := cappedPool(name, f, g, contracts...)
				p.Site = site
				puts = append(puts, &fsmpb.PutPool{Pool: p, Create: len(want) == 0})
				drawn[name] = [2]uint64{f, g}
				sumF += f
				sumG += g
			}
			o := r.Do(PoolsBody(puts...))
			if fits := max(sumF, sumG) <= limit; fits != (o.Refusal == nil) {
				t.Fatalf("from %v to %v: %v", want, drawn, o.Refusal)
			}
			if o.Refusal == nil {
				want = drawn
			}
			got := map[string][2]uint64{}
			for _, p := range r.State.PoolTable().Values() {
				promised := func(line string) uint64 { return p.PromiseIn("one", line) + p.PromiseIn("two", line) }
				got[p.Name] = [2]uint64{promised("f"), promised("g")}
				Equal(t, "active", p.Active, true)
			}
			Equal(t, "the promises", got, want)
		}
	})
}

// P12, C4
func TestPutPoolsAfterAReduction(t *testing.T) {
	r := NewReplica(t)
	sizes := func(a, b uint64, create bool) *fsmpb.Body {
		return PoolsBody(&fsmpb.PutPool{Pool: cappedPool("a", a, 1, "one"), Create: create},
			&fsmpb.PutPool{Pool: cappedPool("b", b, 1, "one"), Create: create})
	}
	grantTwoProducts(r, "one", 1, 10)
	r.Must(sizes(3, 7, true))
	grantTwoProducts(r, "one", 2, 6)
	r.Must(sizes(3, 6, false))
	r.MustFail(refusals.ContractExhausted, sizes(4, 3, false))
	r.Must(sizes(4, 2, false))
}

// P12: a shared pool's queue doesn't get the seats that are on their way to another pool.
func TestPutPoolsServesQueuesLast(t *testing.T) {
	r := NewReplica(t)
	grantTwoProducts(r, "one", 1, 5)
	shared := cappedPool("shared", 5, 5, "one")
	shared.Shared = true
	r.Must(PoolsBody(&fsmpb.PutPool{Pool: shared, Create: true},
		&fsmpb.PutPool{Pool: cappedPool("a", 3, 1, "one"), Create: true},
		&fsmpb.PutPool{Pool: cappedPool("b", 1, 1, "one"), Create: true}))
	for i, pool := range []string{"shared", "shared", "b", "b"} {
		r.Must(SeatOrTicket(pool, fmt.Sprint("user", i)))
	}
	o := r.Must(PoolsBody(&fsmpb.PutPool{Pool: cappedPool("a", 1, 1, "one")},
		&fsmpb.PutPool{Pool: cappedPool("b", 3, 1, "one")}))
	tickets := r.State.TicketTable().Values()
	Equal(t, "the offers", []bool{tickets[0].Offered, tickets[1].Offered}, []bool{false, true})
	Equal(t, "the offers in the result", o.GetBulk().Outcomes[1].GetPool().Use.Offered, 1)
}

func TestPutPoolsBoundsItsOutcome(t *testing.T) {
	checkBatchBound(t, rules.Revision8, 10, 8)
	checkBatchBound(t, rules.Revision9, 145, 135)
}

func checkBatchBound(t *testing.T, revision uint32, tooMany, allowed int) {
	r := NewReplica(t)
	r.SetRules(revision)
	grantTwoProducts(r, "one", 1, 200)
	crowd := new(fsmpb.Restriction)
	for i := range 1000 {
		crowd.IncludeUsers = append(crowd.IncludeUsers, fmt.Sprint(strings.Repeat("u", 55), i))
	}
	var emptied []*fsmpb.PutPool
	for i := range tooMany {
		p := cappedPool(fmt.Sprint("p", i), 1, 1, "one")
		emptied = append(emptied, &fsmpb.PutPool{Pool: store.Clone(p)})
		p.Restriction = crowd
		r.Must(PoolBody(p, true))
	}
	r.MustFail(refusals.Invalid, PoolsBody(emptied...))
	if revision >= rules.Revision9 {
		cmd := &fsmpb.MoveSeats{Product: emptied[0].Pool.Products[0].Name}
		for _, put := range emptied[:50] {
			cmd.Moves = append(cmd.Moves, &fsmpb.SeatMove{To: put.Pool.Name, Seats: 1})
		}
		refusal := r.MustFail(refusals.Invalid, &fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: cmd}})
		Equal(t, "the limit", refusals.Fact(refusal, "limit").GetNumber(), 8<<20)
	}
	r.Must(PoolsBody(emptied[:allowed]...))
}

// P10, P11
func TestMoveSeatsOutOfAFollowingPool(t *testing.T) {
	r := NewReplica(t)
	grantTwoProducts(r, "one", 1, 5)
	rest := cappedPool("rest", 0, 0, "one")
	rest.Follow = new(true)
	r.Must(PoolsBody(&fsmpb.PutPool{Pool: rest, Create: true},
		&fsmpb.PutPool{Pool: cappedPool("team", 1, 1, "one"), Create: true}))
	move := &fsmpb.MoveSeats{Product: "f", Moves: []*fsmpb.SeatMove{{From: "rest", To: "team", Seats: 1}}}
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: move}})
	p := r.State.PoolDefinition("rest")
	Equal(t, "what is left", []uint64{p.PromiseIn("one", "f"), p.PromiseIn("one", "g")}, []uint64{3, 4})
}

// P12, U2: pools exchange units in one step, but never get more together than the contract has.
func TestPoolsExchangeUnits(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 20, Cost: 2})
	m.Open(&fsmpb.Pool{Name: "p", Size: 10}, "a")
	m.Open(&fsmpb.Pool{Name: "q", Size: 10}, "a")
	resize := func(p, q uint64) *fsmpb.Body {
		put := func(name string, size uint64) *fsmpb.PutPool {
			pool := store.Clone(m.State.PoolDefinition(name).Pool)
			pool.Size = size
			return &fsmpb.PutPool{Pool: pool}
		}
		return PoolsBody(put("p", p), put("q", q))
	}

	m.MustFail(refusals.ContractExhausted, resize(16, 6))
	m.Must(resize(14, 6))
	Equal(t, "the allocated units", m.State.ProductOf(m.State.ContractNamed("a"), "units").Promised, 20)
}

// P10, P12: each pool of a command has the changes of its own seats, and a move names a product that is missing.
func TestOutcomesOfSeveralPools(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 2}, &fsmpb.Pool{Name: "q", Size: 2})
	for user, pool := range []string{"p", "q"} {
		r.Take(pool, byte(user), 2)
		r.Take(pool, byte(user), 2)
	}
	move := &fsmpb.MoveSeats{Product: "g", Moves: []*fsmpb.SeatMove{{From: "p", To: "q", Seats: 1}}}
	ExpectRefusal(t, "another product", r.Do(fsm.BodyOf(move)).Refusal, refusals.ProductNotInPool, "product", "g")

	var puts []*fsmpb.PutPool
	for _, p := range r.State.PoolDefinitions() {
		smaller := store.Clone(p.Pool)
		smaller.Size = 1
		puts = append(puts, &fsmpb.PutPool{Pool: smaller})
	}
	for _, item := range r.Must(PoolsBody(puts...)).GetBulk().Outcomes {
		pools := Pluck(item.SeatChanges, (*fsmpb.SeatChange).GetPool)
		Expect(t, "the pools of the dropped tickets", pools, []string{item.GetPool().Pool.Pool.Name})
	}
}

// P10: a move that leaves a product as it was changes no other, and the refusal of too large a move has its net size.
func TestMovesThatCancelOut(t *testing.T) {
	p := &fsmpb.Pool{Size: 10, Products: []*fsmpb.PoolProduct{{Name: "f"}, {Name: "g"}}}
	SameMessage(t, "the pool", seats.Resized(p, "f", 10, 10, false),
		&fsmpb.Pool{Size: 10, Products: []*fsmpb.PoolProduct{{Name: "f", Cap: 10}, {Name: "g"}}})

	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 2}, &fsmpb.Pool{Name: "q", Size: 2})
	moves := []*fsmpb.SeatMove{{From: "p", To: "q", Seats: 3}, {From: "q", To: "p", Seats: 1}}
	refusal := r.MustFail(refusals.Invalid, fsm.BodyOf(&fsmpb.MoveSeats{Product: "f", Moves: moves}))
	Equal(t, "the hint", refusal.Hint, "seats: pool p has 2 of f and must keep at least one, so you can't move 2")
}

// P8, P12: two pools can exchange their sites, although each quota is used up.
func TestPoolsExchangeSites(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 2, Site: "lyon"}, &fsmpb.Pool{Name: "q", Size: 2, Site: "paris"})
	var puts []*fsmpb.PutPool
	for pool, site := range map[string]string{"p": "paris", "q": "lyon"} {
		two := []*fsmpb.Quantity{{Name: "f", N: 2}}
		r.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: "acme", Site: site, Products: two}))
		p := store.Clone(r.State.PoolDefinition(pool).Pool)
		p.Site = site
		puts = append(puts, &fsmpb.PutPool{Pool: p})
	}

	r.MustFail(refusals.ShareExceeded, PoolsBody(puts[0]))
	r.Must(PoolsBody(puts...))
}
