package report_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// sessionsOf returns each session's user, host, start, end, hours, seats and whether it is borrowed, and the peaks.
func sessionsOf(t *testing.T, source report.Source, span core.Span) (text string, notes []string) {
	t.Helper()
	a := reporttest.MustAnswer(t, source, report.Question{Kind: "sessions", Span: span})
	_, rows := reportnoun.Sessions(a).List(a.Sessions)
	for _, row := range rows {
		for _, cell := range row[1:8] {
			text += noun.FormatValue(cell) + " "
		}
		text += "\n"
	}
	for _, point := range a.Points {
		text += fmt.Sprintf("%s %d\n", point.From.Month(), point.Peak)
	}
	return strings.NewReplacer("2026-", "", ":00:00Z", "", " \n", "\n").Replace(text), a.Notes
}

func (n *node) begin(user string, count uint64, borrowDays uint32) uint64 {
	n.T.Helper()
	ask := &fsmpb.Checkout{Pool: "design", Product: "cad", User: user, Count: count, BorrowDays: borrowDays}
	body := reporttest.Checkout(ask)
	ask.Client = user + "-pc"
	outcome := n.Do(body)
	if outcome.Refusal != nil {
		n.T.Fatal(outcome.Refusal)
	}
	return outcome.GetLease().GetLease().GetId()
}

// newAuditedNode starts on 2 March at 8:00, and ends on 6 April.
func newAuditedNode(t *testing.T) *node {
	t.Helper()
	n := newNode(t)
	pool := sited("design", "lyon", 9)
	pool.Products[0].MaxCheckoutDays = 60
	n.PutPool(pool)
	pass := func(d time.Duration) {
		n.Wait(d)
		n.upkeep()
	}

	n.begin("bea", 1, 40)
	early := n.begin("early", 3, 0)
	pass(16 * time.Hour)
	ann := n.begin("ann", 2, 0)
	n.Do(reporttest.CheckIn(early))
	pass(3 * time.Hour)
	n.Do(reporttest.CheckIn(ann))
	pass(28*day + 17*time.Hour)
	n.begin("cid", 1, 0) // it expires a day later
	pass(3 * day)
	n.begin("late", 4, 0)
	pass(3 * day)
	return n
}

var auditedPeriod = core.Span{
	Product: "cad", From: time.Date(2026, 3, 3, 0, 0, 0, 0, time.UTC), To: time.Date(2026, 4, 3, 0, 0, 0, 0, time.UTC),
}

func TestSessionsOfAPeriod(t *testing.T) {
	t.Parallel()
	n := newAuditedNode(t)
	const want = `bea bea-pc 03-02T08  744.00 1 yes
ann ann-pc 03-03T00 03-03T03 3.00 2 no
cid cid-pc 03-31T20 04-01T20 24.00 1 no
March 6
April 2
`
	for name, source := range map[string]report.Source{"a node": n.source(), "the entries": n.rowsAlone()} {
		if got, notes := sessionsOf(t, source, auditedPeriod); got != want || len(notes) > 0 {
			t.Errorf("%s: got\n%s%q, want\n%s", name, got, notes, want)
		}
	}

	earlier := auditedPeriod
	earlier.From = earlier.From.AddDate(0, -1, 0)
	if _, notes := sessionsOf(t, n.source(), earlier); !strings.Contains(fmt.Sprint(notes), "before 2026-03-02T08") {
		t.Errorf("the notes %q don't say when the history begins", notes)
	}
}

func TestPeaksOutlastSessions(t *testing.T) {
	t.Parallel()
	n := newAuditedNode(t)
	n.RunHours(30, true) // fills further files
	n.loseRows()
	n.restart()
	got, notes := sessionsOf(t, n.source(), auditedPeriod)
	if got != "March 6\nApril 2\n" || !strings.Contains(fmt.Sprint(notes), "the sessions are missing") {
		t.Errorf("got %s and the notes %q, want only the peaks and a note", got, notes)
	}
}

func TestSessionGoesOnAfterARestore(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 2)
	r.RequestSeats("lyon", "ann", 1)
	r.Wait(time.Minute)
	for _, body := range fsmtest.RestoreCommands(t, r.State) {
		r.Do(body)
	}
	r.Flush()
	r.Wait(time.Minute)
	got := reporttest.MustAnswer(t, r.Source(), report.Question{Kind: "sessions"}).Sessions
	if len(got) != 1 || !got[0].End.IsZero() {
		t.Errorf("got %d sessions, want one that is open", len(got))
	}
}

func TestTooManySessions(t *testing.T) { //nolint:paralleltest // it lowers a limit
	n := newAuditedNode(t)
	for limit, wantFault := range map[int]bool{3: false, 2: true} {
		report.LimitSessions(t, limit)
		_, err := n.source().Answer(report.Question{Kind: "sessions", Span: auditedPeriod})
		fault, _ := errors.AsType[*core.Fault](err)
		if (fault != nil && fault.Code == core.TooLong) != wantFault {
			t.Errorf("3 sessions with a limit of %d: %v", limit, err)
		}
	}
}
