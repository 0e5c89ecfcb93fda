package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// TestLogs: a start, ordinary work and a stop leave no error in the log, and no
// secret in it at any time.
func TestLogs(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Set: map[string]string{"log.level": "trace"}})
	c.PutContract("load", 10)
	a, err := c.Client.CreateInstance(t.Context(), "load", "one", apiv1.Quantities{"primary": 3})
	if err != nil {
		t.Fatal(err)
	}
	key := a.Value.Key
	if _, err := c.Client.Activate(t.Context(), key, nil); err != nil {
		t.Fatal(err)
	}
	made, err := c.Client.CreateToken(t.Context(), apiv1.TokenCreation{Name: "logged", Role: apiv1.AccessRoleOperator})
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes {
		if r := MustAsk(t, "GET", n.URL()+"/v1/status", "",
			"Authorization: Bearer "+made.Value.Token); r.Status != 200 {
			t.Errorf("%s: the new token is answered %s", n.ID, r)
		}
	}
	r := MustAsk(t, "GET", c.Nodes[0].URL()+"/v1/status", "", "Authorization: Bearer not-"+Token)
	if r.Code() != apiv1.CodeUnauthorized {
		t.Errorf("a wrong token is answered %s", r)
	}
	c.Settled()
	// Whom others miss is an error to them, so only what is written before the first stop counts, and all of the first
	// to stop.
	first := c.Follower()
	clean := map[*Node]string{}
	for _, n := range c.Nodes {
		clean[n] = n.Log()
	}
	first.Stop()
	clean[first] = first.Log()
	for _, n := range c.Up() {
		n.Stop()
	}
	secrets := map[string]string{
		"the operator's token": Token, "an API token": made.Value.Token, "its secret": made.Value.Token[10:40],
		"the license key": key, "the key of gossip": readSecret(c, "gossip.key"),
	}
	for _, name := range []string{"vendor.key", "ca-key.pem", "bordeaux-key.pem", "bordeaux/signing.key"} {
		secrets[name] = readSecret(c, name)
	}
	for _, n := range c.Nodes {
		for _, line := range strings.Split(clean[n], "\n") {
			if strings.Contains(line, "[ERROR]") {
				t.Errorf("node %s logged an error: %s", n.ID, line)
			}
		}
		log := n.Log()
		for what, secret := range secrets {
			if strings.Contains(log, secret) {
				t.Errorf("the log of %s has %s", n.ID, what)
			}
		}
		if !strings.Contains(log, "started") || !strings.Contains(log, "stopped") {
			t.Errorf("the log of %s tells of no start and stop", n.ID)
		}
	}
}

// readSecret is what a file hides: its longest line, which of a PEM file is the key.
func readSecret(c *Cluster, name string) string {
	c.T.Helper()
	text, err := os.ReadFile(filepath.Join(c.Dir, name))
	if err != nil {
		c.T.Fatal(err)
	}
	longest := ""
	for _, line := range strings.Split(string(text), "\n") {
		if len(line) > len(longest) && !strings.HasPrefix(line, "-----") {
			longest = line
		}
	}
	if len(longest) < 16 {
		c.T.Fatalf("%s has no line that is long enough to be a secret", name)
	}
	return longest
}
