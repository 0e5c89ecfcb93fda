package seats_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func promisedIn(m *Purchases, contract string) uint64 {
	return m.State.ProductOf(m.State.ContractNamed(contract), "cad").Promised
}

// wantExactly checks that a pool grants n more seats, and not n+1. It leaves them checked out.
func wantExactly(m *Purchases, pool string, n uint64) {
	m.T.Helper()
	if m.Checkout("greedy", &fsmpb.Checkout{Pool: pool, Count: n + 1}).Refusal == nil {
		m.T.Fatalf("pool %s grants %d seats, want %d", pool, n+1, n)
	}
	m.WantLease("ann", &fsmpb.Checkout{Pool: pool, Count: n})
}

func expiryBody(m *Purchases, until time.Time) *fsmpb.Body {
	return m.Redefine(func(p *fsmpb.Pool) { p.ValidUntilMs = until.UnixMilli() })
}

// P3, K10
func TestExpiredPoolFreesItsSeats(t *testing.T) {
	for _, contracts := range [][]string{{"a"}, {"a", "b"}} {
		t.Run(fmt.Sprint(contracts), func(t *testing.T) {
			m := NewPurchases(t, Sale{Quantity: 5}, Sale{Quantity: 1})
			total := uint64(4 + len(contracts))
			m.Open(&fsmpb.Pool{Size: total - 1}, contracts...)
			m.Open(&fsmpb.Pool{Name: "staff", Size: 9, Shared: true}, contracts...)
			m.WantLease("bob", &fsmpb.Checkout{BorrowDays: 3})
			m.Must(expiryBody(m, m.Now.Add(time.Minute)))
			wantExactly(m, "staff", 1)
			ticket := m.Checkout("cid", &fsmpb.Checkout{Pool: "staff", Queue: true}).GetTicket().GetTicket().GetId()
			m.WantOffered(ticket, false)

			m.Now = m.Now.Add(time.Minute)
			m.Expire()
			m.WantOffered(ticket, true)
			wantExactly(m, "staff", total-3) // Ann's lease, Cid's offer and Bob's borrow have the others
			CheckRestored(t, m.State)

			m.Open(&fsmpb.Pool{Name: "next", Size: 2}, "a")
			m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Note = "an edit needs no room" }))
			m.MustFail(refusals.ContractExhausted, expiryBody(m, m.Now.Add(time.Hour)))
			m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Size, p.ValidUntilMs = total-2, 0 }))
			Equal(t, "the allocated seats", promisedIn(m, "a")+promisedIn(m, "b"), total)
		})
	}
}

// P3, P11, M5
func TestFollowingPoolGetsExpiredSeats(t *testing.T) {
	for fixed, want := range map[bool]uint64{false: 5, true: 2} {
		t.Run(fmt.Sprint("fixed=", fixed), func(t *testing.T) {
			m := NewPurchases(t, Sale{Quantity: 5})
			m.Open(&fsmpb.Pool{Size: 3, Fixed: &fixed, ValidUntilMs: m.Now.Add(time.Minute).UnixMilli()}, "a")
			m.Open(&fsmpb.Pool{Name: "rest", Follow: new(true)}, "a")
			m.Now = m.Now.Add(time.Minute)
			m.Expire()
			wantExactly(m, "rest", want)
		})
	}
}

// P3, D5
func TestExpiredPoolsFollowRulesAndClock(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 5})
	m.SetRules(rules.Revision8)
	start := m.Now
	m.Open(&fsmpb.Pool{Size: 3, ValidUntilMs: start.Add(48 * time.Hour).UnixMilli()}, "a")
	m.JumpClock(start.Add(72 * time.Hour))
	m.Expire()
	Equal(t, "the allocation under revision 8", promisedIn(m, "a"), 3)

	m.SetRules(rules.Revision9)
	Equal(t, "the allocation after the upgrade", promisedIn(m, "a"), 0)
	m.SetClockBack(start.Add(time.Hour))
	Equal(t, "the allocation at the right time", promisedIn(m, "a"), 3)
}

// U5: each scenario has the same result for both orders of the pool's contracts.
func TestOrderOfContractsChangesNothing(t *testing.T) {
	newRelease := Epoch.AddDate(0, 1, 0).UnixMilli()
	for _, order := range [][]string{{"a", "b"}, {"b", "a"}} {
		t.Run(fmt.Sprint("the better seats stay open ", order), func(t *testing.T) {
			m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 2, OldVersionsOnly: true})
			m.Open(&fsmpb.Pool{Size: 2}, order...)
			m.Open(&fsmpb.Pool{Name: "west", Size: 2, Shared: true}, order...)
			for _, pool := range []string{"west", "both"} {
				m.WantLease(pool, &fsmpb.Checkout{Pool: pool, ReleasedMs: newRelease})
			}
		})
		for _, shared := range []bool{false, true} {
			t.Run(fmt.Sprint("another pool gets room ", order, shared), func(t *testing.T) {
				m := NewPurchases(t, Sale{Quantity: 4}, Sale{Quantity: 3})
				m.Open(&fsmpb.Pool{Size: 4}, order...)
				narrow := SeatPool("narrow", 4, &fsmpb.PoolProduct{Name: "cad"})
				narrow.Contract = "a"
				m.MustFail(refusals.ContractExhausted, PoolBody(narrow, true))
				Equal(t, "the allocation of b after a refusal", promisedIn(m, "b"), 0)

				m.Open(&fsmpb.Pool{Name: "narrow", Size: 3, Shared: shared}, "a")
				m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Note = "an edit keeps the room" }))
				wantExactly(m, "narrow", 3)
				wantExactly(m, "both", 4)
			})
		}
	}
}

// U5, P12: a pool can't make room by shifting to a contract that it gives up in the same command.
func TestBatchDoesNotOverbookByShifting(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 2})
	m.Open(&fsmpb.Pool{Size: 2}, "a", "b")
	onlyA := m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts = nil }).GetPutPool()
	other := store.Clone(onlyA.Pool)
	other.Name = "another"
	m.MustFail(refusals.ContractExhausted, PoolsBody(onlyA, &fsmpb.PutPool{Pool: other, Create: true}))
}

// P11
func TestFollowingPoolDropsContract(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 3})
	m.Open(&fsmpb.Pool{Follow: new(true)}, "a", "b")
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts = nil }))
	Equal(t, "the allocations", [2]uint64{promisedIn(m, "a"), promisedIn(m, "b")}, [2]uint64{2, 0})
	wantExactly(m, "both", 2)
}

// U5, P8: a pool leaves the more capable contract to others, unless a quota keeps it from using more than it has.
func TestAllocationUnderAQuota(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2, OldVersionsOnly: true}, Sale{Quantity: 2})
	for _, id := range []string{"a", "b"} {
		two := []*fsmpb.Quantity{{Name: "cad", N: 2}}
		m.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: id, Site: "lyon", Products: two}))
	}
	for site, want := range map[string][]uint64{"": {1, 0}, "lyon": {0, 1}} {
		m.Open(&fsmpb.Pool{Size: 1, Site: site}, "a", "b")
		Expect(t, "at the site "+site, []uint64{promisedIn(m, "a"), promisedIn(m, "b")}, want)
		removePool(m.Replica, "both")
	}
}
