package cluster

import (
	"fmt"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// TestFollowerCatchesUpBySnapshot: a follower is away for longer than the log
// reaches back, once dead and once frozen, and takes a snapshot.
func TestFollowerCatchesUpBySnapshot(t *testing.T) {
	t.Parallel()
	away := []struct {
		name       string
		away, back func(*Node)
	}{
		{"killed", (*Node).Kill, (*Node).Start},
		{"frozen", (*Node).Pause, (*Node).Resume},
	}
	c := StartCluster(t, Setup{Set: Snapshots})
	c.PutContract("load", 1_000_000)
	for i, x := range away {
		t.Run(x.name, func(t *testing.T) {
			follower := c.Follower()
			before := follower.MustStatus()
			from := len(follower.Log())
			x.away(follower)
			name := fmt.Sprintf("away%d", i)
			c.PutContract(name, 1_000_000)
			l := c.StartLoad(name, 4, true)
			// The others' logs then begin after what the follower has, and after what is on its way to one that is
			// frozen: 32 appends, of few entries each.
			Eventually(t, "the others have left the follower behind", func() error {
				for _, n := range c.Nodes {
					if n == follower {
						continue
					}
					s, err := n.Status()
					if err != nil {
						return err
					}
					if need := before.Consensus.LastIndex + 10 + 40 + 32*8; s.Consensus.SnapshotIndex < need {
						return fmt.Errorf("%s has a snapshot at %d, not yet at %d",
							n.ID, s.Consensus.SnapshotIndex, need)
					}
				}
				return nil
			})
			x.back(follower)
			follower.WaitLog(from, "Installed remote snapshot")
			entries := l.Stop()
			c.WaitReady(follower)
			state := c.Settled()
			s := follower.MustStatus()
			if s.Consensus.SnapshotIndex <= before.Consensus.LastIndex {
				t.Errorf("snapshot index %d is not above %d, which the follower had before it was away",
					s.Consensus.SnapshotIndex, before.Consensus.LastIndex)
			}
			if state.Index < s.Consensus.SnapshotIndex {
				t.Errorf("state at %d is older than the snapshot at %d", state.Index, s.Consensus.SnapshotIndex)
			}
			l.Check(entries)
		})
	}
	// What came with a snapshot outlives a restart too.
	c.Kill(c.Nodes...)
	for _, n := range c.Nodes {
		n.Start()
	}
	c.WaitReady()
	c.Settled()
}
