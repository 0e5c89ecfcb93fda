package client

import (
	"context"
	"slices"
	"time"

	"github.com/licet/licet/internal/connection/nearest"
)

const (
	// homeSearchDelay delays the first search for the nearest node, so that short-lived programs skip it.
	homeSearchDelay = 2 * time.Second
	// homeSearchInterval is how often the search is repeated, because laptops travel.
	homeSearchInterval = 30 * time.Minute
	// missingNodeInterval is how often a node that didn't respond to the search is probed again. A short lease
	// time reduces it.
	missingNodeInterval = time.Minute
)

// prepareForPartition records the lease as resumable and starts trackHomeNode. hasGracePeriod is true if the
// lease has a partition grace period, or may get one from Start.
func (s *Seat) prepareForPartition(hasGracePeriod bool) {
	s.updateResumeMark(hasGracePeriod)
	if hasGracePeriod && s.partition.homeTrackerDone == nil && s.client.discovery != nil {
		s.partition.homeTrackerDone = make(chan struct{})
		go s.trackHomeNode()
	}
}

// trackHomeNode renews the seat through a node of its own site, for as long as it is held. The node that renews
// a lease becomes its home node, and during a network partition a desktop can reach only its own site. A
// connection file can't name that node, because all sites get the same file.
func (s *Seat) trackHomeNode() {
	defer close(s.partition.homeTrackerDone)
	held := sleep(s.ctx, homeSearchDelay)
	for held {
		c := s.client.withCurrentMembers()
		missing := s.switchToNearestNode(c)
		held = s.awaitNextHomeSearch(c, missing)
	}
}

// switchToNearestNode moves the renewals to the nearest of c's endpoints. It returns the indexes of the endpoints that
// didn't respond, and may turn out to be nearer.
func (s *Seat) switchToNearestNode(c *Client) (missing []int) {
	if len(c.endpoints) == 1 {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, c.attemptTimeout)
	defer cancel()
	current := c.preferredIndex()
	probe := func(i int) (reachable, sameSite bool) { return c.probeHealth(ctx, c.endpoints[i]) }
	home, missing := nearest.Find(len(c.endpoints), current, probe)
	s.partition.homeEndpoint.Store(&c.endpoints[home])
	if home != current {
		s.partition.renewNow.Store(true)
		s.wakeRunLoop()
	}
	return missing
}

// awaitNextHomeSearch waits until the next search is due, a missing node is back, or the members have changed. It
// returns false if the seat has ended.
func (s *Seat) awaitNextHomeSearch(c *Client, missing []int) bool {
	pause := homeSearchInterval
	if len(missing) > 0 {
		renewalInterval := seconds(s.Lease().TTL) / renewalsPerTTL
		pause = min(missingNodeInterval, max(homeSearchDelay, renewalInterval))
	}
	isBack := func(i int) bool {
		ctx, cancel := context.WithTimeout(s.ctx, c.attemptTimeout)
		defer cancel()
		return c.isReachable(ctx, c.endpoints[i])
	}
	for left := homeSearchInterval; left > 0; left -= pause {
		select {
		case <-s.ctx.Done():
			return false
		case <-c.members.endpointsChanged:
			return true
		case <-time.After(pause):
		}
		if slices.ContainsFunc(missing, isBack) {
			break
		}
	}
	return s.ctx.Err() == nil
}
