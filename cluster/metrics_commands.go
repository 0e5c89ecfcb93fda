package cluster

import (
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm/fsmpb"
)

// count updates the metrics with the outcome of a command that was submitted to this node.
func (n *Node) count(body *fsmpb.Body, o *fsmpb.Outcome, err *failure.Error) {
	switch {
	case err != nil:
		n.core.Metrics.GaveUp(string(err.Kind))
		return
	case o.GetRepeated():
		return
	}
	bulk, items := o.GetBulk().GetOutcomes(), body.GetBulk().GetItems()
	n.decided(body, o)
	if len(bulk) != len(items) {
		return
	}
	for i, item := range items {
		n.decided(item, bulk[i])
	}
}

func (n *Node) decided(body *fsmpb.Body, o *fsmpb.Outcome) {
	outcome := "ok"
	switch {
	case o.GetRefusal() != nil:
		outcome = o.Refusal.Code
	case body.GetCheckout() != nil && o.GetTicket() != nil:
		outcome = "queued"
	}
	n.core.Metrics.Decided(core.KindOf(body), outcome)
}
