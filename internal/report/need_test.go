package report_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
)

// crowd has people and jobs ask, wait, give up and return seats. They take offers at once.
func crowd(rt *rapid.T, c *cluster) {
	var leases, tickets []uint64
	for range rapid.IntRange(10, 80).Draw(rt, "steps") {
		switch step := rapid.IntRange(0, 9).Draw(rt, "step"); {
		case step < 3 && len(leases) > 0:
			c.do(checkIn(rapid.SampledFrom(leases).Draw(rt, "lease")))
		case step == 3 && len(tickets) > 0:
			c.do(&fsmpb.Body{
				Kind: &fsmpb.Body_LeaveQueue{
					LeaveQueue: &fsmpb.LeaveQueue{
						Ticket: rapid.SampledFrom(tickets).Draw(rt, "ticket"), Holder: handle,
					},
				},
			})
		default:
			o := c.do(checkout(&fsmpb.Checkout{
				Pool: "design", Product: "cad", User: rapid.SampledFrom([]string{"ann", "bob", "cho"}).Draw(rt, "user"),
				Count: rapid.Uint64Range(1, 2).Draw(rt, "count"),
				Queue: rapid.Bool().Draw(rt, "queue"), Job: rapid.SampledFrom([]string{"", "", "7"}).Draw(rt, "job"),
			}))
			leases, tickets = append(leases, o.GetLease().GetLease().GetId()), append(tickets, o.GetTicket().GetTicket().GetId())
		}
		for _, x := range c.state.View().Tickets("design", 0, 100) {
			if x.Ticket.Offered {
				leases = append(leases, c.do(claim(x.Ticket.Id)).GetLease().GetLease().GetId())
			}
		}
		c.wait(time.Duration(rapid.IntRange(1, 80_000).Draw(rt, "pause")) * time.Millisecond)
	}
}

// With today's seats, a replay misses what was missed. With any number, the plain desk decides as the state
// machine does.
func TestReplaysAgree(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		d, pool := &report.Demand{Span: report.Span{Pool: "design"}, Within: time.Minute}, &fsmpb.Pool{Name: "design", Size: 4}
		limited := rapid.Bool().Draw(rt, "limited")
		if limited {
			pool.Limits = []*fsmpb.Limit{{Name: "ann", Seats: 2, Users: []string{"ann"}}}
		}
		c := followed(t, []*report.Demand{d}, pool)
		crowd(rt, c)
		missed := map[bool]uint64{}
		var refused uint64
		for _, x := range countDenials(t, d, c.now) {
			missed[x.Scarce] += x.True
			if x.Reason != report.Queueing {
				refused += x.Requests
			}
		}
		if x, err := d.WhatIf(0, c.now); err != nil || x.Unmet != missed[true] || x.Held != missed[false] || x.Denials != refused {
			rt.Fatalf("missed %v, refused %d; replayed %+v, %v", missed, refused, x, err)
		}
		plain, state, isPlain, err := d.WithBothAllocators(rapid.Int64Range(-3, 4).Draw(rt, "more"), c.now)
		if err != nil || isPlain == limited || isPlain && plain != state {
			rt.Fatalf("%v, plain %v:\n%+v\n%+v", err, isPlain, plain, state)
		}
	})
}

// Ann waits at her own limit with three tickets. That is one missed need, and no lack of seats, also in earlier audit entries.
func TestALimitIsNoShortage(t *testing.T) {
	t.Parallel()
	for _, rules := range []uint32{rules.OfYears, rules.Newest} {
		d := &report.Demand{Span: report.Span{Pool: "lab"}, Within: time.Minute}
		c, _ := newOfficeWith(t, rules, 1, d.Add)
		c.putPool(&fsmpb.Pool{
			Name: "lab", Size: 3, QueueLimit: 9, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
			Limits: []*fsmpb.Limit{{Name: "one", Seats: 1, Users: []string{"ann"}}},
		})
		for range 4 {
			c.do(checkout(&fsmpb.Checkout{Pool: "lab", Product: "cad", User: "ann", Queue: true}))
		}
		want := []*report.DenialCount{{Reason: report.Queueing, Setting: "limits", Requests: 3, True: 1, Users: 1}}
		if diff := cmp.Diff(want, countDenials(t, d, c.now.Add(time.Hour)), cmpopts.IgnoreUnexported(report.DenialCount{})); diff != "" {
			t.Errorf("denials under the rules %d (-want +got):\n%s", rules, diff)
		}
	}
}

// A line has the statistics of its own size, whatever size the pool had at the time.
func TestWhatIfAcrossAResize(t *testing.T) {
	t.Parallel()
	r := firm(t)
	r.addSite("lyon", 1)
	r.work(2, 3, 0)
	r.addSite("lyon", 3)
	r.work(1, 3, 0)
	for i, x := range r.answer(report.Question{Kind: "what-if", More: []int64{-2, -1}, Span: report.Span{Pool: "lyon"}},
		r.files.Last()).Scenarios {
		if x.Size != uint64(i+1) || x.Unmet != 3*(3-x.Size) {
			t.Errorf("the scenario is %+v, want size %d with %d unserved requests", x, i+1, 3*(2-i))
		}
	}
}

// Stored day records, today's in memory and a damaged one all tell what the audit entries do.
func TestDayRecordsTellWhatEntriesDo(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		r := firm(t)
		r.t = rt
		r.putPool(definition("design", 4))
		r.putPool(definition("lab", 2))
		figures := report.NewHourlyStats(r.files.Dir)
		for range 3 {
			for range rapid.IntRange(1, 20).Draw(rt, "commands") {
				r.do(randomCommand(rt, r.cluster))
				r.wait(rapid.SampledFrom([]time.Duration{time.Second, time.Minute, 5 * time.Hour}).Draw(rt, "wait"))
			}
			r.do(activate("design", true))
			s := r.source()
			s.Figures = figures
			if report.UpdateDayRecords(s) != nil {
				rt.Fatal("no sheets")
			}
			if files, _ := filepath.Glob(filepath.Join(s.Path, "seat-hours", "*")); len(files) > 0 && rapid.Bool().Draw(rt, "damage") {
				if info, err := os.Stat(files[0]); err != nil || os.Truncate(files[0], info.Size()-9) != nil {
					rt.Fatal(err)
				}
			}
			for _, q := range []report.Question{
				{Kind: "denials", By: "user"}, {Kind: "seat-hours", By: "user"}, {
					Kind: "what-if", More: []int64{1}, Span: report.Span{Pool: "design"},
				},
			} {
				got, err := s.Answer(q)
				diff := cmp.Diff(r.answer(q, 0), got, cmpopts.IgnoreFields(report.Answer{}, "Rows"),
					cmpopts.IgnoreUnexported(report.DenialCount{}, report.Scenario{}), cmpopts.EquateApprox(0, 1e-9))
				if diff != "" || err != nil {
					rt.Fatalf("report %s: error %v, difference (-want +got):\n%s", q.Kind, err, diff)
				}
			}
		}
	})
}

// Four seats at 876 a year cost 4 in ten hours. Those who used them share that.
func TestCostCentresShareTheCost(t *testing.T) {
	t.Parallel()
	r := firm(t)
	r.addSite("lyon", 4)
	for i, centre := range []string{"r&d", "R&D", "Sales"} {
		r.do(checkout(&fsmpb.Checkout{Pool: "lyon", Product: "cad", User: fmt.Sprint("user", i), CostCentre: centre}))
	}
	r.wait(10 * time.Hour)
	s := r.source()
	s.Prices = base.Quantities{{Name: "cad", N: 87600}}
	got, a := charged(t, s, "cost-centre", report.Span{})
	if got != "R&D=20 Sales=10" || a.Charges[0].Amount != 2.67 || a.Charges[1].Amount != 1.33 || a.Currency != "EUR" {
		t.Errorf("charges are %+v, want 20 hours and 2.67 EUR for R&D, and 10 hours and 1.33 EUR for Sales", a)
	}
}

// R4
func TestForgottenPeopleLeaveTheDenials(t *testing.T) {
	t.Parallel()
	r := firm(t)
	r.addSite("lyon", 1)
	r.work(4, 2, 0)
	if err := report.UpdateDayRecords(r.source()); err != nil {
		t.Fatal(err)
	}
	if err := report.EraseDayRecords(r.files.Dir, trail.EraserOf([]string{"user1"}, nil), 0, t.Context().Err); err != nil {
		t.Fatal(err)
	}
	a := r.answer(report.Question{
		Kind: "denials", By: "user", Span: report.Span{From: epoch.Add(16 * time.Hour), To: epoch.Add(64 * time.Hour)},
	}, r.files.Last())
	if len(a.Denials) != 1 || !strings.HasPrefix(a.Denials[0].Of, "forgotten-") || a.Denials[0].True != 2 {
		t.Errorf("denials are %+v, want 2 true denials of one forgotten user", a.Denials)
	}
}
