//go:build suites

package upgrade

import (
	"errors"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

func forgiveWrongCounts(log string) string { return strings.ReplaceAll(log, WrongCounts, "") }

// miscounting starts a cluster of 552d427 that has set a limit of two on a pool of two purchases, and
// has not counted the two seats that Ann had by then.
func miscounting(t *testing.T, set map[string]string) *Cluster {
	t.Helper()
	c := StartCluster(t, Setup{Edition: editionAt(t, *older), Set: set, Forgiven: forgiveWrongCounts})
	busyPurchases(c)
	limitPurchases(c)
	return c
}

func busyPurchases(c *Cluster) {
	c.T.Helper()
	for _, id := range []string{"may", "october"} {
		c.Fails(0, "contract", "apply",
			c.Write(id, c.Sign(ContractYAML(id, 1, 1)+"products:\n  cad: {model: floating, quantity: 5}\n")))
	}
	c.Fails(0, "pool", "create",
		c.Write("both.yaml", "{name: both, contract: may, more_contracts: [october], size: 10, ttl_default: 3600, products: {cad: {}}}"))
	c.Fails(0, "pool", "activate", "both")
	seatsForAnn(c, 2, "")
}

func limitPurchases(c *Cluster) {
	c.T.Helper()
	c.Fails(0, "pool", "change", "--name", "both", "--limit-each", "2")
}

func seatsForAnn(c *Cluster, count uint64, want apiv1.Code) {
	c.T.Helper()
	_, err := c.Client.Checkout(c.T.Context(),
		apiv1.Checkout{Pool: "both", Product: "cad", User: "ann", Client: "ws-1", Count: count})
	if client.CodeOf(err) != want || want == "" && err != nil {
		c.T.Fatalf("Ann's checkout came to %v instead of %q", err, want)
	}
	c.Settled()
}

func upgradeNodes(t *testing.T, c *Cluster, nodes ...*Node) {
	t.Helper()
	now := editionAt(t, Program)
	for _, n := range nodes {
		n.Stop()
		useEdition(n, now)
		n.Start()
		c.WaitReady(n)
	}
}

// TestWrongCountsAcrossAnUpgrade: D6: upgraded nodes decide as the others do, and say that their counts are wrong. The
// last node's upgrade mends them, and nobody loses a seat.
func TestWrongCountsAcrossAnUpgrade(t *testing.T) {
	c := miscounting(t, nil)
	seatsForAnn(c, 1, "")
	upgradeNodes(t, c, c.Nodes[:2]...)
	seatsForAnn(c, 1, "")
	says := func(want string, args ...string) {
		t.Helper()
		Eventually(t, args[0]+" says "+want, func() error {
			_, out, errs := RunLicet(t,
				[]string{"LICET_ENDPOINTS=" + c.Nodes[0].URL(), "LICET_TOKEN_FILE=" + c.Path("token")}, args...)
			if !strings.Contains(out, want) {
				return errors.New(out + errs)
			}
			return nil
		})
	}
	says("the counts on "+c.Nodes[1].ID+" don't match its data (tallies)", "doctor")
	upgradeNodes(t, c, c.Nodes[2])
	says("recount", "audit", "list", "--kind", "recount", "-o", "json")
	seatsForAnn(c, 1, apiv1.CodeLimitReached)
	for _, want := range []string{"allows at most 2 seats", "with 4 already in use"} {
		says(want, "explain", "both", "cad", "--user", "ann", "--client", "ws-1")
	}
	trailWhole(c)
}

// TestWrongCountsBeforeAnUpgrade: a snapshot of 552d427 hides its wrong counts, so no version can replay what it
// decided by them afterwards. The step in docs/upgrade.md has that release count anew and take a new snapshot.
func TestWrongCountsBeforeAnUpgrade(t *testing.T) {
	c := miscounting(t, Snapshots)
	c.PutContract("load", 1_000_000)
	writes := c.StartLoad("load", 1, true)
	snapshotsGoOn(c, writes)
	writes.Stop()
	seatsForAnn(c, 1, "")

	c.Fails(0, "group", "set", "recount", "--user", "nobody.recount")
	c.Fails(0, "person", "forget", "nobody.recount")
	c.Fails(0, "group", "delete", "recount")
	for _, n := range c.Nodes {
		upgradeNodes(t, c, n)
		seatsForAnn(c, 1, apiv1.CodeLimitReached)
	}
	trailWhole(c)
}
