package seats

import (
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// A lease's home node can keep extending the lease during a network partition, so the seats stay taken until that node
// confirms that it has stopped. One confirmation covers two sets of the node's leases: those that were withdrawn (for
// example, revoked) up to a log index, and the other, running leases that end by a certain time. The index
// leasesByHomeNode finds both sets.
//
// A lease records each of its home nodes in an Anchor. Times are on the lease clock, by which leases expire.

// ApplyConfirmation removes a home node from the leases that it has stopped extending (rule S3). One call handles
// at most base.ExpireLimit leases.
func (s *State) ApplyConfirmation(c *fsmpb.Confirmation) {
	lastIndex := min(c.Index, s.LastIndex)
	lastEndMs := c.EndedMs
	if !c.Left {
		// Only a node that has left the cluster can confirm leases that end in the future.
		lastEndMs = min(lastEndMs, s.Now.LeaseMs())
	}
	keys := s.appendHomeNodeKeysUpTo(nil, withdrawnHomeNodeKey(c.Node, lastIndex))
	keys = s.appendHomeNodeKeysUpTo(keys, runningHomeNodeKey(c.Node, lastEndMs))
	for _, k := range keys {
		l, _ := s.LeaseTable.Get(k.id)
		s.dropHomeNodes(l, func(a *fsmpb.Anchor) bool { return a.Node == c.Node })
	}
}

// homeNodeKey orders each home node's leases as the node confirms them: first the withdrawn leases, then the running
// ones.
type homeNodeKey struct {
	node    string
	running bool
	// position is how far a confirmation must reach to cover the lease. Nodes confirm running leases up to a time, and
	// withdrawn leases up to a log index. Use runningHomeNodeKey or withdrawnHomeNodeKey to set it.
	position int64
	id       uint64
}

// runningHomeNodeKey returns the lowest key of a node's running leases that end at endsMs.
func runningHomeNodeKey(node string, endsMs int64) homeNodeKey {
	return homeNodeKey{node: node, running: true, position: endsMs}
}

// withdrawnHomeNodeKey returns the lowest key of a node's leases that were withdrawn at a log index.
func withdrawnHomeNodeKey(node string, logIndex uint64) homeNodeKey {
	return homeNodeKey{node: node, position: int64(logIndex)} //nolint:gosec // G115: a log index is far below 2^63
}

func (a homeNodeKey) less(b homeNodeKey) bool {
	switch {
	case a.node != b.node:
		return a.node < b.node
	case a.running != b.running:
		return !a.running // withdrawn leases come first
	case a.position != b.position:
		return a.position < b.position
	}
	return a.id < b.id
}

// indexHomeNodes adds a lease to the index of each of its home nodes, or removes it, depending on d.
func (t *Tables) indexHomeNodes(d store.Direction, l *Lease) {
	for _, anchor := range l.HomeNodes.Anchors {
		k := runningHomeNodeKey(anchor.Node, anchor.EndsMs)
		if l.Withdrawn() {
			logIndex := l.HomeNodes.Withdrawn
			k = withdrawnHomeNodeKey(anchor.Node, logIndex)
		}
		k.id = l.ID
		store.UpdateIndex(&t.leasesByHomeNode, d, k)
	}
}

// appendHomeNodeKeysUpTo appends the keys that have the same node and running flag as last, up to and including
// last.position. It stops when the list has base.ExpireLimit keys.
func (t *Tables) appendHomeNodeKeysUpTo(keys []homeNodeKey, last homeNodeKey) []homeNodeKey {
	first := homeNodeKey{node: last.node, running: last.running, position: math.MinInt64}
	inRange := func(k homeNodeKey) bool {
		return k.node == last.node && k.running == last.running && k.position <= last.position
	}
	room := base.ExpireLimit - len(keys)
	return append(keys, lists.UpTo(room, store.KeysWhile(t.leasesByHomeNode, first, inRange))...)
}

// firstHomeNodeKeys yields the first key of each home node, which is the one that is due first.
func (t *Tables) firstHomeNodeKeys(yield func(homeNodeKey) bool) {
	k, ok := t.leasesByHomeNode.FirstFrom(homeNodeKey{})
	for ok && yield(k) {
		// Skip to the next node: appending a zero byte gives the lowest name after k.node.
		k, ok = t.leasesByHomeNode.FirstFrom(homeNodeKey{node: k.node + "\x00"})
	}
}

// DueHomeNodes returns the home nodes that have something to confirm: a withdrawn lease, or a lease that has ended by
// nowMs on the lease clock.
func (t *Tables) DueHomeNodes(nowMs int64) (nodes []string) {
	for k := range t.firstHomeNodeKeys {
		if !k.running || k.position <= nowMs {
			nodes = append(nodes, k.node)
		}
	}
	return nodes
}

// ConfirmationHasEffect reports whether a confirmation would remove its node from any lease.
func (t *Tables) ConfirmationHasEffect(c *fsmpb.Confirmation) bool {
	k, ok := t.leasesByHomeNode.FirstFrom(homeNodeKey{node: c.Node})
	hasWithdrawn := ok && k.node == c.Node && !k.running
	if hasWithdrawn && uint64(k.position) <= c.Index { //nolint:gosec // G115: it is a log index
		return true
	}
	return t.homeNodeLeaseEndsBetween(c.Node, math.MinInt64, c.EndedMs)
}

// HomeNodeLeaseExpires reports whether a lease of a home node ends after the state's current time, but no later than
// untilMs on the lease clock. The state's time advances only with log entries, so the status of such a lease stays out
// of date until the next entry.
func (t *Tables) HomeNodeLeaseExpires(node string, untilMs int64) bool {
	return t.homeNodeLeaseEndsBetween(node, t.Now.LeaseMs()+1, untilMs)
}

// homeNodeLeaseEndsBetween reports whether a running lease of a home node ends between two times, inclusive.
func (t *Tables) homeNodeLeaseEndsBetween(node string, fromMs, toMs int64) bool {
	k, ok := t.leasesByHomeNode.FirstFrom(runningHomeNodeKey(node, fromMs))
	return ok && k.node == node && k.position <= toMs
}
