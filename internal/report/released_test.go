package report_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report"
)

// The trail of 552d427 has the figures and the sheet of one day. Ann held two of three seats from
// midnight to 1:30, Bob was refused three times, and Cho queued. The last save has a seat of Dee's.
func TestHistoryOfReleases(t *testing.T) {
	t.Parallel()
	date := time.Date(2026, 3, 3, 0, 0, 0, 0, time.UTC)
	span := report.Span{From: date, To: date.Add(day)}
	s := report.Source{Path: t.TempDir(), Last: 24, Now: date.Add(49 * time.Hour), Yield: func(int) error { return nil }}
	if err := os.CopyFS(s.Path, os.DirFS("testdata/released/552d427")); err != nil {
		t.Fatal(err)
	}
	// The sheets are made anew from the rows.
	if err := report.KeepSheets(s); err != nil {
		t.Fatal(err)
	}
	if old, _ := filepath.Glob(filepath.Join(s.Path, "seat-hours", "*.gz")); old != nil {
		t.Errorf("names stay in %v", old)
	}
	for by, want := range map[string]string{"user": "ann=3", "group": "tails=1.5 wings=1.5", "cost-centre": "4711=3", "site": "lyon=3"} {
		if got, a := charged(t, s, by, span); got != want || a.Rows != 0 {
			t.Errorf("seat hours by %s: %s; %+v", by, got, a)
		}
	}

	// Without their rows, only figures and saves can answer.
	for _, first := range []int{1, 7, 14} {
		if err := os.Remove(filepath.Join(s.Path, fmt.Sprintf("%020d.jsonl", first))); err != nil {
			t.Fatal(err)
		}
	}
	saves := audit.Saves(s.Path)
	if len(saves) != 2 {
		t.Fatalf("the saves are %v", saves)
	}
	var saved []string
	err := saves[1].Read(func(o *fsmpb.Outcome) error {
		saved = append(saved, o.GetPool().GetPool().GetPool().GetName()+o.GetLease().GetLease().GetUser())
		return nil
	})
	if err != nil || !slices.Equal(saved, []string{"design", "dee@acme.example"}) {
		t.Errorf("the save has %q, %v", saved, err)
	}

	// The level after PerSite is a product at a site.
	hours, err := s.Hours(span, allLevels|report.PerSite<<1)
	// Three levels have an hour for each of three products.
	if err != nil || len(hours) != 24*(2+3*3) {
		t.Fatalf("%d hours, %v", len(hours), err)
	}
	var got, want []string
	for _, h := range hours {
		if h.Peak > 0 {
			got = append(got, fmt.Sprintf("%s/%s/%s/%s %s to %s: %d of %d, %g hours, %d denials, %d scarce, %d queued for %d ms", h.Pool, h.Product, h.Site, h.Contract,
				h.From.Sub(date), h.To.Sub(date), h.Peak, h.Size, h.SeatHours(), h.Denials, h.Scarce, h.Queued, h.WaitMs))
		}
	}
	for _, label := range []string{"design//lyon/acme", "design/cad/lyon/acme", "/cad//", "//lyon/", "/cad/lyon/"} {
		want = append(want,
			label+" 0s to 1h0m0s: 2 of 3, 2 hours, 3 denials, 2 scarce, 1 queued for 600000 ms",
			label+" 1h0m0s to 2h0m0s: 2 of 3, 1 hours, 0 denials, 0 scarce, 0 queued for 0 ms")
	}
	if !slices.Equal(got, want) {
		t.Errorf("the figures are %q", got)
	}
}
