package notify

import (
	"fmt"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/humanize"
)

// usesText names neither the pool nor the contract in its subject, so that it also suits a private buyer.
func usesText(n *notices.Notice) Wording {
	subject := fmt.Sprintf("The uses of %s have run out", n.Product)
	switch {
	case n.Kind == notices.UsesLow:
		subject = fmt.Sprintf("%d %% of the uses of %s are spent", 100*n.Used/max(n.Size, 1), n.Product)
	case n.Used < n.Size || n.Allocation > 0:
		subject = fmt.Sprintf("Only %s of %s left", humanize.Plural(n.Size-n.Used+n.Allocation, "use"), n.Product)
		if n.Allocation > 0 {
			subject += ", with the overdraft"
		}
	}

	detail := fmt.Sprintf("You have spent %d of %s of %s.", n.Used, humanize.Plural(n.Size, "use"), n.Product)
	switch {
	case n.Allocation > 0:
		detail += fmt.Sprintf(" Beyond these, the overdraft allows %d more, which the vendor bills.", n.Allocation)
	case n.Kind == notices.UsesSpent:
		detail += " Programs that ask for more than are left are denied."
	}
	if n.EndMs != 0 {
		detail += " More arrive on " + formatTime(n.EndMs) + "."
	}
	return Wording{subject, detail, "If you need more uses, ask the vendor."}
}
