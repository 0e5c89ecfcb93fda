package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// installation is a cluster that was set up with licet init and licet join, so it uses TLS. It has
// the pool desk, whose leases last for runTTL.
type installation struct {
	t   *testing.T
	dir string
	// nodes are by name. root is the one on which commands run.
	nodes map[string]*installedNode
	root  *installedNode
}

type installedNode struct {
	*process
	dir, address string
}

func (n *installedNode) url() string { return "https://" + n.address }

// install creates a cluster on the first machine, and lets the others join.
func install(t *testing.T, names ...string) *installation {
	t.Helper()
	x := &installation{t: t, dir: t.TempDir(), nodes: map[string]*installedNode{}}
	x.root = x.setUp(names[0], "init", "--set", "autopilot.stabilisation=100ms")
	for _, name := range names[1:] {
		x.join(name)
	}
	const pool = "{name: desk, contract: 'own:desk', size: 1, products: {desk: {}}, ttl_min: %s, ttl_default: %[1]s}"
	x.write("desk.yaml", fmt.Sprintf(pool, runTTL))
	x.licet("pool", "apply", "-f", x.path("desk.yaml"))
	return x
}

func (x *installation) path(name string) string { return filepath.Join(x.dir, name) }

// setUp runs init or join for a new machine, and returns when its node is ready.
func (x *installation) setUp(name string, args ...string) *installedNode {
	x.t.Helper()
	ports, err := holdPorts(3)
	if err == nil {
		err = ports.release()
	}
	if err != nil {
		x.t.Fatal(err)
	}
	n := &installedNode{dir: x.path(name), address: loopback(ports.ports[0])}
	args = append(args, "--dir", n.dir, "--name", name, "--host", "127.0.0.1",
		"--set", "raft.heartbeat_timeout=1s", "--set", "raft.election_timeout=1s")
	for i, section := range []string{"http", "node", "gossip"} {
		args = append(args, "--set", section+".listen="+loopback(ports.ports[i]))
	}
	mustRun(x.t, args...)
	n.process = x.background(name, exec.Command(program, "server", "--config", filepath.Join(n.dir, "licet.yaml")))
	x.nodes[name] = n
	eventually(x.t, name+" is ready", func() error { return second(n.licet("cluster", "ready")) })
	return n
}

func second[T any](_ T, err error) error { return err }

// background starts a process for the rest of the test. Its output is shown if the test fails.
func (x *installation) background(name string, cmd *exec.Cmd, env ...string) *process {
	x.t.Helper()
	log, err := os.Create(x.path(name + ".log"))
	if err != nil {
		x.t.Fatal(err)
	}
	defer log.Close()
	cmd.Dir, cmd.Stdout, cmd.Stderr = x.dir, log, log
	p, err := start(name, cmd, env...)
	if err != nil {
		x.t.Fatal(err)
	}
	x.t.Cleanup(func() {
		p.kill()
		if x.t.Failed() {
			x.t.Logf("%s:\n%s", name, lastLines(x.read(name+".log"), 15))
		}
	})
	return p
}

func (x *installation) read(name string) string {
	text, _ := os.ReadFile(x.path(name)) // a missing file has no text
	return string(text)
}

func (x *installation) write(name, text string) {
	x.t.Helper()
	if err := os.WriteFile(x.path(name), []byte(text), 0o600); err != nil {
		x.t.Fatal(err)
	}
}

func (x *installation) join(name string) {
	x.t.Helper()
	invitation := x.licet("cluster", "invite", "--config", filepath.Join(x.root.dir, "licet.yaml"))
	x.setUp(name, "join", regexp.MustCompile(`licet join (\S+)`).FindStringSubmatch(invitation)[1])
}

// licet runs a command as root on the node's machine.
func (n *installedNode) licet(args ...string) (string, error) {
	code, out, errs := runHere([]string{"LICET_CONNECTION=" + n.dir}, args...)
	if code != 0 {
		return "", fmt.Errorf("licet %s: exit status %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return out, nil
}

func (x *installation) licet(args ...string) string {
	x.t.Helper()
	out, err := x.root.licet(args...)
	if err != nil {
		x.t.Fatal(err)
	}
	return out
}

// desktop returns the environment of a user who has the connection file desk.licet.
func (x *installation) desktop(user string) []string {
	return []string{"HOME=" + x.path(user), "XDG_CONFIG_HOME=" + x.path(user), "LICET_CONNECTION=" + x.path("desk.licet")}
}

// work starts a program of Ann, which has a seat until the function that work returns is called.
func (x *installation) work() (finish func()) {
	x.t.Helper()
	const job = ": > began; until [ -e finished ] || [ ! -e began ]; do sleep 0.2; done"
	cmd := exec.Command(seatProgram(x.t), "run", "desk", "desk", "--user", "ann", "--", "sh", "-c", job)
	p := x.background("ann", cmd, x.desktop("ann")...)
	eventually(x.t, "the program begins", func() error { return second(os.Stat(x.path("began"))) })
	lease := x.lease().ID
	return func() {
		x.t.Helper()
		if now := x.lease().ID; now != lease || !p.alive() {
			x.t.Fatalf("the program began with lease %d, and now has lease %d", lease, now)
		}
		x.write("finished", "")
		if code := p.exitCode(); code != 0 {
			x.t.Fatalf("the program has ended with status %d", code)
		}
	}
}

// lease returns the only lease.
func (x *installation) lease() apiv1.Lease {
	x.t.Helper()
	o, err := client.FromFile(filepath.Join(x.root.dir, "default.licet"))
	if err != nil {
		x.t.Fatal(err)
	}
	o.MembersDir, o.Timeout = "", patience
	c, err := client.New(o)
	if err != nil {
		x.t.Fatal(err)
	}
	defer c.Close()
	page, err := c.Leases(x.t.Context(), client.LeasePage{Pool: "desk"})
	if err != nil || len(page.Value.Leases) != 1 {
		x.t.Fatalf("the program has lost its seat: %+v, %v", page, err)
	}
	return page.Value.Leases[0]
}

// awaitRenewals returns when the lease has been renewed n more times.
func (x *installation) awaitRenewals(n uint64) {
	x.t.Helper()
	before := x.lease().Renewals
	err := pollEach(250*time.Millisecond, patience, func() error {
		if x.lease().Renewals < before+n {
			return errors.New("the lease is not renewed")
		}
		return nil
	})
	if err != nil {
		x.t.Fatal(err)
	}
}

// E5: all three machines are replaced while a desktop works, and its connection file stays as it was.
func TestAllMachinesAreReplaced(t *testing.T) {
	t.Parallel()
	x := install(t, sites...)
	x.licet("token", "create", "desktops", "--role", "client", "--pools", "*", "--connection", x.path("desk.licet"))
	finish := x.work()
	for i, name := range []string{"nantes", "quimper", "rennes"} {
		x.join(name)
		x.root = x.nodes[name]
		x.licet("cluster", "replace", sites[i], name)
		x.nodes[sites[i]].kill()
		x.awaitRenewals(2)
	}
	finish()
	if out := x.licet("doctor", "--config", x.path("nantes/licet.yaml")); !strings.Contains(out, "not the address of any member") {
		t.Errorf("the node's first peer was removed, and doctor says:\n%s", out)
	}

	seat := seatProgram(t)
	// A node's list of members can be a second old.
	eventually(t, "the desktop uses only the new nodes", func() error {
		code, out, errs := runBy(t, seat, x.desktop("ann"), "check")
		isUsed := func(name string) bool { return strings.Contains(out, x.nodes[name].url()) }
		if code != 0 || !isUsed("rennes") || slices.ContainsFunc(sites, isUsed) {
			return errors.New(out + errs)
		}
		return nil
	})
	wants := func(by, user string, code int, part, line string) {
		t.Helper()
		got, out, errs := runBy(t, by, x.desktop(user), strings.Fields(line)...)
		if got != code || !strings.Contains(out+errs, part) {
			t.Errorf("%s: wanted status %d and %q, got %d:\n%s%s", line, code, part, got, out, errs)
		}
	}
	wants(seat, "ann", 0, "drawing", "run desk desk -- echo drawing")
	wants(program, "ann", 0, "drawing", "run desk desk -- echo drawing")
	for _, line := range []string{"cluster ready", "status"} {
		wants(program, "ann", 0, x.root.url(), line)
	}
	// Bob has not been in touch with the cluster, so only a new connection file helps him.
	wants(seat, "bob", 6, "No license server responded", "run desk desk --timeout 1s -- true")

	library := exec.CommandContext(t.Context(), seat, "keep", "1")
	requests, err := library.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	defer requests.Close()
	x.background("library", library, x.desktop("ann")...)
	fmt.Fprint(requests, "take\tproduct=desk\tpool=desk\n")
	x.awaitOutput("library", "held")
}

func (x *installation) awaitOutput(name, part string) {
	x.t.Helper()
	eventually(x.t, name+" says "+part, func() error {
		if said := x.read(name + ".log"); !strings.Contains(said, part) {
			return errors.New(said)
		}
		return nil
	})
}
