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

// C3, D5: each day's revisions arrive in any order, some while the clock is ahead. After the setback, the contract is
// what it is in a cluster that had them in turn and at the right time.
func TestSetbacksChangeNoRevisions(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		right, r := NewReplica(t), NewReplica(t)
		var revision uint64
		for day := range 8 {
			goToDay(right, day)
			goToDay(r, day)
			var bodies []*fsmpb.Body
			for range rapid.IntRange(0, min(3, contracts.MaxWaiting-int(revision))).Draw(t, "revisions") {
				revision++
				c := NewContract("acme", revision, PrimaryUsers(revision))
				c.Start = Epoch.AddDate(0, 0, rapid.IntRange(0, 8).Draw(t, "start"))
				c.Expiry = c.Start.AddDate(0, 0, rapid.IntRange(1, 4).Draw(t, "days"))
				if revision == 1 && OneIn(t, 3, "trial") {
					c.TrialDays = 2
				}
				bodies = append(bodies, waitingBody(t, c))
				right.Must(waitingBody(t, c))
			}

			ahead := 0
			jump := func() {
				if OneIn(t, 3, "jump") {
					ahead += rapid.IntRange(1, 9).Draw(t, "days ahead")
					r.JumpClock(Epoch.AddDate(0, 0, day+ahead))
				}
			}
			jump()
			var refused []*fsmpb.Body
			for _, body := range rapid.Permutation(bodies).Draw(t, "arrivals") {
				if r.Do(body).Refusal != nil {
					refused = append(refused, body)
				}
				jump()
			}
			if OneIn(t, 4, "restart") {
				r.Restart()
			}
			if ahead > 0 {
				r.SetClockBack(right.Now)
			}
			for _, body := range refused {
				if r.Do(body).Refusal.GetCode() == string(refusals.RevisionConflict) {
					return // the vendor is asked to decide
				}
			}

			if revision > 0 {
				got, want := r.State.ContractNamed("acme"), right.State.ContractNamed("acme")
				Equal(t, "users on each day", usersFrom(got, day), usersFrom(want, day))
				Equal(t, "has ended", got.HasEnded(r.State.Now), want.HasEnded(right.State.Now))
			}
		}
	})
}

func usersFrom(c *contracts.Contract, day int) (users []uint64) {
	for ; day < 13; day++ {
		n, _ := contracts.Group{c}.Timeline("primary").At(dayMs(day))
		users = append(users, n)
	}
	return users
}

// D5: a subscription's backlog doesn't grow with the years, and a setback restores its months whenever it comes.
func TestBacklogOfASubscription(t *testing.T) {
	r := NewReplica(t)
	for month := range 40 {
		r.Must(Term{Revision: uint64(month + 1), Start: 30 * month, Expiry: 30 * (month + 1)}.Body(t))
		b := r.State.ContractNamed("acme").Backlog
		if n := len(b.GetBase()) + len(b.GetLoaded()); n > 3 {
			t.Fatalf("the backlog has %d revisions in month %d", n, month)
		}
		goToDay(r, 30*month+15)
	}
	for month := 40; month < 40+contracts.MaxWaiting; month++ {
		r.Must(Term{Revision: uint64(month + 1), Start: 30 * month, Expiry: 30 * (month + 1)}.Body(t))
	}
	want, right := scheduleOf(r), r.Now
	r.JumpClock(right.AddDate(5, 0, 0))
	Equal(t, "the contracts that work again", r.SetClockBack(right).Contracts, []string{"acme"})
	Equal(t, "revisions", scheduleOf(r), want)
}

// D5: renewals that were loaded before the upgrade survive a setback after it. Earlier rules undo only one.
func TestSetbackAcrossTwoRenewals(t *testing.T) {
	for revision, want := range map[uint32][]uint64{rules.Revision8: {2, 3}, rules.Newest: {1, 2, 3}} {
		r := NewReplica(t)
		r.SetRules(rules.Revision8)
		for i := range 3 {
			r.Must(Term{Revision: uint64(i + 1), Start: 30 * i, Expiry: 30 * (i + 1)}.Body(t))
		}
		r.SetRules(revision)
		r.JumpClock(Epoch.AddDate(0, 0, 70))
		r.SetClockBack(Epoch.AddDate(0, 0, 1))
		Equal(t, "revisions", scheduleOf(r), want)
	}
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
		"the first revision never arrives":       {[]Term{renewal, more}, []uint64{3, 2}},
		"nor does it in reverse":                 {[]Term{more, renewal}, []uint64{3, 2}},
		"nor does it before a refund":            {[]Term{renewal, refund}, []uint64{3}},
		"the first revision shows a cancellation": {
			[]Term{renewal, {Revision: 3, Start: 0, Expiry: 5}, first}, []uint64{3},
		},
		"the first revision shows a correction": {
			[]Term{renewal, more, {Revision: 1, Start: 10, Expiry: 20}}, []uint64{3},
		},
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
			c := r.State.ContractNamed("acme")
			Equal(t, "missing revisions", c.MissingRevisionCount(),
				r.State.HighestRevisionNumber(c)-uint64(len(x.arrivals)))
		})
	}
}

// C3: a renewal that can't be placed is never called stale, and signing it again works.
func TestOvertakenRenewalConflicts(t *testing.T) {
	for name, overtake := range map[string]func(*Replica){
		"too many revisions": func(r *Replica) {
			const maxBacklog = 32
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
