package seed_test

import (
	"testing"

	"github.com/licet/licet/e2e/seed"
)

func TestNumbersDependOnSeedAndName(t *testing.T) {
	draw := func(value, name string) uint64 {
		t.Setenv("TEST_SEED", value)
		return seed.Rand(name).Uint64()
	}
	first := draw("1", "a")
	if draw("", "a") != first {
		t.Error("without TEST_SEED, the numbers are not those of seed 1")
	}
	if draw("2", "a") == first {
		t.Error("another seed gives the same numbers")
	}
	if draw("1", "b") == first {
		t.Error("another name gives the same numbers")
	}
}

func TestBadSeedIsRefused(t *testing.T) {
	for _, value := range []string{"0", "-1", "fresh"} {
		t.Run(value, func(t *testing.T) {
			t.Setenv("TEST_SEED", value)
			defer func() {
				if recover() == nil {
					t.Error("the seed was accepted")
				}
			}()
			seed.Value()
		})
	}
}
