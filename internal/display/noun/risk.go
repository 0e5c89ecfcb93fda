package noun

import (
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// DescribeRisks says which seats can be in use twice after an operator's action, and for how long. risks may be nil.
func DescribeRisks(risks *apiv1.SeatsAtRisk, formatTime func(time.Time) string) (lines []string) {
	if risks == nil {
		return nil
	}
	const maxNamed = 20
	named := risks.Leases[:min(len(risks.Leases), maxNamed)]
	for _, l := range named {
		lines = append(lines, describeRisk(l, formatTime))
	}
	if others := risks.LeasesTotal - uint64(len(named)); others > 0 {
		lines = append(lines, fmt.Sprintf("In total, %s can be in use twice, including those of %s.",
			humanize.Plural(risks.Seats, "seat"), humanize.Plural(others, "further lease")))
	}
	return lines
}

func describeRisk(l apiv1.LeaseAtRisk, formatTime func(time.Time) string) string {
	count := humanize.Plural(l.Seats, "seat")
	if l.Seats == 0 {
		count = "A shared seat"
	}
	holder := "on standby"
	if l.User != "" {
		holder = humanize.JoinNonEmpty(" on ", l.User, l.Client)
	}
	until := "the program's next renewal"
	switch {
	case l.Until == nil:
	case l.Site != "":
		until = "site " + l.Site + " is reachable again, or " + formatTime(*l.Until) + " at the latest"
	default:
		until = "the borrowing period ends at " + formatTime(*l.Until)
	}
	return fmt.Sprintf("%s of %s in pool %s (lease %d, %s) can be in use twice until %s.",
		count, l.Product, l.Pool, l.Lease, holder, until)
}
