package seats_test

import (
	"maps"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/usage"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// billed is a replica whose contract gets revisions. Its leases last until they are returned.
type billed struct {
	*Replica
	doc signed.Contract
}

// newBilled has five seats of cad with an overdraft of five, units for a solver, and two areas.
func newBilled(t TB) *billed {
	b := &billed{Replica: NewReplica(t), doc: *NewContract("acme", 0, map[string]uint64{"primary": 5, "extranet": 5})}
	b.doc.Expiry = Epoch.AddDate(9, 0, 0)
	b.doc.Products = map[string]signed.Product{
		"units": {Model: signed.Floating, Quantity: 9}, "solver": {Model: signed.Floating},
	}
	b.doc.Terms = map[string]signed.Terms{"solver": {Uses: "units", Cost: 3}}
	b.revise(selling(5))
	for _, product := range []string{"cad", "solver"} {
		b.Must(PoolBody(&fsmpb.Pool{
			Name: product, Contract: "acme", Size: 9, Shared: true, Products: []*fsmpb.PoolProduct{{Name: product}},
		}, true))
		b.Must(ActivatePoolBody(product, true))
	}
	return b
}

func selling(n uint64) func(*signed.Contract) {
	return func(c *signed.Contract) {
		c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: n, Overdraft: 5}
	}
}

func withoutCad(c *signed.Contract) {
	delete(c.Products, "cad")
	c.Extra = nil
}

func (b *billed) revise(changes ...func(*signed.Contract)) {
	b.doc.Revision++
	for _, change := range changes {
		change(&b.doc)
	}
	body := ContractBody(MustSign(b.T, &b.doc, VendorKey))
	body.GetPutContract().Waits = true
	b.Must(body)
}

func (b *billed) take(product string, count uint64) uint64 {
	ask := DeskCheckout()
	ask.Pool, ask.Product, ask.Count = product, product, count
	return b.Must(CheckoutBody(ask)).GetLease().Lease.Id
}

func midMonth(n int) time.Time { return Epoch.AddDate(0, n, 14) }

// pages returns the peak and the overdraft of a line in each month so far. A month whose page lacks the
// line has zeros.
func pages(s *fsm.State, line string) (list [][2]uint64) {
	v := s.View()
	c, _ := v.ContractOrShelved("acme")
	for month := base.MonthOf(Epoch); month <= base.MonthOf(v.Clock().Wall()); month++ {
		var got [2]uint64
		for _, row := range v.Metered(c, month, v.Clock().Wall()) {
			if row.Product == line {
				got = [2]uint64{row.Peak, row.Overdraft}
			}
		}
		list = append(list, got)
	}
	return list
}

// C4: a page keeps the products, units and areas that a later revision drops, under any rules. Later
// pages have them only while they are in use.
func TestPageKeepsDroppedLines(t *testing.T) {
	for _, revision := range []uint32{rules.Revision4, rules.Newest} {
		b := newBilled(t)
		b.SetRules(revision)
		b.Must(InstanceBody("acme", "lyon", Areas(map[string]uint64{"extranet": 2})))
		b.Must(SyncBody(1, ListedIn("extranet", "ann", "bob")))
		leases := []uint64{b.take("cad", 7), b.take("solver", 2)}
		b.JumpClock(midMonth(2))
		for _, id := range leases {
			b.Must(CheckInBody(id, Holder(1)))
		}
		b.Must(RemoveInstanceBody(1))
		b.revise(func(c *signed.Contract) { c.Products, c.Terms, c.Users = nil, nil, map[string]uint64{"primary": 5} })
		b.JumpClock(midMonth(3))
		for line, want := range map[string][2]uint64{
			"cad": {7, 2}, "solver": {2, 0}, "solver/units": {6, 0}, "units": {6, 0}, "extranet": {2, 0},
		} {
			Equal(t, line, pages(CheckRestored(t, b.State), line), [][2]uint64{want, want, want, {}})
		}
		c := b.State.ContractNamed("acme")
		Equal(t, "the lines of the last month", len(b.State.View().Metered(c, base.MonthOf(b.Now), b.Now)), 1)
		Equal(t, "seat days in February", MeterOf(b.State.View(), c, "cad", midMonth(1)).SeatMs/base.DayMs, 7*28)
	}
}

// C4, P7: overdraft is measured against what the contract granted at the time. Each story begins in
// January with seven seats in use, of five bought, and ends in April.
func TestOverdraftOfItsTime(t *testing.T) {
	march := Epoch.AddDate(0, 2, 0)
	inMarch := func(c *signed.Contract) { c.Start = march }
	extra := func(start, expiry time.Time) func(*signed.Contract) {
		return func(c *signed.Contract) {
			c.Extra = []signed.Extra{{Product: "cad", Quantity: 2, Start: start, Expiry: expiry}}
		}
	}
	for name, x := range map[string]struct {
		story func(*billed)
		want  []uint64
	}{
		"raised":  {func(b *billed) { b.JumpClock(midMonth(2)); b.revise(selling(9)) }, []uint64{2, 2, 2, 0}},
		"lowered": {func(b *billed) { b.JumpClock(midMonth(2)); b.revise(selling(1)) }, []uint64{2, 2, 6, 6}},
		"lowered for a day": {func(b *billed) {
			b.JumpClock(midMonth(2))
			b.revise(selling(1))
			b.JumpClock(b.Now.AddDate(0, 0, 1))
			b.revise(selling(5))
		}, []uint64{2, 2, 6, 2}},
		"dropped": {
			func(b *billed) { b.JumpClock(midMonth(2)); b.revise(withoutCad) }, []uint64{2, 2, 7, 7},
		},
		"renewed with more": {
			func(b *billed) { b.revise(selling(9), inMarch); b.JumpClock(march.Add(time.Second)) },
			[]uint64{2, 2, 0, 0},
		},
		"renewed with fewer": {func(b *billed) { b.revise(selling(1), inMarch) }, []uint64{2, 2, 6, 6}},
		"extra seats for March": {func(b *billed) {
			b.revise(extra(march, march.AddDate(0, 1, 0)))
			b.JumpClock(march.Add(time.Second))
		}, []uint64{2, 2, 0, 2}},
		"extra seats end": {
			func(b *billed) { b.revise(extra(Epoch, midMonth(2))); b.JumpClock(midMonth(2)) }, []uint64{2, 0, 2, 2},
		},
		"extra seats, backdated": {
			func(b *billed) { b.JumpClock(midMonth(2)); b.revise(extra(Epoch, midMonth(9))) }, []uint64{2, 2, 2, 0},
		},
		"extra seats to the end": {func(b *billed) {
			b.revise(extra(Epoch, march), func(c *signed.Contract) { c.Expiry = march })
			b.JumpClock(march.Add(time.Second))
		}, []uint64{2, 0, 0, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBilled(t)
			b.take("cad", 7)
			x.story(b)
			b.JumpClock(midMonth(3))
			var got []uint64
			for _, page := range pages(CheckRestored(t, b.State), "cad") {
				got = append(got, page[1])
			}
			Equal(t, "the overdraft of each month", got, x.want)
		})
	}
}

// P7: overdraft counts below the month's peak too, but logs of revision 4 replay without it.
func TestOverdraftBelowThePeak(t *testing.T) {
	for revision, want := range map[uint32]uint64{rules.Revision4: 0, rules.Newest: 2} {
		b := newBilled(t)
		b.SetRules(revision)
		b.Must(CheckInBody(b.take("cad", 5), Holder(1)))
		b.take("cad", 2)
		b.revise(selling(1))
		b.take("cad", 1)
		Equal(t, "January", pages(b.State, "cad"), [][2]uint64{{5, want}})
	}
}

// C4: the accounts of a dropped area go on counting, and those of a new area count from then on.
func TestAreasOfRevisions(t *testing.T) {
	b := newBilled(t)
	b.Must(InstanceBody("acme", "lyon", Areas(map[string]uint64{"extranet": 3})))
	report := func(n uint64) {
		b.Must(ActivateBody(b.LicenseKey(1), true, Areas(map[string]uint64{"extranet": n, "guests": n})))
	}
	report(3)
	b.JumpClock(midMonth(2))
	b.revise(func(c *signed.Contract) { c.Users = map[string]uint64{"guests": 2} })
	b.JumpClock(midMonth(4))
	report(1)
	b.JumpClock(midMonth(5))
	Equal(t, "the dropped area", pages(b.State, "extranet"), [][2]uint64{
		{3, 0}, {3, 0}, {3, 3}, {3, 3}, {3, 3}, {1, 1},
	})
	Equal(t, "the new area", pages(b.State, "guests"), [][2]uint64{{}, {}, {3, 1}, {3, 1}, {3, 1}, {1, 0}})
}

// U1: seats that move away from a contract with its revision are no overdraft of it, and stay on its page.
func TestPageOfAContractThatLeaves(t *testing.T) {
	m := TwoPurchases(t, func(c *signed.Contract) {
		if c.ID == "b" {
			c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 4}
		}
	})
	m.Must(BriefCheckout("ann", 3))
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Contract, p.MoreContracts, p.Size = "b", nil, 4 }))
	next := *m.Docs["a"]
	next.Revision, next.Products = next.Revision+1, maps.Clone(next.Products)
	delete(next.Products, "cad")
	m.Load(&next)
	for _, id := range []string{"a", "b"} {
		c := m.State.ContractNamed(id)
		row := MeterOf(m.State.View(), c, "cad", m.Now)
		Equal(t, "the page of "+id, [2]uint64{row.Peak, row.Overdraft}, [2]uint64{3, 0})
	}
}

// A backup from before a revision changes no page of the time since, and its seats count again from now.
func TestPagesOutlastABackup(t *testing.T) {
	for want, revision := range map[uint64]func(*signed.Contract){6: selling(1), 7: withoutCad} {
		b := newBilled(t)
		first := b.take("cad", 6)
		b.take("cad", 1)
		backup := SnapshotBytes(t, b.State.View())
		b.Must(CheckInBody(first, Holder(1)))
		b.JumpClock(midMonth(2))
		b.revise(revision)
		b.JumpClock(midMonth(4))
		before := pages(b.State, "cad")
		restored := MustRestore(t, backup)
		if err := restored.TakeOverFrom(b.State.View(), fsm.Restoration{
			Index: 100, Term: 1, NowMs: b.Now.UnixMilli(), Actor: Actor, RequestID: "r",
		}); err != nil {
			t.Fatal(err)
		}
		Equal(t, "the pages", pages(CheckRestored(t, restored), "cad"), append(before[:4], [2]uint64{7, want}))
	}
}

// C4, P7: the pages agree with somebody who looks at use and contract after every step.
func TestPagesAgainstAWatcher(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		b, want := newBilled(t), [][2]uint64{{}}
		var leases []uint64
		watch := func() {
			if base.MonthOf(b.Now) == base.MonthOf(Epoch)+int64(len(want)) {
				want = append(want, [2]uint64{})
			}
			used, page := uint64(len(leases)), &want[len(want)-1]
			granted := b.doc.Products["cad"].Quantity + b.doc.ExtraAt(b.Now)["cad"]
			*page = [2]uint64{max(page[0], used), max(page[1], contracts.Excess(used, granted))}
		}
		for _, step := range rapid.SliceOfN(rapid.IntRange(0, 9), 10, 20).Draw(t, "steps") {
			switch {
			case step < 3:
				ask := DeskCheckout()
				ask.Pool = "cad"
				if o := b.Do(CheckoutBody(ask)); o.Refusal == nil {
					leases = append(leases, o.GetLease().Lease.Id)
				}
			case step == 3:
				if len(leases) > 0 {
					b.Must(CheckInBody(leases[0], Holder(1)))
					leases = leases[1:]
				}
			case step == 4:
				b.revise(withoutCad)
			case step < 7:
				b.revise(selling(rapid.Uint64Range(1, 4).Draw(t, "quantity")), func(c *signed.Contract) {
					start := usage.MonthBegins(base.MonthOf(b.Now) + rapid.Int64Range(0, 2).Draw(t, "start"))
					expiry := start.AddDate(0, rapid.IntRange(1, 2).Draw(t, "months"),
						14*rapid.IntRange(0, 1).Draw(t, "a half"))
					c.Extra = []signed.Extra{{Product: "cad", Quantity: 2, Start: start, Expiry: expiry}}[:step-5]
				})
			default:
				// Time stops wherever extra seats can begin or end.
				for range step - 6 {
					next := usage.MonthBegins(base.MonthOf(b.Now) + 1)
					if b.Now.Day() == 1 {
						next = b.Now.AddDate(0, 0, 14)
					}
					b.JumpClock(next)
					watch()
				}
			}
			watch()
			Equal(t, "the pages", pages(b.State, "cad"), want)
		}
	})
}

// C13: each month is billed within the overdraft of its time. Seven seats are in use from January on, and the contract
// changes in the middle of March.
func TestBillableOverdraft(t *testing.T) {
	terms := func(quantity, overdraft uint64) func(*signed.Contract) {
		return func(c *signed.Contract) {
			c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: quantity, Overdraft: overdraft}
		}
	}
	for name, x := range map[string]struct {
		changes []func(*signed.Contract)
		want    []uint64
	}{
		"a reduction":                 {[]func(*signed.Contract){terms(1, 5)}, []uint64{2, 2, 5, 5}},
		"no overdraft any more":       {[]func(*signed.Contract){terms(5, 0)}, []uint64{2, 2, 2, 0}},
		"a smaller overdraft":         {[]func(*signed.Contract){terms(5, 1)}, []uint64{2, 2, 2, 1}},
		"an excess, then more room":   {[]func(*signed.Contract){terms(1, 3), terms(7, 9)}, []uint64{2, 2, 3, 0}},
		"an excess that gets allowed": {[]func(*signed.Contract){terms(1, 3), terms(1, 9)}, []uint64{2, 2, 6, 6}},
	} {
		b := newBilled(t)
		b.take("cad", 7)
		b.JumpClock(midMonth(2))
		for _, change := range x.changes {
			b.revise(change)
		}
		b.JumpClock(midMonth(3))
		b.revise() // April is then the past too
		v := CheckRestored(t, b.State).View()
		c := v.ContractNamed("acme")
		for month, want := range x.want {
			Equal(t, name+" in "+midMonth(month).Month().String(),
				MeterOf(v, c, "cad", midMonth(month)).Billable(c), want)
		}
	}
}
