package report_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// S10: a standby seat that was used for two hours, and has ended before the node could report it.
func TestStandbySeatHoursAreCharged(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("design", "lyon", 4))
	ask := &fsmpb.Checkout{
		Pool: "design", Product: "cad", User: "ann", Client: "ws", Ttl: 60, Holder: make([]byte, leases.HandleHashSize),
	}
	grant := &fsmpb.OutageRequest{Ask: ask, Lease: 9, AtMs: n.Now.UnixMilli(), HeardMs: n.Now.UnixMilli() + 119*60_000}
	n.Wait(3 * time.Hour)
	n.upkeep()
	outage := &fsmpb.ReportOutage{Requests: []*fsmpb.OutageRequest{grant}}
	n.Do(&fsmpb.Body{Kind: &fsmpb.Body_ReportOutage{ReportOutage: outage}})
	n.Wait(time.Hour)
	n.upkeep()
	for by, want := range map[string]string{"user": "ann=2", "site": "lyon=2"} {
		for _, source := range []report.Source{n.source(), n.rowsAlone()} {
			if got, _ := charged(t, source, by, core.Span{}); got != want {
				t.Errorf("the seat-hours by %s are %q, want %q", by, got, want)
			}
		}
	}
}
