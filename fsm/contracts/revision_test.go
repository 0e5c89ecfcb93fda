package contracts_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// C1: a trial counts its days from the first import, even across revisions. A revision without
// trial days ends the trial.
func TestTrialsBeginWhenTheyAreLoaded(t *testing.T) {
	var trial *signed.Contract
	r := NewReplica(t)
	r.Now = Epoch.AddDate(0, 2, 0)
	load := func(c *signed.Contract) { r.Must(ContractBody(MustSign(t, c, VendorKey))) }
	ends := func(want time.Time) {
		t.Helper()
		for _, s := range []*fsm.State{r.State, MustRestore(t, SnapshotBytes(t, r.State.View()))} {
			if c, _ := s.View().Contract("acme"); !c.Term().Ends().Equal(want) {
				t.Errorf("it ends at %s instead of %s", c.Term().Ends(), want)
			}
		}
	}
	trial = NewContract("acme", 1, map[string]uint64{"primary": 5})
	trial.TrialDays = 30
	load(trial)
	first := r.Now.AddDate(0, 0, 30)
	ends(first)
	r.Now = r.Now.AddDate(0, 0, 10)
	load(trial)
	ends(first)
	longer := *trial
	longer.Revision, longer.TrialDays = 2, 45
	load(&longer)
	ends(first.AddDate(0, 0, 15))
	sold := *trial
	sold.Revision, sold.TrialDays = 3, 0
	load(&sold)
	ends(sold.Expiry)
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
