package report_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report"
)

// recorder is a cluster that writes its audit trail to files.
type recorder struct {
	*cluster
	files *audit.Writer
}

// newRecorder returns a cluster with the pool "design", whose audit trail is limited to totalBytes.
func newRecorder(t *testing.T, totalBytes int64) recorder {
	t.Helper()
	c, _ := newOffice(t, 90)
	files, _, err := audit.Open(audit.Options{Dir: t.TempDir(), Node: "lyon", FileBytes: 4 << 10, TotalBytes: totalBytes})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { files.Close() })
	r := recorder{c, files}
	r.flush()
	return r
}

// runHours has one more person keep a seat each hour, while another comes and goes.
func (r recorder) runHours(n int, written bool) {
	for range n {
		r.wait(59 * time.Minute)
		r.request("stays", "cad")
		r.do(checkIn(r.request("goes", "cad")))
		r.request("denied", "nothing")
		if written {
			r.flush()
		}
		r.wait(time.Minute)
	}
}

// flush writes the new audit entries and a seat snapshot.
func (r recorder) flush() {
	_, unwritten := r.files.Append(r.state.View())
	if _, err := audit.SaveSeats(r.files.Dir, r.state.View(), context.Background().Err); err != nil || unwritten != nil {
		r.t.Fatalf("saving the seats: %v; appending the entries: %v", err, unwritten)
	}
}

// checkUsage runs the hourly usage report, and checks it against the state machine's own counts.
func (r recorder) checkUsage(from time.Time) *report.Answer {
	r.t.Helper()
	r.flush()
	a, err := report.Source{Path: r.files.Dir, Last: r.files.Last(), Now: r.now, Yield: func(int) error { return nil }}.
		Answer(report.Question{Kind: "usage", By: "hour", Span: report.Span{From: from, Product: "cad"}})
	if err != nil || len(a.Points) == 0 {
		r.t.Fatalf("the usage report is %+v, %v; want some points", a, err)
	}
	for _, p := range a.Points {
		if want := r.usageInState(p); p.Peak != want.HighWater {
			r.t.Fatalf("%+v, and the state has %+v", p, want)
		}
	}
	return a
}

func TestReportBeginsWithASnapshot(t *testing.T) {
	r := newRecorder(t, 1<<30)
	r.runHours(20, true)
	if a := r.checkUsage(r.now.Add(-time.Hour)); a.Rows != 6 || a.Notes != nil {
		t.Errorf("%d rows were read; %q", a.Rows, a.Notes)
	}
}

func TestReportBeginsLaterWhereHistoryIsGone(t *testing.T) {
	r := newRecorder(t, 16<<10)
	r.runHours(20, true)
	a := r.checkUsage(epoch)
	if a.From.Sub(epoch) < 10*time.Hour || !strings.Contains(fmt.Sprint(a.Notes), "no data before "+a.From.Format(time.RFC3339)) {
		t.Errorf("from %s; %q", a.From, a.Notes)
	}
}

func TestReportLeavesOutAGap(t *testing.T) {
	r := newRecorder(t, 1<<30)
	r.runHours(3, true)
	r.runHours(5, false)
	r.runHours(3, true)
	if a := r.checkUsage(epoch); len(a.Points) != 5 || !strings.Contains(fmt.Sprint(a.Notes), "leaves that period out") {
		t.Errorf("usage across a gap is %+v, want 5 points and a note on the gap", a)
	}
}

func TestLongQueueCostsNothingForEachRow(t *testing.T) {
	c, ledger := newOfficeWith(t, 0, 10)
	c.putPool(&fsmpb.Pool{Name: "design", Size: 10, QueueLimit: 1000, Products: []*fsmpb.PoolProduct{{Name: "cad"}, {Name: "sim", Cap: 1}}})
	for i := range 1000 {
		c.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "sim", User: fmt.Sprint("u", i), Queue: true}))
	}
	before := ledger.TicketsExamined()
	c.do(checkIn(c.request("ann", "cad")))
	if looked := ledger.TicketsExamined() - before; looked == 0 || looked > 4 {
		t.Errorf("%d tickets were looked at", looked)
	}
}

// Nodes save seats at different moments, and files are read without saves.
func TestSnapshotsChangeNoAnswer(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		r := newRecorder(t, 1<<30)
		r.t = rt
		r.keepAllEntries()
		r.putPool(definition("design", 4))
		r.putPool(definition("lab", 2))
		for range rapid.IntRange(20, 90).Draw(rt, "commands") {
			if rapid.IntRange(0, 40).Draw(rt, "delete") == 0 {
				r.do(deletePool("lab"))
			}
			if body := randomCommand(rt, r.cluster); body.GetBulk() == nil { // long ones are recorded without users
				r.do(body)
			}
			r.wait(rapid.SampledFrom([]time.Duration{time.Second, time.Minute, time.Hour, 4 * time.Hour}).Draw(rt, "wait"))
			if rapid.IntRange(0, 9).Draw(rt, "save") == 0 {
				r.flush()
			}
		}
		r.do(activate("design", true))
		r.flush()
		from := report.Span{From: r.now.Add(-20 * time.Hour)}
		for _, q := range []report.Question{
			{Kind: "usage", By: "hour", Span: from},
			{Kind: "usage", By: "hour", Per: "product", Span: from},
			{Kind: "denials", Span: from},
			{Kind: "holders", Idle: 2 * time.Hour},
			{Kind: "what-if", More: []int64{1}, Span: report.Span{Pool: "design", From: from.From}},
		} {
			diff := cmp.Diff(r.answer(q, 0), r.answer(q, r.files.Last()),
				cmpopts.IgnoreUnexported(report.DenialCount{}, report.Scenario{}), cmpopts.EquateApprox(0, 1e-9))
			if diff != "" {
				rt.Fatalf("%+v, from the first row and from a save: %s", q, diff)
			}
		}
	})
}

// keepAllEntries has each audit entry written before the state can forget it.
func (r recorder) keepAllEntries() {
	r.onEntry = func(*trail.Write) {
		if _, err := r.files.Append(r.state.View()); err != nil {
			r.t.Fatal(err)
		}
	}
}

// answer runs a report on the audit entries up to last, or on the files alone if last is 0.
func (r recorder) answer(q report.Question, last uint64) *report.Answer {
	r.t.Helper()
	a, err := report.Source{Path: r.files.Dir, Last: last, Now: r.now, Yield: func(int) error { return nil }}.Answer(q)
	if err != nil {
		r.t.Fatal(err)
	}
	a.Rows = 0
	return a
}

// deletePool returns the command that deletes a pool.
func deletePool(name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: name}}}
}

func TestDeletedPoolEnds(t *testing.T) {
	r := newRecorder(t, 1<<30)
	r.keepAllEntries()
	r.putPool(definition("lab", 2))
	r.wait(90 * time.Minute)
	r.do(deletePool("lab"))
	r.runHours(3, true)
	if a := r.answer(report.Question{Kind: "usage", By: "hour", Span: report.Span{Pool: "lab"}}, 0); len(a.Points) != 2 || a.Notes != nil {
		t.Errorf("usage of the deleted pool is %+v, want 2 points and no note", a)
	}
	a := r.answer(report.Question{Kind: "usage", Span: report.Span{Pool: "lap"}}, 0)
	if !strings.Contains(fmt.Sprint(a.Notes), "no pool lap") {
		t.Errorf("usage of an unknown pool is %+v, want a note that there was no such pool", a)
	}
}
