// Package race tells tests whether they run with the race detector.
package race

import "testing"

// SkipSequential leaves a test out of `make race`. It is for a long test in which one thing happens after the other.
func SkipSequential(t *testing.T) {
	t.Helper()
	if Enabled {
		t.Skip("nothing in this test can race, and it runs without the race detector")
	}
}
