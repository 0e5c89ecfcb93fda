package clients

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/dev/line"
	. "github.com/licet/licet/e2e/harness"
)

// S1 to S4: Lyon is cut off for ten lease times, and its node is killed meanwhile. A program there
// goes on, is told once, and keeps its lease. Nobody else gets its seat.
func TestRunRidesOutACut(t *testing.T) { Early(t, rideOutACut) }

func rideOutACut(t *testing.T) {
	c := StartCluster(t, Setup{Prepare: func(n *Node) { setLine(n, line.Up) }})
	lyon, paris := c.Node("lyon"), c.Node("paris")
	c.Write("office.contract",
		c.Sign(ContractYAML("office", 1,
			1)+regexp.MustCompile(`cluster_key: \S+`).FindString(c.Fails(0, "cluster", "keys"))+
			"\nproducts:\n  cad: {model: floating, quantity: 2}\n"))
	c.Write("office.yaml", "{name: office, contract: office, size: 2, products: {cad: {}}, queue_limit: 9, ttl_min: 10, ttl_default: 10, ride_out: 14400}")
	c.Fails(0, "contract", "apply", c.Path("office.contract"))
	c.Fails(0, "pool", "apply", c.Path("office.yaml"))
	says := func(n *Node, want string, args ...string) {
		t.Helper()
		Eventually(t, fmt.Sprintf("%s says %q", n.ID, want), func() error {
			_, out, errs := RunLicet(t,
				[]string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN_FILE=" + c.Path("token")}, args...)
			if !strings.Contains(out+errs, want) {
				return errors.New(out + errs)
			}
			return nil
		})
	}

	// Both desktops reach only Lyon. Bob's program wants proofs.
	o := &office{c, []string{lyon.URL()}}
	key, err := os.ReadFile(c.Path("vendor.pub"))
	if err != nil {
		t.Fatal(err)
	}
	ann := o.run("ann", "exec sleep 600")
	pid, lease := ann.pid(), o.leases()[0]
	bob, err := c.NewClient(client.Options{Endpoints: o.endpoints, VendorKeys: key}).
		Hold(t.Context(), apiv1.Checkout{Product: "cad", User: "bob", Client: "ws"})
	if err != nil {
		t.Fatal(err)
	}
	defer bob.Close()
	bob.Events()
	// works returns when the programs have gone on until so many lease times after the cut.
	var cut time.Time
	works := func(ttls int) {
		t.Helper()
		select {
		case <-ann.Ended:
			t.Fatalf("after %s: %s", time.Since(cut), ann.stderr())
		case <-bob.Lost():
			t.Fatalf("after %s: %v", time.Since(cut), bob.Err())
		case <-time.After(time.Until(cut.Add(time.Duration(ttls) * RunTTL))):
		}
	}

	setLine(lyon, line.Cut)
	cut = time.Now()
	works(2)
	const isolated = "site lyon is unreachable: 2 seats stay in use for the partition grace period, until"
	says(lyon, isolated, "status")
	says(paris, isolated, "status")
	says(lyon, "a network partition has isolated it", "run", "office", "cad", "--wait", "0", "--", "true")

	lyon.Kill()
	lyon.Start()
	works(10)
	says(paris, "2 of 2 in use", "checkout", "office", "cad", "--user", "eve", "--client", "ws")
	says(paris, "will end when lyon is reachable again, or at ", "lease", "revoke", fmt.Sprint(bob.Lease().ID))
	says(paris, "revoked, ends when node lyon is reachable again, at ", "lease", "list")

	setLine(lyon, line.Up)
	Eventually(t, "Ann hears that the outage is over, and Bob's seat is free", func() error {
		leases := o.leases()
		if len(leases) != 1 || leases[0].ID != lease.ID || !strings.Contains(ann.stderr(), "reachable again") {
			return fmt.Errorf("%+v: %s", leases, ann.stderr())
		}
		return nil
	})
	if client.CodeOf(bob.Err()) != apiv1.CodeLeaseEnded {
		t.Errorf("Bob's seat is free, and he has heard: %v", bob.Err())
	}
	told := regexp.MustCompile(`^note: A network outage has disconnected site lyon .* ` +
		`you can work until \d\d:\d\d\.\nnote: .* reachable again\. You can keep working\.\n$`)
	if err := syscall.Kill(pid, 0); err != nil || !ann.Alive() || !told.MatchString(ann.stderr()) {
		t.Errorf("the program: %v\n%s", err, ann.stderr())
	}
}

func setLine(n *Node, state string) { n.Cluster.Write(line.File(n.ID), state) }
