package people

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// K6: a job keeps and releases its seat without its sign-in, and a queued job goes on with a newer login.
func TestJobOutlastsSignIn(t *testing.T) {
	t.Parallel()
	p := StartLoginProvider(t, 4*time.Second)
	with := p.Setup()
	with.Nodes = Sites[:1]
	c := StartCluster(t, with)
	n := c.Nodes[0]
	u := p.SignIn(c)
	const pool = "{name: rigs, contract: 'own:rigs', size: 1, products: {rigs: {}}, ttl_min: 10, queue_limit: 1}"
	c.On(n, "pool", "apply", c.Write("rigs.yaml", pool))
	c.On(n, "pool", "activate", "rigs")
	job := func(name string) *Process {
		return startLicet(t, u.Env, "run", "rigs", "--ttl", "10", "--user", name, "--",
			"sh", "-c", `until [ -e "$0" ]; do sleep 0.1; done`, c.Path(name))
	}
	renewed := func(name string, least uint64) (renewals uint64) {
		t.Helper()
		Eventually(t, fmt.Sprintf("the %s job's lease has %d renewals", name, least), func() error {
			a, err := c.Client.Leases(t.Context(), client.LeasePage{User: name})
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
	finish := func(name string, running *Process) {
		t.Helper()
		c.Write(name, "")
		if code := running.ExitCode(); code != 0 {
			t.Fatalf("the %s job exited with status %d, want 0", name, code)
		}
	}
	first := job("first")
	renewed("first", 0)
	second := job("second")
	Eventually(t, "the second job is queued", func() error {
		_, err := c.Client.Ticket(t.Context(), 1)
		return err
	})

	// The provider hangs, and the node loses its keys.
	p.Hanging.Store(true)
	n.Stop()
	n.Start()
	renewed("first", renewed("first", 0)+2)
	p.Hanging.Store(false)
	p.EndSessions()
	u.LogIn("Logged in")
	if _, err := c.Client.Ticket(t.Context(), 1); err != nil {
		t.Fatalf("want the second job to keep its ticket: %v", err)
	}
	finish("first", first)
	renewed("second", 0)

	p.Down.Store(true)
	u.Expire()
	u.Want(6, "can't be reached", "pool", "list")
	u.Want(0, "Logged out", "logout")
	renewed("second", renewed("second", 0)+2)
	finish("second", second)
	a, err := c.Client.Leases(t.Context(), client.LeasePage{})
	if err != nil || len(a.Value.Leases) != 0 {
		t.Errorf("want the seat to be released, got %v, %v", a, err)
	}
}
