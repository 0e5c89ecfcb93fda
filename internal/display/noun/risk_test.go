package noun_test

import (
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
)

func TestDescribeRisks(t *testing.T) {
	until := time.Date(2026, 3, 1, 14, 0, 0, 0, time.UTC)
	risks := &apiv1.SeatsAtRisk{Seats: 9, LeasesTotal: 7, Leases: []apiv1.LeaseAtRisk{
		{Lease: 1, Pool: "desk", Product: "cad", Seats: 2, User: "ann", Client: "pc", Until: &until},
		{Lease: 2, Pool: "desk", Product: "cad", Seats: 1, Site: "lyon", Until: &until},
		{Lease: 3, Pool: "desk", Product: "cad", User: "bob"},
	}}
	want := []string{
		"2 seats of cad in pool desk (lease 1, ann on pc) can be in use twice " +
			"until the borrowing period ends at 2:00PM.",
		"1 seat of cad in pool desk (lease 2, on standby) can be in use twice " +
			"until site lyon is reachable again, or 2:00PM at the latest.",
		"A shared seat of cad in pool desk (lease 3, bob) can be in use twice until the program's next renewal.",
		"In total, 9 seats can be in use twice, including those of 4 further leases.",
	}
	got := noun.DescribeRisks(risks, func(t time.Time) string { return t.Format(time.Kitchen) })
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
