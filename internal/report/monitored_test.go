package report_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

// see observes a feature of 5 seats, one of them reserved, and lets some hours pass. It holds for a day.
func (n *node) see(inUse uint64, hours int) {
	f := &fsmpb.ObservedFeature{Name: "fem", Issued: 5, InUse: inUse, Reserved: 1}
	n.Do(&fsmpb.Body{
		Kind: &fsmpb.Body_Observe{
			Observe: &fsmpb.Observe{Server: "cae", ValidFor: 86400, Features: []*fsmpb.ObservedFeature{f}},
		},
	})
	n.Wait(time.Duration(hours) * time.Hour)
	n.upkeep()
}

// O7: the time in which a pool is stale counts neither as use nor as rest, and every report says so.
func TestStaleTimeIsUnknown(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.see(3, 4*24)
	n.see(1, 12)
	n.see(1, 12)
	live := n.source()
	live.State = n.State.View()
	for name, source := range map[string]report.Source{"a node": live, "the rows": n.rowsAlone()} {
		ask := func(kind, by string) *report.Answer {
			a := reporttest.MustAnswer(t, source, report.Question{
				Kind:    kind,
				GroupBy: by,
				Span:    core.Span{Pool: "cae.fem", From: reporttest.Epoch, To: n.Now},
			})
			notes := fmt.Sprint(a.Notes)
			if !strings.Contains(notes, "is unknown") ||
				source.State != nil && !strings.Contains(notes, "cae are monitored, and were last updated") {
				t.Errorf("%s, %s: the notes are %s, want the notes on a monitored pool", name, kind, notes)
			}
			return a
		}
		if hours := ask("usage", "hour").Points; len(hours) != 48 || hours[24].Peak != 1 {
			t.Errorf("%s: hourly usage is %+v, want 48 points, the 25th with a peak of 1", name, hours)
		}
		if all := ask("usage", "all").Points[0]; all.Average != 2 || all.Peak != 3 {
			t.Errorf("%s: overall usage is %+v, want an average of 2 and a peak of 3", name, all)
		}
		for _, by := range []string{"site", "user"} {
			if x := ask("seat-hours", by).Charges; math.Abs(x[0].SeatHours-96) > 0.01 {
				t.Errorf("%s, by %s: %+v", name, by, x)
			}
		}
		ask("holders", "")
		ask("denials", "user")
	}
}

// O7: the recommendation on a monitored pool rests on its full hours, and neither claims that nobody was denied nor
// drops seats.
func TestRecommendationOnAMonitoredPool(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays weeks of demand")
	}
	t.Parallel()
	for busy, want := range map[uint64]string{
		4: "full on 30 days, for about 60 hours in total",
		3: "was never seen at capacity",
		0: "can't tell how many seats",
	} {
		n := newNode(t)
		// A cap binds only jobs, and doesn't make the server full.
		n.see(0, 0)
		capped := &fsmpb.Pool{
			Name:     "cae.fem",
			Contract: "own:cae.fem",
			Size:     5,
			Products: []*fsmpb.PoolProduct{{Name: "fem", Cap: 2}},
		}
		if o := n.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: capped}}}); o.Refusal != nil {
			t.Fatalf("capping the pool was rejected: %v", o.Refusal)
		}
		for range 30 {
			n.see(0, 1)
			n.see(busy, 2)
			n.see(min(busy, 2), 21)
		}
		v := reporttest.MustAnswer(t, n.source(), report.Question{
			Kind: "verdict",
			Span: core.Span{Product: "fem", From: reporttest.Epoch},
		}).Recommendations[0]
		if !strings.Contains(v.Sentence, want) || !strings.Contains(v.Why, "is only polled") || v.SeatsToDrop != 0 {
			t.Errorf("the recommendation is %+v, want %q, a warning about polling and no seats to drop", v, want)
		}
	}
}

// O1: only an observation that changed nothing is folded like a renewal.
func TestUnchangedObservationIsAHeartbeat(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for i, want := range []bool{false, true, false, true} {
		n.see(uint64(i/2), 0)
		if row := n.State.View().WritesAfter(n.Files.LastSeq()-1, 1)[0]; row.KindName() != "observe" ||
			fold.IsHeartbeat(row) != want {
			t.Errorf("observation %d: the row of kind %s is a heartbeat: %t", i, row.KindName(), !want)
		}
	}
}
