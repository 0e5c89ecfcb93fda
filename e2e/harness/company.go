package harness

import (
	"os"

	"github.com/licet/licet/e2e/company"
	"github.com/licet/licet/fsm/signed"
)

// Fill stops the nodes of a new cluster, and gives them the history of a company.
func (c *Cluster) Fill(o company.Options) *company.History {
	c.T.Helper()
	pem, err := os.ReadFile(c.Path("vendor.key"))
	if err == nil {
		o.Vendor, err = signed.ParsePrivateKey(pem)
	}
	if err != nil {
		c.T.Fatal(err)
	}
	var dirs []string
	for _, n := range c.Nodes {
		n.Stop()
		dirs = append(dirs, n.DataDir())
	}
	history, err := company.Fill(o, dirs...)
	if err != nil {
		c.T.Fatal(err)
	}
	return history
}

// StartAll starts the nodes of a new cluster, and waits until they serve.
func (c *Cluster) StartAll() {
	c.T.Helper()
	for _, n := range c.Nodes {
		n.Start()
	}
	c.WaitReady()
}
