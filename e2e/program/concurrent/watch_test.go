package concurrent

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// What an operator watches a cluster by: metrics with a token of their own, a doctor that examines nodes that run and
// that don't, and logs that tell one event once.
func TestWatching(t *testing.T) {
	c := NewCluster(t, Setup{Set: map[string]string{"auth.metrics_token_file": "scrape"}})
	const secret = "only-for-metrics-0123456789"
	c.Write("scrape", secret+"\n")
	doctor := func(n *Node, args ...string) (int, string) {
		code, out, errs := RunLicet(t, nil, append([]string{"doctor", "--config", c.Path(n.ID + ".yaml")}, args...)...)
		return code, out + errs
	}
	wants := func(what, text string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(text, part) {
				t.Errorf("%s: %q is not in\n%s", what, part, text)
			}
		}
	}
	first := c.Nodes[0]
	c.ReleasePorts()
	code, out := doctor(first)
	if code != 0 {
		t.Errorf("before the first start: exit code %d", code)
	}
	wants("before the first start", out, "ok    data", "contains no node data yet",
		"warn  peers", "is not responding yet", "warn  cluster       the nodes have not formed a cluster yet",
		"is free; the node is not running")

	for _, n := range c.Nodes {
		n.Start()
	}
	c.WaitReady(c.Nodes...)
	leader := c.Leader()
	if status, text := leader.Scrape(secret); status != 200 {
		t.Errorf("scrape: status %d: %s", status, text)
	} else {
		wants("metrics", text, "\nlicet_ready 1\n", "\nlicet_raft_apply_total ", "\nlicet_gossip_health_score ",
			"\nprocess_open_fds ", "\ngo_goroutines ", `licet_certificate_expiry_timestamp_seconds{certificate="node"}`)
	}
	if status, _ := leader.Scrape("something-else-altogether"); status != 401 {
		t.Errorf("a foreign token: status %d", status)
	}
	// Members are well once each has heard of the leader since it leads.
	Eventually(t, "a cluster that is well", func() error {
		code, out = doctor(first)
		if code != 0 || !strings.Contains(out, " 2 warnings, 0 failed") {
			return fmt.Errorf("exit code %d:\n%s", code, out)
		}
		return nil
	})
	wants("what nobody has set up", out, "warn  backups       no reachable node copies", "warn  recovery")
	wants("a cluster that is well", out, "ok    config", "ok    certificates", "ok    disk", "ok    space",
		fmt.Sprintf("node %s is running", first.ID),
		"ok    quorum        3 voters are healthy; the cluster can tolerate the failure of 1", "ok    versions", "ok    clocks")

	// The leader reaches one member less; that member's own machine says what is to be done.
	victim := c.Follower()
	victim.Kill()
	leader.WaitLog(0, "a member is unreachable: node="+leader.ID+" member="+victim.ID)
	_, out = doctor(victim)
	wants("a node that is down", out, "is free; the node is not running", "has the data of node "+victim.ID,
		"warn  members       member "+victim.ID, "2 of 3 voters are healthy: if one more fails")

	// Nobody is left to write with: the last one says so once, however often it tries to be elected.
	last := c.Node(otherThan(c, leader, victim))
	from := len(last.Log())
	leader.Kill()
	last.WaitLog(from, "no leader is known")
	waitRounds(c, last)
	said := last.Log()[from:]
	for _, line := range []string{"no leader is known", "Election timeout reached", "entering candidate state"} {
		if n := strings.Count(said, line); n > 1 {
			t.Errorf("%q was logged %d times:\n%s", line, n, said)
		}
	}
	code, out = doctor(last)
	if code != 1 {
		t.Errorf("without a leader: exit code %d", code)
	}
	wants("without a leader", out, "fail  cluster", "no leader is known", "fail  peers         "+Loopback(leader.Port),
		"next: Start the node", "checks failed.")
	leader.Start()
	victim.Start()
	c.WaitReady(c.Nodes...)
	last.WaitLog(from, "leader elected")
	for _, n := range c.Nodes {
		if strings.Contains(n.Log(), secret) {
			t.Errorf("the log of %s has the token for metrics", n.ID)
		}
	}
}

// waitRounds returns once a node without a majority has held several rounds for votes, as its metrics count them.
func waitRounds(c *Cluster, n *Node) {
	c.T.Helper()
	Eventually(c.T, n.ID+" holds rounds for votes", func() error {
		_, text := n.Scrape(Token)
		rounds := 0.0
		for _, line := range strings.Split(text, "\n") {
			if rest, ok := strings.CutPrefix(line, `licet_raft_election_seconds_count{step="pre_vote"} `); ok {
				_, _ = fmt.Sscan(rest, &rounds)
			}
		}
		if rounds < 4 {
			return fmt.Errorf("%v so far", rounds)
		}
		return nil
	})
}

func otherThan(c *Cluster, these ...*Node) string {
	for _, n := range c.Nodes {
		known := false
		for _, x := range these {
			known = known || x == n
		}
		if !known {
			return n.ID
		}
	}
	return ""
}
