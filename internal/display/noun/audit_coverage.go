package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// tenYearsInDays is the coverage above which the exact number of days is of no interest.
const tenYearsInDays = 3653

// AuditCoverage says how many days of history will fit into a node's audit trail. If they are too few, next says
// what to do.
func AuditCoverage(node string, coverage *apiv1.HistoryReach) (summary, next string) {
	days := humanize.Plural(coverage.ReachDays, "day")
	switch {
	case coverage.ReachDays == 0:
		days = "less than a day"
	case coverage.ReachDays > max(tenYearsInDays, coverage.WantedDays):
		days = "more than ten years"
	}
	summary = fmt.Sprintf("at the current rate, the audit trail on %s will cover %s", node, days)
	if coverage.ReachDays >= coverage.WantedDays {
		return summary, ""
	}
	next = "Raise audit.total_bytes and restart the node, or set retention_days to what you need."
	if coverage.KeepsRenewals {
		next = "Lease renewals use extra space until the upgrade is finalised, a day after the last node's upgrade. " +
			"Check again then."
	}
	target := humanize.Plural(coverage.WantedDays, "day")
	return fmt.Sprintf("%s, which is less than the target of %s", summary, target), next
}
