package reporttest

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// Recorder is a simulated cluster for the tests of reports. It writes its audit trail to files, from which reports are
// made. All its pools have the product "cad".
type Recorder struct {
	*Cluster
	Files *audit.Writer
}

// NewRecorder returns a cluster with the pool "design", whose audit trail is limited to totalBytes.
func NewRecorder(t *testing.T, totalBytes int64) Recorder {
	t.Helper()
	const poolSize = 90
	c, _ := NewOffice(t, poolSize)
	files, _, err := audit.Open(auditdir.Options{
		Dir:           t.TempDir(),
		Node:          "lyon",
		MaxFileBytes:  4 << 10,
		MaxTotalBytes: totalBytes,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = files.Close() }) // the test is over
	r := Recorder{c, files}
	r.Flush()
	return r
}

// RunHours simulates n hours. In each, the user "stays" checks out one more seat, "goes" checks a seat out and in, and
// "denied" asks for a product that doesn't exist. With flush, the files are written every hour.
func (r Recorder) RunHours(n int, flush bool) {
	for range n {
		r.Wait(59 * time.Minute)
		r.Request("stays", "cad")
		r.Do(CheckIn(r.Request("goes", "cad")))
		r.Request("denied", "nothing")
		if flush {
			r.Flush()
		}
		r.Wait(time.Minute)
	}
}

// Flush writes the new audit entries and a seat snapshot.
func (r Recorder) Flush() {
	_, appendErr := r.Files.Append(r.State.View())
	neverPause := func() error { return nil }
	_, saveErr := audit.SaveSeatSnapshot(r.Files.Dir, r.State.View(), neverPause)
	if saveErr != nil || appendErr != nil {
		r.T.Fatalf("saving the seats: %v; appending the entries: %v", saveErr, appendErr)
	}
}

// CheckUsage runs the hourly usage report, and checks it against the state machine's own counts.
func (r Recorder) CheckUsage(from time.Time) *report.Answer {
	r.T.Helper()
	r.Flush()
	question := report.Question{Kind: "usage", GroupBy: "hour", Span: core.Span{From: from, Product: "cad"}}
	answer, err := r.Source().Answer(question)
	if err != nil || len(answer.Points) == 0 {
		r.T.Fatalf("the usage report is %+v, %v; want some points", answer, err)
	}
	for _, point := range answer.Points {
		if want := r.UsageInState(point); point.Peak != want.HighWater {
			r.T.Fatalf("the point is %+v, want the peak of the state's count %+v", point, want)
		}
	}
	return answer
}

// KeepAllEntries writes each audit entry to the files at once. The state machine holds only the latest entries, so
// some could otherwise be lost between two calls of Flush.
func (r Recorder) KeepAllEntries() {
	r.OnEntry = func(*trail.Write) {
		if _, err := r.Files.Append(r.State.View()); err != nil {
			r.T.Fatal(err)
		}
	}
}

// Answer runs a report. last is the number of the last audit entry to read, or 0 for all that the files have.
func (r Recorder) Answer(q report.Question, last uint64) *report.Answer {
	r.T.Helper()
	a, err := r.sourceUpTo(last).Answer(q)
	if err != nil {
		r.T.Fatal(err)
	}
	a.Rows = 0 // so that answers can be compared, however many entries were read for them
	return a
}

// Purchase stores a contract for seats of cad, which expires some days after Epoch.
func (r Recorder) Purchase(id string, seats uint64, days int) {
	contract := &signed.Contract{
		ID:       id,
		Revision: r.index, // the log index only grows, so this replaces any earlier revision
		Customer: "Acme",
		Email:    "it@example.com",
		Start:    Epoch.AddDate(0, -1, 0),
		Expiry:   Epoch.AddDate(0, 0, days),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: seats}},
	}
	document, err := contract.Sign(VendorKey)
	outcome := r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	if err != nil || outcome.Refusal != nil {
		r.T.Fatalf("signing the contract: %v; storing it: %v", err, outcome.Refusal)
	}
}

// PutLyon stores a definition as the pool "lyon", with the product cad and long leases.
func (r Recorder) PutLyon(pool *fsmpb.Pool) {
	pool.Name = "lyon"
	pool.TtlDefault = base.MaxTTL
	pool.TtlMax = base.MaxTTL
	pool.Products = []*fsmpb.PoolProduct{{Name: "cad"}}
	r.PutPool(pool)
}

// NewCompany returns a cluster with the newest rules and no pools, which writes every audit entry to its files. Its
// clock starts on Monday, 2 March 2026, at 8:00 UTC.
func NewCompany(t testing.TB) Recorder {
	t.Helper()
	return NewCompanyWith(t, rules.Newest)
}

// NewCompanyWith is like NewCompany, for a given revision of the rules.
func NewCompanyWith(t testing.TB, revision uint32) Recorder {
	t.Helper()
	files, _, err := audit.Open(
		auditdir.Options{Dir: t.TempDir(), Node: "lyon", MaxFileBytes: 1 << 20, MaxTotalBytes: 1 << 30},
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = files.Close() }) // the test is over
	r := Recorder{NewClusterWith(t, revision, func(*trail.Write) {}), files}
	r.KeepAllEntries()
	r.Flush()
	return r
}

// AddSite creates a pool of cad that is named after its site.
func (r Recorder) AddSite(name string, size uint64, reservations ...*fsmpb.Reservation) {
	r.PutPool(&fsmpb.Pool{
		Name: name, Site: name, Size: size, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL,
		Products: []*fsmpb.PoolProduct{{Name: "cad", Reservations: reservations}},
	})
}

// RunWorkdays simulates days on which some users of the pools "lyon" and "paris" request a seat in the morning, and
// keep it for four hours.
func (r Recorder) RunWorkdays(days, lyonUsers, parisUsers int) {
	for range days {
		var leases []uint64
		for i := range lyonUsers + parisUsers {
			checkout := &fsmpb.Checkout{Pool: "lyon", Product: "cad", User: fmt.Sprint("user", i)}
			if i >= lyonUsers {
				checkout.Pool = "paris"
			}
			if got := r.Do(Checkout(checkout)).GetLease(); got != nil {
				leases = append(leases, got.Lease.Id)
			}
		}
		r.Wait(4 * time.Hour)
		for _, lease := range leases {
			r.Do(CheckIn(lease))
		}
		r.Flush()
		r.Wait(20 * time.Hour)
	}
}

// Source returns the source from which a running node would make reports.
func (r Recorder) Source() report.Source {
	return r.sourceUpTo(r.Files.LastSeq())
}

func (r Recorder) sourceUpTo(lastEntry uint64) report.Source {
	neverPause := func(int) error { return nil }
	return report.Source{Path: r.Files.Dir, LastSeq: lastEntry, Now: r.Now, OnProgress: neverPause}
}

// MustAnswer runs a report, and fails the test after an error.
func MustAnswer(t *testing.T, source report.Source, q report.Question) *report.Answer {
	t.Helper()
	a, err := source.Answer(q)
	if err != nil {
		t.Fatal(err)
	}
	return a
}
