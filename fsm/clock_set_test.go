package fsm_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// goldenClock covers setting the clock. The entries are part of goldenLog; never change them.
func goldenClock() []goldenEntry {
	return []goldenEntry{
		{"set_clock", 400 * 24 * time.Hour, SetClockBody(true)},
		{"expire", 0, ExpireBody()},
		{"set_clock", -400 * 24 * time.Hour, SetClockBody(false)},
	}
}

// D5: contracts and pools that ended only because of the wrong time work again, and end when their
// real time comes.
func TestSetbackReopensContractsAndPools(t *testing.T) {
	r := DeskReplica(t, func(c *signed.Contract) {
		c.Extra = []signed.Extra{{Product: "cad", Quantity: 5, Start: c.Start, Expiry: c.Start.AddDate(0, 1, 0)}}
	})
	poolEnd := Epoch.AddDate(0, 6, 0)
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 1, ValidUntilMs: poolEnd.UnixMilli(),
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, false))
	over := NewContract("over", 1, map[string]uint64{"primary": 1})
	over.Expiry = Epoch.Add(time.Hour)
	r.Must(ContractBody(MustSign(t, over, VendorKey)))
	r.JumpClock(Epoch.AddDate(2, 0, 0))
	r.MustFail(refusals.ContractEnded, CheckoutBody(DeskCheckout()))

	Equal(t, "the contracts that serve again", r.SetClockBack(Epoch.Add(2*time.Hour)).Contracts, []string{"acme"})
	Equal(t, "the date of a new lease", r.Must(CheckoutBody(DeskCheckout())).GetLease().Lease.SinceMs,
		r.Now.UnixMilli())
	c, _ := r.State.View().Contract("acme")
	line, _ := c.ProductLine("cad")
	Equal(t, "the seats with the extra line", line.Quantity, 15)
	r.MustFail(refusals.ContractEnded, InstanceBody("over", "x", Primary(1)))
	r.Now = poolEnd
	Equal(t, "the pools that end at their time", r.Must(ExpireBody()).GetExpired().Pools, 1)
	r.Now = Epoch.AddDate(1, 0, 0)
	Equal(t, "the contracts that end at their time", r.Must(ExpireBody()).GetExpired().Contracts, 1)
}

// D5, Q6: a ticket that had only waited so long by the wrong time holds nobody back.
func TestSetbackLetsTicketsPassAgain(t *testing.T) {
	r := ChoiceReplica(t)
	r.OpenPool(&fsmpb.Pool{Name: "farm", Size: 2, PassFor: 600}, "a")
	r.Must(ChoiceCheckout("farm", 1))
	r.Must(ChoiceCheckout("farm", 2))
	r.JumpClock(Epoch.Add(time.Hour))
	r.Must(ChoiceCheckout("farm", 1))
	offered := func() uint64 {
		p, _ := r.State.View().Pool("farm")
		return p.Use.Offered
	}
	Equal(t, "seats on offer by the wrong time", offered(), 0)
	r.SetClockBack(Epoch.Add(time.Second))
	Equal(t, "seats on offer by the right time", offered(), 1)
}

// D5: a renewal that came into force too early waits again.
func TestSetbackBringsBackTheFormerRevision(t *testing.T) {
	r := DeskReplica(t, func(*signed.Contract) {})
	next := NewContract("acme", 2, nil)
	next.Start, next.Expiry = next.Expiry, next.Expiry.AddDate(1, 0, 0)
	next.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 20}}
	renewal := ContractBody(MustSign(t, next, VendorKey))
	renewal.GetPutContract().Waits = true
	r.Must(renewal)
	revision := func() uint64 {
		c, _ := r.State.View().Contract("acme")
		return c.Doc.Revision
	}
	if !r.State.View().JumpAffectsContract(r.Now.UnixMilli(), next.Start.UnixMilli()) {
		t.Error("a jump to the start of the renewal ends nothing")
	}
	r.JumpClock(Epoch.AddDate(5, 0, 0))
	r.State = CheckRestored(t, r.State)
	Equal(t, "the revision at the wrong time", revision(), 2)
	r.SetClockBack(Epoch.Add(time.Hour))
	Equal(t, "the revision after the setback", revision(), 1)
	r.Must(CheckoutBody(DeskCheckout()))
	r.JumpClock(next.Start)
	Equal(t, "the revision at its start", revision(), 2)
}

// D5, C3: a renewal that started too early waits again, ahead of the later one.
func TestSetbackKeepsAllRenewals(t *testing.T) {
	r := NewReplica(t)
	for i := range 3 {
		r.Must(Term{Revision: uint64(i + 1), Start: i * 100, Expiry: (i + 1) * 100}.Body(t))
	}
	r.JumpClock(Epoch.AddDate(0, 0, 150))
	r.SetClockBack(Epoch.Add(time.Hour))
	r.State = CheckRestored(t, r.State)
	for i := range 3 {
		r.JumpClock(Epoch.AddDate(0, 0, i*100+50))
		Equal(t, "the revision in force", r.State.ContractNamed("acme").Doc.Revision, uint64(i+1))
	}
}

// D5: a trial that began at the wrong time restarts at the setback.
func TestSetbackMovesATrial(t *testing.T) {
	r := NewReplica(t)
	r.JumpClock(Epoch.AddDate(0, 6, 0))
	trial := NewContract("trial", 1, map[string]uint64{"primary": 1})
	trial.TrialDays = 30
	r.Must(ContractBody(MustSign(t, trial, VendorKey)))
	r.SetClockBack(Epoch)
	c, _ := r.State.View().Contract("trial")
	Equal(t, "the end of the trial", c.Doc.Expiry, Epoch.AddDate(0, 0, 30))
}

// D5: leases keep their remaining time, and use at the wrong time is counted at the right time.
func TestSetbackKeepsLeasesAndPeaks(t *testing.T) {
	r := DeskReplica(t, func(*signed.Contract) {})
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 5, Products: []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 7}},
	}, false))
	wrong := Epoch.AddDate(0, 3, 0)
	r.JumpClock(wrong)
	lease, borrow := DeskCheckout(), DeskCheckout()
	lease.Ttl, lease.Count, borrow.BorrowDays = 60, 2, 1
	id := r.Must(CheckoutBody(lease)).GetLease().Lease.Id
	r.Must(CheckoutBody(borrow))
	Equal(t, "borrows with a wrong date", r.SetClockBack(Epoch).Borrows, 1)

	v := r.State.View()
	c, _ := v.Contract("acme")
	Equal(t, "the peak of the month", MeterOf(v, c.Contract, "cad", Epoch).Peak, 3)
	hours := v.Usage("desk", "cad", 0, 1<<40, 10)
	Equal(t, "hours with use, the hour, its peak", []int64{int64(len(hours)), hours[0].Hour, int64(hours[0].HighWater)},
		[]int64{1, r.Seats().CurrentHour(), 3})
	for months, want := range []int{1, 0, 0, 1, 0} {
		Equal(t, "setbacks on a month's page", len(v.ClockSetbacks().InMonth(base.MonthOf(Epoch)+int64(months))), want)
	}
	r.Now = r.Now.Add(59 * time.Second)
	Equal(t, "leases that end early", len(r.Must(ExpireBody()).GetExpired().Leases), 0)
	r.Now = r.Now.Add(time.Second)
	Equal(t, "leases that end on time", r.Must(ExpireBody()).GetExpired().Leases, []uint64{id})
	Equal(t, "the peak of the wrong month", MeterOf(r.State.View(), c.Contract, "cad", wrong).Peak, 1)
}

// D5: a setback of less than a minute is ignored, and the state remembers only a limited number of
// setbacks.
func TestSetbackLimits(t *testing.T) {
	r := NewReplica(t)
	r.JumpClock(Epoch.Add(time.Hour))
	if done := r.SetClockBack(r.Now.Add(time.Millisecond - base.ClockTolerance)); done.FromMs != done.ToMs ||
		r.State.Meta.ClockSetbacks != nil {
		t.Errorf("the clock was set back by less than a minute: %v", done)
	}
	for range base.MaxClockSetbacks + 1 {
		r.JumpClock(Epoch.Add(time.Hour))
		r.Now = r.Now.Add(-base.ClockTolerance)
		r.Must(SetClockBody(false))
	}
	list := r.State.View().ClockSetbacks()
	Equal(t, "setbacks that are kept", len(list), base.MaxClockSetbacks)
	last := r.State.View().WritesAfter(r.State.Counters.LastAuditRow-1, 1)[0]
	SameMessage(t, "the last one", last.ClockSetback(), list[len(list)-1])
}

// E1: a request that is repeated across a jump is not carried out again.
func TestOutcomesOutlastAJump(t *testing.T) {
	r := DeskReplica(t, func(*signed.Contract) {})
	ask := CheckoutBody(DeskCheckout())
	r.Send("once", ask)
	r.JumpClock(Epoch.Add(2 * time.Hour))
	r.State = CheckRestored(t, r.State)
	Equal(t, "repeated after the jump", r.Send("once", ask).Repeated, true)
	r.Now = r.Now.Add(time.Duration(r.State.Meta.Settings.RequestTTL) * time.Second)
	Equal(t, "repeated when its time is over", r.Send("once", ask).Repeated, false)
}

// D5, E1: audit rows with a future date expire as if they had the date of the setback.
func TestRowsAgeAfterASetback(t *testing.T) {
	r := NewReplica(t)
	r.JumpClock(Epoch.AddDate(1, 0, 0))
	r.SetClockBack(Epoch)
	r.Now = r.Now.Add(time.Duration(r.State.Meta.Settings.RequestTTL+1) * time.Second)
	r.Must(ExpireBody())
	Equal(t, "rows in the state", r.State.View().WriteCount(), 1)
}

// D5: a restored backup with a future date does not move the clock, except under earlier rules.
func TestBackupLeavesItsDateBehind(t *testing.T) {
	r := DeskReplica(t, func(*signed.Contract) {})
	r.JumpClock(Epoch.AddDate(2, 0, 0))
	backup := SnapshotBytes(t, r.State.View())
	r.SetClockBack(Epoch)
	r.State = r.Restored(backup)
	Equal(t, "the time", r.State.Now.Wall(), Epoch)
	Equal(t, "setbacks", len(r.State.View().ClockSetbacks()), 2)
	r.Must(CheckoutBody(DeskCheckout()))

	earlier := func() *Replica {
		x, first := &Replica{T: t, State: fsm.New(), Now: Epoch}, InitialiseBody()
		first.GetInitialise().Rules = rules.Revision3
		x.Must(first)
		return x
	}
	ahead := earlier()
	ahead.JumpClock(Epoch.Add(time.Hour))
	backup = SnapshotBytes(t, ahead.State.View())
	Equal(t, "the time by earlier rules", earlier().Restored(backup).Now.Wall(), ahead.Now)
	ahead.SetClockBack(Epoch)
	Equal(t, "the time by earlier rules, after a setback", ahead.Restored(backup).Now.Wall(), Epoch)
}
