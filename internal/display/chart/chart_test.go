package chart

import (
	"slices"
	"testing"
	"time"

	"github.com/go-analyze/charts/chartdraw"

	"github.com/licet/licet/internal/report"
)

func TestPictureLeavesAGapEmpty(t *testing.T) {
	day := func(n int) report.Point {
		return report.Point{Pool: "design", From: time.Date(2026, 3, n, 0, 0, 0, 0, time.UTC), Peak: 4}
	}
	series := Usage([]report.Point{day(1), day(2), day(6)}, 24*time.Hour, report.ByPool).chart.Series
	if len(series) != 2 || len(series[0].(chartdraw.ContinuousSeries).XValues) != 4 || series[1].GetName() != "" {
		t.Errorf("the series are %+v, want one with 4 values and an unnamed one after the gap", series)
	}
}

// A group has a row for each reason, and one bar.
func TestDenialsAddUpTheirGroups(t *testing.T) {
	counts := []*report.DenialCount{{Of: "ann", Requests: 1}, {Of: "ann", Requests: 2}, {Of: "bob", Requests: 4}}
	if got, want := Denials(counts, "user").Bars, []Bar{{Name: "bob", Value: 4}, {Name: "ann", Value: 3}}; !slices.Equal(got, want) {
		t.Errorf("by user, the longest first: %v", got)
	}
	if got := Denials(counts, "day").Bars; got[0].Name != "ann" {
		t.Errorf("by day, in their order: %v", got)
	}
}
