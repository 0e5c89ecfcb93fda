package harness

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Installation is a cluster that was set up with licet init and licet join, so it uses TLS. It has
// the pool desk, whose leases last for RunTTL.
type Installation struct {
	T   *testing.T
	Dir string
	// Nodes are by name. Root is the one on which commands run.
	Nodes map[string]*InstalledNode
	Root  *InstalledNode
}

// InstalledNode is a node of an Installation.
type InstalledNode struct {
	*Process
	dir, Address string
}

// URL is the address of the node's API.
func (n *InstalledNode) URL() string { return "https://" + n.Address }

// Install creates a cluster on the first machine, and lets the others join.
func Install(t *testing.T, names ...string) *Installation {
	t.Helper()
	x := &Installation{T: t, Dir: t.TempDir(), Nodes: map[string]*InstalledNode{}}
	x.Root = x.setUp(names[0], "init", "--set", "autopilot.stabilisation=100ms")
	for _, name := range names[1:] {
		x.Join(name)
	}
	const pool = "{name: desk, contract: 'own:desk', size: 1, products: {desk: {}}, ttl_min: %s, ttl_default: %[1]s}"
	x.Write("desk.yaml", fmt.Sprintf(pool, RunTTL))
	x.Licet("pool", "apply", "-f", x.Path("desk.yaml"))
	return x
}

// Path returns the path of a file in the installation's directory.
func (x *Installation) Path(name string) string { return filepath.Join(x.Dir, name) }

// setUp runs init or join for a new machine, and returns when its node is ready.
func (x *Installation) setUp(name string, args ...string) *InstalledNode {
	x.T.Helper()
	ports, err := HoldPorts(3)
	if err == nil {
		err = ports.Release()
	}
	if err != nil {
		x.T.Fatal(err)
	}
	n := &InstalledNode{dir: x.Path(name), Address: Loopback(ports.Ports[0])}
	args = append(args, "--dir", n.dir, "--name", name, "--host", "127.0.0.1",
		"--set", "raft.heartbeat_timeout=1s", "--set", "raft.election_timeout=1s")
	for i, section := range []string{"http", "node", "gossip"} {
		args = append(args, "--set", section+".listen="+Loopback(ports.Ports[i]))
	}
	MustRun(x.T, args...)
	n.Process = x.Background(name, exec.Command(Program, "server", "--config", filepath.Join(n.dir, "licet.yaml")))
	x.Nodes[name] = n
	Eventually(x.T, name+" is ready", func() error { return ErrorOf(n.licet("cluster", "ready")) })
	return n
}

// Background starts a process for the rest of the test. Its output is shown if the test fails.
func (x *Installation) Background(name string, cmd *exec.Cmd, env ...string) *Process {
	x.T.Helper()
	log, err := os.Create(x.Path(name + ".log"))
	if err != nil {
		x.T.Fatal(err)
	}
	defer log.Close()
	cmd.Dir, cmd.Stdout, cmd.Stderr = x.Dir, log, log
	p, err := StartProcess(name, cmd, env...)
	if err != nil {
		x.T.Fatal(err)
	}
	x.T.Cleanup(func() {
		p.KillAndWait()
		if x.T.Failed() {
			x.T.Logf("%s:\n%s", name, LastLines(x.Read(name+".log"), 15))
		}
	})
	return p
}

// Read returns the text of a file in the installation's directory.
func (x *Installation) Read(name string) string {
	text, _ := os.ReadFile(x.Path(name)) // a missing file has no text
	return string(text)
}

// Write writes a file into the installation's directory.
func (x *Installation) Write(name, text string) {
	x.T.Helper()
	if err := os.WriteFile(x.Path(name), []byte(text), 0o600); err != nil {
		x.T.Fatal(err)
	}
}

// Join invites a new machine, and returns when its node is ready.
func (x *Installation) Join(name string) {
	x.T.Helper()
	invitation := x.Licet("cluster", "invite", "--config", filepath.Join(x.Root.dir, "licet.yaml"))
	x.setUp(name, "join", regexp.MustCompile(`licet join (\S+)`).FindStringSubmatch(invitation)[1])
}

// licet runs a command as root on the node's machine.
func (n *InstalledNode) licet(args ...string) (string, error) {
	code, out, errs := RunHere([]string{"LICET_CONNECTION=" + n.dir}, args...)
	if code != 0 {
		return "", fmt.Errorf("licet %s: exit status %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return out, nil
}

// Licet runs a command on the first machine, and returns its output.
func (x *Installation) Licet(args ...string) string {
	x.T.Helper()
	out, err := x.Root.licet(args...)
	if err != nil {
		x.T.Fatal(err)
	}
	return out
}

// Desktop returns the environment of a user who has the connection file desk.licet.
func (x *Installation) Desktop(user string) []string {
	return []string{
		"HOME=" + x.Path(user), "XDG_CONFIG_HOME=" + x.Path(user), "LICET_CONNECTION=" + x.Path("desk.licet"),
	}
}

// Work starts a program of Ann, which has a seat until the function that work returns is called.
func (x *Installation) Work() (finish func()) {
	x.T.Helper()
	const job = ": > began; until [ -e finished ] || [ ! -e began ]; do sleep 0.2; done"
	cmd := exec.Command(SeatProgram(x.T), "run", "desk", "desk", "--user", "ann", "--", "sh", "-c", job)
	p := x.Background("ann", cmd, x.Desktop("ann")...)
	Eventually(x.T, "the program begins", func() error { return ErrorOf(os.Stat(x.Path("began"))) })
	lease := x.lease().ID
	return func() {
		x.T.Helper()
		if now := x.lease().ID; now != lease || !p.Alive() {
			x.T.Fatalf("the program began with lease %d, and now has lease %d", lease, now)
		}
		x.Write("finished", "")
		if code := p.ExitCode(); code != 0 {
			x.T.Fatalf("the program has ended with status %d", code)
		}
	}
}

// lease returns the only lease.
func (x *Installation) lease() apiv1.Lease {
	x.T.Helper()
	o, err := client.FromFile(filepath.Join(x.Root.dir, "default.licet"))
	if err != nil {
		x.T.Fatal(err)
	}
	o.MembersDir, o.Timeout = "", Patience
	c, err := client.New(o)
	if err != nil {
		x.T.Fatal(err)
	}
	defer c.Close()
	page, err := c.Leases(x.T.Context(), client.LeasePage{Pool: "desk"})
	if err != nil || len(page.Value.Leases) != 1 {
		x.T.Fatalf("the program has lost its seat: %+v, %v", page, err)
	}
	return page.Value.Leases[0]
}

// AwaitRenewals returns when the lease has been renewed n more times.
func (x *Installation) AwaitRenewals(n uint64) {
	x.T.Helper()
	before := x.lease().Renewals
	err := PollEach(250*time.Millisecond, Patience, func() error {
		if x.lease().Renewals < before+n {
			return errors.New("the lease is not renewed")
		}
		return nil
	})
	if err != nil {
		x.T.Fatal(err)
	}
}

// AwaitOutput waits until a background process has printed a text.
func (x *Installation) AwaitOutput(name, part string) {
	x.T.Helper()
	Eventually(x.T, name+" says "+part, func() error {
		if said := x.Read(name + ".log"); !strings.Contains(said, part) {
			return errors.New(said)
		}
		return nil
	})
}

// JoinLine finds the invitation in a printed join command.
var JoinLine = regexp.MustCompile(`licet join (\S+)`)
