package clients

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/dev/line"
	. "github.com/licet/licet/e2e/harness"
)

// startBranch starts a cluster whose users reach only Lyon. It returns the options of a program that verifies proofs.
func startBranch(t testing.TB) (*office, client.Options) {
	c := StartCluster(t, Setup{Prepare: func(n *Node) { setLine(n, line.Up) }})
	binding := regexp.MustCompile(`cluster_key: \S+`).FindString(c.Fails(0, "cluster", "keys"))
	const products = "\nproducts:\n  cad: {model: floating, quantity: 3}\n  fem: {model: floating, quantity: 100}\n"
	c.Write("office.contract", c.Sign(ContractYAML("office", 1, 1)+binding+products))
	c.Fails(0, "contract", "apply", c.Path("office.contract"))
	for _, pool := range []string{
		"name: office, contract: office, size: 3, products: {cad: {}}",
		`name: rigs, contract: "own:rigs", size: 1, products: {rig: {}}, seats: [{name: a, values: {PORT: tty7}}]`,
	} {
		c.Write("pool.yaml", "{"+pool+", queue_limit: 9, ttl_min: 10, ttl_default: 10, ride_out: 14400}")
		c.Fails(0, "pool", "apply", "-f", c.Path("pool.yaml"))
	}
	key, err := os.ReadFile(c.Path("vendor.pub"))
	if err != nil {
		t.Fatal(err)
	}
	o := &office{c, []string{c.Node("lyon").URL()}}
	return o, client.Options{Endpoints: o.endpoints, VendorKeys: key}
}

// isolateLyon returns once the node knows that it is isolated.
func (o *office) isolateLyon() {
	setLine(o.Node("lyon"), line.Cut)
	o.T.Cleanup(func() { setLine(o.Node("lyon"), line.Up) })
	c := o.NewClient(client.Options{Endpoints: o.endpoints})
	Eventually(o.T, "Lyon knows that it is isolated", func() error {
		_, err := c.Checkout(client.WithDryRun(o.T.Context()), cadFor("eve"))
		if !strings.Contains(fmt.Sprint(err), "Site lyon") {
			return fmt.Errorf("it says: %w", err)
		}
		return nil
	})
}

func cadFor(user string) apiv1.Checkout {
	return apiv1.Checkout{Product: "cad", User: user, Client: "ws"}
}

// S7: a Go program, an application with licet-seat and a CI runner start again during a partition.
func TestProgramsResumeAtAnIsolatedSite(t *testing.T) { Early(t, resumeAtAnIsolatedSite) }

func resumeAtAnIsolatedSite(t *testing.T) {
	o, verifying := startBranch(t)
	ann, err := o.NewClient(verifying).Hold(t.Context(), cadFor("ann"))
	if err != nil {
		t.Fatal(err)
	}
	lease := ann.Lease().ID
	application := o.holdWithLibrary(t, verifying.VendorKeys)
	rigs := [2]string{"rigs", "rig"}
	job := o.runWith(rigs, "ci", "until [ -e ../done ]; do sleep 0.1; done")
	job.pid()
	o.isolateLyon()

	for range 2 {
		_ = ann.Close() // the check-in fails
		if ann, err = o.NewClient(verifying).Hold(t.Context(), cadFor("ann")); err != nil {
			t.Fatalf("Ann wants her seat again: %v", err)
		}
		if left := time.Until(ann.CutUntil()); left < 3*time.Hour || left > 4*time.Hour+RunTTL {
			t.Errorf("Ann can work for %s, want nearly four hours", left)
		}
		application.KillAndWait()
		application = o.holdWithLibrary(t, verifying.VendorKeys)
	}
	defer ann.Close()
	if early := o.runWith(rigs, "ci", "true", "--wait", "0"); early.ends() != 6 {
		t.Errorf("beside a running job, want status 6: %s", early.stderr())
	}
	next := o.runWith(rigs, "ci", "env > env")
	o.Write("done", "")
	if next.ends() != 0 || !strings.Contains(next.said("env"), "PORT=tty7") {
		t.Errorf("want the next job to run with the rig's values: %s", next.stderr())
	}

	application.KillAndWait()
	setLine(o.Node("lyon"), line.Up)
	Eventually(t, "only Ann's lease is left, and the quorum renews it", func() error {
		a, err := o.Client.Leases(t.Context(), client.LeasePage{})
		if err == nil && (len(a.Value.Leases) != 1 || a.Value.Leases[0].ID != lease || !ann.CutUntil().IsZero()) {
			return fmt.Errorf("%+v", a.Value.Leases)
		}
		return err
	})
}

// holdWithLibrary starts licet-seat as a library does, and returns once it holds a seat.
func (o *office) holdWithLibrary(t *testing.T, vendorKey []byte) *Process {
	t.Helper()
	cmd := exec.Command(SeatProgram(t), "keep", "1")
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	p, err := StartProcess("licet-seat", cmd,
		"XDG_CONFIG_HOME="+o.Dir, "LICET_ENDPOINTS="+o.endpoints[0], "LICET_TOKEN_FILE="+o.Path("token"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.KillAndWait)
	fmt.Fprintf(in, "take\tproduct=cad\tvendor_key=%s\n", strings.ReplaceAll(string(vendorKey), "\n", "%0A"))
	var said []string
	for lines := bufio.NewScanner(out); lines.Scan(); said = append(said, lines.Text()) {
		if strings.HasPrefix(lines.Text(), "held") {
			return p
		}
	}
	t.Fatalf("licet-seat said %q, want a seat", said)
	return nil
}

// BenchmarkIsolatedStart measures how long a new program waits for its seat or its denial, once its node knows that it
// is isolated. The program's first two addresses are silent, like those of other sites. The target is 3 seconds.
func BenchmarkIsolatedStart(b *testing.B) {
	o, options := startBranch(b)
	o.Write("pool.yaml", "{name: spare, contract: office, size: 100, ride_out: 14400, "+
		"products: {fem: {standby: {lyon: 100}}}}")
	o.Fails(0, "pool", "apply", "-f", o.Path("pool.yaml"))
	o.awaitOutput("100 of 100 ready", "pool", "show", "spare")
	seat, err := o.NewClient(options).Hold(b.Context(), cadFor("ann"))
	if err != nil {
		b.Fatal(err)
	}
	o.isolateLyon()
	_ = seat.Close() // the check-in fails
	for range 2 {
		silent, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = silent.Close() })
		options.Endpoints = append([]string{"https://" + silent.Addr().String()}, options.Endpoints...)
	}
	for _, x := range []struct {
		name string
		ask  apiv1.Checkout
		want apiv1.Code
	}{
		{"resumed", cadFor("ann"), ""},
		{"standby", apiv1.Checkout{Product: "fem", Client: "ws"}, ""},
		{"denied", cadFor("bob"), apiv1.CodeNoLeader},
	} {
		b.Run(x.name, func(b *testing.B) {
			var took []time.Duration
			for b.Loop() {
				ask := x.ask
				if ask.User == "" {
					ask.User = fmt.Sprint("newcomer", len(took))
				}
				begun := time.Now()
				seat, err := o.NewClient(options).Hold(b.Context(), ask)
				took = append(took, time.Since(begun))
				if client.CodeOf(err) != x.want {
					b.Fatalf("%v, want the code %q", err, x.want)
				}
				if seat != nil {
					seat.Events()
					_ = seat.Close()
				}
			}
			ReportTimes(b, took)
		})
	}
}
