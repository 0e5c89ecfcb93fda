package desktop

import (
	"testing"
	"testing/synctest"
	"time"
)

// The manual promises that a program learns of a return within a minute, whatever the user's other programs do.
func TestReturnStopsAProgramWhileAnotherProcessBorrows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := beOn(t, "one", "laptop")
		s, _ := activated(t, r)
		seat, err := s.HoldOffline(t.Context(), r)
		if err != nil {
			t.Fatal(err)
		}
		defer seat.Close()
		tracker := s.Track(seat, r)
		<-time.After(time.Hour)

		if _, err := s.WriteReturn(t.Context(), r, func([]byte) error { return nil }); err != nil {
			t.Fatal(err)
		}
		unlock := s.lockBorrowing(t.Context())
		defer unlock()
		start := time.Now()

		select {
		case <-tracker.Returned():
			if waited := time.Since(start); waited < 15*time.Second {
				t.Errorf("the program has left the other process only %v to store a new borrow", waited)
			}
		case <-time.After(time.Minute):
			t.Error("the program still runs on a seat that was returned a minute ago")
		}
	})
}
