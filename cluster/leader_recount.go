package cluster

import "github.com/licet/licet/fsm"

// watchCounts checks this node's counts against its rows, once it has caught up (rule D6).
func (n *Node) watchCounts() {
	n.core.Replica.Counts.Watch(n.core.Ctx, func() *fsm.View {
		if n.Ready() != nil {
			return nil
		}
		return n.core.View()
	})
}
