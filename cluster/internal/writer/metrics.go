package writer

import (
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm/fsmpb"
)

// recordMetrics updates the metrics with the outcome of a command that was submitted to this node.
func (w *Writer) recordMetrics(body *fsmpb.Body, o *fsmpb.Outcome, err *failure.Error) {
	switch {
	case err != nil:
		w.core.Metrics.CountFailure(string(err.Kind))
		return
	case o.GetRepeated():
		return // a retry, which only got the outcome of the first attempt
	}
	// A bulk command counts once itself, and once for each of its items.
	itemOutcomes := o.GetBulk().GetOutcomes()
	items := body.GetBulk().GetItems()
	w.countOutcome(body, o)
	if len(itemOutcomes) != len(items) {
		return // the items have no outcomes of their own, as when the whole command was refused
	}
	for i, item := range items {
		w.countOutcome(item, itemOutcomes[i])
	}
}

func (w *Writer) countOutcome(body *fsmpb.Body, o *fsmpb.Outcome) {
	outcome := "ok"
	switch {
	case o.GetRefusal() != nil:
		outcome = o.Refusal.Code
	case body.GetCheckout() != nil && o.GetTicket() != nil:
		outcome = "queued"
	}
	w.core.Metrics.CountOutcome(core.CommandKind(body), outcome)
}
