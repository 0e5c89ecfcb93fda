package seats_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// D1: each released revision of the rules still decides as its release did.
func TestHistoriesOfReleases(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays thousands of commands")
	}
	t.Parallel()
	ReplayReleases(t, "seats")
}

// D1: the same holds for random histories, which a release has applied under each released revision.
func TestRandomHistoriesOfReleases(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays thousands of commands")
	}
	t.Parallel()
	for revision := range Releases[len(Releases)-1].Rules + 1 {
		file := fmt.Sprintf("%s/random-%d.json.gz", recorderOf(revision), revision)
		for i, history := range ReadHistories(t, "../testdata/released/"+file) {
			history.Replay(t, fmt.Sprintf("history %d of %s", i, file), revision)
		}
	}
}

// recorderOf returns the release that recorded the random histories of a revision. 0.7.0 was the first to record any.
func recorderOf(revision uint32) string {
	for _, release := range Releases {
		if release.Rules == max(revision, rules.Revision8) {
			return release.Commit
		}
	}
	return ""
}
