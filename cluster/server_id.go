package cluster

import (
	"errors"

	"github.com/hashicorp/raft"
)

// handTo starts a leadership transfer to a member.
func (n *Node) handTo(node raft.ServerID) raft.Future {
	for _, m := range n.core.Latest() {
		if m.ID == node {
			return n.core.Raft.LeadershipTransferToServer(m.ID, m.Address)
		}
	}
	return knownFuture{errors.New("it is no longer a member")}
}
