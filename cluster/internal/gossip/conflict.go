package gossip

import (
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"
)

// conflictGracePeriod is how long an address conflict may last. It is longer than gossip needs to
// notice that a node is down.
const conflictGracePeriod = time.Minute

// gossipConflicts tracks nodes that gossip sees at two addresses. Usually the node has restarted at
// a new address before gossip noticed that it was down, and the conflict resolves itself. If it
// persists, two nodes have the same id. It is safe for concurrent use.
type gossipConflicts struct {
	ownID string
	log   hclog.Logger
	now   func() time.Time

	mu     sync.Mutex
	byNode map[string]conflict
}

// conflict records when a conflict was first and last seen, and whether it has been logged.
type conflict struct {
	firstSeen, lastSeen time.Time
	logged              bool
}

func newGossipConflicts(own string, log hclog.Logger) *gossipConflicts {
	return &gossipConflicts{ownID: own, log: log, now: time.Now, byNode: map[string]conflict{}}
}

var _ memberlist.ConflictDelegate = (*gossipConflicts)(nil)

// NotifyConflict implements memberlist.ConflictDelegate.
func (c *gossipConflicts) NotifyConflict(existing, other *memberlist.Node) {
	shouldLog := c.recordConflict(existing.Name)
	if shouldLog {
		c.log.Error("two nodes use the same node id; stop one of them",
			"node", existing.Name, "address", existing.Address(), "other", other.Address())
	}
}

// ownAddressDisputed reports whether other nodes recently had this node at another address. They
// send no signal when they have corrected that.
func (c *gossipConflicts) ownAddressDisputed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now().Sub(c.byNode[c.ownID].lastSeen) <= conflictGracePeriod
}

// recordConflict records a conflict. It returns true once, when the conflict has persisted for
// conflictGracePeriod.
func (c *gossipConflicts) recordConflict(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	state := c.byNode[node]
	now := c.now()
	if now.Sub(state.lastSeen) > conflictGracePeriod {
		state = conflict{firstSeen: now}
	}
	state.lastSeen = now
	due := !state.logged && now.Sub(state.firstSeen) >= conflictGracePeriod
	state.logged = state.logged || due
	c.byNode[node] = state
	return due
}
