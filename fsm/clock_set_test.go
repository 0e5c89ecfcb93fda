package fsm

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

func setClockBody(forward bool) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: &fsmpb.SetClock{Forward: forward}}}
}

// goldenClock covers setting the clock. The entries are part of goldenLog; never change them.
func goldenClock() []goldenEntry {
	return []goldenEntry{
		{"set_clock", 400 * 24 * time.Hour, setClockBody(true)},
		{"expire", 0, expireBody()},
		{"set_clock", -400 * 24 * time.Hour, setClockBody(false)},
	}
}

// jump moves the leader's wall clock to the given time, and expires everything that is then due.
func (r *replica) jump(to time.Time) {
	r.t.Helper()
	r.now = to
	data, err := EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: to.UnixMilli(), PauseMs: to.UnixMilli() - r.s.Now.WallMs})
	if err == nil {
		_, err = r.s.Apply(r.s.LastIndex+1, 1, data)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	r.must(expireBody())
}

func (r *replica) setBack(to time.Time) *fsmpb.ClockSet {
	r.t.Helper()
	leaseMs := r.s.Now.LeaseMs()
	r.now = to
	done := r.must(setClockBody(false)).GetClockSet()
	equal(r.t, "the lease clock", r.s.Now.LeaseMs(), leaseMs)
	checkState(r.t, r.s)
	checkRestored(r.t, r.s)
	return done
}

// D5: contracts and pools that ended only because of the wrong time work again, and end when their
// real time comes.
func TestSetbackReopensContractsAndPools(t *testing.T) {
	r := openDesk(t, func(c *signed.Contract) {
		c.Extra = []signed.Extra{{Product: "cad", Quantity: 5, Start: c.Start, Expiry: c.Start.AddDate(0, 1, 0)}}
	})
	poolEnd := testEpoch.AddDate(0, 6, 0)
	r.must(poolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 1, ValidUntilMs: poolEnd.UnixMilli(),
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, false))
	over := testContract("over", 1, map[string]uint64{"primary": 1})
	over.Expiry = testEpoch.Add(time.Hour)
	r.must(contractBody(mustSign(t, over, vendorKey)))
	r.jump(testEpoch.AddDate(2, 0, 0))
	r.refused(refusals.ContractEnded, checkoutBody(seatOfDesk()))

	equal(t, "the contracts that serve again", r.setBack(testEpoch.Add(2*time.Hour)).Contracts, []string{"acme"})
	equal(t, "the date of a new lease", r.must(checkoutBody(seatOfDesk())).GetLease().Lease.SinceMs, r.now.UnixMilli())
	c, _ := r.s.View().Contract("acme")
	line, _ := c.ProductLine("cad")
	equal(t, "the seats with the extra line", line.Quantity, 15)
	r.refused(refusals.ContractEnded, createBody("over", "x", primary(1)))
	r.now = poolEnd
	equal(t, "the pools that end at their time", r.must(expireBody()).GetExpired().Pools, 1)
	r.now = testEpoch.AddDate(1, 0, 0)
	equal(t, "the contracts that end at their time", r.must(expireBody()).GetExpired().Contracts, 1)
}

// D5, Q6: a ticket that had only waited so long by the wrong time holds nobody back.
func TestSetbackLetsTicketsPassAgain(t *testing.T) {
	r := choiceReplica(t)
	r.openPool(&fsmpb.Pool{Name: "farm", Size: 2, PassFor: 600}, "a")
	r.must(askingFor("farm", 1))
	r.must(askingFor("farm", 2))
	r.jump(testEpoch.Add(time.Hour))
	r.must(askingFor("farm", 1))
	offered := func() uint64 {
		p, _ := r.s.View().Pool("farm")
		return p.Use.Offered
	}
	equal(t, "seats on offer by the wrong time", offered(), 0)
	r.setBack(testEpoch.Add(time.Second))
	equal(t, "seats on offer by the right time", offered(), 1)
}

// D5: a renewal that came into force too early waits again.
func TestSetbackBringsBackTheFormerRevision(t *testing.T) {
	r := openDesk(t, func(*signed.Contract) {})
	next := testContract("acme", 2, nil)
	next.Start, next.Expiry = next.Expiry, next.Expiry.AddDate(1, 0, 0)
	next.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 20}}
	renewal := contractBody(mustSign(t, next, vendorKey))
	renewal.GetPutContract().Waits = true
	r.must(renewal)
	revision := func() uint64 {
		c, _ := r.s.View().Contract("acme")
		return c.Doc.Revision
	}
	if !r.s.View().EndsContract(r.now.UnixMilli(), next.Start.UnixMilli()) {
		t.Error("a jump to the start of the renewal ends nothing")
	}
	r.jump(testEpoch.AddDate(5, 0, 0))
	r.s = checkRestored(t, r.s)
	equal(t, "the revision at the wrong time", revision(), 2)
	r.setBack(testEpoch.Add(time.Hour))
	equal(t, "the revision after the setback", revision(), 1)
	r.must(checkoutBody(seatOfDesk()))
	r.jump(next.Start)
	equal(t, "the revision at its start", revision(), 2)
}

// D5: a trial that began at the wrong time restarts at the setback.
func TestSetbackMovesATrial(t *testing.T) {
	r := newReplica(t)
	r.jump(testEpoch.AddDate(0, 6, 0))
	trial := testContract("trial", 1, map[string]uint64{"primary": 1})
	trial.TrialDays = 30
	r.must(contractBody(mustSign(t, trial, vendorKey)))
	r.setBack(testEpoch)
	c, _ := r.s.View().Contract("trial")
	equal(t, "the end of the trial", c.Doc.Expiry, testEpoch.AddDate(0, 0, 30))
}

// D5: leases keep their remaining time, and use at the wrong time is counted at the right time.
func TestSetbackKeepsLeasesAndPeaks(t *testing.T) {
	r := openDesk(t, func(*signed.Contract) {})
	r.must(poolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 5, Products: []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 7}},
	}, false))
	wrong := testEpoch.AddDate(0, 3, 0)
	r.jump(wrong)
	lease, borrow := seatOfDesk(), seatOfDesk()
	lease.Ttl, lease.Count, borrow.BorrowDays = 60, 2, 1
	id := r.must(checkoutBody(lease)).GetLease().Lease.Id
	r.must(checkoutBody(borrow))
	equal(t, "borrows with a wrong date", r.setBack(testEpoch).Borrows, 1)

	v := r.s.View()
	c, _ := v.Contract("acme")
	equal(t, "the peak of the month", meterOf(v, c.Contract, "cad", testEpoch).Peak, 3)
	hours := v.Usage("desk", "cad", 0, 1<<40, 10)
	equal(t, "hours with use, the hour, its peak", []int64{int64(len(hours)), hours[0].Hour, int64(hours[0].HighWater)},
		[]int64{1, r.seats().CurrentHour(), 3})
	for months, want := range []int{1, 0, 0, 1, 0} {
		equal(t, "setbacks on a month's page", len(v.ClockSetbacks().InMonth(base.MonthOf(testEpoch)+int64(months))), want)
	}
	r.now = r.now.Add(59 * time.Second)
	equal(t, "leases that end early", len(r.must(expireBody()).GetExpired().Leases), 0)
	r.now = r.now.Add(time.Second)
	equal(t, "leases that end on time", r.must(expireBody()).GetExpired().Leases, []uint64{id})
	equal(t, "the peak of the wrong month", meterOf(r.s.View(), c.Contract, "cad", wrong).Peak, 1)
}

// D5: a setback of less than a minute is ignored, and the state remembers only a limited number of
// setbacks.
func TestSetbackLimits(t *testing.T) {
	r := newReplica(t)
	r.jump(testEpoch.Add(time.Hour))
	if done := r.setBack(r.now.Add(time.Millisecond - base.ClockTolerance)); done.FromMs != done.ToMs || r.s.Meta.ClockSetbacks != nil {
		t.Errorf("the clock was set back by less than a minute: %v", done)
	}
	for range base.MaxClockSetbacks + 1 {
		r.jump(testEpoch.Add(time.Hour))
		r.now = r.now.Add(-base.ClockTolerance)
		r.must(setClockBody(false))
	}
	list := r.s.View().ClockSetbacks()
	equal(t, "setbacks that are kept", len(list), base.MaxClockSetbacks)
	last := r.s.View().WritesAfter(r.s.Counters.LastWrite-1, 1)[0]
	sameMessage(t, "the last one", last.ClockSetback(), list[len(list)-1])
}

// E1: a request that is repeated across a jump is not carried out again.
func TestOutcomesOutlastAJump(t *testing.T) {
	r := openDesk(t, func(*signed.Contract) {})
	ask := checkoutBody(seatOfDesk())
	r.send("once", ask)
	r.jump(testEpoch.Add(2 * time.Hour))
	r.s = checkRestored(t, r.s)
	equal(t, "repeated after the jump", r.send("once", ask).Repeated, true)
	r.now = r.now.Add(time.Duration(r.s.Meta.Settings.RequestTTL) * time.Second)
	equal(t, "repeated when its time is over", r.send("once", ask).Repeated, false)
}

// D5, E1: audit rows with a future date expire as if they had the date of the setback.
func TestRowsAgeAfterASetback(t *testing.T) {
	r := newReplica(t)
	r.jump(testEpoch.AddDate(1, 0, 0))
	r.setBack(testEpoch)
	r.now = r.now.Add(time.Duration(r.s.Meta.Settings.RequestTTL+1) * time.Second)
	r.must(expireBody())
	equal(t, "rows in the state", r.s.View().WriteCount(), 1)
}

// D5: a restored backup with a future date does not move the clock, except under earlier rules.
func TestBackupLeavesItsDateBehind(t *testing.T) {
	r := openDesk(t, func(*signed.Contract) {})
	r.jump(testEpoch.AddDate(2, 0, 0))
	backup := snapshotBytes(t, r.s.View())
	r.setBack(testEpoch)
	r.s = r.restored(backup)
	equal(t, "the time", r.s.Now.Wall(), testEpoch)
	equal(t, "setbacks", len(r.s.View().ClockSetbacks()), 2)
	r.must(checkoutBody(seatOfDesk()))

	earlier := func() *replica {
		x, first := &replica{t: t, s: New(), now: testEpoch}, initialiseBody()
		first.GetInitialise().Rules = rules.OfPrivacy
		x.must(first)
		return x
	}
	ahead := earlier()
	ahead.jump(testEpoch.Add(time.Hour))
	backup = snapshotBytes(t, ahead.s.View())
	equal(t, "the time by earlier rules", earlier().restored(backup).Now.Wall(), ahead.now)
	ahead.setBack(testEpoch)
	equal(t, "the time by earlier rules, after a setback", ahead.restored(backup).Now.Wall(), testEpoch)
}
