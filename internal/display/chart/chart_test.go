package chart

import (
	"slices"
	"testing"
	"time"

	"github.com/go-analyze/charts/chartdraw"

	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

func TestPictureLeavesAGapEmpty(t *testing.T) {
	day := func(n int) stats.Point {
		return stats.Point{Pool: "design", From: time.Date(2026, 3, n, 0, 0, 0, 0, time.UTC), Peak: 4}
	}
	series := Usage([]stats.Point{day(1), day(2), day(6)}, 24*time.Hour, stats.ByPool).chart.Series
	if len(series) != 2 || len(series[0].(chartdraw.ContinuousSeries).XValues) != 4 || series[1].GetName() != "" {
		t.Errorf("the series are %+v, want one with 4 values and an unnamed one after the gap", series)
	}
}

// A group has a row for each reason, and one bar.
func TestDenialsAddUpTheirGroups(t *testing.T) {
	counts := []*replay.DenialCount{
		{Group: "ann", Attempts: 1},
		{Group: "ann", Attempts: 2},
		{Group: "bob", Attempts: 4},
	}
	if got, want := Denials(counts,
		"user").Bars, []Bar{{Name: "bob", Value: 4}, {Name: "ann", Value: 3}}; !slices.Equal(
		got, want) {
		t.Errorf("by user, the longest first: %v", got)
	}
	if got := Denials(counts, "day").Bars; got[0].Name != "ann" {
		t.Errorf("by day, in their order: %v", got)
	}
}
