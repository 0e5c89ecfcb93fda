package replay_test

import (
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
)

// With today's seats, a replay misses what was missed. With any number, the plain desk decides as the state
// machine does.
func TestReplaysAgree(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		d, pool := &replay.Demand{
			Span:        core.Span{Pool: "design"},
			AllowedWait: time.Minute,
		}, &fsmpb.Pool{Name: "design", Size: 4}
		limited := rapid.Bool().Draw(rt, "limited")
		if limited {
			pool.Limits = []*fsmpb.Limit{{Name: "ann", Seats: 2, Users: []string{"ann"}}}
		}
		c := followed(t, []*replay.Demand{d}, pool)
		reporttest.RunRandomTraffic(rt, c)
		missed := map[bool]uint64{}
		var refused uint64
		for _, x := range countDenials(t, d, c.Now) {
			missed[x.IsShortage] += x.TrueDenials
			if x.Reason != replay.Queueing {
				refused += x.Attempts
			}
		}
		if x, err := d.WhatIf(
			0,
			c.Now,
		); err != nil || x.Unserved != missed[true] ||
			x.BlockedByRules != missed[false] ||
			x.Denials != refused {
			rt.Fatalf("missed %v, refused %d; replayed %+v, %v", missed, refused, x, err)
		}
		plain, state, isPlain, err := d.WithBothAllocators(rapid.Int64Range(-3, 4).Draw(rt, "more"), c.Now)
		if err != nil || isPlain == limited || isPlain && !reflect.DeepEqual(plain, state) {
			rt.Fatalf("%v, plain %v:\n%+v\n%+v", err, isPlain, plain, state)
		}
	})
}
