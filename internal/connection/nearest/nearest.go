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
	// noiseMargin is a difference of round trips that says nothing about sites.
	noiseMargin = 500 * time.Microsecond
	// otherSitePenalty and silent rank a node behind all that are at home, and behind all that answer.
	otherSitePenalty, unreachableRank = time.Hour, 2 * time.Hour
)

// Probe asks one node whether it is there, and whether it knows the caller to be at its own site. It is called for
// all nodes at once.
type Probe func(node int) (there, home bool)

// Find chooses one of n nodes: one that knows the caller to be at its site, or else the one that answers fastest. It
// stays with the node at unless another is better. missing are the silent nodes that may be better when they are back.
func Find(n, current int, probe Probe) (best int, missing []int) {
	ranks := make([]time.Duration, n)
	var probes sync.WaitGroup
	for node := range n {
		probes.Go(func() { ranks[node] = rankNode(node, probe) })
	}
	probes.Wait()
	bestRank := slices.Min(ranks)
	for node, r := range ranks {
		if r == unreachableRank && bestRank >= otherSitePenalty {
			missing = append(missing, node)
		}
	}
	if bestRank+noiseMargin < ranks[current] {
		current = slices.Index(ranks, bestRank)
	}
	return current, missing
}

func rankNode(node int, probe Probe) time.Duration {
	roundTrip, penalty := unreachableRank, time.Duration(0)
	for range samples {
		start := time.Now()
		reachable, sameSite := probe(node)
		if !reachable {
			break
		}
		// Behind a load balancer, only some of the answers come from home.
		roundTrip = min(roundTrip, time.Since(start))
		if !sameSite {
			penalty = otherSitePenalty
		}
	}
	return roundTrip + penalty
}
