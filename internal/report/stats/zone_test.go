package stats_test

import (
	"testing"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

func TestDaysFollowTheZone(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		from string
		// hours has the hours of each row. In India, the report begins and ends within an hour.
		hours []uint64
	}{
		"Europe/Paris":        {"2026-10-24T22:00:00Z", []uint64{25, 24}},
		"America/Los_Angeles": {"2026-03-08T08:00:00Z", []uint64{23, 24}},
		"Asia/Kolkata":        {"2026-03-07T18:30:00Z", []uint64{25, 24}},
	} {
		from, _ := time.Parse(time.RFC3339, c.from)
		usage := stats.Usage{Step: core.Day, Zone: humanize.UserZone(name), From: from}
		at := from.Truncate(time.Hour)
		for range c.hours[0] + c.hours[1] {
			usage.Add(&stats.Hour{From: at, To: at.Add(time.Hour), SeatMs: 3_600_000, Peak: 1, Size: 1, Denials: 1})
			at = at.Add(time.Hour)
		}
		points, err := usage.Points(at)
		if err != nil || len(points) != 2 || !points[0].From.Equal(from) {
			t.Fatalf("%s: got %+v, %v; want two days from %s", name, points, err, from)
		}
		for i, point := range points {
			if point.Denials != c.hours[i] || point.Average != 1 || point.FullDays != 1 {
				t.Errorf("%s: got %+v, want one full day of %d hours", name, point, c.hours[i])
			}
		}
	}
}
