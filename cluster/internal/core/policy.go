package core

import "time"

// Policy controls how members join, lead and are removed. It can change while the node runs. The
// leader's policy applies, so all nodes should have the same.
type Policy struct {
	// PreferredSites lists the sites that should host the leader, best first. Unlisted sites share
	// the last rank. If it is empty, leadership stays where it is.
	PreferredSites []string
	// Stabilisation is how long a non-voter must have been healthy before it is promoted.
	Stabilisation time.Duration
	// PreferredAfter delays a move of leadership to a better site. The voter there must have been
	// healthy this long, and the current leader must have led this long.
	PreferredAfter time.Duration
	// RemoveDeadAfter is how long a member must be silent before the leader removes it. 0 means
	// never.
	RemoveDeadAfter time.Duration
	// MinVoters is the minimum number of voters that automatic removal leaves.
	MinVoters uint
	// RequireJoinToken makes joining nodes present a token as well as their certificate.
	RequireJoinToken bool
	// Rejoin makes this node rejoin as a new member if its directory is a copy or belonged to a former member. As
	// leader, it adds such nodes without an operator.
	Rejoin bool
}

// SetPolicy replaces the policy. It is safe for concurrent use.
func (c *Core) SetPolicy(p Policy) { c.Policy.Store(&p) }
