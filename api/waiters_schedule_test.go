package api_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/internal/waiters"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
)

// Q3: a full queue stays far below a token's default of 2,500 requests a second, and its front polls often.
func TestPollsOfAFullQueue(t *testing.T) {
	for _, shape := range []struct{ products, users uint64 }{{1, 1}, {1, 20}, {1, 10_000}, {200, 1}} {
		synctest.Test(t, func(t *testing.T) {
			var schedule waiters.Schedule
			due := make([]time.Time, pools.MaxQueue)
			polls := 0
			for range 120 {
				now := <-time.After(time.Second)
				for i := range due {
					if due[i].After(now) {
						continue
					}
					ahead := uint64(i) / shape.products
					pause := schedule.Pause(queue.Prospect{Ahead: ahead, Rivals: ahead / shape.users, OfferTTL: 60}, 0)
					if pause > 20*time.Second || ahead == 0 && pause > 5*time.Second {
						t.Fatalf("%+v: a ticket with %d ahead pauses for %s", shape, ahead, pause)
					}
					due[i] = now.Add(pause)
					polls++
				}
			}
			if polls/120 > 800 {
				t.Errorf("%+v: %d polls a second, want at most 800", shape, polls/120)
			}

			last := queue.Prospect{Ahead: 9999, Rivals: 9999, OfferTTL: 60}
			if pause := schedule.Pause(last, 6*time.Second); pause != 3*time.Second {
				t.Errorf("pause = %s, want half of the estimated wait of 6 s", pause)
			}
			last.OfferTTL = 1
			if pause := schedule.Pause(last, 0); pause != time.Second/3 {
				t.Errorf("pause = %s, want a third of the offer's second", pause)
			}
		})
	}
}
