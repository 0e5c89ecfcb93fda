package report_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

// D5: reports go on across a setback, from a node and from its files, whichever save they begin with.
func TestReportsAcrossASetback(t *testing.T) {
	r := reporttest.NewRecorder(t, 1<<30)
	r.RunHours(2, true)
	r.Flush()
	right := r.Now
	r.Now = right.AddDate(1, 0, 0)
	r.RunHours(2, true)
	r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "travels", BorrowDays: 1}))
	r.Now = right
	r.Do(&fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: new(fsmpb.SetClock)}})
	r.Flush()
	r.RunHours(3, true)

	files := report.Source{Path: r.Files.Dir, OnProgress: func(int) error { return nil }}
	node := files
	node.LastSeq, node.Now, node.ClockSetbacks = r.Files.LastSeq(), r.Now, r.State.View().ClockSetbacks()
	for name, source := range map[string]report.Source{"files": files, "node": node} {
		for from, hours := range map[time.Time]int{reporttest.Epoch: 5, right.Add(2 * time.Hour): 1} {
			span := core.Span{From: from, To: r.Now, Product: "cad"}
			a, err := source.Answer(report.Question{Kind: "usage", GroupBy: "hour", Span: span})
			if err != nil || len(a.Points) != hours {
				t.Fatalf("%s, from %s: %+v, %v", name, from, a, err)
			}
			if last := a.Points[hours-1]; last.Peak != r.UsageInState(last).HighWater {
				t.Errorf("%s, from %s: %+v, and the state has %+v", name, from, last, r.UsageInState(last))
			}
			if told := len(a.Notes) == 1; told != from.Equal(reporttest.Epoch) {
				t.Errorf("%s, from %s: the notes are %q", name, from, a.Notes)
			}
		}
		a, err := source.Answer(report.Question{Kind: "holders"})
		if err != nil || len(a.Holders) < 4 {
			t.Fatalf("%s: got %+v, %v; want at least 4 holders", name, a, err)
		}
		for _, x := range a.Holders {
			if x.Since.After(r.Now) {
				t.Errorf("%s: %+v has a seat since the future", name, x)
			}
		}
	}
}
