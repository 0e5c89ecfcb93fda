package fsm

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// twoPurchases returns a replica with three seats of cad until the tenth day, two more for a year, and a
// pool "both" of all five. change can alter each contract before it is signed.
func twoPurchases(t *testing.T, change func(*signed.Contract)) *purchases {
	t.Helper()
	m := &purchases{newReplica(t), map[string]*signed.Contract{}}
	a, b := purchase("a", 3, 2), purchase("b", 2, 2)
	a.Expiry = testEpoch.AddDate(0, 0, 10)
	for _, c := range []*signed.Contract{a, b} {
		change(c)
		m.load(c)
	}
	m.createPool("both", a.Products["cad"].Quantity+b.Products["cad"].Quantity, false, []string{"a", "b"}, "cad")
	return m
}

func asSold(*signed.Contract) {}

// briefly asks for seats with a lease that ends before any contract does.
func briefly(user string, count uint64) *fsmpb.Body {
	return checkoutBody(&fsmpb.Checkout{Pool: "both", Product: "cad", User: user, Client: "ws", Holder: holder(1), Count: count, Ttl: 60})
}

func (m *purchases) usedIn(contract string) uint64 { return m.s.ContractDraw(contract, "cad").Used }

func (m *purchases) redefine(change func(*fsmpb.Pool)) *fsmpb.Body {
	p, _ := m.s.PoolTable.Get("both")
	spec := store.Clone(p.Pool)
	change(spec)
	return poolBody(spec, false)
}

// U1: each page of usage has the seats of its own contract, before and after they move.
func TestPagesOfPurchases(t *testing.T) {
	m := twoPurchases(t, func(c *signed.Contract) {
		if c.ID == "b" {
			c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 4}
		}
	})
	m.must(briefly("ann", 3))
	m.must(briefly("bob", 1))
	m.jump(testEpoch.AddDate(0, 0, 10))
	for id, want := range map[string][2]uint64{"a": {3, 3 * 10}, "b": {4, 1*10 + 4*5}} {
		c, _ := m.s.ContractTable.Get(id)
		row := m.s.View().Metered(c, base.MonthOf(testEpoch), testEpoch.AddDate(0, 0, 15))[0]
		equal(t, "the peak and the seat days of "+id, [2]uint64{row.Peak, row.SeatMs / base.DayMs}, want)
	}
}

// U2: the page counts the units, and each product in seats and in units.
func TestPageOfUnits(t *testing.T) {
	m := twoPurchases(t, asSold)
	m.createPool("cae", 6, false, []string{"b"}, "modeller", "solver")
	for _, product := range []string{"modeller", "solver"} {
		m.must(checkoutBody(&fsmpb.Checkout{Pool: "cae", Product: product, User: "ann", Client: "ws", Holder: holder(1)}))
	}
	c, _ := m.s.ContractTable.Get("b")
	peaks := map[string]uint64{}
	for _, row := range m.s.View().Metered(c, base.MonthOf(m.now), m.now) {
		peaks[row.Product] = row.Peak
		equal(t, "the overdraft of "+row.Product, row.Overdraft, 0)
	}
	equal(t, "the peaks", peaks, map[string]uint64{
		"cad": 0, "modeller": 1, "modeller/units": 2, "solver": 1, "solver/units": 4, "units": 6,
	})
}

// U1, P7: no overdraft is used while another contract has bought seats.
func TestOverdraftComesLast(t *testing.T) {
	m := twoPurchases(t, func(c *signed.Contract) {
		c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 2, Overdraft: 3}
	})
	m.must(m.redefine(func(p *fsmpb.Pool) { p.Shared, p.Size = true, 10 }))
	m.must(briefly("ann", 4))
	equal(t, "the seats of each", []uint64{m.usedIn("a"), m.usedIn("b")}, []uint64{2, 2})
	m.must(briefly("bob", 6))
}

// U1, P8: a site has no more of a contract than its share, whatever the pool's other contracts do.
func TestSharesOfPurchases(t *testing.T) {
	m := twoPurchases(t, asSold)
	share := func(n uint64) {
		m.must(&fsmpb.Body{
			Kind: &fsmpb.Body_PutShare{
				PutShare: &fsmpb.PutShare{
					Share: &fsmpb.ShareRecord{
						Contract: "b", Site: "lyon", Products: areas(map[string]uint64{"cad": n}),
					},
				},
			},
		})
	}
	share(1)
	m.refused(refusals.ShareExceeded, m.redefine(func(p *fsmpb.Pool) { p.Site = "lyon" }))
	m.must(m.redefine(func(p *fsmpb.Pool) { p.Site, p.Size = "lyon", 4 }))
	m.jump(testEpoch.AddDate(0, 0, 10))
	m.must(briefly("ann", 1))
	m.refused(refusals.QuantityReached, briefly("bob", 1))
	share(2)
	m.must(briefly("bob", 1))
	_, taken := m.s.UsedOfQuota(m.s.Shares("b")[0])
	equal(t, "what the site has", taken, base.Quantities{{Name: "cad", N: 2}})
	checkRestored(t, m.s)
}

// U1, D5: a contract that ended or began only by the wrong time is as it was, and changes at its time.
func TestSetbackOfPurchases(t *testing.T) {
	m := twoPurchases(t, func(c *signed.Contract) {
		if c.ID == "b" {
			c.Start = testEpoch.AddDate(0, 0, 5)
		}
	})
	lease := m.must(briefly("ann", 2)).GetLease().Lease.Id
	m.jump(testEpoch.AddDate(0, 0, 20))
	equal(t, "the seats that moved", m.usedIn("b"), 2)
	m.setBack(testEpoch.Add(time.Hour))
	m.must(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: holder(1)}}})
	equal(t, "the seats after a renewal", []uint64{m.usedIn("a"), m.usedIn("b")}, []uint64{2, 0})
	m.refused(refusals.QuantityReached, briefly("bob", 2))
	m.must(checkoutBody(&fsmpb.Checkout{Pool: "both", Product: "cad", User: "bob", Client: "ws", Holder: holder(1), Count: 2, Queue: true}))
	m.jump(testEpoch.AddDate(0, 0, 5))
	m.offered(1, true)
}

// U1, H1: the sessions of a seat move with it, or end with it.
func TestHoldingsMove(t *testing.T) {
	m := twoPurchases(t, func(c *signed.Contract) { c.Terms["cad"] = signed.Terms{Seat: signed.SeatPerson, Sessions: 2} })
	for _, user := range []string{"ann", "ann", "ann", "ann", "ann", "bob"} {
		m.must(briefly(user, 1))
	}
	equal(t, "the seats", []uint64{m.usedIn("a"), m.usedIn("b")}, []uint64{3, 1})
	m.jump(testEpoch.AddDate(0, 0, 10))
	equal(t, "the seats afterwards", []uint64{m.usedIn("a"), m.usedIn("b")}, []uint64{0, 2})
	equal(t, "the leases that go on", m.s.LeaseTable.Rows.Keys(), []uint64{1, 2, 6})
	checkRestored(t, m.s)
}

// U1, C7: a new release takes its person's seat to a contract that covers it.
func TestHoldingOfAnOldPurchase(t *testing.T) {
	m := twoPurchases(t, func(c *signed.Contract) {
		c.Terms["cad"] = (signed.Terms{Seat: signed.SeatPerson})
		if c.ID == "a" {
			c.Updates = map[string]time.Time{"cad": testEpoch}
		}
	})
	m.must(briefly("ann", 1))
	newer := briefly("ann", 1)
	newer.GetCheckout().ReleasedMs = testEpoch.UnixMilli()
	m.must(newer)
	equal(t, "the seats", []uint64{m.usedIn("a"), m.usedIn("b")}, []uint64{0, 1})
}

// U1: one Expire moves only so many seats. Until all have moved, newcomers don't take their room.
func TestManySeatsMove(t *testing.T) {
	const n = base.ExpireLimit + 5
	m := twoPurchases(t, func(c *signed.Contract) { c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: n} })
	for i := range n {
		m.must(briefly(fmt.Sprint("user", i), 1))
	}
	m.jump(testEpoch.AddDate(0, 0, 10))
	equal(t, "the seats that have not moved", m.usedIn("a"), 5)
	m.refused(refusals.QuantityReached, briefly("late", 1))
	m.s, m.now = checkRestored(t, m.s), m.now.Add(time.Millisecond)
	m.expire()
	equal(t, "the seats that moved", m.usedIn("b"), n)
}

// U1: a pool has at most MaxMoreContracts further contracts, each once.
func TestListOfContracts(t *testing.T) {
	m := twoPurchases(t, asSold)
	var more []string
	for i := range seats.MaxMoreContracts + 1 {
		more = append(more, fmt.Sprint("c", i))
		m.load(purchase(more[i], 1, 2))
	}
	with := func(list ...string) *fsmpb.Body { return m.redefine(func(p *fsmpb.Pool) { p.MoreContracts = list }) }
	m.refused(refusals.Invalid, with(more...))
	m.refused(refusals.Invalid, with("b", "b"))
	m.refused(refusals.Invalid, with("a"))
	m.refused(refusals.Invalid, with("other:b"))
	m.refused(refusals.ContractNotFound, with("nobody"))
	equal(t, "the rules that it needs", RulesFor(with("b")), rules.OfYears)
	m.must(with(more[1:]...))
	m.must(briefly("ann", 5))
}

// purchase returns a contract for seats of cad, and for units of which the solver takes twice as many
// as the modeller.
func purchase(id string, quantity, cost uint64) *signed.Contract {
	c := seatContractOf(id, map[string]signed.Product{
		"cad": {Model: signed.Floating, Quantity: quantity}, "units": {Model: signed.Floating, Quantity: 3 * quantity},
		"modeller": {Model: signed.Floating}, "solver": {Model: signed.Floating},
	})
	c.GraceDays, c.Terms = 0, map[string]signed.Terms{"modeller": {Uses: "units", Cost: cost}, "solver": {Uses: "units", Cost: 2 * cost}}
	return c
}

// purchases is a replica whose pools draw on several contracts.
type purchases struct {
	*replica
	docs map[string]*signed.Contract
}

func (m *purchases) load(doc *signed.Contract) {
	m.docs[doc.ID] = doc
	m.must(contractBody(mustSign(m.t, doc, vendorKey)))
}

func (m *purchases) createPool(name string, size uint64, shared bool, contracts []string, products ...string) {
	p := &fsmpb.Pool{
		Name: name, Contract: contracts[0], MoreContracts: contracts[1:], Size: size, Shared: shared,
		QueueLimit: 4, TtlMax: base.MaxTTL, TtlDefault: base.MaxTTL, OfferTtl: base.MaxTTL, TicketTtl: base.MaxTTL,
	}
	for _, x := range products {
		p.Products = append(p.Products, &fsmpb.PoolProduct{Name: x, MaxCheckoutDays: 30})
	}
	m.must(poolBody(p, true))
	m.must(activatePoolBody(name, true))
}

func (m *purchases) expire() {
	for due, ok := m.s.View().NextDue(); ok && due <= m.now.UnixMilli(); due, ok = m.s.View().NextDue() {
		m.must(expireBody())
	}
}
