package fsm_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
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
