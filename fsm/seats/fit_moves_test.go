package seats_test

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// offering is a contract as the brute force sees it, and need one seat of a request.
type (
	offering struct {
		seats, overdraft uint64
		release          int
		borrows, bound   bool
		// inPool says which pools have the contract.
		inPool [3]bool
	}
	need struct {
		lease         uint64
		release, pool int
		borrow, proof bool
		// fixed is the contract of a borrowed seat, which can't move, or else -1.
		fixed int
	}
)

func (o offering) covers(n need) bool {
	return o.inPool[n.pool] && n.release <= o.release && (o.borrows || !n.borrow) && (o.bound || !n.proof)
}

// assignable tries every assignment of seats to contracts.
func assignable(offerings []offering, left []uint64, needs []need) bool {
	if len(needs) == 0 {
		return true
	}
	for i, o := range offerings {
		if left[i] > 0 && o.covers(needs[0]) && (needs[0].fixed < 0 || needs[0].fixed == i) {
			left[i]--
			fits := assignable(offerings, left, needs[1:])
			left[i]++
			if fits {
				return true
			}
		}
	}
	return false
}

func releaseDate(n int) time.Time { return Epoch.AddDate(n-10, 0, 0) }

// U4: a request is granted exactly if some assignment of all seats to the contracts has room for it, and it takes
// overdraft only if none without it has.
func TestNobodyIsDeniedBesideRoom(t *testing.T) {
	t.Parallel()
	var moves, chains int
	play := func(t *rapid.T) int {
		m := &Purchases{Replica: NewReplica(t), Docs: map[string]*signed.Contract{}}
		m.SetRules(rules.Newest)
		offerings := drawOfferings(t, m)
		var needs []need
		for i := range 30 {
			if len(needs) > 0 && OneIn(t, 3, "check-in") {
				if n := Pick(t, "lease", needs...); !n.borrow {
					m.Must(CheckInBody(n.lease, Holder(1)))
					needs = slices.DeleteFunc(needs, func(x need) bool { return x.lease == n.lease })
				}
				continue
			}
			before := chargesOf(m)
			needs = askAndCompare(t, m, offerings, needs, fmt.Sprint("user", i))
			moved := 0
			for id, charge := range chargesOf(m) {
				if old, ok := before[id]; ok && !slices.Equal(old, charge) {
					moved++
				}
			}
			moves += min(moved, 1)
			chains += min(moved/2, 1)
			checkCharges(t, m, offerings, needs)
		}
		CheckRestored(t, m.State)
		return 0
	}
	rapid.Check(t, func(t *rapid.T) { play(t) })
	if testing.Short() {
		return // a few histories don't reach the rare events
	}

	for seed := 0; seed < 1000 && chains == 0; seed++ {
		rapid.Custom(play).Example(seed)
	}
	if moves == 0 || chains == 0 {
		t.Errorf("%d requests moved a lease, and %d moved several; want some of both", moves, chains)
	}
}

// drawOfferings sells some contracts, and opens the shared pool p0 on all of them, and p1 and p2 on some.
func drawOfferings(t *rapid.T, m *Purchases) (list []offering) {
	var ids []string
	cost, seat := Pick[uint64](t, "cost", 0, 2), Pick(t, "seat", signed.SeatSession, signed.SeatPerson)
	for i := range Pick(t, "contracts", 3, 2, 4) {
		o := offering{seats: Pick[uint64](t, "seats", 1, 2), overdraft: Pick[uint64](t, "overdraft", 0, 0, 1)}
		o.release, o.borrows, o.bound = 2, true, true
		if i > 0 {
			o.release, o.borrows, o.bound = Pick(t, "release", 0, 1, 2), OneIn(t, 2, "borrows"), OneIn(t, 2, "bound")
		}
		id := string(rune('a' + i))
		line := signed.Product{Model: signed.Floating, Quantity: o.seats, Overdraft: o.overdraft}
		doc := SeatContract(id, map[string]signed.Product{"cad": line})
		doc.Updates = map[string]time.Time{"cad": releaseDate(o.release).Add(time.Hour)}
		terms := signed.Terms{Seat: seat, Borrow: &signed.BorrowTerms{Days: map[bool]uint32{true: 7}[o.borrows]}}
		if cost > 0 {
			terms.Uses, terms.Cost = "units", cost
			doc.Products["cad"] = signed.Product{Model: signed.Floating}
			line.Quantity, line.Overdraft = o.seats*cost, o.overdraft*cost
			doc.Products["units"] = line
		}
		doc.Terms = map[string]signed.Terms{"cad": terms}
		if o.bound {
			m.Must(BoundContractBody(t, doc, VendorKey, ClusterKey))
		} else {
			m.Load(doc)
		}
		list, ids = append(list, o), append(ids, id)
	}
	for pool := range 3 {
		own, size := rapid.Permutation(ids).Draw(t, "order"), uint64(0)
		if pool > 0 {
			own = own[:rapid.IntRange(1, len(ids)).Draw(t, "contracts of the pool")]
		}
		for _, id := range own {
			o := &list[id[0]-'a']
			o.inPool[pool] = true
			size += (o.seats + o.overdraft) * max(cost, 1)
		}
		m.Open(&fsmpb.Pool{Name: fmt.Sprint("p", pool), Size: size, Shared: true}, own...)
	}
	return list
}

// askAndCompare sends a random request, and returns the needs that have seats afterwards.
func askAndCompare(t *rapid.T, m *Purchases, offerings []offering, needs []need, user string) []need {
	n := need{release: Pick(t, "release", 0, 1, 2), pool: Pick(t, "pool", 0, 1, 2), fixed: -1}
	// Only a pool with the first contract is sure to give the proof that a request asks for.
	n.borrow, n.proof = OneIn(t, 8, "borrow"), OneIn(t, 3, "proof") && offerings[0].inPool[n.pool]
	ask := &fsmpb.Checkout{
		Pool: fmt.Sprint("p", n.pool), Count: Pick[uint64](t, "count", 1, 1, 1, 2), Proof: n.proof,
		ReleasedMs: releaseDate(n.release).UnixMilli(), BorrowDays: map[bool]uint32{true: 1}[n.borrow],
	}
	all := append(slices.Repeat([]need{n}, int(ask.Count)), needs...)
	var bought, withOverdraft []uint64
	overdrawn := func() (is bool) {
		for i, o := range offerings {
			used := m.State.UseOfLine(string(rune('a'+i)), "cad").Used
			is = is || used > o.seats
		}
		return is
	}
	for _, o := range offerings {
		bought, withOverdraft = append(bought, o.seats), append(withOverdraft, o.seats+o.overdraft)
	}
	wasOverdrawn := overdrawn()
	o := m.Checkout(user, ask)
	if want := assignable(offerings, withOverdraft, all); want != (o.Refusal == nil) {
		t.Fatalf("%+v with %+v: there is room: %t, and the outcome is %v", offerings, all, want, o)
	}
	if !wasOverdrawn && overdrawn() && assignable(offerings, bought, all) {
		t.Fatalf("%+v with %+v: overdraft is in use beside bought seats", offerings, all)
	}
	if o.Refusal != nil {
		return needs
	}
	n.lease = o.GetLease().Lease.Id
	for _, contract := range chargesOf(m)[n.lease] {
		if n.borrow {
			n.fixed = contract
		}
		needs = append(needs, n)
	}
	return needs
}

// chargesOf returns the number of the contract of each seat, by lease.
func chargesOf(m *Purchases) map[uint64][]int {
	charges := map[uint64][]int{}
	for _, l := range m.State.LeaseTable().Values() {
		lease := m.State.StatusOfLease(l).Lease
		charge := lease.Charge
		for _, part := range m.State.PoolByID(l.PoolID).ChargedTo(charge, lease.Count) {
			for range part.N / max(charge.GetCost(), 1) {
				charges[l.ID] = append(charges[l.ID], int(part.Name[0]-'a'))
			}
		}
	}
	return charges
}

// checkCharges checks that every seat is charged to a contract that covers it and has room, and that no borrow moves.
func checkCharges(t *rapid.T, m *Purchases, offerings []offering, needs []need) {
	charges, used := chargesOf(m), make([]uint64, len(offerings))
	for _, n := range needs {
		contract := charges[n.lease][0]
		charges[n.lease] = charges[n.lease][1:]
		used[contract]++
		o := offerings[contract]
		if !o.covers(n) || n.borrow && n.fixed != contract || used[contract] > o.seats+o.overdraft {
			t.Fatalf("%+v is charged to contract %d of %+v", n, contract, offerings)
		}
	}
}

func newAndOldContracts(t *testing.T, quantity uint64) *Purchases {
	t.Helper()
	m := NewPurchases(t, Sale{Quantity: quantity}, Sale{Quantity: quantity, OldVersionsOnly: true})
	m.SetRules(rules.Newest)
	m.Open(&fsmpb.Pool{Size: 2 * quantity}, "a", "b")
	return m
}

// U4: an old release leaves the seats that cover a new one, although the pool lists them first.
func TestLeastCapableContractFirst(t *testing.T) {
	m := newAndOldContracts(t, 1)
	m.WantLease("ann", nil)
	m.WantUse("cad", 0, 1)
}

// U4, Q2: a ticket gets its offer as soon as a move can make room.
func TestTicketIsServedByAMove(t *testing.T) {
	m := newAndOldContracts(t, 1)
	m.WantLease("ann", nil)
	m.WantLease("bob", nil)
	wantTicket(m, "cy", &fsmpb.Checkout{ReleasedMs: newRelease})
	m.Must(CheckInBody(1, Holder(1)))
	wantOffers(m, 1)
	Equal(t, "the contracts of the leases", chargesOf(m), map[uint64][]int{2: {1}})
}

// U4, Q2: a seat that comes free in one pool serves a ticket in another, which lacks that contract.
func TestTicketIsServedByAMoveInAnotherPool(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1}, Sale{Quantity: 1, OldVersionsOnly: true})
	m.SetRules(rules.Newest)
	m.Open(&fsmpb.Pool{Name: "both", Size: 2, Shared: true}, "a", "b")
	m.Open(&fsmpb.Pool{Name: "new", Size: 1, Shared: true}, "a")
	m.WantLease("ann", &fsmpb.Checkout{Pool: "both"})
	m.WantLease("bob", &fsmpb.Checkout{Pool: "both"})
	wantTicket(m, "cy", &fsmpb.Checkout{Pool: "new"})
	m.Must(CheckInBody(1, Holder(1)))
	wantOffers(m, 1)
	Equal(t, "the contracts of the leases", chargesOf(m), map[uint64][]int{2: {1}})
}

// U4: the search doesn't give up after a chain that ends on a seat which the request needs itself.
func TestChainLeavesTheWantedSeats(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 1}, Sale{Quantity: 1})
	m.SetRules(rules.Newest)
	m.Open(&fsmpb.Pool{Name: "two", Size: 3, Shared: true}, "a", "b")
	m.Open(&fsmpb.Pool{Name: "three", Size: 4, Shared: true}, "b", "a", "c")
	m.WantLease("ann", &fsmpb.Checkout{Pool: "two"})
	m.WantLease("bob", &fsmpb.Checkout{Pool: "three"})
	m.WantLease("cy", &fsmpb.Checkout{Pool: "two", Count: 2})
	m.WantUse("cad", 2, 1, 1)
}

// U4: a lease doesn't move to a contract that ends before the time that its program has been promised.
func TestNoMoveToAContractThatEndsSooner(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1}, Sale{Quantity: 1, OldVersionsOnly: true, EndsSoon: true})
	m.SetRules(rules.Newest)
	m.Open(&fsmpb.Pool{Size: 2}, "a", "b")
	m.WantLease("ann", &fsmpb.Checkout{Ttl: 600})
	m.WantUse("cad", 1, 0)
	wantDenial(m, refusals.QuantityReached, "bob", &fsmpb.Checkout{ReleasedMs: newRelease})
}

// U1, U4: when a contract ends, other leases make room for its programs.
func TestLeasesMakeRoomWhenAContractEnds(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1}, Sale{Quantity: 1, OldVersionsOnly: true}, Sale{Quantity: 1, EndsSoon: true})
	m.SetRules(rules.Newest)
	m.Open(&fsmpb.Pool{Size: 3}, "a", "b", "c")
	m.WantLease("ann", &fsmpb.Checkout{Ttl: 600})
	m.WantLease("bob", &fsmpb.Checkout{Ttl: 600})
	m.WantLease("cy", &fsmpb.Checkout{Ttl: 600, ReleasedMs: newRelease})
	m.Must(CheckInBody(1, Holder(1)))
	m.Advance(time.Minute)
	Equal(t, "the contracts of the leases", chargesOf(m), map[uint64][]int{2: {1}, 3: {0}})
}

// U4: the search finds the one lease that can move among more than it may examine, if the others are alike. It gives up
// among that many different ones.
func TestSearchForRoomIsBounded(t *testing.T) {
	for _, releases := range []int64{2, 20 * seats.MaxMoveSteps} {
		t.Run(fmt.Sprint(releases, " releases"), func(t *testing.T) {
			const n = 2 * seats.MaxMoveSteps
			m := newAndOldContracts(t, n)
			m.WantLease("ann", &fsmpb.Checkout{Count: n})
			for i := range int64(n) {
				ask := &fsmpb.Checkout{ReleasedMs: newRelease + i%releases}
				if i%2 == 1 {
					ask.ReleasedMs = i % releases // an old release, which only a full contract keeps here
				}
				m.WantLease("bob", ask)
			}
			m.Must(CheckInBody(1, Holder(1)))
			m.WantLease("cy", &fsmpb.Checkout{ReleasedMs: newRelease, Count: 10})
			wantDenial(m, refusals.QuantityReached, "dan", &fsmpb.Checkout{ReleasedMs: newRelease, Count: n/2 - 10})
		})
	}
}

// P9: a denial says that the seats for a new release are allocated to another pool, and not that they are reserved.
func TestDenialNamesSeatsOfOtherPools(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 2, OldVersionsOnly: true})
	m.SetRules(rules.Newest)
	m.Open(&fsmpb.Pool{Name: "first", Size: 2}, "a", "b")
	m.Open(&fsmpb.Pool{Name: "second", Size: 2}, "a", "b")
	refusal := m.Checkout("ann", &fsmpb.Checkout{Pool: "first", ReleasedMs: newRelease}).Refusal
	Equal(t, "the reason", refusals.NoneFree(refusals.Fact(refusal, "why").GetText()), refusals.NonePromised)
}

// P9, U4: counting the free seats takes a few searches, whose cost is in proportion to the leases that would move.
func TestCountingFreeSeatsCostsLittlePerMove(t *testing.T) {
	const n, movable = 2 * seats.MaxMoveSteps, seats.MaxMoveSteps / 2
	m := &Purchases{Replica: NewReplica(t), Docs: map[string]*signed.Contract{}}
	m.SetRules(rules.Newest)
	for _, id := range []string{"a", "b"} {
		m.Load(SeatContract(id, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: n}}))
	}
	m.Open(&fsmpb.Pool{Name: "both", Size: 2 * n, Shared: true}, "a", "b")
	m.Open(&fsmpb.Pool{Name: "one", Size: n, Shared: true}, "a")
	for range n {
		m.WantLease("ann", &fsmpb.Checkout{Pool: "both"})
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	status, _ := m.State.Pool("one")
	runtime.ReadMemStats(&after)
	Equal(t, "the free seats", status.Free[0].Seats, movable)
	if bytes := (after.TotalAlloc - before.TotalAlloc) / movable; bytes > 50_000 {
		t.Errorf("counting allocates %d bytes for each lease that would move, want at most 50,000", bytes)
	}
}

// W3, Q9: a later job may not take a dearer seat that leaves no room in the limit for its user's ticket.
func TestTicketKeepsRoomAgainstADearerSeat(t *testing.T) {
	for limit, granted := range map[uint64]bool{4: false, 5: true} {
		t.Run(fmt.Sprint("limit ", limit), func(t *testing.T) {
			m := NewPurchases(t, Sale{Quantity: 30, Cost: 3, OldVersionsOnly: true}, Sale{Quantity: 2, Cost: 2})
			m.SetRules(rules.Newest)
			m.Open(&fsmpb.Pool{
				Size: 32, Limits: []*fsmpb.Limit{{Name: "each", Each: pools.EachPerson, Seats: limit}},
			}, "a", "b")
			m.WantLease("bob", &fsmpb.Checkout{ReleasedMs: newRelease})
			wantTicket(m, "ann", &fsmpb.Checkout{ReleasedMs: newRelease})
			Equal(t, "ann's later job runs", m.Checkout("ann", &fsmpb.Checkout{Queue: true}).GetLease() != nil, granted)
			wantOffers(m)
			m.WantLease("cy", nil)
			m.Must(CheckInBody(1, Holder(1)))
			wantOffers(m, 1)
		})
	}
}
