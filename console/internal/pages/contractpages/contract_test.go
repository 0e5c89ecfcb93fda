package contractpages

import (
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
)

// C5: a contract shows the day on its paper in every time zone, before, in and after its grace.
func TestContractShowsItsDay(t *testing.T) {
	expiry := time.Date(2027, 1, 11, 0, 0, 0, 0, time.UTC)
	x := apiv1.Contract{ID: "acme", Start: expiry.AddDate(-1, 0, 0), Expiry: expiry, Ends: expiry.AddDate(0, 0, 14)}
	for _, name := range []string{"Pacific/Honolulu", "UTC", "Europe/Paris", "Pacific/Kiritimati"} {
		zone, _ := time.LoadLocation(name)
		for days, want := range map[int]string{
			-9: "on 10 Jan 2027, with a grace period until 24 Jan 2027.",
			3:  "expired on 10 Jan 2027. It keeps working until its grace period ends on 24 Jan 2027.",
			15: "ran until 10 Jan 2027, with a grace period until 24 Jan 2027.",
		} {
			var p ui.Page
			x.Ended = days > 14
			NoteContracts((&web.Request{Zone: zone, Now: expiry.AddDate(0, 0, days)}), &p, x)
			if !strings.Contains(p.Notes[0].Text, want) {
				t.Errorf("%s, day %d: %s", name, days, p.Notes[0].Text)
			}
		}
	}
	if got := describeTerm(x); !strings.Contains(got,
		"from 11 Jan 2026 until 10 Jan 2027, with a grace period until 24 Jan 2027.") {
		t.Errorf("the term is %q, want the contract's own first day, last day and grace period", got)
	}
}
