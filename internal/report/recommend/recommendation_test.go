package recommend_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

func TestRecommendation(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays months of demand")
	}
	t.Parallel()
	type moves = []recommend.Transfer
	for name, tt := range map[string]struct {
		history        func(r reporttest.Recorder)
		unpooled       uint64
		advice         recommend.Advice
		sentence, sure string
		why, span      string
		moves          moves
	}{
		"move": {
			history:  func(r reporttest.Recorder) { r.RunWorkdays(80, 3, 2); r.RunWorkdays(14, 7, 2) },
			advice:   recommend.Move,
			sentence: "Pool lyon has too few seats, but there are enough elsewhere. Move 3 seats and drop 5 seats.",
			sure:     "medium",
			why: "With today's 4 seats, 12.4 % of a day's users would wait for more than 10 minutes. " +
				"With 7 seats, 0 % of a day's users would wait for more than 10 minutes. " +
				"One seat fewer would miss the target. " +
				"The recommendation is based on only 94 days of data",
			moves: moves{{From: "paris", To: "lyon", Seats: 3}},
		},
		"one busy day counts against the giver": {
			history: func(r reporttest.Recorder) { r.RunWorkdays(1, 0, 9); r.RunWorkdays(21, 7, 2) },
			advice:  recommend.Buy, sentence: "Pool lyon has too few seats. Move 1 seat and buy 2 more seats.",
			sure: "low", span: "9 to 16", moves: moves{{From: "paris", To: "lyon", Seats: 1}},
		},
		"reserved seats stay": {
			history: func(r reporttest.Recorder) {
				r.AddSite("paris", 10, &fsmpb.Reservation{Name: "board", Seats: 8, Groups: []string{"board"}})
				r.RunWorkdays(21, 5, 2)
			},
			advice: recommend.Buy, sentence: "Pool lyon has too few seats. Buy 1 more seat.", sure: "medium",
		},
		"an idle reservation costs seats": {
			history: func(r reporttest.Recorder) {
				r.AddSite("lyon", 4, &fsmpb.Reservation{Name: "board", Seats: 2, Groups: []string{"board"}})
				r.RunWorkdays(21, 4, 2)
			},
			// Lyon needs 4 + 2 seats, and Paris 2 of its 10.
			advice:   recommend.Move,
			sentence: "Pool lyon has too few seats, but there are enough elsewhere. Move 2 seats and drop 6 seats.",
			sure:     "medium", why: "In pool lyon, the reservation board costs 2 seats.",
			moves: moves{{From: "paris", To: "lyon", Seats: 2}},
		},
		"both are full": {
			history:  func(r reporttest.Recorder) { r.RunWorkdays(21, 6, 11) },
			advice:   recommend.Buy,
			sentence: "Pools lyon and paris have too few seats. Buy 3 more seats.",
			sure:     "medium",
		},
		"seats in no pool go first": {
			history:  func(r reporttest.Recorder) { r.RunWorkdays(21, 7, 2) },
			unpooled: 2,
			advice:   recommend.Move,
			sentence: "Pool lyon has too few seats, but there are enough elsewhere. Move 3 seats and drop 7 seats.",
			sure:     "medium",
			moves:    moves{{To: "lyon", Seats: 2}, {From: "paris", To: "lyon", Seats: 1}},
		},
		"already enlarged": {
			history: func(r reporttest.Recorder) {
				r.RunWorkdays(21, 6, 2)
				r.AddSite("lyon", 6)
				r.RunWorkdays(1, 5, 2)
			},
			advice: recommend.Drop, sure: "medium",
			sentence: "Its usage peaked at 7 of 16 seats, and 8 would still meet the target. Drop 8 seats.",
		},
		"a busy season counts": {
			history:  func(r reporttest.Recorder) { r.RunWorkdays(3, 6, 2); r.RunWorkdays(57, 1, 1) },
			advice:   recommend.Move,
			sentence: "Pool lyon has too few seats, but there are enough elsewhere. Move 2 seats and drop 6 seats.",
			sure:     "low",
			span:     "3 to 8",
			moves:    moves{{From: "paris", To: "lyon", Seats: 2}},
		},
		"seldom": {
			history:  func(r reporttest.Recorder) { r.RunWorkdays(20, 1, 1); r.RunWorkdays(2, 6, 10) },
			advice:   recommend.Keep,
			sentence: "Pool lyon was short of seats only on a few days, or long ago. You don't need to buy more.",
			sure:     "low",
			span:     "2 to 16",
		},
		"enough": {
			history: func(r reporttest.Recorder) { r.RunWorkdays(21, 4, 10) },
			advice:  recommend.Keep, sure: "medium",
			sentence: "Nobody had to wait for a seat, and usage peaked at 14 of 14 seats. You don't need to buy more.",
		},
		"hardly used": {
			history: func(r reporttest.Recorder) { r.RunWorkdays(2, 1, 3); r.RunWorkdays(20, 0, 0) },
			advice:  recommend.HardlyUsed, sure: "low", span: "2 to 4",
			sentence: "It was in use on 2 days, and usage peaked at 4 of 14 seats. Drop 10 seats.",
		},
		"quiet months don't make up for the last ones": {
			history: func(r reporttest.Recorder) { r.RunWorkdays(135, 4, 10); r.RunWorkdays(5, 5, 10) },
			advice:  recommend.Buy, sentence: "Pool lyon has too few seats. Buy 1 more seat.", sure: "medium",
			why: "One seat fewer would miss the target in the last 13 weeks.",
		},
		"demand grows": {
			history: func(r reporttest.Recorder) { r.RunWorkdays(49, 3, 8); r.RunWorkdays(49, 4, 10) },
			advice:  recommend.Keep, sure: "medium",
			sentence: "Nobody had to wait for a seat, and usage peaked at 14 of 14 seats. You don't need to buy more.",
			why:      "Demand is growing: its daily peak was 27 % higher in the last 6 weeks than at first.",
		},
		"demand halves": {
			history: func(r reporttest.Recorder) { r.RunWorkdays(49, 4, 10); r.RunWorkdays(49, 2, 5) },
			advice:  recommend.Keep, sure: "low", span: "7 to 14",
			why:      "Demand is falling: its daily peak was 50 % lower",
			sentence: "Nobody had to wait for a seat, and usage peaked at 14 of 14 seats. You don't need to buy more.",
		},
		"holidays are no trend": {
			history: func(r reporttest.Recorder) { r.RunWorkdays(315, 4, 10); r.RunWorkdays(21, 1, 1) },
			advice:  recommend.Keep, sure: "high",
			sentence: "Nobody had to wait for a seat, and usage peaked at 14 of 14 seats. You don't need to buy more.",
		},
		"too little history": {
			history: func(r reporttest.Recorder) { r.RunWorkdays(20, 7, 2) },
			advice:  recommend.TooEarly, sure: "low", why: "Run the report again in 1 day.",
			sentence: "There is not enough history yet: a recommendation needs 21 days of data, and licet has 20.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := reporttest.NewCompany(t)
			r.AddSite("lyon", 4)
			r.AddSite("paris", 10)
			tt.history(r)
			source := r.Source()
			source.UnallocatedSeats = func(string, string) uint64 { return tt.unpooled }
			a, err := source.Answer(report.Question{Kind: "verdict"})
			if err != nil || len(a.Recommendations) != 1 || a.Notes != nil {
				t.Fatalf("got %+v, %v; want one recommendation and no note", a, err)
			}
			got := a.Recommendations[0]
			sentence, ranged := strings.CutSuffix(got.Sentence,
				" This is uncertain: you may need from "+tt.span+" seats in all.")
			if ranged != (tt.span != "") {
				t.Errorf("the range is %v", got.Range)
			}
			// TestTradeOff covers the other trade-offs.
			sentence = strings.TrimSuffix(sentence, " Dropping seats would add little or no waiting.")
			explained := strings.Contains(got.Pools[0].Why+" "+got.Why, tt.why)
			if got.Advice != tt.advice || sentence != tt.sentence || got.Certainty != tt.sure || !explained {
				t.Errorf("the recommendation is %+v, want the advice, sentence, certainty and reasons of %+v", got, tt)
			}
			if diff := cmp.Diff(append(moves{}, tt.moves...), got.Moves); diff != "" {
				t.Errorf("moves (-want +got):\n%s", diff)
			}
		})
	}
}

func TestTradeOff(t *testing.T) {
	t.Parallel()
	shrunk := func(today, after replay.Service) recommend.PoolResult {
		curve := []replay.Scenario{{SeatChange: -6, Service: after}, {Service: today}}
		return recommend.PoolResult{SpareSeats: 6, Simulation: &recommend.Simulation{Curve: curve}}
	}
	farm := shrunk(
		replay.Service{Jobs: 50, JobWaitSeconds: 960}, replay.Service{Jobs: 50, JobWaitSeconds: 2400, JobsLost: 1})
	office := shrunk(replay.Service{UserDays: 1000}, replay.Service{UserDays: 1000, UnservedUserDays: 7})
	for want, pools := range map[string][]recommend.PoolResult{
		"With fewer seats, jobs would wait 40.0 minutes on average instead of 16.0, and 1 more job would never run.": {
			farm,
		},
		"In the pools that lose seats, 0.7 % of a day's users would find no seat in time (today: 0 %).": {
			office, {Shortfall: 2},
		},
		"": {{SpareSeats: 6}},
	} {
		if got := recommend.TradeOff(recommend.Recommendation{SeatsToDrop: 4, Pools: pools}); got != want {
			t.Errorf("got %q instead of %q", got, want)
		}
	}
}

func TestRecommendationOfOneSite(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 4)
	r.AddSite("paris", 10)
	r.RunWorkdays(21, 7, 2)
	source := r.Source()
	source.MaySeePool = func(p *fsmpb.Pool, _ time.Time) bool { return p.Name == "lyon" }
	a, err := source.Answer(report.Question{Kind: "verdict"})
	text := fmt.Sprint(a)
	if err != nil || a.Recommendations[0].SeatsToBuy != 3 || a.Recommendations[0].Peak != 4 ||
		strings.Contains(text, "paris") ||
		!strings.Contains(text, "only your pools") {
		t.Errorf("got %s, %v; want to buy 3 at a peak of 4, with a note and without the pool paris", text, err)
	}
}

// Two products fill a pool together. That makes it full, but each has seats enough.
func TestRecommendationOnProductsThatShareAPool(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.PutPool(&fsmpb.Pool{
		Name: "lyon", Size: 4, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}, {Name: "sim", Cap: 1}},
	})
	r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lyon", Product: "sim", User: "ann"}))
	r.RunWorkdays(21, 4, 0)
	v := r.Answer(report.Question{Kind: "verdict", Span: core.Span{Product: "cad"}},
		r.Files.LastSeq()).Recommendations[0]
	if v.Advice != recommend.Check || v.SeatsToBuy != 0 || v.Pools[0].FullDays != 21 ||
		!strings.Contains(v.Why, "raise the pool's size to 5") {
		t.Errorf("the recommendation is %+v, want 21 full days, no purchase and a hint to raise the size to 5", v)
	}
}
