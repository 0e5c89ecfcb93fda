package client_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// C5, C10: the user is warned twice before the license ends, and then isn't told to start the program again.
func TestLicenseEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ttl, ended = 300, `{"code":"lease_ended","detail":"It has ended.","facts":{"cause":"license_ended"}}`
		ends := time.Now().Add(time.Hour)
		validity := &apiv1.Validity{Ends: &ends}
		serve := func(w http.ResponseWriter, r *http.Request) {
			switch {
			case !strings.HasSuffix(r.URL.Path, "/renew"):
				created(apiv1.CheckoutDone{Lease: &apiv1.Lease{ID: 7, Handle: "h", TTL: ttl, Validity: validity}})(w, r)
			case time.Now().Before(ends):
				created(apiv1.Renewed{Lease: 7, TTL: ttl, Validity: validity})(w, r)
			default:
				answer(410, "application/problem+json", ended)(w, r)
			}
		}
		c, start := newNetwork(t, map[string][]step{"a:1": {serve}}).client(t, client.Options{}, "a:1"), time.Now()
		c.SetClock(func() time.Duration { return time.Since(start) })
		seat, err := c.Hold(t.Context(), askAnn)
		if err != nil {
			t.Fatal(err)
		}
		var left []time.Duration
		for e := range seat.Events() {
			if e.Kind == client.SeatLicenseEnding {
				left = append(left, e.Left.Round(time.Minute))
			}
		}
		if len(left) != 2 || left[0] != time.Hour || left[1] != 15*time.Minute {
			t.Errorf("the warnings came with %v left", left)
		}
		var e *client.Error
		if !errors.As(seat.Err(), &e) || !strings.Contains(e.Advice(), "renew the license") {
			t.Errorf("the seat has ended with %v", seat.Err())
		}
	})
}

// V14: a program hears once of each window that its renewals name.
func TestSeatWarnsOfMaintenance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		windows := []*apiv1.Maintenance{
			nil, {ID: 3, Reason: "move"}, {ID: 3, Reason: "move"}, {ID: 5, Reason: "upgrade"},
		}
		serve := func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path == "/v1/checkouts":
				created(apiv1.CheckoutDone{Lease: &apiv1.Lease{ID: 7, Handle: "h", TTL: 60}})(w, r)
			case len(windows) > 0:
				created(apiv1.Renewed{Lease: 7, TTL: 60, Maintenance: windows[0]})(w, r)
				windows = windows[1:]
			default:
				answer(410, "application/problem+json", `{"code":"lease_ended"}`)(w, r)
			}
		}
		c, start := newNetwork(t, map[string][]step{"a:1": {serve}}).client(t, client.Options{}, "a:1"), time.Now()
		c.SetClock(func() time.Duration { return time.Since(start) })
		seat, err := c.Hold(t.Context(), askAnn)
		if err != nil {
			t.Fatal(err)
		}

		var told []string
		for e := range seat.Events() {
			if e.Kind == client.SeatMaintenance {
				told = append(told, e.Message)
			}
		}
		if len(told) != 2 || !strings.Contains(told[0], "move") || !strings.Contains(told[1], "upgrade") {
			t.Errorf("the warnings are %q", told)
		}
	})
}
