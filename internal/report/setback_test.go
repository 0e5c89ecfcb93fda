package report_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
)

// D5: reports go on across a setback, from a node and from its files, whichever save they begin with.
func TestReportsAcrossASetback(t *testing.T) {
	r := newRecorder(t, 1<<30)
	r.runHours(2, true)
	r.flush()
	right := r.now
	r.now = right.AddDate(1, 0, 0)
	r.runHours(2, true)
	r.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "travels", BorrowDays: 1}))
	r.now = right
	r.do(&fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: new(fsmpb.SetClock)}})
	r.flush()
	r.runHours(3, true)

	files := report.Source{Path: r.files.Dir, Yield: func(int) error { return nil }}
	node := files
	node.Last, node.Now, node.Setbacks = r.files.Last(), r.now, r.state.View().ClockSetbacks()
	for name, source := range map[string]report.Source{"files": files, "node": node} {
		for from, hours := range map[time.Time]int{epoch: 5, right.Add(2 * time.Hour): 1} {
			span := report.Span{From: from, To: r.now, Product: "cad"}
			a, err := source.Answer(report.Question{Kind: "usage", By: "hour", Span: span})
			if err != nil || len(a.Points) != hours {
				t.Fatalf("%s, from %s: %+v, %v", name, from, a, err)
			}
			if last := a.Points[hours-1]; last.Peak != r.usageInState(last).HighWater {
				t.Errorf("%s, from %s: %+v, and the state has %+v", name, from, last, r.usageInState(last))
			}
			if told := len(a.Notes) == 1; told != from.Equal(epoch) {
				t.Errorf("%s, from %s: the notes are %q", name, from, a.Notes)
			}
		}
		a, err := source.Answer(report.Question{Kind: "holders"})
		if err != nil || len(a.Holders) < 4 {
			t.Fatalf("%s: got %+v, %v; want at least 4 holders", name, a, err)
		}
		for _, x := range a.Holders {
			if x.Since.After(r.now) {
				t.Errorf("%s: %+v has a seat since the future", name, x)
			}
		}
	}
}
