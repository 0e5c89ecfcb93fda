package gossip

import (
	"slices"
	"testing"
)

func stopLater(t *testing.T, g *Gossip) *Gossip {
	t.Helper()
	t.Cleanup(func() {
		if err := g.Stop(); err != nil {
			t.Error(err)
		}
	})
	return g
}

// Members find each other without seeds, and only a port that is really closed counts as blocked.
func TestMeet(t *testing.T) {
	t.Parallel()
	lyon, paris := stopLater(t, gossipAt(t, "lyon")), stopLater(t, gossipAt(t, "paris"))
	nice := gossipAt(t, "nice")
	closed := nice.own()
	if err := nice.Stop(); err != nil {
		t.Fatal(err)
	}
	await(t, "lyon gives up on nice", func() bool {
		lyon.AddMember("paris", paris.own())
		lyon.AddMember("nice", closed)
		lyon.AddMember("older", "")
		return len(lyon.State().NoTcp) > 0 && paris.where("lyon") != ""
	})
	want := []string{"nice"}
	if got := lyon.State(); !slices.Equal(got.NoTcp, want) || !slices.Equal(got.NoUdp, want) {
		t.Errorf("lyon reports %v", got)
	}
}
