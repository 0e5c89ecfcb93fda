// Package nearest finds the node of a program's own site, which is the only one that the program can reach
// during a network partition (rule S6).
package nearest

import (
	"slices"
	"sync"
	"time"
)

const (
	// samples is how many health checks measure a distance. The first also opens the connection, and on Wi-Fi
	// most of the others are late.
	samples = 6
	// sameSite is a difference of round trips that says nothing about sites.
	sameSite = 500 * time.Microsecond
	// elsewhere and silent rank a node behind all that are at home, and behind all that answer.
	elsewhere, silent = time.Hour, 2 * time.Hour
)

// Probe asks one node whether it is there, and whether it knows the caller to be at its own site. It is called for
// all nodes at once.
type Probe func(node int) (there, home bool)

// Find chooses one of n nodes: one that knows the caller to be at its site, or else the one that answers fastest. It
// stays with the node at unless another is better. missing are the silent nodes that may be better when they are back.
func Find(n, at int, probe Probe) (best int, missing []int) {
	ranks := make([]time.Duration, n)
	var all sync.WaitGroup
	for node := range n {
		all.Go(func() { ranks[node] = rank(node, probe) })
	}
	all.Wait()
	least := slices.Min(ranks)
	for node, r := range ranks {
		if r == silent && least >= elsewhere {
			missing = append(missing, node)
		}
	}
	if least+sameSite < ranks[at] {
		at = slices.Index(ranks, least)
	}
	return at, missing
}

func rank(node int, probe Probe) time.Duration {
	trip, penalty := silent, time.Duration(0)
	for range samples {
		begun := time.Now()
		there, home := probe(node)
		if !there {
			break
		}
		// Behind a load balancer, only some of the answers come from home.
		trip = min(trip, time.Since(begun))
		if !home {
			penalty = elsewhere
		}
	}
	return trip + penalty
}
