package fsmtest

import (
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/internal/testsupport/seatmix"
)

// WorldOf draws pools, requests and the contracts a, b and c with rapid.
func WorldOf(t *rapid.T, now time.Time) seatmix.World {
	dice := func(what string, n int) int { return rapid.IntRange(0, n-1).Draw(t, what) }
	return seatmix.World{Dice: dice, Now: now, Contracts: []string{"a", "b", "c"}}
}

// Pick draws one of the values. what labels the draw in rapid's output.
func Pick[T any](t *rapid.T, what string, values ...T) T {
	return rapid.SampledFrom(values).Draw(t, what)
}

// OneIn returns true about once in n calls. The true value sits in the middle because rapid favours
// early samples.
func OneIn(t *rapid.T, n int, what string) bool {
	chances := make([]bool, n)
	chances[n/2] = true
	return rapid.SampledFrom(chances).Draw(t, what)
}
