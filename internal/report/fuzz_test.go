package report_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// A file may hold anything: an audit entry that the state machine would never write is an error, or counts for
// something, and ends no report.
func FuzzRow(f *testing.F) {
	var rows []*trail.Write
	c := reporttest.NewCluster(f, func(w *trail.Write) {
		rows = append(rows, w)
		f.Add(w.Kind, w.Body(), w.Outcome(), w.WallMs)
	})
	c.PutPool(reporttest.PoolDefinition("design", 2))
	ask := func(user, product, project string) {
		c.Do(reporttest.Checkout(&fsmpb.Checkout{
			Pool:    "design",
			Product: product,
			User:    user,
			Project: project,
			Queue:   true,
		}))
	}
	ask("ann", "cad", "")
	ask("bob", "reven", "atlas")
	ask("cho", "cad", "")
	c.Do(&fsmpb.Body{
		Kind: &fsmpb.Body_Bulk{
			Bulk: &fsmpb.Bulk{
				Items: []*fsmpb.Body{
					reporttest.CheckIn(1), reporttest.Checkout(&fsmpb.Checkout{
						Pool:    "design",
						Product: "sim",
						User:    "dan",
					}),
				},
			},
		},
	})
	c.Do(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: 1, Holder: reporttest.Handle}}})
	c.Wait(time.Hour)
	for _, o := range []*fsmpb.Outcome{
		{Result: &fsmpb.Outcome_Lease{Lease: &fsmpb.LeaseStatus{}}},
		{Result: &fsmpb.Outcome_Ticket{Ticket: &fsmpb.TicketStatus{Ticket: &fsmpb.TicketRecord{Id: 1}}}},
		{Result: &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{}}},
		{Result: &fsmpb.Outcome_Project{Project: &fsmpb.ProjectStatus{}}},
	} {
		text, err := proto.Marshal(o)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(uint32(43), []byte(nil), text, reporttest.Epoch.UnixMilli())
	}
	f.Fuzz(func(t *testing.T, kind uint32, body, outcome []byte, at int64) {
		// Counting each hour of thousands of years would take minutes.
		if at > reporttest.Epoch.AddDate(10, 0, 0).UnixMilli() &&
			at < reporttest.Epoch.AddDate(7900, 0, 0).UnixMilli() {
			at = reporttest.Epoch.AddDate(10, 0, 0).UnixMilli()
		}
		w, err := trail.WriteFromProto(&fsmpb.WriteRecord{
			Seq: 1000, WallMs: at, Kind: kind, Body: body, Outcome: outcome, Fingerprint: make([]byte, 32),
			Chain: make([]byte, 32),
		})
		if err != nil {
			t.Fatal(err)
		}
		usage, denials, holders := reporttest.NewCounter(24*time.Hour,
			stats.ByPoolProduct), new(replay.DenialCounter), &report.HolderList{IdleAfter: time.Hour}
		demand := &replay.Demand{Span: core.Span{Pool: "design"}, AllowedWait: time.Hour}
		ledger := events.NewLedger(func(e *events.Event) {
			usage.Add(e)
			holders.Add(e)
			demand.Add(e)
		})
		for _, row := range append(rows[:len(rows)-1:len(rows)-1], w, rows[len(rows)-1]) {
			_ = ledger.Apply(row) // it may be refused
		}
		points, _ := usage.Points(ledger.Now)
		stats.Forecasts(points)
		if err := denials.Add(demand, ledger.Now); err != nil {
			t.Error(err)
		}
		holders.List(ledger, ledger.Now)
		_, _ = demand.WhatIf(1, ledger.Now) // what nobody could have asked for can't be replayed
	})
}
