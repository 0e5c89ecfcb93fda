package client

import (
	"context"
	"slices"
	"time"

	"github.com/licet/licet/internal/nearest"
)

const (
	// settleIn spares programs that end at once the search for the nearest node.
	settleIn = 2 * time.Second
	// searchEvery is how often the search is repeated, because laptops travel.
	searchEvery = 30 * time.Minute
	// missEvery is how often a node that didn't answer the search is asked again, unless the lease is shorter.
	missEvery = time.Minute
)

// settle starts keepHome, once the seat is known to ride out cuts.
func (s *Seat) settle(ridesOut bool) {
	if ridesOut && s.cut.settled == nil && len(s.c.endpoints) > 1 {
		s.cut.settled = make(chan struct{})
		go s.keepHome()
	}
}

// keepHome has the seat renewed through its own site's node, for as long as it is held. A lease is
// anchored where it is renewed, and only the node of the desktop's own site is left after a cut.
// A connection file can't say which that is, because all sites get the same one.
func (s *Seat) keepHome() {
	defer close(s.cut.settled)
	for goesOn := sleep(s.ctx, settleIn); goesOn; {
		ctx, cancel := context.WithTimeout(s.ctx, s.c.attempt)
		at := int(s.c.preferred.Load())
		home, missing := nearest.Find(len(s.c.endpoints), at, func(i int) (bool, bool) { return s.c.greet(ctx, s.c.endpoints[i]) })
		cancel()
		if s.cut.home.Store(new(int32(home))); home != at { //nolint:gosec // G115: an index of a short list
			s.cut.moves.Store(true)
			s.poke()
		}
		goesOn = s.awaitSearch(missing)
	}
}

// awaitSearch waits until the next search is due, or a missing node is back. It returns false if the seat has ended.
func (s *Seat) awaitSearch(missing []int) bool {
	pause := searchEvery
	if len(missing) > 0 {
		pause = min(missEvery, max(settleIn, seconds(s.Lease().TTL)/renewals))
	}
	back := func(i int) bool {
		ctx, cancel := context.WithTimeout(s.ctx, s.c.attempt)
		defer cancel()
		return s.c.isThere(ctx, s.c.endpoints[i])
	}
	for left := searchEvery; left > 0 && sleep(s.ctx, pause) && !slices.ContainsFunc(missing, back); {
		left -= pause
	}
	return s.ctx.Err() == nil
}
