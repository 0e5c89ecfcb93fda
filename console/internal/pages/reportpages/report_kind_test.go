package reportpages

import (
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/internal/report/stats"
)

func TestForecastNamesTheDay(t *testing.T) {
	var days []stats.Point
	for i := range 28 {
		days = append(
			days,
			stats.Point{
				Pool: "cad",
				From: time.Date(2026, 2, 1+i, 0, 0, 0, 0, time.UTC),
				Peak: uint64(10 + i),
				Size: 50,
			},
		)
	}
	var s ui.Section
	addForecasts(new(web.Request), &s, days)
	got := strings.Join(ui.Map(s.Rows[0], ui.Cell.PlainText), "|")
	if !strings.HasPrefix(got, "cad|will run out of seats|50|37|0|7.0|13 Mar 2026") {
		t.Errorf("the forecast row is %q, want cad to run out on 13 Mar 2026", got)
	}
}
