package accounts_test

import (
	"testing"

	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// D1: each released revision of the rules still decides as its release did.
func TestHistoriesOfReleases(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays thousands of commands")
	}
	t.Parallel()
	ReplayReleases(t, "accounts")
}
