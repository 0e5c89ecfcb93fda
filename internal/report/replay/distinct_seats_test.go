package replay_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
)

// V6, V7: further seats help nobody who wants a certain one, and a seat that is out of service helps nobody.
func TestWhatIfKnowsOwnSeats(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "lab"}}
	c := followed(t, []*replay.Demand{d}, &fsmpb.Pool{Name: "design", Size: 1})
	c.Do(reporttest.CreateLabPool())
	for i, seat := range []string{"c", "3", "", ""} {
		c.Do(reporttest.Checkout(&fsmpb.Checkout{
			Pool:    "lab",
			Product: "rig",
			User:    "ci",
			Seat:    seat,
			Job:     string(rune('a' + i)),
		}))
		c.Wait(time.Second)
	}
	for more, unmet := range map[int64]uint64{-2: 3, 0: 2, 1: 1, 2: 1} {
		if got, err := d.WhatIf(
			more,
			c.Now,
		); err != nil || got.RequestCount != 4 ||
			got.Unserved+got.BlockedByRules != unmet {
			t.Errorf("WhatIf(%+d) = %+v, %v; want 4 requests, %d unserved or blocked", more, got, err, unmet)
		}
	}
}

// V9: further seats have no values, and a smaller pool keeps a seat for each selection.
func TestWhatIfKnowsSelections(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "lab"}}
	c := followed(t, []*replay.Demand{d}, &fsmpb.Pool{Name: "design", Size: 1})
	create := reporttest.CreateLabPool()
	create.GetPutPool().Pool.Seats[2].Values = []*fsmpb.SeatValue{{Name: "bus", Value: "can"}}
	c.Do(create)
	for i, where := range []string{"bus=can", "bus=can, name=c", ""} {
		c.Do(reporttest.Checkout(&fsmpb.Checkout{
			Pool: "lab", Product: "rig", User: "ci", Where: where, Job: string(rune('a' + i)),
		}))
		c.Wait(time.Second)
	}
	for more, unmet := range map[int64]uint64{-2: 2, 0: 1, 2: 1} {
		got, err := d.WhatIf(more, c.Now)
		if err != nil || got.RequestCount != 3 || got.Unserved+got.BlockedByRules != unmet {
			t.Errorf("WhatIf(%+d) = %+v, %v; want 3 requests, %d unserved or blocked", more, got, err, unmet)
		}
	}
}

// V9: further seats help a request that excludes a name, but not one that lists the names that will do.
func TestWhatIfKnowsNamesInSelections(t *testing.T) {
	t.Parallel()
	for where, unmet := range map[string][2]uint64{"name~=c,d": {1, 1}, "name!=c": {1, 0}} {
		d := &replay.Demand{Span: core.Span{Pool: "lab"}}
		c := followed(t, []*replay.Demand{d}, &fsmpb.Pool{Name: "design", Size: 1})
		c.Do(reporttest.CreateLabPool()) // two seats are in service, and one of them is c
		for _, job := range []string{"first", "second"} {
			c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lab", Product: "rig", User: "ci", Where: where, Job: job}))
			c.Wait(time.Second)
		}
		for more, want := range unmet {
			if got, err := d.WhatIf(int64(more), c.Now); err != nil || got.Unserved+got.BlockedByRules != want {
				t.Errorf("%s: WhatIf(%+d) = %+v, %v; want %d unserved or blocked", where, more, got, err, want)
			}
		}
	}
}
