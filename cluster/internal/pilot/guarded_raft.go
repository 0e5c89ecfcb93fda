package pilot

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// guardedRaft lets autopilot promote a node only if it is still a non-voter. Autopilot's member
// list can be a second old, so it could otherwise add a node that has just left back as a dead
// voter.
type guardedRaft struct {
	*raft.Raft
	node Node
}

var errNotNonvoter = errors.New("it is no longer a non-voter of this cluster")

// AddVoter implements autopilot.Raft. It uses the member's current address, and returns when the
// change is committed.
func (g guardedRaft) AddVoter(
	id raft.ServerID, _ raft.ServerAddress, previous uint64, timeout time.Duration,
) raft.IndexFuture {
	g.node.MembershipLock.Lock()
	defer g.node.MembershipLock.Unlock()
	current := g.GetConfiguration()
	if err := current.Error(); err != nil {
		return resolvedFuture{err}
	}
	for _, m := range current.Configuration().Servers {
		if m.ID == id && m.Suffrage == raft.Nonvoter {
			change := g.Raft.AddVoter(id, m.Address, previous, timeout)
			// Wait under the lock, so that nobody removes the node meanwhile. The caller gets any
			// error from the future.
			if err := change.Error(); err == nil {
				g.node.Log.Info("member promoted to voter", "node", id, "by", Actor)
			}
			return change
		}
	}
	return resolvedFuture{errNotNonvoter}
}

// LeadershipTransferToServer implements autopilot.Raft.
func (g guardedRaft) LeadershipTransferToServer(id raft.ServerID, address raft.ServerAddress) raft.Future {
	return resolvedFuture{g.node.TransferLeadership(id, address)}
}

// resolvedFuture is a Raft future whose result is already known.
type resolvedFuture struct{ err error }

func (f resolvedFuture) Error() error { return f.err }
func (resolvedFuture) Index() uint64  { return 0 }
