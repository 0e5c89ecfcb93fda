package concurrent

import (
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// TestSeatsOutliveLeaders (D2, K2, K4, Q4, T1): the leader is killed while leases, a borrow, a project, an offer and
// tickets are open. All of it is there afterwards, in the same order and no sooner over, and goes on
// with the same handles; no seat is out twice meanwhile.
func TestSeatsOutliveLeaders(t *testing.T) {
	t.Parallel()
	c := SeatsCluster(t)
	desk := c.OpenDesk()
	busy := c.StartCrowd("busy", 3, 6)
	for range 2 {
		busy.WaitGranted(t, 20)
		leader := c.Leader()
		leader.Kill()
		busy.WaitGranted(t, 20)
		desk.Check("the leader's death")
		leader.Start()
		c.WaitReady(leader)
	}
	busy.End(t)
	desk.GoOn()
	c.Settled()
}

// D2: while all nodes hang, as on a host that is paused, nobody can renew, and so no lease runs out.
func TestLeasesOutliveAHang(t *testing.T) {
	t.Parallel()
	c := SeatsCluster(t)
	c.OpenDesk()
	before := c.Open("desk")
	const hang = 8 * time.Second
	for _, n := range c.Nodes {
		n.Pause()
	}
	time.Sleep(hang) //nolint:forbidigo // this is the hang itself, and nothing is waited for
	for _, n := range c.Nodes {
		n.Resume()
	}
	c.WaitReady(c.Nodes...)
	if _, err := c.Client.Checkout(t.Context(),
		apiv1.Checkout{Pool: "busy", Product: "cad", User: "zoe", Client: "ws"}); err != nil {
		t.Fatal(err)
	}
	if later := c.Open("desk").Leases[0].Ends.Sub(before.Leases[0].Ends); later < hang-time.Second {
		t.Errorf("after a hang of %s, a lease ends only %s later", hang, later)
	}
}
