package e2e

import (
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// startFilled starts the one node of a cluster with a month of history.
func (c *Cluster) startFilled(pools, seats, rows int) {
	c.t.Helper()
	n := c.nodes[0]
	c.releasePorts()
	contract := contractYAML("many", 1, 1_000_000) + "products:\n  cad: {model: floating, quantity: 1000000000}\n  sim: {model: floating, quantity: 10000}\n  team: {model: team, quantity: 1000000000}\n"
	if out, err := exec.Command("go", "run", "./fill", "-config", c.path(n.id+".yaml"), "-contract", c.write("many.contract", c.sign(contract)),
		"-pools", fmt.Sprint(pools), "-seats", fmt.Sprint(seats), "-rows", fmt.Sprint(rows)).CombinedOutput(); err != nil {
		c.t.Fatalf("%v: %s", err, out)
	}
	n.Start()
	c.WaitReady(n)
}

// R3
func TestRetention(t *testing.T) {
	t.Parallel()
	c := newCluster(t, setup{nodes: sites[:1]})
	c.startFilled(3, 10, 1500)
	do := func(args ...string) string { return c.on(c.nodes[0], args...) }
	const old = "fill-1000"
	if len(filesWith(t, c.dir, old)) == 0 {
		t.Fatal("the search finds no old request")
	}
	do("settings", "set", "retention_days=2")
	c.nodes[0].WaitLog(0, "are erased from this node")
	if files := filesWith(t, c.dir, old); files != nil {
		t.Errorf("an old request is in %v", files)
	}
	do("keys", "--out", c.path("cluster.pem"))
	if out := do("audit", "verify", "--dir", c.nodes[0].dataDir(), "--public-key", c.path("cluster.pem")); !strings.Contains(out, "were deleted, as their time was over") {
		t.Error(out)
	}
	eventually(t, "reports begin later, with the seats that were taken before", func() error {
		if out := do("report", "usage", "-o", "csv") + do("report", "holders"); !strings.Contains(out, "knows nothing before") || !strings.Contains(out, "user-9@") {
			return errors.New(out)
		}
		return nil
	})
	if out := do("audit", "list", "--kind", "put_contract", "-o", "json"); !strings.Contains(out, `"missing":[{"from":1,`) {
		t.Error(out)
	}

	// The month's token is about to expire.
	_, out, _ := runLicet(t, []string{"LICET_ENDPOINTS=" + c.nodes[0].URL(), "LICET_TOKEN=" + token}, "doctor")
	if scraped := mustAsk(t, "GET", c.nodes[0].URL()+"/metrics", "").body; !strings.Contains(out, "token 1 (month) expires") || !regexp.MustCompile(`licet_token_end_timestamp_seconds [1-9]`).MatchString(scraped) {
		t.Errorf("nobody is warned: %s", out)
	}
}
