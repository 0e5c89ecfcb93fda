package seats_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func usedIn(m *Purchases, contract string) uint64 { return m.State.UseOfLine(contract, "cad").Used }

// U1: each page of usage has the seats of its own contract, before and after they move.
func TestPagesOfPurchases(t *testing.T) {
	m := TwoPurchases(t, func(c *signed.Contract) {
		if c.ID == "b" {
			c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 4}
		}
	})
	m.Must(BriefCheckout("ann", 3))
	m.Must(BriefCheckout("bob", 1))
	m.JumpClock(Epoch.AddDate(0, 0, 10))
	for id, want := range map[string][2]uint64{"a": {3, 3 * 10}, "b": {4, 1*10 + 4*5}} {
		c := m.State.ContractNamed(id)
		row := m.State.View().Metered(c, base.MonthOf(Epoch), Epoch.AddDate(0, 0, 15))[0]
		Equal(t, "the peak and the seat days of "+id, [2]uint64{row.Peak, row.SeatMs / base.DayMs}, want)
	}
}

// U2: the page counts the units, and each product in seats and in units.
func TestPageOfUnits(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.CreatePool("cae", 6, false, []string{"b"}, "modeller", "solver")
	for _, product := range []string{"modeller", "solver"} {
		m.Must(CheckoutBody(&fsmpb.Checkout{
			Pool: "cae", Product: product, User: "ann", Client: "ws", Holder: Holder(1),
		}))
	}
	c := m.State.ContractNamed("b")
	peaks := map[string]uint64{}
	for _, row := range m.State.View().Metered(c, base.MonthOf(m.Now), m.Now) {
		peaks[row.Product] = row.Peak
		Equal(t, "the overdraft of "+row.Product, row.Overdraft, 0)
	}
	Equal(t, "the peaks", peaks, map[string]uint64{
		"cad": 0, "modeller": 1, "modeller/units": 2, "solver": 1, "solver/units": 4, "units": 6,
	})
}

// U1, P7: no overdraft is used while another contract has bought seats.
func TestOverdraftComesLast(t *testing.T) {
	m := TwoPurchases(t, func(c *signed.Contract) {
		c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 2, Overdraft: 3}
	})
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Shared, p.Size = true, 10 }))
	m.Must(BriefCheckout("ann", 4))
	Equal(t, "the seats of each", []uint64{usedIn(m, "a"), usedIn(m, "b")}, []uint64{2, 2})
	m.Must(BriefCheckout("bob", 6))
}

// U1, P8: a site has no more of a contract than its share, whatever the pool's other contracts do.
func TestSharesOfPurchases(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	share := func(n uint64) {
		m.Must(&fsmpb.Body{
			Kind: &fsmpb.Body_PutShare{
				PutShare: &fsmpb.PutShare{
					Share: &fsmpb.ShareRecord{
						Contract: "b", Site: "lyon", Products: Areas(map[string]uint64{"cad": n}),
					},
				},
			},
		})
	}
	share(1)
	m.MustFail(refusals.ShareExceeded, m.Redefine(func(p *fsmpb.Pool) { p.Site = "lyon" }))
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Site, p.Size = "lyon", 4 }))
	m.JumpClock(Epoch.AddDate(0, 0, 10))
	m.Must(BriefCheckout("ann", 1))
	m.MustFail(refusals.QuantityReached, BriefCheckout("bob", 1))
	share(2)
	m.Must(BriefCheckout("bob", 1))
	_, taken := m.State.UsedOfQuota(m.State.SiteQuotasOfContract("b")[0])
	Equal(t, "what the site has", taken, base.Quantities{{Name: "cad", N: 2}})
	CheckRestored(t, m.State)
}

// U1, D5: a contract that ended or began only by the wrong time is as it was, and changes at its time.
func TestSetbackOfPurchases(t *testing.T) {
	m := TwoPurchases(t, func(c *signed.Contract) {
		if c.ID == "b" {
			c.Start = Epoch.AddDate(0, 0, 5)
		}
	})
	lease := m.Must(BriefCheckout("ann", 2)).GetLease().Lease.Id
	m.JumpClock(Epoch.AddDate(0, 0, 20))
	Equal(t, "the seats that moved", usedIn(m, "b"), 2)
	m.SetClockBack(Epoch.Add(time.Hour))
	m.Must(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: Holder(1)}}})
	Equal(t, "the seats after a renewal", []uint64{usedIn(m, "a"), usedIn(m, "b")}, []uint64{2, 0})
	m.MustFail(refusals.QuantityReached, BriefCheckout("bob", 2))
	m.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: "both", Product: "cad", User: "bob", Client: "ws", Holder: Holder(1), Count: 2, Queue: true,
	}))
	m.JumpClock(Epoch.AddDate(0, 0, 5))
	m.WantOffered(1, true)
}

// U1, H1: the sessions of a seat move with it, or end with it.
func TestHoldingsMove(t *testing.T) {
	m := TwoPurchases(t, func(c *signed.Contract) {
		c.Terms["cad"] = signed.Terms{Seat: signed.SeatPerson, Sessions: 2}
	})
	for _, user := range []string{"ann", "ann", "ann", "ann", "ann", "bob"} {
		m.Must(BriefCheckout(user, 1))
	}
	Equal(t, "the seats", []uint64{usedIn(m, "a"), usedIn(m, "b")}, []uint64{3, 1})
	m.JumpClock(Epoch.AddDate(0, 0, 10))
	Equal(t, "the seats afterwards", []uint64{usedIn(m, "a"), usedIn(m, "b")}, []uint64{0, 2})
	Equal(t, "the leases that go on", m.State.LeaseTable().Rows.Keys(), []uint64{1, 2, 6})
	CheckRestored(t, m.State)
}

// U1, C7: a new release takes its person's seat to a contract that covers it.
func TestHoldingOfAnOldPurchase(t *testing.T) {
	m := TwoPurchases(t, func(c *signed.Contract) {
		c.Terms["cad"] = (signed.Terms{Seat: signed.SeatPerson})
		if c.ID == "a" {
			c.Updates = map[string]time.Time{"cad": Epoch}
		}
	})
	m.Must(BriefCheckout("ann", 1))
	newer := BriefCheckout("ann", 1)
	newer.GetCheckout().ReleasedMs = Epoch.UnixMilli()
	m.Must(newer)
	Equal(t, "the seats", []uint64{usedIn(m, "a"), usedIn(m, "b")}, []uint64{0, 1})
}

// U1: one Expire moves only so many seats. Until all have moved, newcomers don't take their room.
func TestManySeatsMove(t *testing.T) {
	const n = base.ExpireLimit + 5
	m := TwoPurchases(t, func(c *signed.Contract) {
		c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: n}
	})
	for i := range n {
		m.Must(BriefCheckout(fmt.Sprint("user", i), 1))
	}
	m.JumpClock(Epoch.AddDate(0, 0, 10))
	Equal(t, "the seats that have not moved", usedIn(m, "a"), 5)
	m.MustFail(refusals.QuantityReached, BriefCheckout("late", 1))
	m.State, m.Now = CheckRestored(t, m.State), m.Now.Add(time.Millisecond)
	m.Expire()
	Equal(t, "the seats that moved", usedIn(m, "b"), n)
}

// U1: a pool has at most MaxMoreContracts further contracts, each once.
func TestListOfContracts(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it fills a pool with contracts")
	}
	m := TwoPurchases(t, Unchanged)
	var more []string
	for i := range pools.MaxMoreContracts + 1 {
		more = append(more, fmt.Sprint("c", i))
		m.Load(PurchaseContract(more[i], 1, 2))
	}
	with := func(list ...string) *fsmpb.Body { return m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts = list }) }
	m.MustFail(refusals.Invalid, with(more...))
	m.MustFail(refusals.Invalid, with("b", "b"))
	m.MustFail(refusals.Invalid, with("a"))
	m.MustFail(refusals.Invalid, with("other:b"))
	m.MustFail(refusals.ContractNotFound, with("nobody"))
	Equal(t, "the rules that it needs", fsm.RulesFor(with("b")), rules.Revision4)
	m.Must(with(more[1:]...))
	m.Must(BriefCheckout("ann", 5))
}
