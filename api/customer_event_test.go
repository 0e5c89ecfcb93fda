package api_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// M8
func TestAnOvertakenSuspensionIsIgnored(t *testing.T) {
	alder, _ := hostedPair(t)
	event := func(verb string, day int) string {
		body := fmt.Sprintf(`{"event_time":"2020-01-%02dT00:00:00Z"}`, day)
		x := into[apiv1.Customer](alder.operator().ask("POST", "customers/alder/"+verb, body).want(200))
		return fmt.Sprintf("%s since %d, ignored: %t", x.State, x.EventTime.Day(), x.EventIgnored)
	}
	wantText(t, event("resume", 2), "active since 2, ignored: false")
	wantText(t, event("suspend", 1), "active since 2, ignored: true")
	wantText(t, event("suspend", 4), "suspended since 4, ignored: false")
	wantText(t, event("resume?dry_run=true", 3), "suspended since 4, ignored: true")
	wantText(t, event("resume", 3), "suspended since 4, ignored: true")
	if x := into[apiv1.Customer](alder.f.get("/v1/customers/alder")); x.EventIgnored {
		t.Errorf("customer = %+v, want EventIgnored unset in a read", x)
	}
}
