package report_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
)

// W2, W3: a replay knows who was in a group at the time, and more seats don't lift a limit.
func TestWhatIfKnowsGroupsAndLimits(t *testing.T) {
	t.Parallel()
	d := &report.Demand{Span: report.Span{Pool: "design"}}
	c := followed(t, []*report.Demand{d}, &fsmpb.Pool{
		Name: "design", Size: 1, Restriction: &fsmpb.Restriction{IncludeGroups: []string{"staff", "students"}},
		Limits: []*fsmpb.Limit{{Name: "students", Seats: 1, Groups: []string{"students"}}},
	})
	for group, users := range map[string][]string{"staff": {"ann"}, "students": {"bob", "cho"}} {
		c.do(&fsmpb.Body{
			Kind: &fsmpb.Body_ChangeGroup{
				ChangeGroup: &fsmpb.ChangeGroup{Group: group, Replace: true, Add: &fsmpb.Members{Users: users}},
			},
		})
	}
	for _, user := range []string{"ann", "bob", "cho"} {
		c.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: user}))
		c.wait(time.Second)
	}
	for more, want := range [][2]uint64{{2, 0}, {0, 1}, {0, 1}} {
		if got, err := d.WhatIf(int64(more), c.now); err != nil || got.Needs != 3 || [2]uint64{got.Unmet, got.Held} != want {
			t.Errorf("WhatIf(%+d) = %+v, %v; want 3 requests, with unserved and blocked %v", more, got, err, want)
		}
	}
}
