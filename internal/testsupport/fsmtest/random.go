package fsmtest

import (
	"pgregory.net/rapid"
)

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
