package e2e

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// TestMembers: a fourth node joins as a non-voter, becomes a voter, and leaves; a
// voter is removed by another node.
func TestMembers(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: []string{"bordeaux", "lyon", "paris", "quimper"}, Expect: 3})
	c.PutContract("load", 1_000_000)
	l := c.StartLoad("load", 3, true)
	l.WaitAcknowledged(20)

	fourth := c.Node("quimper")
	fourth.Start()
	asNonvoter := false
	Eventually(t, "quimper is a voter", func() error {
		m, err := c.Member("quimper")
		switch {
		case err != nil:
			return err
		case !m.Voter:
			asNonvoter = true
			return errors.New("it is none yet")
		}
		return nil
	})
	if !asNonvoter {
		t.Error("quimper was a voter from the start, before it had caught up")
	}

	// It leaves at once, before the leader's next look at how its members are.
	if out := c.On(fourth, "cluster", "leave"); !strings.Contains(out, "left the cluster") {
		t.Errorf("licet cluster leave said %q", out)
	}
	Eventually(t, "quimper has ended by itself", fourth.EndedOrNot)
	if code := fourth.ExitCode(); code != 0 {
		t.Errorf("after leaving, the exit code is %d instead of 0", code)
	}
	if _, err := c.Member("quimper"); !errors.Is(err, ErrNoMember) {
		t.Errorf("quimper is still a member: %v", err)
	}
	c.RefusedStart(fourth.ID+".yaml", "left its cluster")
	l.WaitAcknowledged(20)

	// A follower that others remove notices, says so and ends.
	removed := c.Follower()
	from := len(removed.Log())
	c.On(c.Leader(), "cluster", "remove", removed.ID)
	Eventually(t, removed.ID+" has ended by itself", removed.EndedOrNot)
	if code := removed.ExitCode(); code != 8 {
		t.Errorf("after being removed, the exit code is %d instead of 8", code)
	}
	if !Contains(removed.Log()[from:], "was removed from the cluster") {
		t.Error("the log does not say why the node ended")
	}
	c.RefusedStart(removed.ID+".yaml", "left its cluster")
	l.Check(l.Stop())
	c.Settled()
	// Nobody who is gone has come back, not even by a decision that was taken before.
	members, err := c.Client.Members(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if len(members.Value.Members) != 2 {
		t.Errorf("2 nodes are left, and the members are %+v", members.Value.Members)
	}
}

// ErrNoMember is the error of Member for a node that isn't in the cluster.
var ErrNoMember = errors.New("no such member")

// Member is a node as the cluster's leader sees it.
func (c *Cluster) Member(id string) (apiv1.Member, error) {
	a, err := c.Client.Members(c.T.Context())
	if err != nil {
		return apiv1.Member{}, err
	}
	for _, m := range a.Value.Members {
		if m.ID == id {
			return m, nil
		}
	}
	return apiv1.Member{}, fmt.Errorf("%s: %w", id, ErrNoMember)
}

// On runs the binary against one node and returns its output.
func (c *Cluster) On(n *Node, args ...string) string {
	c.T.Helper()
	code, out, errs := RunLicet(c.T, []string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN_FILE=" + c.Path("token")}, args...)
	if code != 0 {
		c.T.Fatalf("licet %s on %s: exit code %d\n%s%s", strings.Join(args, " "), n.ID, code, out, errs)
	}
	return out
}

// RefusedStart starts a configuration that must not start, and wants the reason named.
func (c *Cluster) RefusedStart(config string, reasons ...string) {
	c.T.Helper()
	text := c.FailedStart(config)
	for _, reason := range reasons {
		if !Contains(text, reason) {
			c.T.Errorf("the refusal to start %s does not say %q:\n%s", config, reason, text)
		}
	}
}

// FailedStart returns what a server wrote that ended by itself with an error.
func (c *Cluster) FailedStart(config string) string {
	c.T.Helper()
	code, out, errs := RunLicet(c.T, nil, "server", "--config", c.Path(config))
	if code != 1 && code != 2 && code != 8 {
		c.T.Errorf("a server that must not start ended with exit code %d", code)
	}
	return out + errs
}

// Contains reports whether a text contains a part.
func Contains(text, part string) bool { return strings.Contains(text, part) }
