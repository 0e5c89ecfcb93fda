package contracts_test

import (
	"testing"

	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// D1: each released revision of the rules still decides as its release did.
func TestHistoriesOfReleases(t *testing.T) {
	t.Parallel()
	ReplayReleases(t, "contracts")
}
