package client_test

import (
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/client"
)

// S1
func TestOnlyAStartedSeatAsksForAHomeNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(5 * time.Minute)
		var asked, down atomic.Bool
		o.weather = func(w http.ResponseWriter, r *http.Request) bool {
			if !down.Load() && r.Header.Get("Licet-Ride-Out") != "" {
				asked.Store(true)
			}
			return down.Load() && leaderless(w, r)
		}
		c, _ := o.open(t)
		s, err := c.Hold(client.WithDeferredStart(t.Context()), askAnn)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		down.Store(true)
		if s.Start(t.Context()) == nil {
			t.Error("Start succeeded without a quorum")
		}
		down.Store(false)
		pass(5 * time.Minute)
		if asked.Load() {
			t.Error("the seat asked for a home node before its job started")
		}
		if err := s.Start(t.Context()); err != nil || !asked.Swap(false) {
			t.Errorf("Start: %v; want it to ask for a home node", err)
		}
		pass(5 * time.Minute)
		if !asked.Load() {
			t.Error("the renewals after Start asked for no home node")
		}
	})
}
