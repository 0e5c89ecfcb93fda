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

// O4: the monitored server has granted the seat, so only a revocation ends it.
func TestMonitoredSeatEndsOnlyWhenRevoked(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it keeps a seat for a long time")
	}
	ended := func(cause string) step {
		return answer(410, "application/problem+json", `{"code":"lease_ended","facts":{"cause":"`+cause+`"}}`)
	}
	for name, renewal := range map[string]step{
		"unreachable": broken, "expired": ended("expired"), "unknown": problem(404, "lease_not_found"),
		"revoked": ended("revoked"),
	} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(30 * time.Second)
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				switch {
				case strings.HasSuffix(r.URL.Path, "/checkouts"):
					created(apiv1.CheckoutDone{Lease: &apiv1.Lease{ID: 1, TTL: 30, Handle: "secret", Watched: true}})(w, r)
				case strings.HasSuffix(r.URL.Path, "/renew"):
					renewal(w, r)
				default:
					return false
				}
				return true
			}
			c, _ := o.open(t)
			s := o.hold(t, c)
			pass(time.Hour)
			lost := errors.Is(s.Err(), client.ErrLost)
			if lost != (name == "revoked") || lost != (s.Left() == 0) {
				t.Errorf("%s: %v, with %s left", name, s.Err(), s.Left())
			}
			if err := s.Close(); err != nil {
				t.Errorf("%s: closing: %v", name, err)
			}
		})
	}
}
