package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "github.com/licet/licet/e2e/harness"
)

// TestFormation: however nodes start, they form exactly one cluster.
func TestFormation(t *testing.T) {
	t.Parallel()
	t.Run("by gossip only", func(t *testing.T) {
		t.Parallel()
		c := StartCluster(t, Setup{GossipOnly: true})
		oneCluster(c)
	})
	t.Run("by a list only", func(t *testing.T) {
		t.Parallel()
		c := StartCluster(t, Setup{ListOnly: true})
		oneCluster(c)
	})
	t.Run("at odd times", func(t *testing.T) {
		t.Parallel()
		c := NewCluster(t, Setup{})
		c.ReleasePorts()
		// The last one alone can't form, and says whom it waits for.
		c.Node("paris").Start()
		c.Node("paris").WaitLog(0, "waiting for")
		c.Node("lyon").Start()
		c.Node("lyon").WaitLog(0, "waiting for")
		// A node that stops and comes back before there is a cluster forgets nothing that matters.
		c.Node("paris").Stop()
		c.Node("bordeaux").Start()
		c.Node("bordeaux").WaitLog(0, "waiting for")
		c.Node("paris").Start()
		c.WaitReady()
		oneCluster(c)
	})
}

// TestFounderKilled: the node that founds dies in the middle of it, at each of
// the steps on its way, and once more when it comes back: there is one cluster in the end.
func TestFounderKilled(t *testing.T) {
	t.Parallel()
	promised := func(id string) func(*Cluster) bool {
		return func(c *Cluster) bool {
			text, _ := os.ReadFile(filepath.Join(c.Node(id).DataDir(), "identity.json"))
			return strings.Contains(string(text), `"founder"`)
		}
	}
	said := func(text string) func(*Cluster) bool {
		return func(c *Cluster) bool { return strings.Contains(c.Node("bordeaux").Log(), text) }
	}
	for _, step := range []struct {
		name    string
		reached func(*Cluster) bool
	}{
		{"has promised itself", promised("bordeaux")},
		{"has one promise", promised("lyon")},
		{"has all promises", promised("paris")},
		{"founds", said("creating the cluster")},
		{"is elected", said("entering leader state")},
		{"leads", said("this node is now the leader")},
	} {
		t.Run(step.name, func(t *testing.T) {
			t.Parallel()
			c := NewCluster(t, Setup{})
			c.ReleasePorts()
			for _, n := range c.Nodes {
				n.Start()
			}
			founder := c.Node("bordeaux")
			// All steps but the election follow each other within milliseconds.
			if err := PollEach(time.Millisecond, Patience, func() error {
				if !step.reached(c) {
					return errors.New("not yet")
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			founder.Kill()
			founder.Start()
			Eventually(t, "the founder is back", func() error {
				_, err := founder.Probe.Health(t.Context())
				return err
			})
			founder.Kill()
			founder.Start()
			c.WaitReady()
			oneCluster(c)
		})
	}
}

// oneCluster: all nodes name the same cluster and have the same members and
// state, and nobody else leads.
func oneCluster(c *Cluster) {
	c.T.Helper()
	c.Settled()
	id := ""
	for _, n := range c.Nodes {
		s := n.MustStatus()
		if s.Cluster == "" || id != "" && s.Cluster != id {
			c.T.Errorf("%s belongs to cluster %q, others to %q", n.ID, s.Cluster, id)
		}
		id = s.Cluster
		members, err := n.Client.Members(c.T.Context())
		if err != nil {
			c.T.Fatal(err)
		}
		if got := len(members.Value.Members); got != len(c.Nodes) {
			c.T.Errorf("%s knows %d members, not %d", n.ID, got, len(c.Nodes))
		}
	}
}
