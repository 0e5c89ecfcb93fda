//go:build suites

package upgrade

import (
	"errors"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// TestRollingUpgradeAndRollback: three nodes of the latest release are upgraded one by one, and rolled back one by one,
// while applications write through all of them and seats, a borrow, a project, an offer and a queue are open. Every
// acknowledged write is there, each was done once, and the nodes have the same digest at each index, whichever build
// computed it.
func TestRollingUpgradeAndRollback(t *testing.T) {
	before, now := latestRelease(t), thisBuild(t)
	if before.Version == now.Version {
		t.Fatalf("both builds call themselves %s, so none could be told from the other", now.Version)
	}
	closed := "You can't roll back to version " + before.Version
	// The certificates end soon. A reminder of that must not prevent the rollback.
	c := SeatsClusterOf(t, Setup{Edition: before, Set: Snapshots, TLSFlags: []string{"--days", "50"}})
	c.PutContract("load", 1_000_000)
	c.On(c.Leader(), "settings", "set", "operator_address=quistgaard@acme.example")
	open, busy, writes := c.OpenDesk(), c.StartCrowd("busy", 3, 3), c.StartLoad("load", 4, true)
	for _, step := range []struct {
		name string
		to   *Edition
	}{{"upgrade", now}, {"rollback", before}, {"second upgrade", now}} {
		// The leader comes last, as a careful operator does it.
		leader := c.Leader()
		for i, n := range append(nodesBut(c, leader), leader) {
			writes.WaitAcknowledged(60)
			busy.WaitGranted(t, 5)
			n.Stop()
			useEdition(n, step.to)
			n.Start()
			c.WaitReady(n)
			if got := n.MustStatus().Version; got != step.to.Version {
				t.Fatalf("%s: %s runs version %s instead of %s", step.name, n.ID, got, step.to.Version)
			}
			if i == 0 && step.to == now {
				wantNodesToUpgrade(t, n)
			}
			if i == 0 {
				// Of two builds, and the leader dies.
				writes.WaitAcknowledged(60)
				dead := c.Leader()
				dead.Kill()
				writes.WaitAcknowledged(60)
				dead.Start()
				c.WaitReady(dead)
			}
		}
		snapshotsGoOn(c, writes)
		open.Check("the " + step.name)
		said := c.On(c.Leader(), "status")
		offered := strings.Contains(said, "You can still roll back to version "+before.Version)
		if step.to == now && (!offered || strings.Contains(said, closed)) {
			t.Errorf("after the %s, status says\n%s", step.name, said)
		}
	}
	busy.End(t)
	entries := writes.Stop()
	for _, w := range entries {
		if w.Err != nil {
			t.Errorf("write %s: %v", w.ID, w.Err)
		}
	}
	writes.Check(entries)
	open.GoOn()
	c.Settled()
	trailWhole(c)
	finalise(c)
	// Names go from what the earlier build wrote, too.
	c.On(c.Leader(), "person", "forget", "quistgaard@acme.example")
	c.Forgotten("quistgaard")
	if said := c.On(c.Leader(), "status"); !strings.Contains(said, closed) {
		t.Errorf("after finalising, status says\n%s", said)
	}
	Eventually(t, "the reminder of the certificates comes", func() error {
		said := c.On(c.Leader(), "settings", "notification", "list", "-o", "json")
		if !strings.Contains(said, "certificate_expires") {
			return errors.New(said)
		}
		return nil
	})
}

// wantNodesToUpgrade tries to finalise through the first upgraded node.
func wantNodesToUpgrade(t *testing.T, n *Node) {
	t.Helper()
	_, err := n.Client.FinaliseUpgrade(t.Context())
	if err == nil || !strings.Contains(err.Error(), "Nodes to upgrade") {
		t.Errorf("finalising too early came to %v", err)
	}
}

// finalise finalises the upgrade as soon as the leader has heard that all nodes are upgraded.
func finalise(c *Cluster) {
	c.T.Helper()
	Eventually(c.T, "the upgrade is finalised", func() error {
		_, err := c.Client.FinaliseUpgrade(c.T.Context())
		return err
	})
}

// useEdition has a node that is down run another build from now on.
func useEdition(n *Node, b *Edition) {
	n.Edition = b
	n.Cluster.Write(n.ID+".yaml", n.Config(nil))
}

func nodesBut(c *Cluster, leader *Node) []*Node {
	var list []*Node
	for _, n := range c.Nodes {
		if n != leader {
			list = append(list, n)
		}
	}
	return list
}

// snapshotsGoOn waits until each node has written another snapshot.
func snapshotsGoOn(c *Cluster, writes *Load) {
	c.T.Helper()
	for _, n := range c.Nodes {
		before := n.MustStatus().Consensus.SnapshotIndex
		Eventually(c.T, n.ID+" writes a snapshot", func() error {
			s, err := n.Status()
			if err == nil && s.Consensus.SnapshotIndex <= before {
				err = errors.New("it has not yet")
			}
			return err
		})
	}
	writes.WaitAcknowledged(1)
}

// trailWhole verifies the audit trail that both builds wrote.
func trailWhole(c *Cluster) {
	c.T.Helper()
	args := []string{"audit", "verify"}
	for _, n := range c.Nodes {
		args = append(args, "--dir", n.DataDir())
	}
	if out := MustRun(c.T, args...); !strings.Contains(out, "whole") {
		c.T.Errorf("the audit trail is not whole: %s", out)
	}
}
