// Package seed derives the random choices of tests from one number, so that a run can be repeated.
// The number is 1 unless the environment variable TEST_SEED says otherwise. It is not a stable API.
package seed

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
)

// Value returns the seed of this run. It panics if TEST_SEED is not a positive number.
func Value() uint64 {
	text := cmp.Or(os.Getenv("TEST_SEED"), "1")
	value, err := strconv.ParseUint(text, 10, 64)
	if err != nil || value == 0 {
		panic(fmt.Sprintf("TEST_SEED is %q, and must be a positive whole number", text))
	}
	return value
}

// Rand returns a generator that depends only on the seed and the name, so tests that run in
// parallel don't take each other's numbers. It is safe for concurrent use.
func Rand(name string) *rand.Rand {
	hash := fnv.New64a()
	hash.Write([]byte(name))
	return rand.New(&lockedSource{source: rand.NewPCG(Value(), hash.Sum64())})
}

type lockedSource struct {
	mu     sync.Mutex
	source rand.Source
}

func (s *lockedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.source.Uint64()
}
