package concurrent

import (
	"testing"
	"time"

	. "github.com/licet/licet/e2e/harness"
)

// Erasing rewrites Raft's file and the trail while they are written to.
func TestErasingLosesNoWrite(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Rest: 10 * time.Millisecond})
	c.PutContract("load", 1_000_000)
	writes := c.StartLoad("load", 3, true)
	for _, n := range c.Nodes {
		writes.WaitAcknowledged(30)
		c.On(n, "person", "forget", "somebody")
		writes.WaitAcknowledged(30)
		n.Kill()
		n.Start()
		c.WaitReady(n)
	}
	writes.Check(writes.Stop())
	c.Settled()
}
