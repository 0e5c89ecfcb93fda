package fsm

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// schedule returns the numbers of the revision in force and of those that wait.
func (r *replica) schedule() (numbers []uint64) {
	for c := r.s.ContractNamed("acme"); c != nil; c = c.Next {
		numbers = append(numbers, c.Doc.Revision)
	}
	return numbers
}

func (r *replica) goToDay(day int) {
	r.now = testEpoch.AddDate(0, 0, day)
	for r.must(expireBody()).GetExpired().GetMore() {
		continue
	}
}

// restoreOwn continues with a restored backup.
func (r *replica) restoreOwn(backup []byte) {
	r.s = r.restored(backup)
	r.s.LastTerm = 1
}

// C3: revisions that arrive in any order, repeatedly and around restores, leave what they would have left in turn.
func TestShuffledRevisions(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		all := []term{{1, 0, 3}}
		inTurn := naiveTerms{all[0]}
		for range rapid.IntRange(1, 6).Draw(t, "revisions") {
			start := rapid.IntRange(0, 5).Draw(t, "start")
			x := term{uint64(len(all)) + 1, start, start + rapid.IntRange(1, 4).Draw(t, "days")}
			all = append(all, x)
			inTurn.load(x, 0)
		}
		r := newReplica(t)
		backups := [][]byte{snapshotBytes(t, r.s.View())}
		day := 0
		repeats := rapid.SliceOfN(rapid.SampledFrom(all), 0, 4).Draw(t, "repeats")
		for _, x := range rapid.Permutation(slices.Concat(all, repeats)).Draw(t, "arrivals") {
			if refusal := r.do(x.body(t)).Refusal; refusal != nil {
				equal(t, "refusal", refusal.Code, string(refusals.RevisionStale))
			}
			backups = append(backups, snapshotBytes(t, r.s.View()))
			if r.s.TopRevision(r.s.ContractNamed("acme")) == uint64(len(all)) {
				day += rapid.IntRange(0, 1).Draw(t, "delay")
			}
			if oneIn(t, 4, "restore") {
				r.restoreOwn(pick(t, "backup", backups...))
			}
			r.goToDay(day)
		}
		var want []uint64
		for _, x := range inTurn {
			if x.start <= day {
				want = nil
			}
			want = append(want, x.revision)
		}
		equal(t, "revisions", r.schedule(), want)
		checkRestored(t, r.s)
	})
}

// C3
func TestOvertakenRevisions(t *testing.T) {
	first, renewal := term{1, 0, 10}, term{2, 10, 20}
	more, refund := term{3, 0, 10}, term{3, 0, 1}
	for name, x := range map[string]struct {
		arrivals []term
		want     []uint64
	}{
		"a renewal overtakes the first revision": {[]term{renewal, first}, []uint64{1, 2}},
		"more seats overtake a renewal":          {[]term{first, more, renewal}, []uint64{3, 2}},
		"in reverse":                             {[]term{more, renewal, first}, []uint64{3, 2}},
		"a refund overtakes both":                {[]term{refund, renewal, first}, []uint64{3}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplica(t)
			r.goToDay(2)
			for _, arrival := range x.arrivals {
				r.must(arrival.body(t))
			}
			for _, replay := range x.arrivals {
				r.do(replay.body(t))
				equal(t, "revisions", r.schedule(), x.want)
			}
			equal(t, "has a backlog", r.s.ContractNamed("acme").Backlog != nil, false)
		})
	}
}

// C3: a renewal that can't be placed is never called stale, and signing it again works.
func TestOvertakenRenewalConflicts(t *testing.T) {
	for name, overtake := range map[string]func(*replica){
		"too many revisions": func(r *replica) {
			for i := range uint64(contracts.MaxBacklog + 1) {
				r.must(term{3 + i, 0, 10}.body(r.t))
			}
		},
		"the period before is restated after its end": func(r *replica) {
			r.goToDay(11)
			r.must(term{3, 0, 10}.body(r.t))
		},
		"its number is taken": func(r *replica) {
			r.must(term{4, 0, 10}.body(r.t))
			r.must(term{2, 0, 9}.body(r.t))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplica(t)
			r.must(term{1, 0, 10}.body(t))
			overtake(r)
			r.refused(refusals.RevisionStale, term{1, 0, 10}.body(t))
			refusal := r.refused(refusals.RevisionConflict, term{2, 10, 20}.body(t))
			next := uint64(refusals.Fact(refusal, "next").GetNumber())
			r.must(term{next, 10, 20}.body(t))
			r.refused(refusals.RevisionStale, term{2, 10, 20}.body(t))
			r.goToDay(12)
			equal(t, "revisions", r.schedule(), []uint64{next})
		})
	}
}

// C3: a restore keeps a later trial, which neither starts again nor loses its renamed customer.
func TestRestoreKeepsLaterContracts(t *testing.T) {
	r := newReplica(t)
	r.contracts().SetCustomer(&fsmpb.CustomerRecord{Customer: "id", Name: "Old", State: contracts.Active})
	backup := snapshotBytes(t, r.s.View())
	trial := testContract("acme", 1, map[string]uint64{"primary": 1})
	trial.Customer, trial.TrialDays = "Old", 5
	r.must(contractBody(mustSign(t, trial, vendorKey)))
	r.contracts().SetCustomer(&fsmpb.CustomerRecord{Customer: "id", Name: "New", State: contracts.Active})
	r.goToDay(3)
	r.restoreOwn(backup)
	equal(t, "customer", r.s.CustomerOf("acme"), "id")
	equal(t, "expiry", r.s.ContractNamed("acme").Doc.Expiry, testEpoch.AddDate(0, 0, 5))
}

func TestEarlierRulesKeepNoLateContracts(t *testing.T) {
	r := newReplica(t)
	r.follow(rules.OfActivation)
	backup := snapshotBytes(t, r.s.View())
	r.must(term{2, 10, 20}.body(t))
	r.refused(refusals.RevisionStale, term{1, 0, 10}.body(t))
	r.restoreOwn(backup)
	equal(t, "revisions", r.schedule(), nil)
}
