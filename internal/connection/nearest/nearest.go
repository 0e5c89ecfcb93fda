// Package nearest finds the node of a program's own site, which is the only one that the program can reach
// during a network partition (rule S6).
package nearest

import (
	"slices"
	"sync"
	"time"
)

const (
	// samples is how many health checks measure a node's round-trip time. The fastest one counts, because the
	// first also opens the connection, and Wi-Fi delays most of the others.
	samples = 6
	// noiseMargin is the largest difference between round-trip times that is ignored.
	noiseMargin = 500 * time.Microsecond
	// A node's rank is its round-trip time, and the lowest rank wins. otherSitePenalty ranks a node behind all
	// nodes at the caller's site, and unreachableRank behind all that respond.
	otherSitePenalty = time.Hour
	unreachableRank  = 2 * time.Hour
)

// Probe reports whether a node is reachable, and whether the node knows that the caller is at its site. It is
// called concurrently for all nodes.
type Probe func(node int) (reachable, sameSite bool)

// Find returns the index of the best of n nodes: one at the caller's site, or else the fastest. It keeps the
// current node unless another is clearly better. missing lists the unreachable nodes that may be better when
// they are back.
func Find(n, current int, probe Probe) (best int, missing []int) {
	ranks := make([]time.Duration, n)
	var probes sync.WaitGroup
	for node := range n {
		probes.Go(func() { ranks[node] = rankNode(node, probe) })
	}
	probes.Wait()
	bestRank := slices.Min(ranks)
	foundOwnSite := bestRank < otherSitePenalty
	for node, rank := range ranks {
		if rank == unreachableRank && !foundOwnSite {
			missing = append(missing, node)
		}
	}
	if bestRank+noiseMargin < ranks[current] {
		current = slices.Index(ranks, bestRank)
	}
	return current, missing
}

func rankNode(node int, probe Probe) time.Duration {
	roundTrip := unreachableRank
	var penalty time.Duration
	for range samples {
		start := time.Now()
		reachable, sameSite := probe(node)
		if !reachable {
			break
		}
		roundTrip = min(roundTrip, time.Since(start))
		// The address may be a load balancer for several sites, so one response from another site incurs the penalty.
		if !sameSite {
			penalty = otherSitePenalty
		}
	}
	return roundTrip + penalty
}
