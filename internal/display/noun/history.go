package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
)

// farDays is the reach beyond which the number is of no interest.
const farDays = 3653

// Reach says how far back a node's history will go. If that is too little, next says what to do.
func Reach(node string, h *apiv1.HistoryReach) (what, next string) {
	days := Count(h.ReachDays, "day")
	switch {
	case h.ReachDays == 0:
		days = "less than a day"
	case h.ReachDays > max(farDays, h.WantedDays):
		days = "more than ten years"
	}
	what = fmt.Sprintf("at the current rate, the audit trail on %s will cover %s", node, days)
	if h.ReachDays >= h.WantedDays {
		return what, ""
	}
	next = "Raise audit.total_bytes and restart the node, or set retention_days to what you need."
	if h.KeepsRenewals {
		next = "Lease renewals use extra space until the upgrade is finalised, a day after the last node's upgrade. " +
			"Check again then."
	}
	return fmt.Sprintf("%s, which is less than the target of %s", what, Count(h.WantedDays, "day")), next
}
