package recommend_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

// The company has bought ten seats. A recommendation buys none that it owns, and drops none that somebody wants.
func TestRecommendationKnowsWhatIsOwned(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays months of demand")
	}
	t.Parallel()
	for name, tt := range map[string]struct {
		history func(r reporttest.Recorder)
		want    string
	}{
		"a purchase in no pool yet": {func(r reporttest.Recorder) {
			r.AddSite("lyon", 10)
			r.RunWorkdays(21, 13, 0)
			r.Purchase("more", 3, 900)
		}, "check 13 +0 -0"},
		"a purchase has ended": {func(r reporttest.Recorder) {
			r.Purchase("more", 6, 10)
			r.PutLyon(&fsmpb.Pool{Size: 16, MoreContracts: []string{"more"}})
			r.RunWorkdays(21, 13, 0)
		}, "buy 10 +3 -0"},
		"a shared pool is too small": {func(r reporttest.Recorder) {
			r.PutLyon(&fsmpb.Pool{Size: 4, Shared: true})
			r.RunWorkdays(21, 7, 0)
		}, "check 10 +0 -3"},
		"a shared pool gets what is left": {func(r reporttest.Recorder) {
			r.AddSite("paris", 8)
			r.PutLyon(&fsmpb.Pool{Size: 10, Shared: true})
			r.RunWorkdays(21, 7, 8)
		}, "buy 10 +5 -0"},
		"two pools are merged": {func(r reporttest.Recorder) {
			r.AddSite("lyon", 5)
			r.AddSite("paris", 5)
			r.RunWorkdays(21, 4, 4)
			r.Do(reporttest.DeletePool("paris"))
			r.AddSite("lyon", 10)
		}, "drop 10 +0 -2"},
		"nobody is let in": {func(r reporttest.Recorder) {
			r.AddSite("lyon", 10)
			r.Do(reporttest.Activate("lyon", false))
			r.RunWorkdays(21, 7, 0)
		}, "check 10 +0 -0"},
		"rigs are asked for by name": {func(r reporttest.Recorder) {
			r.PutLyon(&fsmpb.Pool{Contract: "own:lyon", Size: 4})
			for i := range 21 {
				lease := r.Do(reporttest.Checkout(&fsmpb.Checkout{
					Pool: "lyon", Product: "cad", User: "ci", Seat: fmt.Sprint(1 + i%3),
				})).GetLease().GetLease().GetId()
				r.Wait(24 * time.Hour)
				r.Do(reporttest.CheckIn(lease))
			}
		}, "drop 4 +0 -1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := reporttest.NewCompany(t)
			r.Purchase("acme", 10, 900)
			tt.history(r)
			s := r.Source()
			s.State, s.UnallocatedSeats = r.State.View(), func(string, string) uint64 { return 0 }
			v := reporttest.MustAnswer(t, s, report.Question{Kind: "verdict"}).Recommendations[0]
			if got := fmt.Sprintf(
				"%s %d +%d -%d",
				v.Advice,
				v.OwnedSeats,
				v.SeatsToBuy,
				v.SeatsToDrop,
			); got != tt.want {
				t.Errorf("%s instead of %s: %s %s", got, tt.want, v.Sentence, v.Why)
			}
		})
	}
}

// The company has bought 20 seats, and its pool has 12. What it needs doesn't depend on whether the contracts are read.
func TestSeatsInNoPoolAreOwned(t *testing.T) {
	t.Parallel()
	for _, users := range []int{10, 15} {
		r := reporttest.NewCompany(t)
		r.Purchase("acme", 20, 900)
		r.AddSite("lyon", 12)
		r.RunWorkdays(24, users, 0)
		s := r.Source()
		s.State, s.UnallocatedSeats = r.State.View(), func(string, string) uint64 { return 8 }
		for _, to := range []time.Time{{}, r.Now.Add(-48 * time.Hour)} {
			question := report.Question{Kind: "verdict", Span: core.Span{To: to}}
			v := reporttest.MustAnswer(t, s, question).Recommendations[0]
			if got, want := fmt.Sprint(v.OwnedSeats, v.SeatsNeeded()), fmt.Sprint(20, users); got != want {
				t.Errorf("until %s: owned and needed are %s, want %s: %s", to, got, want, v.Sentence)
			}
		}
	}
}

// Without a node, too, a recommendation covers the last twelve months.
func TestFilesGiveTheLastYear(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.Purchase("acme", 10, 900)
	r.AddSite("lyon", 10)
	r.RunWorkdays(1, 9, 0)
	r.Wait(370 * 24 * time.Hour)
	r.RunWorkdays(2, 4, 0)
	s := r.Source()
	s.LastSeq, s.Now = 0, time.Time{}
	if v := reporttest.MustAnswer(t, s, report.Question{Kind: "verdict"}).Recommendations[0]; v.Peak != 4 {
		t.Errorf("the peak is %d, want 4", v.Peak)
	}
}
