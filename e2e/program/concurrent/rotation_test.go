package concurrent

import (
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// TestEverythingIsReplacedUnderLoad: the authority, all certificates and the gossip key of a
// running cluster, one node after the other; a broken certificate changes nothing; and what
// writers were told stays true. No writer sees an error.
func TestEverythingIsReplacedUnderLoad(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	c.PutContract("load", 1_000_000)
	l := c.StartLoad("load", 4, true)
	defer l.Stop()
	l.WaitAcknowledged(50)
	InitTLS(t, c.Path("next"), Sites...)
	both := string(c.Read("ca.pem")) + string(c.Read("next/ca.pem"))
	for _, authorities := range []string{both, string(c.Read("next/ca.pem"))} {
		c.Replace("ca.pem", authorities)
		for _, n := range c.Nodes {
			n.Reload("reloaded: node=" + n.ID)
		}
		l.WaitAcknowledged(50)
		if authorities != both {
			break
		}
		for _, n := range c.Nodes {
			old := string(c.Read(n.ID + ".pem"))
			c.Replace(n.ID+".pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
			n.Reload("[ERROR] reload failed; the previous version stays in use: node=" + n.ID)
			c.Replace(n.ID+".pem", string(c.Read("next/"+n.ID+".pem")))
			// Certificate and key belong together, so half of a pair is refused as well.
			n.Reload("[ERROR] reload failed; the previous version stays in use: node=" + n.ID)
			c.Replace(n.ID+"-key.pem", string(c.Read("next/"+n.ID+"-key.pem")))
			n.Reload("reloaded: node=" + n.ID)
			if old == string(c.Read(n.ID+".pem")) {
				t.Fatal("nothing was replaced")
			}
			l.WaitAcknowledged(50)
		}
	}
	c.RotateUnderLoad(l)
	// Each has to find the others anew, with nothing of what it was started with the first time.
	for _, n := range c.Nodes {
		n.Stop()
		l.WaitAcknowledged(50)
		n.Start()
		c.WaitReady(n)
	}
	c.SameGossipKey()
	entries := l.Stop()
	for _, w := range entries {
		if w.Err != nil {
			t.Errorf("write %s: %v", w.ID, w.Err)
		}
	}
	l.Check(entries)
	c.Settled()
	for _, n := range c.Nodes {
		if strings.Contains(n.Log(), "rejected an incoming connection: ") {
			t.Errorf("%s refused a connection:\n%s", n.ID, Grep(n.Log(), "rejected an incoming connection: "))
		}
	}
}
