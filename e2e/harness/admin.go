package harness

import (
	"errors"
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/e2e/company"
)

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
	code, out, errs := RunLicet(c.T,
		[]string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN_FILE=" + c.Path("token")}, args...)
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

// Fails runs the binary, wants an exit code, and returns what it said.
func (c *Cluster) Fails(want int, args ...string) string {
	c.T.Helper()
	code, out, errs := RunLicet(c.T, []string{
		"LICET_ENDPOINTS=" + strings.Join(c.Endpoints(), ","), "LICET_TOKEN_FILE=" + c.Path("token"),
	}, args...)
	if code != want {
		c.T.Errorf("licet %s: exit code %d instead of %d\n%s%s", strings.Join(args, " "), code, want, out, errs)
	}
	return out + errs
}

// CreateInstances creates instances in the contract "load".
func (c *Cluster) CreateInstances(names ...string) {
	c.T.Helper()
	for _, name := range names {
		if _, err := c.Client.CreateInstance(c.T.Context(), "load", name, apiv1.Quantities{"primary": 1}); err != nil {
			c.T.Fatal(err)
		}
	}
}

// BackUp takes a backup, and returns a function that restores it.
func (c *Cluster) BackUp() (restore func()) {
	c.T.Helper()
	dir := c.T.TempDir()
	c.Fails(0, "cluster", "backup", dir+"/backup")
	c.Fails(0, "cluster", "keys", "--out", dir+"/keys")
	keys, err := c.Client.Keys(c.T.Context())
	if err != nil {
		c.T.Fatal(err)
	}
	return func() {
		c.T.Helper()
		c.Fails(0, "cluster", "restore", dir+"/backup", "--into", keys.Value.Cluster, "--public-key", dir+"/keys")
	}
}

// StatusOf writes a file with the server's status, and returns its path.
func (c *Cluster) StatusOf(features []*company.Feature) string {
	status := ""
	for _, f := range features {
		status += fmt.Sprintf("Users of %s:  (Total of %d licenses issued;  Total of %d licenses in use)\n\n"+
			"%[3]d RESERVATIONs for GROUP support\n\n", f.Name, f.Issued, f.Reserved)
	}
	return c.Write("status", status)
}
