package client

import (
	"context"
	"slices"
	"time"

	"github.com/licet/licet/internal/connection/nearest"
)

const (
	// settleIn spares programs that end at once the search for the nearest node.
	settleIn = 2 * time.Second
	// searchEvery is how often the search is repeated, because laptops travel.
	searchEvery = 30 * time.Minute
	// missEvery is how often a node that didn't answer the search is asked again, unless the lease is shorter.
	missEvery = time.Minute
)

// settle marks the lease as resumable and starts keepHome, once the seat is known to have a partition grace period,
// or Start will need the result.
func (s *Seat) settle(ridesOut bool) {
	s.markLease(ridesOut)
	if ridesOut && s.cut.settled == nil && s.c.discovery != nil {
		s.cut.settled = make(chan struct{})
		go s.keepHome()
	}
}

// keepHome renews the seat through a node of its own site, for as long as it is held. The node that renews
// a lease becomes its home node, and during a network partition a desktop can reach only its own site. A
// connection file can't name that node, because all sites get the same file.
func (s *Seat) keepHome() {
	defer close(s.cut.settled)
	for goesOn := sleep(s.ctx, settleIn); goesOn; {
		c := s.c.current()
		goesOn = s.awaitSearch(c, s.findHome(c))
	}
}

// findHome moves the renewals to the nearest of c's endpoints. It returns those that didn't respond.
func (s *Seat) findHome(c *Client) (missing []int) {
	if len(c.endpoints) == 1 {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, c.attempt)
	defer cancel()
	at := c.first()
	home, missing := nearest.Find(len(c.endpoints), at, func(i int) (bool, bool) { return c.greet(ctx, c.endpoints[i]) })
	s.cut.home.Store(&c.endpoints[home])
	if home != at {
		s.cut.moves.Store(true)
		s.poke()
	}
	return missing
}

// awaitSearch waits until the next search is due, a missing node is back, or the members have changed. It returns
// false if the seat has ended.
func (s *Seat) awaitSearch(c *Client, missing []int) bool {
	pause := searchEvery
	if len(missing) > 0 {
		pause = min(missEvery, max(settleIn, seconds(s.Lease().TTL)/renewals))
	}
	back := func(i int) bool {
		ctx, cancel := context.WithTimeout(s.ctx, c.attempt)
		defer cancel()
		return c.isThere(ctx, c.endpoints[i])
	}
	for left := searchEvery; left > 0; left -= pause {
		select {
		case <-s.ctx.Done():
			return false
		case <-c.known.changed:
			return true
		case <-time.After(pause):
		}
		if slices.ContainsFunc(missing, back) {
			break
		}
	}
	return s.ctx.Err() == nil
}
