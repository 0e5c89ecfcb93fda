package timekeeper

import (
	"testing"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/coretest"
	"github.com/licet/licet/cluster/internal/peers"
)

// D3: a wait goes on after a restart without the time in between, and begins again when its reason is gone.
func TestStopwatchesPauseWhileTheNodeIsDown(t *testing.T) {
	keeper, now := New(coretest.New(t), nil), time.Now()
	after := func(passed time.Duration, awaitsRules, insistsOnJump bool, known, doubted time.Duration) {
		t.Helper()
		now = now.Add(passed)
		if err := keeper.Stopwatches.advance(now, awaitsRules, insistsOnJump); err != nil {
			t.Fatal(err)
		}
		if r := keeper.Stopwatches.Read(); r.UpgradeReadyFor != known || r.JumpHeld != doubted {
			t.Errorf("the rules are known for %s and the jump is doubted for %s, want %s and %s",
				r.UpgradeReadyFor, r.JumpHeld, known, doubted)
		}
	}
	keeper.ResumeStopwatches()
	after(0, true, true, 0, 0)
	after(time.Minute, true, true, time.Minute, time.Minute)
	keeper.ResumeStopwatches()
	after(time.Hour, true, true, time.Minute, time.Minute)
	after(time.Minute, true, false, 2*time.Minute, 0)
	after(time.Minute, false, true, 0, time.Minute)
}

// A member that was down may have missed a rollback, so the shortest wait counts. Older versions measure none.
func TestShortestWaitForRulesCounts(t *testing.T) {
	keeper := New(coretest.New(t), nil)
	keeper.ResumeStopwatches()
	keeper.Stopwatches.current.UpgradeReadyFor = time.Hour
	answers := map[string]peers.ProbeResult{"older": {Reply: &clusterpb.ProbeReply{}}}
	if got := keeper.UpgradeReadyFor(answers); got != time.Hour {
		t.Errorf("beside an older version: %s", got)
	}
	answers["lyon"] = peers.ProbeResult{Reply: &clusterpb.ProbeReply{RulesKnownMs: new(time.Minute.Milliseconds())}}
	if got := keeper.UpgradeReadyFor(answers); got != time.Minute {
		t.Errorf("beside a member that has waited for a minute: %s", got)
	}
}
