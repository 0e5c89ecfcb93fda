package seats_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// D1: each released revision of the rules still decides as its release did.
func TestHistoriesOfReleases(t *testing.T) {
	t.Parallel()
	ReplayReleases(t, "seats")
}

// D1: the same holds for random histories, which a release has applied under its own revision and each earlier one.
func TestRandomHistoriesOfReleases(t *testing.T) {
	t.Parallel()
	for revision := range rules.Revision8 + 1 {
		file := fmt.Sprintf("c219c35/random-%d.json.gz", revision)
		for i, history := range ReadHistories(t, "../testdata/released/"+file) {
			history.Replay(t, fmt.Sprintf("history %d of %s", i, file), uint32(revision))
		}
	}
}
