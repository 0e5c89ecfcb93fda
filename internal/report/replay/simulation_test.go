package replay_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
)

// With more seats denials vanish, with fewer there are more; without a change the replay is what was.
func TestWhatIf(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "design"}, AllowedWait: 10 * time.Minute}
	c, _ := reporttest.NewOffice(t, 2, d.Add)
	// Every two hours three people want to work for 40 minutes: one of two seats is missing. The last one tries twice,
	// the fourth time in the queue.
	for hour := range 4 {
		leases := []uint64{c.Request("ann", "cad"), c.Request("bob", "cad")}
		last := reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "cho", Queue: hour == 3})
		c.Do(last)
		c.Wait(5 * time.Minute)
		if hour < 3 {
			c.Request("cho", "cad")
		}
		c.Wait(35 * time.Minute)
		for _, id := range leases {
			c.Do(reporttest.CheckIn(id))
		}
		c.Wait(time.Minute)
		if hour == 3 {
			c.Do(&fsmpb.Body{
				Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: 1, Holder: reporttest.Handle}},
			})
		}
		c.Wait(79 * time.Minute)
	}
	ignored := cmpopts.IgnoreFields(replay.Scenario{}, "Service", "Recent", "PeakSeats", "ShortageDays",
		"BlockedBySetting")
	for _, tt := range []replay.Scenario{
		{
			SeatChange: 0, Size: 2, RequestCount: 12, Unserved: 4, Denials: 6, ServedFromQueue: 1,
			AverageWaitSeconds: 2460, PeopleWaitSeconds: 3360,
		},
		{SeatChange: 1, Size: 3, RequestCount: 12},
		// Bob is denied now, too, and does not try again; cho does.
		{
			SeatChange: -1, Size: 1, RequestCount: 12, Unserved: 8, Denials: 10, ServedFromQueue: 1,
			AverageWaitSeconds: 2460, PeopleWaitSeconds: 3360,
		},
	} {
		got, err := d.WhatIf(tt.SeatChange, c.Now)
		if diff := cmp.Diff(tt, got, ignored); err != nil || diff != "" {
			t.Errorf("WhatIf(%+d): error %v, difference (-want +got):\n%s", tt.SeatChange, err, diff)
		}
	}
	if _, err := d.WhatIf(-2, c.Now); err == nil {
		t.Error("a pool without seats is replayed")
	}
	if _, err := (&replay.Demand{Span: core.Span{Pool: "lab"}}).WhatIf(1, c.Now); !errors.Is(err, replay.ErrNoPool) {
		t.Errorf("a pool of which nobody told: %v", err)
	}
}

// W2, W3: a replay knows who was in a group at the time, and more seats don't lift a limit.
func TestWhatIfKnowsGroupsAndLimits(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "design"}}
	c := followed(t, []*replay.Demand{d}, &fsmpb.Pool{
		Name: "design", Size: 1, Restriction: &fsmpb.Restriction{IncludeGroups: []string{"staff", "students"}},
		Limits: []*fsmpb.Limit{{Name: "students", Seats: 1, Groups: []string{"students"}}},
	})
	for group, users := range map[string][]string{"staff": {"ann"}, "students": {"bob", "cho"}} {
		c.Do(&fsmpb.Body{
			Kind: &fsmpb.Body_ChangeGroup{
				ChangeGroup: &fsmpb.ChangeGroup{Group: group, Replace: true, Add: &fsmpb.Members{Users: users}},
			},
		})
	}
	for _, user := range []string{"ann", "bob", "cho"} {
		c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: user}))
		c.Wait(time.Second)
	}
	for more, want := range [][2]uint64{{2, 0}, {0, 1}, {0, 1}} {
		if got, err := d.WhatIf(int64(more), c.Now); err != nil || got.RequestCount != 3 ||
			[2]uint64{got.Unserved, got.BlockedByRules} != want {
			t.Errorf("WhatIf(%+d) = %+v, %v; want 3 requests, with unserved and blocked %v", more, got, err, want)
		}
	}
}

// H4, K11: Ann's job shares the seat that she has borrowed, also after an extension, so Bob gets the second seat.
func TestSessionSharesABorrow(t *testing.T) {
	t.Parallel()
	for _, extensions := range []uint32{0, 1, 2} {
		d := &replay.Demand{Span: core.Span{Pool: "design"}}
		c, _ := reporttest.NewOffice(t, 2, d.Add)
		c.SellPerPerson("cad", 0)
		editor := c.Request("ann", "cad")
		c.Request("ann", "cad")
		replaces := &fsmpb.Replaced{Lease: editor, Holder: reporttest.Handle}
		for i := range 1 + extensions {
			c.Wait(time.Hour)
			outcome := c.Do(reporttest.Checkout(&fsmpb.Checkout{
				Pool: "design", Product: "cad", User: "ann", BorrowDays: 1 + i, Fingerprint: strings.Repeat("a", 64),
				Replaces: replaces,
			}))
			if outcome.Refusal != nil {
				t.Fatal(outcome.Refusal)
			}
			replaces = nil
		}
		c.Wait(time.Hour)
		if c.Request("bob", "cad") == 0 {
			t.Fatal("Bob got no seat")
		}
		c.Wait(time.Hour)
		for change, want := range map[int64]uint64{0: 0, -1: 1} {
			if got, err := d.WhatIf(change, c.Now); err != nil || got.Unserved != want || got.RequestCount != 3 {
				t.Errorf("%d extensions, %+d seats: %+v, %v; want %d of 3 unserved", extensions, change, got, err, want)
			}
		}
	}
}
