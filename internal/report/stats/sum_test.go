package stats_test

import (
	"testing"
	"time"

	"github.com/licet/licet/internal/report/stats"
)

// The files of 0.6.0 have no steps. Two pools had 3 seats each for a quarter of an hour.
func TestSumsWithoutSteps(t *testing.T) {
	t.Parallel()
	const quarterMs = 900_000
	from := time.Date(2026, 3, 2, 8, 0, 0, 0, time.UTC)
	product := stats.Label{Level: stats.PerProduct, Product: "cad"}
	hour := func(label stats.Label, peak, seatMs uint64) *stats.Hour {
		return &stats.Hour{Label: label, From: from, To: from.Add(time.Hour), Peak: peak, SeatMs: seatMs}
	}
	for name, tt := range map[string]struct {
		storedMs, peak uint64
		inexact        bool
	}{
		"the stored sum has these pools": {6 * quarterMs, 4, false},
		"it has another pool too":        {7 * quarterMs, 6, true},
	} {
		var peak uint64
		sums := stats.Sums{
			LabelOf: func(*stats.Hour) stats.Label { return product },
			Visit:   func(sum *stats.Hour) { peak = sum.Peak },
		}
		for _, pool := range []string{"lyon", "paris"} {
			sums.Add(hour(stats.Label{Level: stats.PerPoolProduct, Pool: pool, Product: "cad"}, 3, 3*quarterMs))
		}
		sums.Add(hour(product, 4, tt.storedMs))
		sums.Flush()
		if peak != tt.peak || sums.InexactUntil.IsZero() == tt.inexact {
			t.Errorf("%s: the peak is %d, inexact until %v", name, peak, sums.InexactUntil)
		}
	}
}

func TestMonthsHaveTheirOwnLength(t *testing.T) {
	t.Parallel()
	usage := stats.Usage{Step: stats.Month}
	from := time.Date(2028, 1, 31, 0, 0, 0, 0, time.UTC)
	until := time.Date(2028, 3, 2, 0, 0, 0, 0, time.UTC)
	for at := from; at.Before(until); at = at.Add(time.Hour) {
		usage.Add(&stats.Hour{From: at, To: at.Add(time.Hour), Peak: uint64(at.Day()), SeatMs: 3_600_000})
	}
	points, err := usage.Points(until)
	if err != nil || len(points) != 3 {
		t.Fatal(points, err)
	}
	for i, peak := range []uint64{31, 29, 1} {
		if p := points[i]; p.Peak != peak || p.Average != 1 || p.From.Day() != 1 || int(p.From.Month()) != i+1 {
			t.Errorf("month %d is %+v, want a peak of %d", i+1, p, peak)
		}
	}
}
