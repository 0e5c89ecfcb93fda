package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/client"
)

// K6: a job keeps and releases its seat without its sign-in, and a queued job goes on with a newer login.
func TestJobOutlastsSignIn(t *testing.T) {
	t.Parallel()
	p := startLoginProvider(t, 4*time.Second)
	with := p.setup()
	with.nodes = sites[:1]
	c := startCluster(t, with)
	n := c.nodes[0]
	u := p.signIn(c)
	const pool = "{name: rigs, contract: 'own:rigs', size: 1, products: {rigs: {}}, ttl_min: 10, queue_limit: 1}"
	c.on(n, "pool", "apply", c.write("rigs.yaml", pool))
	c.on(n, "pool", "activate", "rigs")
	job := func(name string) *process {
		return startLicet(t, u.env, "run", "rigs", "--ttl", "10", "--user", name, "--",
			"sh", "-c", `until [ -e "$0" ]; do sleep 0.1; done`, c.path(name))
	}
	renewed := func(name string, least uint64) (renewals uint64) {
		t.Helper()
		eventually(t, fmt.Sprintf("the %s job's lease has %d renewals", name, least), func() error {
			a, err := c.http.Leases(t.Context(), client.LeasePage{User: name})
			if err != nil {
				return err
			}
			if len(a.Value.Leases) != 1 || a.Value.Leases[0].Renewals < least {
				return fmt.Errorf("the leases are %s", a.Raw)
			}
			renewals = a.Value.Leases[0].Renewals
			return nil
		})
		return renewals
	}
	finish := func(name string, running *process) {
		t.Helper()
		c.write(name, "")
		if code := running.exitCode(); code != 0 {
			t.Fatalf("the %s job exited with status %d, want 0", name, code)
		}
	}
	first := job("first")
	renewed("first", 0)
	second := job("second")
	eventually(t, "the second job is queued", func() error {
		_, err := c.http.Ticket(t.Context(), 1)
		return err
	})

	// The provider hangs, and the node loses its keys.
	p.hanging.Store(true)
	n.Stop()
	n.Start()
	renewed("first", renewed("first", 0)+2)
	p.hanging.Store(false)
	p.endSessions()
	u.logIn("Logged in")
	if _, err := c.http.Ticket(t.Context(), 1); err != nil {
		t.Fatalf("want the second job to keep its ticket: %v", err)
	}
	finish("first", first)
	renewed("second", 0)

	p.down.Store(true)
	u.expire()
	u.want(6, "can't be reached", "pool", "list")
	u.want(0, "Logged out", "logout")
	renewed("second", renewed("second", 0)+2)
	finish("second", second)
	a, err := c.http.Leases(t.Context(), client.LeasePage{})
	if err != nil || len(a.Value.Leases) != 0 {
		t.Errorf("want the seat to be released, got %v, %v", a, err)
	}
}
