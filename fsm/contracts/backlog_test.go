package contracts_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// scheduleOf returns the numbers of the revision in force and of those that wait.
func scheduleOf(r *Replica) (numbers []uint64) {
	for c := r.State.ContractNamed("acme"); c != nil; c = c.Next {
		numbers = append(numbers, c.Doc.Revision)
	}
	return numbers
}

func goToDay(r *Replica, day int) {
	r.Now = Epoch.AddDate(0, 0, day)
	for r.Must(ExpireBody()).GetExpired().GetMore() {
		continue
	}
}

// C3: revisions that arrive in any order, repeatedly and around restores, leave what they would have left in turn.
func TestShuffledRevisions(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		all := []Term{{Revision: 1, Start: 0, Expiry: 3}}
		inTurn := naiveTerms{all[0]}
		for range rapid.IntRange(1, 6).Draw(t, "revisions") {
			start := rapid.IntRange(0, 5).Draw(t, "start")
			x := Term{
				Revision: uint64(len(all)) + 1,
				Start:    start,
				Expiry:   start + rapid.IntRange(1, 4).Draw(t, "days"),
			}
			all = append(all, x)
			inTurn.load(x, 0)
		}
		r := NewReplica(t)
		backups := [][]byte{SnapshotBytes(t, r.State.View())}
		day := 0
		repeats := rapid.SliceOfN(rapid.SampledFrom(all), 0, 4).Draw(t, "repeats")
		for _, x := range rapid.Permutation(slices.Concat(all, repeats)).Draw(t, "arrivals") {
			if refusal := r.Do(x.Body(t)).Refusal; refusal != nil {
				Equal(t, "refusal", refusal.Code, string(refusals.RevisionStale))
			}
			backups = append(backups, SnapshotBytes(t, r.State.View()))
			if r.State.HighestRevisionNumber(r.State.ContractNamed("acme")) == uint64(len(all)) {
				day += rapid.IntRange(0, 1).Draw(t, "delay")
			}
			if OneIn(t, 4, "restore") {
				r.RestoreBackup(Pick(t, "backup", backups...))
			}
			goToDay(r, day)
		}
		var want []uint64
		for _, x := range inTurn {
			if x.Start <= day {
				want = nil
			}
			want = append(want, x.Revision)
		}
		Equal(t, "revisions", scheduleOf(r), want)
		CheckRestored(t, r.State)
	})
}

// C3
func TestOvertakenRevisions(t *testing.T) {
	first, renewal := Term{Revision: 1, Start: 0, Expiry: 10}, Term{Revision: 2, Start: 10, Expiry: 20}
	more, refund := Term{Revision: 3, Start: 0, Expiry: 10}, Term{Revision: 3, Start: 0, Expiry: 1}
	for name, x := range map[string]struct {
		arrivals []Term
		want     []uint64
	}{
		"a renewal overtakes the first revision": {[]Term{renewal, first}, []uint64{1, 2}},
		"more seats overtake a renewal":          {[]Term{first, more, renewal}, []uint64{3, 2}},
		"both overtake the first revision":       {[]Term{renewal, more, first}, []uint64{3, 2}},
		"in reverse":                             {[]Term{more, renewal, first}, []uint64{3, 2}},
		"a refund overtakes both":                {[]Term{refund, renewal, first}, []uint64{3}},
	} {
		t.Run(name, func(t *testing.T) {
			r := NewReplica(t)
			goToDay(r, 2)
			for _, arrival := range x.arrivals {
				r.Must(arrival.Body(t))
			}
			for _, replay := range x.arrivals {
				r.Do(replay.Body(t))
				Equal(t, "revisions", scheduleOf(r), x.want)
			}
			Equal(t, "has a backlog", r.State.ContractNamed("acme").Backlog != nil, false)
		})
	}
}

// C3: a renewal that can't be placed is never called stale, and signing it again works.
func TestOvertakenRenewalConflicts(t *testing.T) {
	for name, overtake := range map[string]func(*Replica){
		"too many revisions": func(r *Replica) {
			const maxBacklog = 16
			for i := range uint64(maxBacklog + 1) {
				r.Must(Term{Revision: 3 + i, Start: 0, Expiry: 10}.Body(r.T))
			}
		},
		"the period before is restated after its end": func(r *Replica) {
			goToDay(r, 11)
			r.Must(Term{Revision: 3, Start: 0, Expiry: 10}.Body(r.T))
		},
		"its number is taken": func(r *Replica) {
			r.Must(Term{Revision: 4, Start: 0, Expiry: 10}.Body(r.T))
			r.Must(Term{Revision: 2, Start: 0, Expiry: 9}.Body(r.T))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := NewReplica(t)
			r.Must(Term{Revision: 1, Start: 0, Expiry: 10}.Body(t))
			overtake(r)
			r.MustFail(refusals.RevisionStale, Term{Revision: 1, Start: 0, Expiry: 10}.Body(t))
			refusal := r.MustFail(refusals.RevisionConflict, Term{Revision: 2, Start: 10, Expiry: 20}.Body(t))
			next := uint64(refusals.Fact(refusal, "next").GetNumber())
			r.Must(Term{Revision: next, Start: 10, Expiry: 20}.Body(t))
			r.MustFail(refusals.RevisionStale, Term{Revision: 2, Start: 10, Expiry: 20}.Body(t))
			goToDay(r, 12)
			Equal(t, "revisions", scheduleOf(r), []uint64{next})
		})
	}
}

// C3: a restore keeps a later trial, which neither starts again nor loses its renamed customer.
func TestRestoreKeepsLaterContracts(t *testing.T) {
	r := NewReplica(t)
	r.Contracts().SetCustomer(&fsmpb.CustomerRecord{Customer: "id", Name: "Old", State: contracts.Active})
	backup := SnapshotBytes(t, r.State.View())
	trial := NewContract("acme", 1, map[string]uint64{"primary": 1})
	trial.Customer, trial.TrialDays = "Old", 5
	r.Must(ContractBody(MustSign(t, trial, VendorKey)))
	r.Contracts().SetCustomer(&fsmpb.CustomerRecord{Customer: "id", Name: "New", State: contracts.Active})
	goToDay(r, 3)
	r.RestoreBackup(backup)
	Equal(t, "customer", r.State.CustomerOf("acme"), "id")
	Equal(t, "expiry", r.State.ContractNamed("acme").Doc.Expiry, Epoch.AddDate(0, 0, 5))
}

func TestEarlierRulesKeepNoLateContracts(t *testing.T) {
	r := NewReplica(t)
	r.SetRules(rules.Revision6)
	backup := SnapshotBytes(t, r.State.View())
	r.Must(Term{Revision: 2, Start: 10, Expiry: 20}.Body(t))
	r.MustFail(refusals.RevisionStale, Term{Revision: 1, Start: 0, Expiry: 10}.Body(t))
	r.RestoreBackup(backup)
	Equal(t, "revisions", scheduleOf(r), nil)
}
