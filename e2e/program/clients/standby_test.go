package clients

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/dev/line"
	. "github.com/licet/licet/e2e/harness"
)

// awaitOutput repeats a command until its output matches a pattern.
func (o *office) awaitOutput(pattern string, args ...string) {
	o.T.Helper()
	Eventually(o.T, fmt.Sprint(args, " prints ", pattern), func() error {
		if out := o.Fails(0, args...); !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("it prints %s", out)
		}
		return nil
	})
}

// S8, S9, S10: standby seats give way while the link is up, and come with a proof while it is down.
func TestStandbySeatsServeAnIsolatedSite(t *testing.T) { Early(t, standbyAtAnIsolatedSite) }

func standbyAtAnIsolatedSite(t *testing.T) {
	o, verifying := startBranch(t)
	out := o.Fails(0, "pool", "update", "office", "--standby", "lyon=1,paris=2,nice=1")
	if !strings.Contains(out, "Site nice won't get") {
		t.Errorf("want a warning about the unknown site: %s", out)
	}
	const ready = "lyon: 1 of 1 ready.*paris: 2 of 2 ready"
	o.awaitOutput(ready, "pool", "show", "office")
	var burst sync.WaitGroup
	for _, user := range []string{"x", "y", "z"} {
		burst.Go(func() {
			if _, err := o.Client.Checkout(t.Context(), cadFor(user)); err != nil {
				t.Errorf("want a standby seat to give way to %s: %v", user, err)
			}
		})
	}
	burst.Wait()
	for _, l := range o.leases() {
		o.Fails(0, "lease", "revoke", fmt.Sprint(l.ID))
	}
	o.awaitOutput(ready, "pool", "show", "office", "--stale", "--endpoints", o.endpoints[0])

	o.isolateLyon()
	first, err := o.NewClient(verifying).Hold(t.Context(), cadFor("ann"))
	if err != nil {
		t.Fatalf("Ann wants the standby seat: %v", err)
	}
	o.awaitOutput("lyon: 0 of 1 ready", "pool", "show", "office", "--stale", "--endpoints", o.endpoints[0])
	_ = first.Close() // the check-in fails
	ann, err := o.NewClient(verifying).Hold(t.Context(), cadFor("ann"))
	if err != nil {
		t.Fatalf("Ann wants to resume the standby seat: %v", err)
	}
	defer ann.Close()
	if _, err := o.NewClient(verifying).Hold(t.Context(), cadFor("bob")); client.CodeOf(err) != apiv1.CodeNoLeader {
		t.Fatalf("Bob got %v, want no_leader", err)
	}

	setLine(o.Node("lyon"), line.Up)
	o.awaitOutput(fmt.Sprint(`\n`, first.Lease().ID, ` +office +cad +ann +ws .* in use  `), "lease", "list")
	o.awaitOutput(`SCARCE\nsite_isolated +1 .*\n$`, "denials", "--summary")
}
