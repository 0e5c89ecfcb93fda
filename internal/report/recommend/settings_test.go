package recommend_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

// Each day, user0 to user5 work in Lyon, which has 8 seats, and two others in Paris, which has 10. The settings change
// only afterwards.
func TestRecommendationUnderNewSettings(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays months of demand")
	}
	t.Parallel()
	type reservations = []*fsmpb.Reservation
	board := &fsmpb.Reservation{Name: "board", Seats: 3, Users: []string{"ceo"}}
	team := &fsmpb.Reservation{Name: "team", Seats: 2, Groups: []string{"team"}}
	limit := &fsmpb.Limit{Name: "all", Seats: 4, Machines: []string{"host"}}
	for name, tt := range map[string]struct {
		reservations reservations
		limits       []*fsmpb.Limit
		want, says   string
	}{
		"none": {want: "lyon 6, drop 10, []"},
		"an idle reservation": {
			reservations: reservations{board}, want: "lyon 9, drop 7, [board costs 3]",
			says: "the reservation board would block",
		},
		"a group that works": {
			reservations: reservations{team}, want: "lyon 6, drop 10, []",
			says: "In pool lyon, the reservation team needs no extra seats.",
		},
		"only the idle one costs": {reservations: reservations{team, board}, want: "lyon 9, drop 7, [board costs 3]"},
		"a limit": {
			limits: []*fsmpb.Limit{limit}, want: "lyon 4, drop 12, []", says: `the setting "limits" would block`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := reporttest.NewCompany(t)
			r.AddSite("lyon", 8)
			r.AddSite("paris", 10)
			r.RunWorkdays(21, 6, 2)
			r.Do(fsm.BodyOf(&fsmpb.ChangeGroup{
				Group: "team", Replace: true, Add: &fsmpb.Members{Users: []string{"user0", "user1"}},
			}))
			r.PutPool(&fsmpb.Pool{
				Name: "lyon", Site: "lyon", Size: 8, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL, Limits: tt.limits,
				Products: []*fsmpb.PoolProduct{{Name: "cad", Reservations: tt.reservations}},
			})
			r.RunWorkdays(1, 0, 0)

			source := r.Source()
			source.State = r.State.View()
			got := reporttest.MustAnswer(t, source, report.Question{Kind: "verdict"}).Recommendations[0]
			costs := regexp.MustCompile(`\w+ costs \d+`).FindAllString(got.Why, -1)
			summary := fmt.Sprintf("lyon %d, drop %d, %v", got.Pools[0].SeatsNeeded(), got.SeatsToDrop, costs)
			if summary != tt.want || strings.Contains(got.Reason, " costs ") != (costs != nil) {
				t.Errorf("got %s, want %s: %+v", summary, tt.want, got)
			}
			if text := got.Why + " " + got.Pools[0].Why; !strings.Contains(text, tt.says) {
				t.Errorf("got %q, want it to say %q", text, tt.says)
			}
		})
	}
}

// The company can't move or drop what it has sold, and doesn't buy it.
func TestRecommendationLeavesOutHostedCustomers(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 8)
	document, err := (&signed.Contract{
		ID: "bolt", Revision: 1, Customer: "Bolt", Email: "it@example.com",
		Start: reporttest.Epoch, Expiry: reporttest.Epoch.AddDate(1, 0, 0),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 3}},
	}).Sign(reporttest.VendorKey)
	if err != nil {
		t.Fatal(err)
	}
	r.Do(fsm.BodyOf(&fsmpb.PutContract{Document: document}))
	// A group of its own makes Bolt a hosted customer.
	r.Do(fsm.BodyOf(&fsmpb.ChangeGroup{Customer: "Bolt", Group: "staff", Replace: true}))
	r.PutPool(&fsmpb.Pool{
		Name: "paris", Contract: "bolt", Size: 3, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	})
	r.RunWorkdays(21, 6, 5)

	source := r.Source()
	source.State = r.State.View()
	source.UnallocatedSeats = func(string, string) uint64 { return 0 }
	got := reporttest.MustAnswer(t, source, report.Question{Kind: "verdict"}).Recommendations[0]
	// The company has bought 100 seats, and needs 6.
	if len(got.Pools) != 1 || got.Peak != 6 || got.SeatsToBuy != 0 || got.SeatsToDrop != 94 {
		t.Errorf("got %+v, want to drop 94 seats at a peak of 6", got)
	}
}
