package writer

import (
	"testing"
	"testing/synctest"
	"time"
)

// K2: nodes pass their renewals on at the same moments, whenever each got its first.
func TestRenewalPeriodsEndTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := (<-time.After(untilRenewalPeriodEnds())).Add(renewalPeriod)
		for now := time.Now(); now.Before(end); now = <-time.After(130 * time.Millisecond) {
			if got := now.Add(untilRenewalPeriodEnds()); !got.Equal(end) {
				t.Errorf("a renewal at %s waits until %s, want %s", now, got, end)
			}
		}
	})
}
