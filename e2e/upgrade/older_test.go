//go:build suites

package upgrade

import (
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// TestOlderReleases: D7: a cluster of each release before the latest is upgraded with all nodes stopped, and loses
// nothing. A node that is upgraded too early, or too late, harms nothing.
func TestOlderReleases(t *testing.T) {
	dirs := releaseDirs(t)
	if len(dirs) == 1 {
		t.Fatal("-releases has only the latest release")
	}
	for _, dir := range dirs[:len(dirs)-1] {
		t.Run(filepath.Base(dir)[:7], func(t *testing.T) {
			before, now := releaseIn(t, dir), thisBuild(t)
			c := SeatsClusterOf(t, Setup{Edition: before, Set: Snapshots})
			c.PutContract("load", 1_000_000)
			open, writes := c.OpenDesk(), c.StartLoad("load", 2, true)
			snapshotsGoOn(c, writes)
			upgradeOneTooEarly(t, c, writes)
			entries := writes.Stop()
			c.Settled()

			late, quorum := c.Nodes[0], c.Nodes[1:]
			for _, n := range c.Nodes {
				n.Stop()
			}
			for _, n := range quorum {
				useEdition(n, now)
				n.Start()
			}
			c.WaitReady(quorum...)
			open.Check("the upgrade")
			writes.Check(entries)

			late.Start()
			Eventually(t, "the node that wasn't upgraded says so", func() error {
				if !regexp.MustCompile(`(build|version of licet) does not know`).MatchString(late.Log()) {
					return errors.New(LastLines(late.Log(), 5))
				}
				return nil
			})
			late.Kill() // it stops by itself at a log entry, but not at a snapshot
			useEdition(late, now)
			late.Start()
			c.WaitReady(late)
			open.GoOn()
			c.Settled()
			trailWhole(c)
		})
	}
}

// upgradeOneTooEarly upgrades one node of a running cluster, sees that it says what to do while the others go on, also
// after an election, and rolls it back.
func upgradeOneTooEarly(t *testing.T, c *Cluster, writes *Load) {
	t.Helper()
	early := c.Follower()
	before := early.Edition
	early.Stop()
	useEdition(early, thisBuild(t))
	early.Start()
	early.WaitLog(0, "can't serve until the other nodes are upgraded")
	Eventually(t, "the node says what to do", func() error {
		code, out, errs := RunLicet(t, nil, "cluster", "ready", "--endpoints", early.URL())
		if code == 0 || !strings.Contains(out+errs, "Stop all nodes, copy their data directories") {
			return errors.New(out + errs)
		}
		return nil
	})
	if _, out, _ := RunLicet(t, c.OperatorEnv(), "status"); strings.Contains(out, "You can still roll back") {
		t.Errorf("the status promises a rollback:\n%s", out)
	}
	writes.WaitAcknowledged(10)

	dead := c.Leader()
	dead.Kill()
	writes.WaitAcknowledged(10)
	dead.Start()
	c.WaitReady(dead)

	early.Stop()
	useEdition(early, before)
	early.Start()
	c.WaitReady(early)
}

// upgradeAll stops, upgrades and starts all nodes.
func upgradeAll(t *testing.T, c *Cluster) {
	t.Helper()
	for _, n := range c.Nodes {
		n.Stop()
	}
	for _, n := range c.Nodes {
		useEdition(n, thisBuild(t))
		n.Start()
	}
	c.WaitReady(c.Nodes...)
}

// runRelease runs a command with the program that the first node runs.
func runRelease(c *Cluster, args ...string) {
	c.T.Helper()
	if code, out, errs := RunBy(c.T, c.Nodes[0].Edition.Path, c.OperatorEnv(), args...); code != 0 {
		c.T.Fatalf("licet %s: exit code %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
}
