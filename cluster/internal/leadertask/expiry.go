package leadertask

import (
	"context"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/system/pace"
)

// RetryDelay is the pause before a failed task is tried again.
const RetryDelay = 200 * time.Millisecond

// maxExpiryCheckInterval is the longest pause between two checks for expiry, in case a command has brought a
// deadline forward.
const maxExpiryCheckInterval = 200 * time.Millisecond

// ExpireWhenDue proposes an Expire command whenever a deadline in the state, such as a lease's end, has passed, and
// nothing otherwise (rule D4).
func ExpireWhenDue(ctx context.Context, leader Leader) {
	lastLoggedError := ""
	for pace.Sleep(ctx, timeUntilNextCheck(leader)) {
		view := leader.View()
		if due, ok := view.NextDue(); !ok || due > leader.NowMs(view) {
			continue
		}
		err := leader.Propose(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
		if err == nil {
			lastLoggedError = ""
			continue
		}
		if err.Error() != lastLoggedError {
			lastLoggedError = err.Error()
			leader.Log.Warn("failed to commit expirations; will retry", "reason", err)
		}
		if !pace.Sleep(ctx, RetryDelay) {
			return
		}
	}
}

func timeUntilNextCheck(leader Leader) time.Duration {
	view := leader.View()
	due, ok := view.NextDue()
	if !ok {
		return pace.UntilBeat(maxExpiryCheckInterval)
	}
	left := time.Duration(due-leader.NowMs(view)) * time.Millisecond
	return max(0, min(pace.UntilBeat(maxExpiryCheckInterval), left))
}
