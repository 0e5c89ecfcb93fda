package noun

import (
	"fmt"
	"time"

	"github.com/licet/licet/internal/humanize"
)

// ClockWarning warns that the cluster's time, by which contracts expire, differs from the clocks of its
// nodes, and says what to do. aheadMs is negative if the cluster's time is behind.
func ClockWarning(aheadMs int64) (what, next string) {
	// FormatDuration rounds down. Round first, so that a clock in the wrong time zone shows as off by an hour, and
	// not by 59 minutes.
	offset := (time.Duration(aheadMs) * time.Millisecond).Abs()
	offsetText := humanize.FormatDuration(offset.Round(10 * time.Second))
	if aheadMs > 0 {
		return fmt.Sprintf("the cluster's time is %s ahead of its nodes' clocks, "+
				"so contracts expire early and newly borrowed seats may fail verification", offsetText),
			"Check the date on the nodes. If it is right, run `licet cluster set-clock`."
	}
	return fmt.Sprintf("the nodes' clocks have jumped %s ahead, which would make a contract expire, "+
			"so the cluster keeps its own time for up to a day", offsetText),
		"Check the date on the nodes, and correct it if it is wrong. If it is right, " +
			"run `licet cluster set-clock --forward`."
}
