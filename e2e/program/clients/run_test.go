package clients

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/Shopify/toxiproxy/v2"
	"github.com/rs/zerolog"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// office is a cluster with a pool of one seat.
type office struct {
	*Cluster
	endpoints []string
}

func startOffice(t *testing.T) *office {
	t.Helper()
	c := StartCluster(t, Setup{})
	ctx := t.Context()
	contract := c.Sign(ContractYAML("office", 1, 1) + "products:\n  cad: {model: floating, quantity: 1}\n")
	_, err := c.Client.PutContract(ctx, strings.TrimSpace(contract))
	if err == nil {
		_, err = c.Client.CreatePool(ctx, apiv1.PoolDefinition{
			Name: "office", Contract: "office", Size: 1, Products: map[string]apiv1.PoolProduct{"cad": {}}, QueueLimit: 9,
			TTLMin: uint32(RunTTL / time.Second), TTLDefault: uint32(RunTTL / time.Second), TicketTTL: 30,
		})
	}
	if err == nil {
		_, err = c.Client.ActivatePool(ctx, "office")
	}
	if err != nil {
		t.Fatal(err)
	}
	return &office{c, c.Endpoints()}
}

// holder is a licet run.
type holder struct {
	*Process
	o *office
	// dir has what the program writes, errs what licet run says.
	dir, errs string
}

// run starts licet run with a shell that writes "started", with its process id, does what the script says, and the flags.
func (o *office) run(user, script string, flags ...string) *holder {
	o.T.Helper()
	return o.runWith([2]string{"office", "cad"}, user, script, flags...)
}

// runWith is run for another pool and product.
func (o *office) runWith(seat [2]string, user, script string, flags ...string) *holder {
	o.T.Helper()
	return o.runIn(nil, seat, user, script, flags...)
}

// runIn is runWith with further environment variables.
func (o *office) runIn(environ []string, seat [2]string, user, script string, flags ...string) *holder {
	o.T.Helper()
	dir, err := os.MkdirTemp(o.Dir, user+"-")
	if err != nil {
		o.T.Fatal(err)
	}
	h := &holder{o: o, dir: dir, errs: filepath.Join(dir, "stderr")}
	errs, err := os.Create(h.errs)
	if err != nil {
		o.T.Fatal(err)
	}
	defer errs.Close()
	args := append([]string{"run", seat[0], seat[1], "--user", user, "--client", "ws"}, flags...)
	cmd := exec.CommandContext(context.Background(), Program,
		append(args, "--", "sh", "-c", "echo $$ > started.new; mv started.new started; "+script)...)
	cmd.Dir, cmd.Stderr = dir, errs
	usual := []string{"LICET_ENDPOINTS=" + strings.Join(o.endpoints, ","), "LICET_TOKEN_FILE=" + o.Path("token")}
	h.Process, err = StartProcess("licet run for "+user, cmd, append(usual, environ...)...)
	if err != nil {
		o.T.Fatal(err)
	}
	o.T.Cleanup(h.KillAndWait)
	return h
}

// said waits for a file that the program writes, and returns what is in it.
func (h *holder) said(name string) string {
	h.o.T.Helper()
	var text []byte
	Eventually(h.o.T, "the program writes "+name, func() error {
		var err error
		if text, err = os.ReadFile(filepath.Join(h.dir, name)); err != nil && !h.Alive() {
			err = errors.Join(err, errors.New(h.stderr()))
		}
		return err
	})
	return strings.TrimSpace(string(text))
}

func (h *holder) stderr() string {
	text, err := os.ReadFile(h.errs)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// pid is the program's.
func (h *holder) pid() int {
	h.o.T.Helper()
	pid, err := strconv.Atoi(h.said("started"))
	if err != nil {
		h.o.T.Fatal(err)
	}
	return pid
}

// ends waits for licet run and returns its exit code, as a shell gives it.
func (h *holder) ends() int {
	h.o.T.Helper()
	select {
	case <-h.Ended:
	case <-time.After(Patience):
		h.o.T.Fatalf("licet run has not ended: %s", h.stderr())
	}
	if status := h.Cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signal() > 0 {
		return 128 + int(status.Signal())
	}
	return h.ExitCode()
}

// leases are those of the pool.
func (o *office) leases() []apiv1.Lease {
	o.T.Helper()
	a, err := o.Client.Leases(context.Background(), client.LeasePage{Pool: "office"})
	if err != nil {
		o.T.Fatal(err)
	}
	return a.Value.Leases
}

// mustRunOut waits until the lease of a holder that is gone has run out. Only a renewal that was
// already on its way may still arrive. With -timed, the seat must be free one TTL after since.
func (o *office) mustRunOut(since time.Time, what string) {
	o.T.Helper()
	renewals := map[uint64]bool{}
	Eventually(o.T, what+": the seat is free", func() error {
		leases := o.leases()
		if len(leases) == 0 {
			return nil
		}
		renewals[leases[0].Renewals] = true
		return fmt.Errorf("lease %d is active", leases[0].ID)
	})
	if len(renewals) > 2 {
		o.T.Errorf("%s: the lease was renewed %d more times", what, len(renewals)-1)
	}
	if took := time.Since(since); *Timed && took > RunTTL+time.Second {
		o.T.Errorf("%s: the seat was free only after %s", what, took)
	}
}

// mustHold sees that the seat is out.
func (o *office) mustHold(what string) {
	o.T.Helper()
	if n := len(o.leases()); n != 1 {
		o.T.Fatalf("%s: %d leases", what, n)
	}
}

// TestRun: however licet run and its program end, the exit code says it and the seat is free at once.
func TestRun(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	for _, tt := range []struct {
		script string
		want   int
	}{{"exit 0", 0}, {"exit 3", 3}, {"exit 255", 255}, {"kill -KILL $$", 128 + 9}, {"kill -ABRT $$", 128 + 6}} {
		h := o.run("ann", tt.script)
		if got := h.ends(); got != tt.want {
			t.Errorf("%s: exit code %d, want %d: %s", tt.script, got, tt.want, h.stderr())
		}
		// The answer to the return came before the end.
		if n := len(o.leases()); n != 0 || h.stderr() != "" {
			t.Errorf("%s: %d leases afterwards, and %q", tt.script, n, h.stderr())
		}
	}
}

// TestRunWaitsThroughARestart: a job keeps its place in the queue while the only node that is back knows no token yet.
func TestRunWaitsThroughARestart(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	secret := o.TokenFor(apiv1.TokenCreation{Name: "ci", Role: "client", Pools: []string{"office"}}).Token
	o.Takes(apiv1.Checkout{Pool: "office", Product: "cad", User: "ann", TTL: 600}, "")
	h := o.run("bob", "true", "--token-file", o.Write("ci.token", secret))
	Eventually(t, "the job waits", func() error {
		if said := h.stderr(); !strings.Contains(said, "position 1") {
			return errors.New(said)
		}
		return nil
	})
	o.Kill(o.Nodes...)
	o.Nodes[0].Start()
	Eventually(t, "the node has answered the job", func() error {
		if _, err := o.Nodes[0].Status(); err != nil {
			return err
		}
		if _, text := o.Nodes[0].Scrape(Token); !strings.Contains(text, " /v1/tickets/") &&
			!strings.Contains(text, " /v1/pools/") {
			return errors.New("its metrics count no such request")
		}
		return nil
	})
	o.Nodes[1].Start()
	o.Nodes[2].Start()
	o.WaitReady(o.Nodes...)
	o.Fails(0, "lease", "revoke", "1")
	if got := h.ends(); got != 0 {
		t.Errorf("exit code %d: %s", got, h.stderr())
	}
}

// TestRunPassesSignalsOn: the program gets them and decides itself, and the seat lasts as long as it does.
func TestRunPassesSignalsOn(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	for name, x := range map[string]syscall.Signal{
		"TERM": syscall.SIGTERM, "INT": syscall.SIGINT, "HUP": syscall.SIGHUP, "USR1": syscall.SIGUSR1,
	} {
		h := o.run("ann", "trap 'echo > told' "+name+"; : > ready; until test -e end; do sleep 0.05; done; exit 7")
		h.said("ready")
		if err := h.Signal(x); err != nil {
			t.Fatal(err)
		}
		h.said("told")
		o.mustHold("after " + name)
		if err := os.WriteFile(filepath.Join(h.dir, "end"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := h.ends(); got != 7 {
			t.Errorf("%s: exit code %d, want 7: %s", name, got, h.stderr())
		}
		if n := len(o.leases()); n != 0 {
			t.Fatalf("%s: %d leases after the program has ended", name, n)
		}
	}
	h := o.run("ann", "exec sleep 600")
	h.pid()
	if err := h.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if got := h.ends(); got != 128+15 || len(o.leases()) != 0 {
		t.Errorf("exit code %d, want 143; %d leases", got, len(o.leases()))
	}
}

// TestRunStaysWithAllThatRuns: the seat is for what the program started, too, be it a launcher that ends at once or a
// wrapper that is told to end.
func TestRunStaysWithAllThatRuns(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the seat is for the program alone")
	}
	t.Parallel()
	o := startOffice(t)
	const launcher = "setsid sh -c 'echo $$ > tool.new; mv tool.new tool; until test -e end; do sleep 0.05; done' & " +
		"until test -e tool; do sleep 0.05; done; exit 6" // until then, the tool may still be called setsid
	for _, tt := range []struct {
		name, script string
		end          func(*holder) error
		want         int
	}{
		{"a launcher", launcher, func(h *holder) error { return os.WriteFile(filepath.Join(h.dir, "end"), nil, 0o600) }, 6},
		{"a launcher that is told to end", launcher, func(h *holder) error { return h.Signal(syscall.SIGTERM) }, 6},
		{
			"a wrapper", "sleep 600 & echo $! > tool.new; mv tool.new tool; wait",
			func(h *holder) error { return h.Signal(syscall.SIGTERM) }, 128 + 15,
		},
	} {
		h := o.run("ann", tt.script)
		tool, err := strconv.Atoi(h.said("tool"))
		if err != nil {
			t.Fatal(err)
		}
		if tt.want == 6 {
			Eventually(t, "it says why it stays", func() error {
				if !strings.Contains(h.stderr(), fmt.Sprintf("sh (%d)", tool)) || !strings.Contains(h.stderr(), "--leftovers end") {
					return errors.New(h.stderr())
				}
				return nil
			})
		}
		o.mustHold(tt.name)
		if err := tt.end(h); err != nil {
			t.Fatal(err)
		}
		if got := h.ends(); got != tt.want || len(o.leases()) != 0 {
			t.Errorf("%s: exit code %d, want %d; %d leases: %s", tt.name, got, tt.want, len(o.leases()), h.stderr())
		}
		if err := syscall.Kill(tool, 0); err == nil {
			t.Errorf("%s: its tool goes on without a seat", tt.name)
		}
	}
}

// TestRunLeftovers: a helper that stays need not keep the seat.
func TestRunLeftovers(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the seat is for the program alone")
	}
	t.Parallel()
	o := startOffice(t)
	for what, stays := range map[string]bool{"end": false, "leave": true} {
		h := o.run("ann", "setsid sleep 600 & echo $! > helper; exit 6", "--leftovers", what)
		if got := h.ends(); got != 6 || len(o.leases()) != 0 || h.stderr() != "" {
			t.Errorf("%s: exit code %d, %d leases: %s", what, got, len(o.leases()), h.stderr())
		}
		helper, err := strconv.Atoi(h.said("helper"))
		if err != nil {
			t.Fatal(err)
		}
		if runs := syscall.Kill(helper, syscall.SIGKILL) == nil; runs != stays {
			t.Errorf("%s: that the helper runs is %v", what, runs)
		}
	}
	if h := o.run("ann", "exit 0", "--leftovers", "eat"); h.ends() != 2 || !strings.Contains(h.stderr(), "not wait, end or leave") {
		t.Errorf("exit code %d: %s", h.ExitCode(), h.stderr())
	}
}

// TestRunLosesItsGuard: if the guard is killed, licet ends the job itself before it returns the seat.
func TestRunLosesItsGuard(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere licet can't find the job without its guard")
	}
	t.Parallel()
	o := startOffice(t)
	h := o.run("ann", "setsid sleep 600 & echo $! > helper; kill -KILL $PPID; wait")
	if got := h.ends(); got != 128+9 || len(o.leases()) != 0 {
		t.Errorf("exit code %d, %d leases: %s", got, len(o.leases()), h.stderr())
	}
	if helper, err := strconv.Atoi(h.said("helper")); err != nil || syscall.Kill(helper, 0) == nil && !Zombie(helper) {
		t.Errorf("the helper goes on without a seat: %v", err)
	}
}

// TestRunIsKilled (K2): nobody can return the seat any more. It is free within its TTL, and the program does not go on without it.
func TestRunIsKilled(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	h := o.run("ann", "exec sleep 600")
	pid := h.pid()
	// It was renewed by then.
	Eventually(t, "it is renewed", func() error {
		if l := o.leases(); len(l) != 1 || l[0].Renewals == 0 {
			return fmt.Errorf("%+v", l)
		}
		return nil
	})
	h.KillAndWait()
	killed := time.Now()
	Eventually(t, "the program ends", func() error {
		if err := syscall.Kill(pid, 0); err == nil && !Zombie(pid) {
			return errors.New("it runs")
		}
		return nil
	})
	o.mustRunOut(killed, "KILL")
	if time.Since(killed) < RunTTL/3 {
		t.Errorf("it was free after %s, as if somebody had returned it", time.Since(killed))
	}
}

// TestRunOutlivesNodes: a node that goes is not noticed, be it the leader or the one that is asked. Killed while it is gone, licet
// run leaves the seat to its TTL as ever.
func TestRunOutlivesNodes(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	h := o.run("ann", "exec sleep 600")
	h.pid()
	leader := o.Leader()
	leader.Kill()
	renewed := func() uint64 {
		if l := o.leases(); len(l) == 1 {
			return l[0].Renewals
		}
		return 0
	}
	for before, n := renewed(), 0; n < 2; n++ {
		Eventually(t, "it is renewed", func() error {
			if now := renewed(); now <= before {
				return fmt.Errorf("%d renewals, %d before: %s", now, before, h.stderr())
			}
			return nil
		})
		before = renewed()
	}
	if !h.Alive() || h.stderr() != "" {
		t.Fatalf("it has noticed: %s", h.stderr())
	}
	h.KillAndWait()
	o.mustRunOut(time.Now(), "KILL with a node gone")
}

// reachThroughProxies puts a proxy before each node, for the programs that start later. It returns the switch of that
// network.
func (o *office) reachThroughProxies() (setNetwork func(up bool)) {
	server := toxiproxy.NewServer(toxiproxy.NewMetricsContainer(nil), zerolog.New(io.Discard))
	var proxies []*toxiproxy.Proxy
	setNetwork = func(up bool) {
		for _, p := range proxies {
			if !up {
				p.Stop()
			} else if err := p.Start(); err != nil {
				o.T.Fatal(err)
			}
		}
	}
	for _, endpoint := range o.endpoints {
		node := strings.TrimPrefix(endpoint, "http://")
		proxies = append(proxies, toxiproxy.NewProxy(server, endpoint, "127.0.0.1:0", node))
	}
	setNetwork(true)
	o.T.Cleanup(func() { setNetwork(false) })
	o.endpoints = nil
	for _, p := range proxies {
		o.endpoints = append(o.endpoints, "http://"+p.Listen)
	}
	return setNetwork
}

// notes waits until licet run has printed a text.
func (h *holder) notes(text string) {
	h.o.T.Helper()
	Eventually(h.o.T, "licet run says "+text, func() error {
		if !strings.Contains(h.stderr(), text) {
			return errors.New(h.stderr())
		}
		return nil
	})
}

// With --on-loss warn, a program that has lost the network is told before the seat is anybody else's, and goes on.
func TestRunOnlyWarns(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	setNetwork := o.reachThroughProxies()
	h := o.run("ann", "until test -e told; do sleep 0.05; done; exit 5", "--on-loss", "warn")
	h.pid()
	setNetwork(false)
	cut := time.Now()
	h.notes("the program keeps running")
	o.mustHold("when the program was told")
	if err := os.WriteFile(filepath.Join(h.dir, "told"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	o.mustRunOut(cut, "without a network")
	if got := h.ends(); got != 5 {
		t.Errorf("exit code %d, want 5: %s", got, h.stderr())
	}
}

// TestRunWaits (Q1 to Q3): who waits is told where it stands, gets the seat in its turn, and leaves the queue when it is told to end.
func TestRunWaits(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	first := o.run("ann", "until test -e end; do sleep 0.05; done")
	first.pid()
	if h := o.run("cid", "exit 0", "--wait", "0"); h.ends() != 3 || !strings.Contains(h.stderr(), "licet: ") {
		t.Errorf("exit code %d without a queue: %s", h.ExitCode(), h.stderr())
	}
	if h := o.run("cid", "exit 0", "--wait", "1s"); h.ends() != 3 || !strings.Contains(h.stderr(), "no seat became free within 1s") {
		t.Errorf("exit code %d after a second: %s", h.ExitCode(), h.stderr())
	}
	second := o.run("bob", "exit 4")
	third := o.run("cid", "exit 0")
	waits := func(h *holder) {
		t.Helper()
		Eventually(t, "it waits", func() error {
			if !strings.Contains(h.stderr(), "note: waiting for a seat: position ") {
				return errors.New(h.stderr())
			}
			return nil
		})
	}
	waits(second)
	waits(third)
	if err := third.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if got := third.ends(); got != 128+15 {
		t.Errorf("exit code %d of who waits no more: %s", got, third.stderr())
	}
	if a, err := o.Client.Tickets(t.Context(), "office", 0, 9); err != nil || len(a.Value.Tickets) != 1 {
		t.Errorf("tickets %+v, %v", a, err)
	}
	if err := os.WriteFile(filepath.Join(first.dir, "end"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if a, b := first.ends(), second.ends(); a != 0 || b != 4 {
		t.Errorf("exit codes %d and %d: %s", a, b, second.stderr())
	}
	if n := len(o.leases()); n != 0 {
		t.Errorf("%d leases", n)
	}
}
