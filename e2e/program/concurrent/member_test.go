package concurrent

import (
	"errors"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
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
