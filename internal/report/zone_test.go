package report_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
)

func TestZoneWithoutANameReachesTheNode(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, 1, 9, 12, 0, 0, 0, time.UTC)
	for rule, name := range map[string]string{
		"CET-1CEST,M3.5.0,M10.5.0/3": "Europe/Paris", "AEST-10AEDT,M10.1.0,M4.1.0/3": "Australia/Sydney",
		"<+0545>-5:45": "Asia/Kathmandu", "HST10": "Pacific/Honolulu",
	} {
		want, _ := time.LoadLocation(name)
		got, err := report.Zone(report.FormatZone(humanize.UserZone(rule), now))
		if err != nil {
			t.Fatal(err)
		}
		for at := now.AddDate(-10, 0, 0); at.Before(now); at = at.Add(time.Hour) {
			if a, b := at.In(got), at.In(want); a.Hour() != b.Hour() || a.Minute() != b.Minute() {
				t.Fatalf("%s: got %s, want %s", rule, a, b)
			}
		}
	}
}

func TestBadOffsetsAreNoZone(t *testing.T) {
	t.Parallel()
	longest := "0"
	for i := range 99 {
		longest += fmt.Sprintf(",%d:60", i+1)
	}
	for text, isValid := range map[string]bool{
		longest: true, longest + ",100:0": false, "0,5": false, "0,5:60,5:0": false, "1:00": false, "localtime": false,
	} {
		if _, err := report.Zone(text); (err == nil) != isValid {
			t.Errorf("%.40q gave %v", text, err)
		}
	}
}
