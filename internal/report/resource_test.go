package report_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

// lab has the pool "lab" with an STM32 called a and an nRF52 called b. Its hours count from an hour after its creation.
type lab struct {
	reporttest.Recorder
	start time.Time
}

func newLab(t *testing.T) lab {
	t.Helper()
	r := reporttest.NewCompany(t)
	create := reporttest.CreateLabPool()
	pool := create.GetPutPool().Pool
	mcu := func(kind string) []*fsmpb.SeatValue { return []*fsmpb.SeatValue{{Name: "mcu", Value: kind}} }
	pool.Seats = []*fsmpb.OwnSeat{{Name: "a", Values: mcu("stm32")}, {Name: "b", Values: mcu("nrf52")}}
	pool.Size, pool.TtlMax, pool.TtlDefault = 2, 360_000, 360_000
	x := lab{r, r.Now.Add(time.Hour)}
	x.at(-1, create)
	return x
}

func (x lab) hour(n int) time.Time { return x.start.Add(time.Duration(n) * time.Hour) }

func (x lab) at(hour int, body *fsmpb.Body) *fsmpb.Outcome {
	x.T.Helper()
	x.Wait(x.hour(hour).Sub(x.Now))
	outcome := x.Do(body)
	if outcome.Refusal != nil {
		x.T.Fatal(outcome.Refusal)
	}
	return outcome
}

func (x lab) take(hour int, ask *fsmpb.Checkout) (lease uint64) {
	ask.Pool, ask.Product, ask.User, ask.Queue = "lab", "rig", "ci", true
	return x.at(hour, reporttest.Checkout(ask)).GetLease().GetLease().GetId()
}

func (x lab) edit(hour int, change func(list []*fsmpb.OwnSeat) []*fsmpb.OwnSeat) []*fsmpb.OwnSeat {
	stored := x.State.View().PoolDefinition("lab")
	put := &fsmpb.PutPool{Pool: stored.WithList(change(stored.ListResources()))}
	return x.at(hour, &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: put}}).GetPool().Pool.Pool.Seats
}

func (x lab) plan(hour, from, until int, where string) (window uint64) {
	plan := &fsmpb.PlanMaintenance{Pool: "lab", Window: &fsmpb.Maintenance{
		FromMs: x.hour(from).UnixMilli(), UntilMs: x.hour(until).UnixMilli(), Where: where,
		Reason: fmt.Sprint("at ", from),
	}}
	x.at(hour, &fsmpb.Body{Kind: &fsmpb.Body_PlanMaintenance{PlanMaintenance: plan}})
	return x.LastSeq
}

func (x lab) cancel(hour int, window uint64) {
	plan := &fsmpb.PlanMaintenance{Pool: "lab", Cancel: window}
	x.at(hour, &fsmpb.Body{Kind: &fsmpb.Body_PlanMaintenance{PlanMaintenance: plan}})
}

// V12, V14: a rig's history spans days and a rename, and stays with the rig when its number goes to another.
func TestHistoryOfAResource(t *testing.T) {
	t.Parallel()
	x := newLab(t)
	x.at(20, reporttest.CheckIn(x.take(0, &fsmpb.Checkout{Seat: "a", Job: "nightly"})))
	x.take(20, &fsmpb.Checkout{Seat: "b", Job: "other"})
	renamed := x.edit(20, func(list []*fsmpb.OwnSeat) []*fsmpb.OwnSeat {
		list[0].Name, list[0].OutOfService = "stm", new("no fan")
		return list
	})[0]
	x.edit(45, func(list []*fsmpb.OwnSeat) []*fsmpb.OwnSeat {
		list[0].OutOfService = new("")
		return list
	})
	whole, early := x.plan(45, 50, 55, ""), x.plan(45, 60, 99, "mcu=stm32")
	x.plan(45, 56, 58, "mcu=nrf52")
	x.cancel(46, x.plan(45, 47, 48, ""))
	x.cancel(70, early)
	x.at(75, reporttest.CheckIn(x.take(70, &fsmpb.Checkout{Seat: "stm", Job: "weekly"})))
	x.edit(90, func(list []*fsmpb.OwnSeat) []*fsmpb.OwnSeat { return list[1:] })
	added := x.edit(90, func(list []*fsmpb.OwnSeat) []*fsmpb.OwnSeat {
		return append(list, &fsmpb.OwnSeat{Name: "a"})
	})[0]
	x.at(95, reporttest.CheckIn(x.take(90, &fsmpb.Checkout{Seat: "1", Job: "fresh"})))
	x.Wait(5 * time.Hour)
	x.Flush()

	for _, want := range []struct {
		id      uint64
		jobs    []string
		history report.ResourceHistory
	}{
		{renamed.Id, []string{"nightly", "weekly"}, report.ResourceHistory{Busy: 25.0 / 50, Outages: []*report.Outage{
			{From: x.hour(20), Until: x.hour(45), Cause: report.ByOperator, Reason: "no fan"},
			{From: x.hour(50), Until: x.hour(55), Cause: report.ByMaintenance, Reason: "at 50", Window: whole},
			{From: x.hour(60), Until: x.hour(70), Cause: report.ByMaintenance, Reason: "at 60", Window: early},
		}}},
		{added.Id, []string{"fresh"}, report.ResourceHistory{Busy: 5.0 / 10, Outages: []*report.Outage{}}},
	} {
		question := report.Question{Kind: "resource", Resource: want.id, Span: core.Span{Pool: "lab", From: x.start}}
		got := reporttest.MustAnswer(t, x.Source(), question)
		var jobs []string
		for _, session := range got.Sessions {
			jobs = append(jobs, session.Job)
		}
		diff := cmp.Diff(want.jobs, jobs) + cmp.Diff(&want.history, got.Resource, cmpopts.EquateApprox(0, 1e-6))
		if diff != "" {
			t.Error(diff)
		}
	}
}

// V13, V14: maintenance is not time in service, and a selection with parts is as busy as its busiest part.
func TestSelectionsWithPartsAndMaintenance(t *testing.T) {
	t.Parallel()
	const both = "mcu=stm32, plus mcu=nrf52"
	x := newLab(t)
	x.plan(0, 30, 50, "mcu=nrf52")
	x.plan(0, 60, 99, "mcu=stm32")
	x.at(10, reporttest.CheckIn(x.take(0, &fsmpb.Checkout{Where: both, Count: 2})))
	x.Wait(60 * time.Hour)
	x.Flush()

	for hours, want := range map[int]report.SelectionUse{
		55: {Resources: 2, Busy: 10.0 / 35},
		70: {Resources: 0, Busy: 10.0 / 50},
	} {
		want.Pool, want.Where, want.Requests = "lab", both, 1
		span := core.Span{From: x.start, To: x.hour(hours)}
		question := report.Question{Kind: "denials", GroupBy: report.BySelection, Span: span}
		got := reporttest.MustAnswer(t, x.Source(), question)
		diff := cmp.Diff([]*report.SelectionUse{&want}, got.Selections,
			cmpopts.IgnoreUnexported(want), cmpopts.EquateApprox(0, 1e-6))
		if diff != "" {
			t.Errorf("after %d hours: %s", hours, diff)
		}
	}
}
