package fsm

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

func poolsBody(puts ...*fsmpb.PutPool) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPools{PutPools: &fsmpb.PutPools{Pools: puts}}}
}

// goldenBatches covers a refused and an accepted PutPools. The entries are part of goldenLog; never change them.
func goldenBatches() []goldenEntry {
	put := func(name, contract string) *fsmpb.PutPool {
		return &fsmpb.PutPool{Create: true, Pool: &fsmpb.Pool{
			Name: name, Contract: contract, Size: 1, Shared: true, Products: []*fsmpb.PoolProduct{{Name: "solver"}},
		}}
	}
	return []goldenEntry{
		{"put_pools", 0, poolsBody(put("east", "own:east"), put("west", "missing"))},
		{"put_pools", 0, poolsBody(put("east", "own:east"), put("west", "south:may"))},
	}
}

// applyPools changes or creates all pools of a random history in one command.
func (m *mixedRun) applyPools(t *rapid.T) {
	if m.own || m.lines != nil || !m.s.Follows(rules.PoolsChangeTogether) {
		return
	}
	var puts []*fsmpb.PutPool
	for _, name := range []string{"p0", "p1", "p2"} {
		old, exists := m.s.PoolTable.Get(name)
		put := &fsmpb.PutPool{Create: !exists}
		if exists {
			put.Pool = store.Clone(old.Pool)
			worldOf(t, m.now).Change(put.Pool, seatmix.Settings)
		} else {
			put.Pool = worldOf(t, m.now).Pool(name, seatmix.Settings)
		}
		puts = append(puts, put)
	}
	m.step(poolsBody(puts...))
}

// grantTwoProducts loads a contract with n seats each of f and g.
func (r *replica) grantTwoProducts(id string, revision, n uint64) {
	c := testContract(id, revision, nil)
	line := signed.Product{Model: signed.Floating, Quantity: n}
	c.Products = map[string]signed.Product{"f": line, "g": line}
	r.must(contractBody(mustSign(r.t, c, vendorKey)))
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
		r := newReplica(t)
		contracts := []string{"one"}
		site := ""
		switch pick(t, "limited by", "a contract", "two contracts", "a quota") {
		case "a contract":
			r.grantTwoProducts("one", 1, limit)
		case "two contracts":
			r.grantTwoProducts("one", 1, 4)
			r.grantTwoProducts("two", 1, limit-4)
			contracts = append(contracts, "two")
		default:
			r.grantTwoProducts("one", 1, 100)
			site = "lyon"
			products := []*fsmpb.Quantity{{Name: "f", N: limit}, {Name: "g", N: limit}}
			share := &fsmpb.PutShare{Share: &fsmpb.ShareRecord{Contract: "one", Site: site, Products: products}}
			r.must(&fsmpb.Body{Kind: &fsmpb.Body_PutShare{PutShare: share}})
		}
		want := map[string][2]uint64{}
		for range 12 {
			var puts []*fsmpb.PutPool
			var sumF, sumG uint64
			drawn := map[string][2]uint64{}
			for _, name := range rapid.Permutation([]string{"a", "b", "c"}).Draw(t, "order") {
				f, g := pick[uint64](t, "f", 3, 4, 2, 5, 1), pick[uint64](t, "g", 3, 4, 2, 5, 1)
				p := cappedPool(name, f, g, contracts...)
				p.Site = site
				puts = append(puts, &fsmpb.PutPool{Pool: p, Create: len(want) == 0})
				drawn[name] = [2]uint64{f, g}
				sumF += f
				sumG += g
			}
			o := r.do(poolsBody(puts...))
			if fits := max(sumF, sumG) <= limit; fits != (o.Refusal == nil) {
				t.Fatalf("from %v to %v: %v", want, drawn, o.Refusal)
			}
			if o.Refusal == nil {
				want = drawn
			}
			got := map[string][2]uint64{}
			for _, p := range r.s.PoolTable.Rows.Values() {
				promised := func(line string) uint64 { return p.PromiseIn("one", line) + p.PromiseIn("two", line) }
				got[p.Name] = [2]uint64{promised("f"), promised("g")}
				equal(t, "active", p.Active, true)
			}
			equal(t, "the promises", got, want)
		}
	})
}

// P12, C4
func TestPutPoolsAfterAReduction(t *testing.T) {
	r := newReplica(t)
	sizes := func(a, b uint64, create bool) *fsmpb.Body {
		return poolsBody(&fsmpb.PutPool{Pool: cappedPool("a", a, 1, "one"), Create: create},
			&fsmpb.PutPool{Pool: cappedPool("b", b, 1, "one"), Create: create})
	}
	r.grantTwoProducts("one", 1, 10)
	r.must(sizes(3, 7, true))
	r.grantTwoProducts("one", 2, 6)
	r.must(sizes(3, 6, false))
	r.refused(refusals.ContractExhausted, sizes(4, 3, false))
	r.must(sizes(4, 2, false))
}

// P12: a shared pool's queue doesn't get the seats that are on their way to another pool.
func TestPutPoolsServesQueuesLast(t *testing.T) {
	r := newReplica(t)
	r.grantTwoProducts("one", 1, 5)
	shared := cappedPool("shared", 5, 5, "one")
	shared.Shared = true
	r.must(poolsBody(&fsmpb.PutPool{Pool: shared, Create: true},
		&fsmpb.PutPool{Pool: cappedPool("a", 3, 1, "one"), Create: true},
		&fsmpb.PutPool{Pool: cappedPool("b", 1, 1, "one"), Create: true}))
	for i, pool := range []string{"shared", "shared", "b", "b"} {
		r.must(seatOrTicket(pool, fmt.Sprint("user", i)))
	}
	o := r.must(poolsBody(&fsmpb.PutPool{Pool: cappedPool("a", 1, 1, "one")},
		&fsmpb.PutPool{Pool: cappedPool("b", 3, 1, "one")}))
	tickets := r.s.TicketTable.Rows.Values()
	equal(t, "the offers", []bool{tickets[0].Offered, tickets[1].Offered}, []bool{false, true})
	equal(t, "the offers in the result", o.GetBulk().Outcomes[1].GetPool().Use.Offered, 1)
}

func TestPutPoolsBoundsItsOutcome(t *testing.T) {
	r := newReplica(t)
	r.grantTwoProducts("one", 1, 10)
	crowd := new(fsmpb.Restriction)
	for i := range 1000 {
		crowd.IncludeUsers = append(crowd.IncludeUsers, fmt.Sprint(strings.Repeat("u", 55), i))
	}
	var emptied []*fsmpb.PutPool
	for i := range 10 {
		p := cappedPool(fmt.Sprint("p", i), 1, 1, "one")
		emptied = append(emptied, &fsmpb.PutPool{Pool: store.Clone(p)})
		p.Restriction = crowd
		r.must(poolBody(p, true))
	}
	r.refused(refusals.Invalid, poolsBody(emptied...))
	r.must(poolsBody(emptied[:8]...))
}

// P10, P11
func TestMoveSeatsOutOfAFollowingPool(t *testing.T) {
	r := newReplica(t)
	r.grantTwoProducts("one", 1, 5)
	rest := cappedPool("rest", 0, 0, "one")
	rest.Follow = new(true)
	r.must(poolsBody(&fsmpb.PutPool{Pool: rest, Create: true},
		&fsmpb.PutPool{Pool: cappedPool("team", 1, 1, "one"), Create: true}))
	move := &fsmpb.MoveSeats{Product: "f", Moves: []*fsmpb.SeatMove{{From: "rest", To: "team", Seats: 1}}}
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: move}})
	p, _ := r.s.PoolTable.Get("rest")
	equal(t, "what is left", []uint64{p.PromiseIn("one", "f"), p.PromiseIn("one", "g")}, []uint64{3, 4})
}
