package contracts_test

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// naiveTerms lists the revision in force, and then those that wait.
type naiveTerms []Term

// load implements C3 for a new revision on a day. It returns the waiting revisions that are lost.
func (n *naiveTerms) load(x Term, day int) (dropped []uint64) {
	old := *n
	ends := old[0].Expiry
	for _, w := range old[1:] {
		if w.Start > ends {
			break
		}
		ends = w.Expiry
	}
	followsRenewal := len(old) > 1 && old[1].Start < x.Start
	first := 0 // an amendment waits behind a revision that has yet to start
	if len(old) > 1 && old[1].Start == old[0].Start {
		first = 1
	}
	if w := old[first]; old[0].Revision > 1 && max(day, x.Start) < w.Start && day < x.Expiry && x.Expiry < w.Expiry {
		*n = append(naiveTerms{x}, old[first:]...)
		if first == 1 && x.Expiry <= old[0].Start {
			dropped = append(dropped, old[0].Revision)
		}
		return dropped
	}
	waits, before := x.Start > day && x.Start >= old[0].Start && (day < ends || followsRenewal), old[0]
	kept := naiveTerms{x}
	if waits {
		kept = naiveTerms{old[0], x}
	}
	if !waits && x.Expiry <= old[0].Start && day < old[0].Expiry {
		dropped = append(dropped, old[0].Revision)
	}
	for _, w := range old[1:] {
		earlier := waits && w.Start < x.Start
		if earlier || w.Start == x.Start {
			before = w
		}
		shortens, covers := x.Expiry < before.Expiry, x.Expiry > before.Expiry && x.Expiry >= w.Expiry
		if earlier || w.Start > x.Start && !shortens && !covers {
			kept = append(kept, w)
		} else {
			dropped = append(dropped, w.Revision)
		}
	}
	slices.SortFunc(kept[1:], func(a, b Term) int { return a.Start - b.Start })
	*n = kept
	return dropped
}

// C3: a waiting revision is kept or named, each one takes over on its day, and no revision that was
// in force can come back.
func TestWaitingRevisionsModel(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r, day := NewReplica(t), 0
		n := naiveTerms{{Revision: 1, Start: 0, Expiry: 3}}
		all := slices.Clone(n)
		r.Must(n[0].Body(t))
		t.Repeat(map[string]func(*rapid.T){
			"load": func(t *rapid.T) {
				start := day + rapid.IntRange(-1, 4).Draw(t, "start")
				x := Term{
					Revision: uint64(len(all)) + 1,
					Start:    start,
					Expiry:   start + rapid.IntRange(1, 4).Draw(t, "days"),
				}
				all = append(all, x)
				Equal(t, "dropped", r.Must(x.Body(t)).GetContract().Dropped, n.load(x, day))
			},
			"load again": func(t *rapid.T) {
				x := rapid.SampledFrom(all).Draw(t, "revision")
				if o := r.Do(x.Body(t)); (o.Refusal == nil) != slices.Contains(n, x) {
					t.Fatalf("%v beside %v: %v", x, n, o)
				}
			},
			"next day": func(*rapid.T) {
				day++
				r.Now = r.Now.Add(24 * time.Hour)
				for r.Must(ExpireBody()).GetExpired().GetMore() {
					continue
				}
				for len(n) > 1 && n[1].Start <= day {
					n = n[1:]
				}
			},
			"restore": func(t *rapid.T) { r.State = CheckRestored(t, r.State) },
			"": func(t *rapid.T) {
				c := r.State.ContractNamed("acme")
				var got naiveTerms
				for ; c != nil; c = c.Next {
					got = append(got, all[c.Doc.Revision-1])
				}
				Equal(t, "revisions", got, n)
			},
		})
	})
}

// C3: the contract has ended and its renewal has yet to start, when the customer buys the period after that.
func TestRenewalSurvivesALaterOneInAGap(t *testing.T) {
	for revision, dropped := range map[uint32][]uint64{rules.Revision7: {2}, rules.Newest: nil} {
		r := NewReplica(t)
		r.SetRules(revision)
		r.Must(Term{Revision: 1, Start: 0, Expiry: 10}.Body(t))
		r.Must(Term{Revision: 2, Start: 100, Expiry: 200}.Body(t))
		goToDay(r, 90)
		Equal(t, "dropped", r.Must(Term{Revision: 3, Start: 200, Expiry: 300}.Body(t)).GetContract().Dropped, dropped)
		goToDay(r, 150)
		c := CheckRestored(t, r.State).ContractNamed("acme")
		Equal(t, "the paid period is in force", c.Doc.Revision == 2 && !c.Ended, dropped == nil)
	}
}

func TestWaitingRevisionsAreBounded(t *testing.T) {
	r := NewReplica(t)
	for i := range contracts.MaxWaiting + 1 {
		r.Must(Term{Revision: uint64(i + 1), Start: i, Expiry: i + 1}.Body(t))
	}
	r.MustFail(refusals.Invalid, Term{
		Revision: contracts.MaxWaiting + 2, Start: contracts.MaxWaiting + 1, Expiry: contracts.MaxWaiting + 2,
	}.Body(t))
	c, _ := CheckRestored(t, r.State).ContractTable.Get("acme")
	Equal(t, "end", c.Term().Ends(), Epoch.AddDate(0, 0, contracts.MaxWaiting+1))
}
