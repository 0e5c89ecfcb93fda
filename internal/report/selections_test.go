package report_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// The period has 50 hours. Rig a has CAN throughout, and rig b from hour 40, when rig c breaks.
//
//	hours   0-30  30-35  35-40  40-50
//	rig a   ann   bob    -      -
//	rig b   cy    cy     cy     cy
func TestReportBySelection(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	can := []*fsmpb.SeatValue{{Name: "bus", Value: "can"}}
	create := reporttest.CreateLabPool()
	pool := create.GetPutPool().Pool
	pool.Seats = []*fsmpb.OwnSeat{{Name: "a", Values: can}, {Name: "b"}, {Name: "c"}}
	pool.QueueLimit, pool.TtlMax, pool.TtlDefault, pool.TicketTtl = 5, 360_000, 360_000, 86_400
	r.Do(create)
	ask := func(user, where string) *fsmpb.Outcome {
		return r.Do(reporttest.Checkout(&fsmpb.Checkout{
			Pool: "lab", Product: "rig", User: user, Where: where, Queue: true,
		}))
	}

	from := r.Now
	ann := ask("ann", "bus=can").GetLease().GetLease().GetId()
	ask("cy", "")
	ask("di", "bus=lin")
	r.Wait(20 * time.Hour)
	bob := ask("bob", "bus=can").GetTicket().GetTicket().GetId()
	ed := ask("ed", "bus=can").GetTicket().GetTicket().GetId()
	r.Wait(2 * time.Hour)
	leave := &fsmpb.LeaveQueue{Ticket: ed, Holder: reporttest.Handle}
	r.Do(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: leave}})
	for _, body := range fsmtest.RestoreCommands(t, r.State) { // no job may count twice
		r.Do(body)
	}
	r.Flush()
	r.Wait(8 * time.Hour)
	r.Do(reporttest.CheckIn(ann))
	lease := r.Do(reporttest.Claim(bob)).GetLease().GetLease().GetId()
	r.Wait(5 * time.Hour)
	r.Do(reporttest.CheckIn(lease))
	r.Wait(5 * time.Hour)
	pool.Seats[1].Values, pool.Seats[2].OutOfService = can, new("broken")
	r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: pool}}})
	r.Wait(10 * time.Hour)
	r.Flush()

	want := []*report.SelectionUse{
		{
			Pool: "lab", Where: "bus=can", Requests: 3, Waited: 2, GaveUp: 1, MeanWaitSeconds: 6 * 3600,
			LongestWaitSeconds: 10 * 3600, Resources: 2, Busy: (35.0 + 10) / (50 + 10),
		},
		{Pool: "lab", Requests: 1, Resources: 2, Busy: (35.0 + 50) / (50 + 50 + 40)},
		{Pool: "lab", Where: "bus=lin", Denied: 1},
	}
	question := report.Question{Kind: "denials", GroupBy: report.BySelection, Span: core.Span{From: from}}
	got := reporttest.MustAnswer(t, r.Source(), question).Selections
	diff := cmp.Diff(want, got, cmpopts.IgnoreUnexported(report.SelectionUse{}), cmpopts.EquateApprox(0, 1e-6))
	if diff != "" {
		t.Error(diff)
	}

	// Jobs from before and after a period don't count.
	question.From, question.To = from.Add(25*time.Hour), from.Add(45*time.Hour)
	ask("fay", "bus=can")
	r.Flush()
	if got := reporttest.MustAnswer(t, r.Source(), question).Selections; len(got) != 0 {
		t.Errorf("no job began in the period, but the report has %+v", got[0])
	}
}
