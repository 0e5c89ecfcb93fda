package report_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// B6: a request counts once, whether a restore keeps its ticket, or drops it and the program queues again.
func TestQueuedRequestCountsOnceAfterARestore(t *testing.T) {
	t.Parallel()
	for name, attempts := range map[string]uint64{"kept": 1, "dropped": 2} {
		t.Run(name, func(t *testing.T) {
			r := reporttest.NewCompany(t)
			create := reporttest.CreateLabPool()
			pool := create.GetPutPool().Pool
			pool.Seats = []*fsmpb.OwnSeat{{Name: "a"}}
			pool.Size, pool.QueueLimit, pool.TtlMax, pool.TtlDefault, pool.TicketTtl = 1, 5, 360_000, 360_000, 86_400
			from, restore := r.Now, fsmtest.RestoreCommands(t, r.State)
			ask := func(user string) *fsmpb.Outcome {
				return r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lab", Product: "rig", User: user, Queue: true}))
			}
			fillAndQueue := func() (lease uint64) {
				r.Do(create)
				lease = ask("ann").GetLease().GetLease().GetId()
				ask("bob")
				return lease
			}

			lease := fillAndQueue()
			r.Wait(time.Hour)
			if name == "kept" {
				restore = fsmtest.RestoreCommands(t, r.State)
			}
			for _, body := range restore {
				r.Do(body)
			}
			r.Flush()
			r.Wait(time.Minute)
			if name == "dropped" {
				r.Do(reporttest.CheckIn(lease)) // V12: a pool that the backup lacks lasts until its jobs have ended
				r.Wait(time.Second)
				fillAndQueue()
			}
			r.Wait(time.Hour)
			r.Flush()

			question := report.Question{Kind: "denials", Span: core.Span{From: from}}
			got := reporttest.MustAnswer(t, r.Source(), question).Denials
			if len(got) != 1 {
				t.Fatalf("the report has %d entries, want 1", len(got))
			}
			if x := got[0]; x.Attempts != attempts || x.TrueDenials != 1 || x.ServedLater+x.Undecided+x.Jobs != 0 {
				t.Errorf("got %+v, want one true denial with %d attempts", x, attempts)
			}
		})
	}
}
