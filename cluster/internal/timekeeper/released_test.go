package timekeeper

import (
	"testing"
	"time"
)

// D2, D3: after an upgrade, a node still knows what it has measured, and that its clock has jumped.
func TestStopwatchesOfReleases(t *testing.T) {
	want := Readings{
		Entry: entryID{Term: 3, Index: 36}, TimeWithLeader: 2 * time.Second,
		RulesRevision: 9, UpgradeReadyFor: time.Minute,
		JumpHeld: time.Minute, Jumped: 48 * time.Hour,
	}
	if got := OpenStopwatches("testdata/released/84722eb").BeforeRestart; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
