//go:build suites

package upgrade

import (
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
	c := StartCluster(t, Setup{Edition: release(t, "552d427"), Set: set, Forgiven: forgiveWrongCounts})
	busyPurchases(c)
	limitPurchases(c)
	return c
}

func busyPurchases(c *Cluster) {
	c.T.Helper()
	for _, id := range []string{"may", "october"} {
		runRelease(c, "contract", "apply",
			c.Write(id, c.Sign(ContractYAML(id, 1, 1)+"products:\n  cad: {model: floating, quantity: 5}\n")))
	}
	runRelease(c, "pool", "create",
		c.Write("both.yaml", "{name: both, contract: may, more_contracts: [october], size: 10, ttl_default: 3600, products: {cad: {}}}"))
	runRelease(c, "pool", "activate", "both")
	seatsForAnn(c, 2, "")
}

func limitPurchases(c *Cluster) {
	c.T.Helper()
	runRelease(c, "pool", "change", "--name", "both", "--limit-each", "2")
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

// TestOlderWrongCounts: D6: the upgrade fixes the counts before the first request, and nobody loses a seat.
func TestOlderWrongCounts(t *testing.T) {
	c := miscounting(t, nil)
	seatsForAnn(c, 1, "")
	upgradeAll(t, c)
	seatsForAnn(c, 1, apiv1.CodeLimitReached)
	said := c.Fails(0, "explain", "both", "cad", "--user", "ann", "--client", "ws-1")
	if !strings.Contains(said, "allows at most 2 seats") || !strings.Contains(said, "with 3 already in use") {
		t.Errorf("explain says %s", said)
	}
	trailWhole(c)
}

// TestOlderSnapshotOfWrongCounts: a snapshot of 552d427 hides its wrong counts, so no version can replay what it
// decided by them afterwards. The step in the changelog has that release count anew and take a new snapshot.
func TestOlderSnapshotOfWrongCounts(t *testing.T) {
	c := miscounting(t, Snapshots)
	c.PutContract("load", 1_000_000)
	writes := c.StartLoad("load", 1, true)
	snapshotsGoOn(c, writes)
	writes.Stop()
	seatsForAnn(c, 1, "")

	runRelease(c, "group", "set", "recount", "--user", "nobody.recount")
	runRelease(c, "person", "forget", "nobody.recount")
	runRelease(c, "group", "delete", "recount")
	c.Settled()
	upgradeAll(t, c)
	seatsForAnn(c, 1, apiv1.CodeLimitReached)
	trailWhole(c)
}
