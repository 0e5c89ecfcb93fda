package chart

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/stats"
)

func hoursFrom(from time.Time, n int) (hours []stats.Point) {
	for i := range n {
		hours = append(hours, stats.Point{
			From:    from.Add(time.Duration(i) * time.Hour),
			Peak:    4,
			Average: 2.5,
			Size:    10,
		})
	}
	return hours
}

func zone(t *testing.T, name string) *time.Location {
	t.Helper()
	z, err := report.Zone(name)
	if err != nil {
		t.Fatal(err)
	}
	return z
}

// Whatever the time, a timeline has columns that can be told apart, labels and one line of capacity.
func TestTimelineFitsItsTime(t *testing.T) {
	from := time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)
	// Santiago has no midnight when summer time begins, and Kolkata divides the hours of UTC.
	for _, name := range []string{"UTC", "Europe/Paris", "America/Santiago", "Asia/Kolkata"} {
		for _, hours := range []int{1, 8, 50, 7 * 24, 60 * 24, 72 * 24, 396 * 24, 800 * 24} {
			for _, begin := range []time.Time{from, from.AddDate(0, 6, 0)} {
				f := Timeline(hoursFrom(begin, hours), zone(t, name), "seat")
				width := f.Spots[0].Width
				if width > 25 || width < 0.8 || len(f.Lines) != 1 || f.Lines[0].Y1 != plotTop || f.Lines[0].X2 > 100 {
					t.Errorf("%s, %d hours: columns of %v, and the lines %v", name, hours, width, f.Lines)
				}
				count := func(class string) int {
					return len(slices.DeleteFunc(slices.Clone(f.Texts), func(x Text) bool { return x.Class != class }))
				}
				if n := count("middle"); n < 2 || n > 5 || count("left") < 3 {
					t.Errorf("%s, %d hours: a telephone shows %d times of %v", name, hours, n, f.Texts)
				}
			}
		}
	}
}

func TestTimelineSumsTheReadersDays(t *testing.T) {
	hours := hoursFrom(time.Date(2026, 3, 1, 23, 0, 0, 0, time.UTC), 7*24)
	// This is Tuesday in Paris. Thursday is unknown, and the pool grows on Saturday.
	hours[24].Peak, hours[24].Denials = 10, 3
	for i := 5 * 24; i < len(hours); i++ {
		hours[i].Size = 12
	}
	f := Timeline(slices.Delete(hours, 3*24, 4*24), zone(t, "Europe/Paris"), "unit")
	if got := strings.Join(f.Spots[1].Words, "|"); got != "Tue 3 Mar 2026|peak 10 of 10|2.5 on average|3 denials" ||
		len(f.Spots) != 6 {
		t.Errorf("%d days, the second with %s", len(f.Spots), got)
	}
	if len(f.Lines) != 4 || f.Lines[0].X2 >= f.Lines[1].X1 || f.Lines[3].Y1 >= f.Lines[1].Y1 {
		t.Errorf("the capacity has no gap, or no step: %v", f.Lines)
	}
	if Timeline(nil, time.UTC, "seat") != nil {
		t.Error("nothing is drawn as something")
	}
}

func TestWeekLeavesUnknownHoursEmpty(t *testing.T) {
	week := make([]stats.WeekHour, 168)
	for i := range week {
		week[i].Hour, week[i].Weekday = i%24, "Mon"
	}
	if Week(week, "seat") != nil {
		t.Error("nothing is drawn as something")
	}
	week[9].Hours, week[10].Hours, week[10].Average, week[10].Denials = 1, 1, 3, 2
	f := Week(week, "seat")
	if len(f.Spots) != 2 || len(f.Dots) != 1 || f.Boxes[9].Shade != 0.1 || f.Boxes[10].Shade != 1 ||
		f.Boxes[11].Class != "cell unknown" {
		t.Errorf("got spots %+v, dots %+v and cells %+v; want 2 spots, 1 dot, and a light, a dark and an unknown cell",
			f.Spots, f.Dots, f.Boxes[9:12])
	}
}

func TestBarsMarkTheirLimits(t *testing.T) {
	f := PoolPeaks([]stats.Point{{Pool: "lyon", Peak: 5, Size: 5}, {Pool: "paris", Peak: 2, Size: 10}}).Figure()
	full := slices.DeleteFunc(slices.Clone(f.Boxes), func(x Box) bool { return x.Class != "refused" })
	if len(full) != 1 || full[0].Width != 50 || f.Lines[1].X1 != 100 || f.Spots[1].Words[1] != "peak: 2 of 10" {
		t.Errorf("the figure is %+v, want one full bar of half the width, and a bar for 2 of 10", f)
	}
}

func TestFutureShowsWhenSeatsRunOut(t *testing.T) {
	today := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	earliest, exhausted := today.AddDate(0, 0, 50), today.AddDate(0, 0, 100)
	f := ForecastBars([]stats.Point{{From: today}}, []stats.Forecast{
		{Pool: "new", Outlook: stats.Unknown, Days: 3},
		{Pool: "roomy", Outlook: stats.Enough, Days: 50},
		{Pool: "growing", Outlook: stats.Grows, Days: 100, EarliestRunOut: &earliest, RunsOutAt: &exhausted},
		{Pool: "tight", Outlook: stats.Full, Days: 100},
	})
	var got []string
	for _, x := range f.Spots {
		got = append(got, x.Words[0]+": "+x.Words[1])
	}
	for _, x := range f.Boxes {
		if x.Height == 12 && x.Class != "track" {
			got = append(got, x.Class+" "+x.X.String()+"+"+x.Width.String())
		}
	}
	want := []string{
		"tight: already full at times", "growing: runs out around 9 Jun 2026",
		"roomy: likely enough until 9 Jun 2026", "new: not enough data",
		"refused 0%+100%", "peak 0%+25%", "maybe 25%+25%", "refused 50%+50%", "peak 0%+50%",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the figure has %q, want %q", got, want)
	}
}
