package concurrent

import (
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// TestLinearizable: clients of all nodes use a pool and create, resize, remove and read instances while leaders are
// killed. There is one order of all that in which every answer is right, and which keeps to what came after what.
func TestLinearizable(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	h := StartHistory(c, 4)
	const kills = 3
	for range kills {
		h.WaitDone(200)
		leader := c.Leader()
		leader.Kill()
		h.WaitDone(50)
		leader.Start()
		c.WaitReady(leader)
	}
	h.WaitDone(200)
	h.Check()
	c.Settled()
}
