package report_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
)

func labPool() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: &fsmpb.Pool{
		Name: "lab", Contract: "own:lab", Size: 3, Products: []*fsmpb.PoolProduct{{Name: "rig"}},
		Seats: []*fsmpb.OwnSeat{{Name: "a", OutOfService: new("broken")}, {Name: "b"}, {Name: "c"}},
	}}}}
}

// V6, V7: further seats help nobody who wants a certain one, and a seat that is out of service helps nobody.
func TestWhatIfKnowsOwnSeats(t *testing.T) {
	t.Parallel()
	d := &report.Demand{Span: report.Span{Pool: "lab"}}
	c := followed(t, []*report.Demand{d}, &fsmpb.Pool{Name: "design", Size: 1})
	c.do(labPool())
	for i, seat := range []string{"c", "3", "", ""} {
		c.do(checkout(&fsmpb.Checkout{Pool: "lab", Product: "rig", User: "ci", Seat: seat, Job: string(rune('a' + i))}))
		c.wait(time.Second)
	}
	for more, unmet := range map[int64]uint64{-2: 3, 0: 2, 1: 1, 2: 1} {
		if got, err := d.WhatIf(more, c.now); err != nil || got.Needs != 4 || got.Unmet+got.Held != unmet {
			t.Errorf("WhatIf(%+d) = %+v, %v; want 4 requests, %d unserved or blocked", more, got, err, unmet)
		}
	}
}

// V7: reports count only the seats that are in service.
func TestUsageCountsSeatsInService(t *testing.T) {
	t.Parallel()
	counter := report.NewCounter(time.Hour, report.ByPool)
	ledger := report.NewLedger(counter.Add)
	c := newCluster(t, func(w *trail.Write) {
		if err := ledger.Apply(w); err != nil {
			t.Fatal(err)
		}
	})
	c.do(labPool())
	c.do(checkout(&fsmpb.Checkout{Pool: "lab", Product: "rig", User: "ci"}))
	c.wait(time.Minute)
	if points, err := counter.Points(c.now); err != nil || len(points) != 1 || points[0].Size != 2 {
		t.Errorf("Points() = %+v, %v; want one point of size 2", points, err)
	}
}
