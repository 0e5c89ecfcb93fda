package stats_test

import (
	"math"
	"testing"
	"time"

	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/stats"
)

// days have peaks that grow by a number a week on workdays.
func days(n int, size uint64, peak func(week, weekday int) uint64) (list []stats.Point) {
	for i := range n {
		list = append(list, stats.Point{
			Pool: "design",
			From: reporttest.Epoch.Truncate(24*time.Hour).AddDate(0, 0, i),
			Size: size,
			Peak: peak(i/7, i%7),
		})
	}
	return list
}

func TestForecast(t *testing.T) {
	t.Parallel()
	grows := func(week, weekday int) uint64 {
		switch {
		case weekday > 4:
			return 0
		case week == 2 && weekday == 3:
			return 1 // a holiday
		}
		return uint64(10 + 2*week)
	}
	for name, tt := range map[string]struct {
		days    []stats.Point
		outlook stats.Outlook
		// exhausted is in days after the first one.
		exhausted int
	}{
		"three weeks are enough":     {days(21, 20, grows), stats.Grows, 35},
		"a holiday makes none later": {days(28, 20, grows), stats.Grows, 35},
		"too few days":               {days(20, 20, grows), stats.Unknown, 0},
		"no size":                    {days(28, 0, grows), stats.Unknown, 0},
		"too far away":               {days(28, 60, grows), stats.Enough, 0},
		"no growth":                  {days(28, 20, func(int, int) uint64 { return 19 }), stats.Enough, 0},
		"full":                       {days(28, 16, grows), stats.Full, 0},
	} {
		f := stats.Forecasts(tt.days)[0]
		if f.Outlook != tt.outlook || (f.RunsOutAt != nil) != (tt.exhausted > 0) {
			t.Errorf("%s: the forecast is %+v, want the outlook %s (with a date: %t)",
				name, f, tt.outlook, tt.exhausted > 0)
			continue
		}
		if f.RunsOutAt != nil {
			if got := int(math.Round(f.RunsOutAt.Sub(tt.days[0].From).Hours() / 24)); got < tt.exhausted-3 ||
				got > tt.exhausted+3 {
				t.Errorf("%s: exhausted after %d days instead of %d", name, got, tt.exhausted)
			}
		}
	}
	if len(stats.Forecasts(nil)) != 0 {
		t.Error("there is a forecast of nothing")
	}
}
