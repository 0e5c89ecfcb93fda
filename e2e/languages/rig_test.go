//go:build suites

package languages

import (
	"os"
	"strings"
	"syscall"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// trialRigs returns the shared resources of a trial's pool. The last has no name. The value "lab" tells them from those
// of a pool that another trial has deleted during a job (rule V12).
func trialRigs(pool string) []apiv1.OwnSeat {
	return []apiv1.OwnSeat{
		{Name: "rig-a", Values: map[string]string{"address": "192.0.2.5", "bus": "can", "lab": pool}},
		{Name: "rig-b", Values: map[string]string{"address": editionValue, "bus": "can,wifi", "lab": pool}},
		{Number: 3},
	}
}

// rigTrials are the rows of the table for shared resources.
var rigTrials = []trial{
	// V6
	{name: "rig-named", run: func(a *application) {
		a.do("rig-b")
		if lease := a.take(); lease.Job != "nightly 7" {
			a.t.Errorf("the job is %q", lease.Job)
		}
		a.checkResources("2/rig-b/" + editionValue + ";")
		a.do("close", "closed")
		a.do("three")
		a.take()
		a.checkResources("1/rig-a/192.0.2.5;2/rig-b/" + editionValue + ";3/3/;")
	}},
	{name: "rig-borrowed", only: "python", run: func(a *application) {
		a.do("rig-b")
		a.do("borrow", "borrowed ")
		a.do("take", "held")
		a.do("check", "held borrowed")
		a.checkResources("2/rig-b/" + editionValue + ";")
		a.do("return", "error seat_in_use")
		a.do("close", "closed")
		a.do("return", "returned")
	}},
	// V9
	{name: "rig-selected", current: true, run: func(a *application) {
		a.do("where")
		a.take()
		a.checkResources("2/rig-b/" + editionValue + ";")
	}},
	{name: "rig-selected-borrow", current: true, only: "python", run: func(a *application) {
		a.do("borrow", "borrowed ")
		a.do("where")
		a.do("take", "held")
		a.checkResources("2/rig-b/" + editionValue + ";") // and not the borrowed rig-a
	}},
	// V8
	{name: "rig-revoked", ttl: 45, run: func(a *application) {
		a.revoke(a.take())
		a.expect("lost lease_ended final")
		a.checkFirstRig(apiv1.CodeSeatInUse)
		a.do("close", "closed")
		a.checkFirstRig("")
	}},
	{name: "rig-pool-deleted", ttl: 45, only: "c", run: func(a *application) {
		a.take()
		if _, err := a.o.Client.DeletePool(a.t.Context(), a.pool, true); err != nil {
			a.t.Fatal(err)
		}
		a.expect("lost lease_ended final")
		successor := client.OwnPool(a.pool, 1)
		if _, err := a.o.Client.CreatePool(a.t.Context(), successor); client.CodeOf(err) != apiv1.CodePoolExists {
			a.t.Fatalf("creating the pool again before the application has closed its seat: %v", err)
		}
		a.do("close", "closed")
		if _, err := a.o.Client.CreatePool(a.t.Context(), successor); err != nil {
			a.t.Error(err)
		}
	}},
	{name: "rig-after-a-crash", run: func(a *application) {
		a.take()
		child := a.child()
		a.send(syscall.SIGKILL, child)
		a.expect("lost program_ended final")
		a.gone(child)
		// The application has not closed its first seat, and may still be using that rig.
		a.do("take", "held")
		a.checkFirstRig(apiv1.CodeSeatInUse)
		a.leases(2, 0)
	}},
	{name: "rig-pytest", only: "python", run: (*application).runFixture},
}

func (a *application) checkResources(want string) {
	a.t.Helper()
	a.do("resources")
	if got := a.expect("resources "); got != want {
		a.t.Errorf("the resources are %q, want %q", got, want)
	}
}

// checkFirstRig has somebody else ask for rig-a, and expects a denial with this code, or none.
func (a *application) checkFirstRig(want apiv1.Code) {
	a.t.Helper()
	ask := apiv1.Checkout{Pool: a.pool, Product: "cad", Seat: "rig-a", User: "bob", Client: "ws-2"}
	_, err := a.o.Client.Checkout(client.WithDryRun(a.t.Context()), ask)
	if (err == nil) != (want == "") || err != nil && client.CodeOf(err) != want {
		a.t.Errorf("the next job's request for rig-a ends with %v, want %q", err, want)
	}
}

// runFixture runs the guide's fixture and its test with pytest.
func (a *application) runFixture() {
	dir := a.t.TempDir()
	code := strings.ReplaceAll(FenceWith(a.t, "docs/jobs.md", "@pytest.fixture"), `"rigs"`, `"cad"`)
	if err := os.WriteFile(dir+"/test_rig.py", []byte(code), 0o600); err != nil {
		a.t.Fatal(err)
	}
	said := a.o.shell(a.t, dir, "pytest -s", "PYTHONPATH="+a.apps, "LICET_CONNECTION="+a.connection)
	if !strings.Contains(said, "flashing rig-a at 192.0.2.5") || !strings.Contains(said, "1 passed") {
		a.t.Errorf("pytest says %s", said)
	}
	a.leases(0, 0)
}
