package seats_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/usage"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// The monthly peak covers all pools of a contract. It includes the seats in use when the month
// began, and survives restoring an older backup.
func TestMeters(t *testing.T) {
	r := DeskReplica(t, func(c *signed.Contract) {
		c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 3, Overdraft: 2}
		c.Expiry = c.Start.AddDate(9, 0, 0)
	})
	long := func(pool string, count uint64) *fsmpb.Checkout {
		ask := DeskCheckout()
		ask.Pool, ask.Count, ask.Ttl = pool, count, base.MaxTTL
		return ask
	}
	for _, name := range []string{"desk", "hall"} {
		spec := &fsmpb.Pool{
			Name: name, Contract: "acme", Size: 5, Shared: true, TtlMax: base.MaxTTL,
			Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}
		r.Must(PoolBody(spec, name == "hall"))
		r.Must(ActivatePoolBody(name, true))
	}
	backup := SnapshotBytes(t, r.State.View())
	first := r.Must(CheckoutBody(long("desk", 2))).GetLease().Lease.Id
	second := r.Must(CheckoutBody(long("hall", 3))).GetLease().Lease.Id
	r.Must(CheckInBody(second, Holder(1)))
	r.Must(CheckoutBody(long("hall", 1)))
	metered := func(what string, s *fsm.State, month time.Time, peak, overdraft uint64) {
		t.Helper()
		c, _ := s.View().Contract("acme")
		if got := MeterOf(s.View(), c.Contract, "cad", month); got.Peak != peak || got.Overdraft != overdraft {
			t.Errorf("%s: %+v instead of %d, %d", what, got, peak, overdraft)
		}
	}
	metered("the first month", r.State, Epoch, 5, 2)
	// The next month has no change, and the one after it begins with a return.
	r.Now = Epoch.AddDate(0, 0, 29)
	for _, id := range []uint64{first, first + 2} {
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{
			Lease: id, Holder: Holder(1), Ttl: base.MaxTTL,
		}}})
	}
	r.Now = Epoch.AddDate(0, 1, 20)
	metered("a month without a change", r.State, r.Now, 3, 0)
	r.Must(CheckInBody(first, Holder(1)))
	metered("a month that began with three", r.State, r.Now, 3, 0)
	metered("the month after", r.State, Epoch.AddDate(0, 2, 0), 1, 0)
	CheckRestored(t, r.State)

	restored := MustRestore(t, backup)
	if err := restored.TakeOverFrom(r.State.View(), fsm.Restoration{
		Index: 100, Term: 1, NowMs: r.Now.UnixMilli(), Actor: Actor, RequestID: "r",
	}); err != nil {
		t.Fatal(err)
	}
	metered("after a backup was restored", restored, Epoch, 5, 2)

	for month := range base.MeteredMonths + 2 {
		r.Now = Epoch.AddDate(0, month+2, 0)
		r.Must(ExpireBody())
		r.Must(CheckoutBody(long("desk", 1)))
	}
	if n := r.State.MeterTable.Len(); n != base.MeteredMonths {
		t.Errorf("%d months are kept", n)
	}
	if since, ok := r.State.View().MeteredSince(); !ok || !since.Equal(Epoch) {
		t.Errorf("since %s, %v", since, ok)
	}
	for month := int64(0); month < 40_000; month += 7 {
		if at := usage.MonthBegins(month); base.MonthOf(at) != month || base.MonthOf(at.Add(-time.Second)) != month-1 {
			t.Fatalf("month %d begins at %s", month, at)
		}
	}
}

// Seat hours are split at the end of a month, and go on through months without a change. Neither a
// restored backup nor a clock that ran ahead changes those that were counted.
func TestSeatHours(t *testing.T) {
	r := DeskReplica(t, func(*signed.Contract) {})
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 5, TtlMax: base.MaxTTL, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, false))
	take := func(count uint64) uint64 {
		ask := DeskCheckout()
		ask.Count, ask.Ttl = count, base.MaxTTL
		return r.Must(CheckoutBody(ask)).GetLease().Lease.Id
	}
	first := base.MonthOf(Epoch)
	hours := func(s *fsm.State) (list []uint64) {
		c, _ := s.View().Contract("acme")
		for month := first; month < first+4; month++ {
			list = append(list, MeterOf(s.View(), c.Contract, "cad", usage.MonthBegins(month)).SeatMs/base.HourMs)
		}
		return list
	}
	backup := SnapshotBytes(t, r.State.View())
	r.Now = usage.MonthBegins(first + 1).Add(-5 * time.Hour)
	take(1)
	two := take(2)
	r.Now = r.Now.Add(2 * time.Hour)
	r.Must(CheckInBody(two, Holder(1)))
	r.Now = usage.MonthBegins(first + 2).Add(10 * time.Hour)
	take(1)
	whole := uint64(usage.MonthBegins(first+2).Sub(usage.MonthBegins(first+1)) / time.Hour)
	want := []uint64{5 + 2*2, whole, 10, 0}
	Equal(t, "seat hours", hours(CheckRestored(t, r.State)), want)

	restored := MustRestore(t, backup)
	if err := restored.TakeOverFrom(r.State.View(), fsm.Restoration{
		Index: 100, Term: 1, NowMs: r.Now.Add(time.Hour).UnixMilli(), Actor: Actor, RequestID: "r",
	}); err != nil {
		t.Fatal(err)
	}
	Equal(t, "after a backup without seats was restored", hours(restored), []uint64{9, whole, 12, 0})

	right := r.Now
	r.JumpClock(usage.MonthBegins(first + 3).Add(time.Hour))
	take(1)
	r.SetClockBack(right)
	Equal(t, "after the clock was set back", hours(r.State), want)
}

// The peak of accounts covers all instances of a contract, and leaves out blocked accounts.
func TestAccountsAreMetered(t *testing.T) {
	r := NewReplica(t)
	r.Must(ContractBody(MustSign(t, NewContract("acme", 1, map[string]uint64{"primary": 9}), VendorKey)))
	r.Must(InstanceBody("acme", "lyon", Primary(5)))
	r.Must(InstanceBody("acme", "paris", Primary(2)))
	r.Must(SyncBody(1, ListedIn("primary", "ann", "bob")))
	replace := EmptySyncBody(1, 1)
	replace.GetSyncAccounts().Accounts = ListedIn("primary", "ann", "abe")
	r.Must(replace)
	r.Must(BlockedAccountBody(1, "eve", "primary"))
	r.Must(ActivateBody(r.LicenseKey(2), true, Areas(map[string]uint64{"primary": 8, "invented": 1})))
	r.Now = Epoch.AddDate(0, 2, 0)
	r.Must(RemoveInstanceBody(2))
	v := CheckRestored(t, r.State).View()
	c, _ := v.Contract("acme")
	for months, want := range [][2]uint64{{10, 1}, {10, 1}, {10, 1}, {2, 0}} {
		m := MeterOf(v, c.Contract, "primary", Epoch.AddDate(0, months, 0))
		Equal(t, "peak and overdraft", [2]uint64{m.Peak, m.Overdraft}, want)
	}
	Equal(t, "rows", r.State.MeterTable.Len(), 2)
}

// C4: when a pool moves to another contract, the first one's seat time ends, and the other's begins.
func TestMetersOfAPoolThatMoves(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 3}, Sale{Quantity: 3})
	m.Open(&fsmpb.Pool{Size: 3, TtlDefault: 3600}, "a")
	m.WantLease("ann", &fsmpb.Checkout{Count: 2})
	m.Advance(10 * time.Second)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Contract = "b" }))
	m.Advance(5 * time.Second)

	for id, want := range map[string]uint64{"a": 20_000, "b": 10_000} {
		Expect(t, "the seat time of "+id, MeterOf(m.State.View(), m.State.ContractNamed(id), "cad", m.Now).SeatMs, want)
	}
}

// K14, C4: of two rows for the same month, a restore keeps the higher of each figure.
func TestMergeOfEveryFigure(t *testing.T) {
	figures := func(n uint64) *usage.Meter {
		return &usage.Meter{
			Contract: "acme", Product: "f", Month: base.MonthOf(Epoch), Peak: n, Overdraft: n, SeatMs: n,
			CountedMs: Epoch.UnixMilli() + int64(n), EarlyReturns: n, ReturnedSeconds: n, FreeReturns: n,
			FreedSiteDown: n,
		}
	}
	stateWith := func(row *usage.Meter) *usage.State {
		whole := SmallReplica(t).State
		s := usage.NewState(whole.UsageTables(), &whole.Current)
		s.SetRow(&s.MeterTable, row.Key(), row)
		return s
	}

	for _, x := range [][2]uint64{{1, 2}, {2, 1}} {
		backup, want := stateWith(figures(x[0])), stateWith(figures(2))
		backup.MergeMeters(stateWith(figures(x[1])).UsageTables(), Epoch.UnixMilli())
		Expect(t, fmt.Sprint("the row of ", x), backup.MeterTable.Values(), want.MeterTable.Values())
	}
}
