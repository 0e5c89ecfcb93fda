//go:build suites && linux

package runbook

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/internal/connection"
)

// reader follows a page: with a shell in a directory, and a cluster that `licet dev` made there, or the source.
type reader struct {
	t *testing.T
	// dir is where the commands run, scratch where the test keeps what is its own.
	dir, scratch string
	base         int
	nodes        map[string]*Process
	// terminals are the commands that go on beside the shell.
	terminals []*Process
	shell     *exec.Cmd
	input     io.WriteCloser
	ends      *bufio.Reader
	// output is what the last commands said; goesOn: they say more.
	output func() string
	goesOn bool
	// sourced says that the reader began with nothing but the source.
	sourced bool
	// inbox stands for the mail server and the webhook of examples.
	inbox *Inbox
}

// TestPages follows README.md and each page of docs/ from top to bottom, and fails where a command does or says something else than the
// page shows. What it leaves to TestPackageInstalled is what that follows; what no test follows TestPagesAreUnderstood counts.
func TestPages(t *testing.T) {
	for _, tool := range []string{"bash", "make", "sed", "grep", "curl", "openssl", "python3"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Fatalf("the pages' commands need %s: install it", tool)
		}
	}
	SeatProgram(t) // the pages find it beside licet
	for _, name := range Pages(t) {
		t.Run(PageName(name), func(t *testing.T) {
			parts := slices.DeleteFunc(MustReadPage(t, name), func(s *Section) bool {
				return s.Excuse != "" || s.Place == PlaceMachines || !slices.ContainsFunc(s.Fences, (*Fence).Followed)
			})
			if len(parts) > 0 {
				t.Parallel()
				newReader(t).read(parts)
			}
		})
	}
}

// read follows the parts of a page.
func (r *reader) read(parts []*Section) {
	r.t.Helper()
	for i, s := range parts {
		switch {
		case s.Place == PlaceSource:
			r.newSource()
		case i == 0, s.Place == PlaceNew:
			r.newCluster()
		}
		if r.shell == nil {
			r.startShell()
		}
		for _, f := range s.Fences {
			if f.Followed() {
				r.follow(f)
			}
		}
	}
	r.closeTerminals()
	r.lookThroughLogs()
}

func newReader(t *testing.T) *reader {
	t.Helper()
	r := &reader{
		t: t, dir: filepath.Join(ClusterDir(t), "work"), scratch: t.TempDir(), nodes: map[string]*Process{},
		base: DevBasePort(t), inbox: StartInbox(t),
	}
	if err := os.MkdirAll(r.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		r.shellGone()
		r.closeTerminals()
		for id := range r.nodes {
			r.kill(id)
		}
		if t.Failed() {
			logs, _ := filepath.Glob(filepath.Join(r.dir, "licet-dev", "*.log"))
			for _, name := range logs {
				text, _ := os.ReadFile(name)
				t.Logf("%s, its last lines:\n%s", filepath.Base(name), LastLines(string(text), 40))
			}
		}
	})
	return r
}

// newSource has the reader begin with a copy of the source, as a clone has it, and nothing else.
func (r *reader) newSource() {
	r.t.Helper()
	r.usePorts()
	r.sourced = true
	err := filepath.WalkDir(Root, func(name string, e fs.DirEntry, err error) error {
		local, _ := filepath.Rel(Root, name)
		if err != nil || local == "." {
			return err
		}
		top, _, _ := strings.Cut(local, string(filepath.Separator))
		if strings.HasPrefix(top, ".") || strings.HasPrefix(top, "licet") || top == "dist" || top == "e2e" {
			if e.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if e.IsDir() {
			return os.MkdirAll(filepath.Join(r.dir, local), 0o700)
		}
		text, err := os.ReadFile(name)
		return errors.Join(err, os.WriteFile(filepath.Join(r.dir, local), text, 0o600))
	})
	if err != nil {
		r.t.Fatal(err)
	}
	// A compiler's cache that is cold takes minutes; what the page builds then takes as long as anything else.
	build := exec.Command("make", "build")
	build.Dir, build.Env = r.dir, CleanEnvironment()
	if text, err := build.CombinedOutput(); err != nil {
		r.t.Fatalf("make build: %v\n%s", err, text)
	}
	r.remove(filepath.Join(r.dir, "licet"))
}

// makeCluster has `licet dev` make secrets and configurations, of which each cluster of the page is a fresh copy.
func (r *reader) makeCluster() {
	r.t.Helper()
	for range 5 {
		var said LockedBuffer
		cmd := exec.Command(Program, "dev", "--base-port", strconv.Itoa(r.base))
		cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, &said, &said
		p, err := StartProcess("licet dev", cmd)
		if err != nil {
			r.t.Fatal(err)
		}
		Eventually(r.t, "licet dev has made a cluster", func() error {
			if p.Alive() && !strings.Contains(said.String(), "Ctrl-C") {
				return errors.New(said.String())
			}
			return nil
		})
		_ = p.Signal(syscall.SIGINT)
		if code := p.ExitCode(); code != 0 && !strings.Contains(said.String(), "choose others with --base-port") {
			r.t.Fatalf("licet dev ended with %d:\n%s", code, said.String())
		} else if code == 0 {
			break
		}
		r.base = DevBasePort(r.t)
	}
	made, kept := filepath.Join(r.dir, "licet-dev"), filepath.Join(r.scratch, "licet-dev")
	for _, id := range Sites {
		r.remove(filepath.Join(made, id), filepath.Join(made, id+".log"), filepath.Join(made, id+".pid"))
	}
	r.copy(kept, made)
}

// copy copies the files of a directory, which are secret.
func (r *reader) copy(to, from string) {
	r.t.Helper()
	entries, err := os.ReadDir(from)
	if err == nil {
		err = os.Mkdir(to, 0o700)
	}
	for _, e := range entries {
		text, err2 := os.ReadFile(filepath.Join(from, e.Name()))
		err = errors.Join(err, err2, os.WriteFile(filepath.Join(to, e.Name()), text, 0o600))
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// newCluster wipes everything and starts three nodes.
func (r *reader) newCluster() {
	r.t.Helper()
	if _, err := os.Stat(filepath.Join(r.scratch, "licet-dev")); err != nil {
		r.makeCluster()
	}
	r.lookThroughLogs()
	r.prepare("kill all")
	entries, err := os.ReadDir(r.dir)
	if err != nil {
		r.t.Fatal(err)
	}
	for _, e := range entries {
		r.remove(filepath.Join(r.dir, e.Name()))
	}
	r.copy(filepath.Join(r.dir, "licet-dev"), filepath.Join(r.scratch, "licet-dev"))
	r.prepare("start all")
	r.well()
	if code, _, errs := RunLicet(r.t, r.environment(), "login", r.path("admin.licet")); code != 0 {
		r.t.Fatalf("licet login: %d\n%s", code, errs)
	}
	code, keys, errs := RunLicet(r.t,
		append(r.environment(), "LICET_TOKEN_FILE="+r.path("token")), "cluster", "keys", "--out", "-")
	if code != 0 {
		r.t.Fatalf("licet cluster keys: %d\n%s", code, errs)
	}
	r.inbox.Trust(r.t, keys)
}

// usePorts saves a login without a token, so that this cluster's ports stand in for the default ones.
func (r *reader) usePorts() {
	r.t.Helper()
	var login connection.File
	for i := range Sites {
		login.Endpoints = append(login.Endpoints, "http://"+Loopback(r.base+i))
	}
	dir := filepath.Join(r.scratch, "licet")
	if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "login.json"), login.Text(), 0o600)); err != nil {
		r.t.Fatal(err)
	}
}

// well returns when the leader knows of the members that run that they are well, and of the others that they are not. One that was wiped
// is not well before the page replaces it.
func (r *reader) well(prepared ...string) {
	r.t.Helper()
	var endpoints []string
	for i := range Sites {
		endpoints = append(endpoints, "http://"+Loopback(r.base+i))
	}
	ask := []string{"cluster", "members", "-o", "json", "--endpoints", strings.Join(endpoints, ","), "--token-file", r.path("token")}
	Eventually(r.t, "the leader knows which members are well", func() error {
		code, out, errs := RunLicet(r.t, nil, ask...)
		if code != 0 {
			return errors.New(errs)
		}
		var list apiv1.MemberList
		if err := json.Unmarshal([]byte(out), &list); err != nil {
			return err
		}
		for _, m := range list.Members {
			if p := r.nodes[m.ID]; p != nil && p.Alive() != m.Healthy && !slices.Contains(prepared, "wipe "+m.ID) {
				return fmt.Errorf("not yet of %s", m.ID)
			}
		}
		return nil
	})
}

func (r *reader) remove(names ...string) {
	r.t.Helper()
	for _, name := range names {
		if err := os.RemoveAll(name); err != nil {
			r.t.Fatal(err)
		}
	}
}

func (r *reader) path(name string) string { return filepath.Join(r.dir, "licet-dev", name) }

// startShell starts the one shell of the page. It ends at the first command that fails, and takes along what it started: also when
// the test is gone, as its input ends then.
func (r *reader) startShell() {
	r.t.Helper()
	r.shell = exec.Command("bash", "-euo", "pipefail")
	r.shell.Dir = r.dir
	r.shell.Env = append(CleanEnvironment(), r.environment()...)
	r.shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	input, err := r.shell.StdinPipe()
	if err != nil {
		r.t.Fatal(err)
	}
	ends, err := r.shell.StdoutPipe()
	if err == nil {
		err = r.shell.Start()
	}
	if err == nil {
		_, err = fmt.Fprintln(input, `exec 3>&1; trap 'echo "ended with $?" >&3; kill -KILL 0' EXIT`)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	r.input, r.ends = input, bufio.NewReader(ends)
	helpers, err := os.ReadFile("testdata/pages.sh")
	if err != nil {
		r.t.Fatal(err)
	}
	r.run(&Fence{Page: "testdata/pages.sh", Text: string(helpers)})
}

// environment is that of a reader's terminals. Who begins with the source has no licet in the PATH.
func (r *reader) environment() []string {
	// The reader's login must not replace that of whoever runs the test.
	config, _ := os.UserConfigDir()
	env := []string{
		"LICET_TIMEOUT=1m", "LC_ALL=C.UTF-8", "TZ=UTC", "TERM=xterm", "COLUMNS=",
		fmt.Sprint("DEVFLAGS=--base-port=", r.base),
		"XDG_CONFIG_HOME=" + r.scratch, "GOENV=" + cmp.Or(os.Getenv("GOENV"), filepath.Join(config, "go", "env")),
	}
	authority := filepath.Join(r.scratch, "receivers.pem")
	if err := os.WriteFile(authority, []byte(r.inbox.Authority), 0o600); err != nil {
		r.t.Fatal(err)
	}
	env = append(env, "SSL_CERT_FILE="+authority, "SOURCE="+Root)
	if !r.sourced {
		env = append(env, "PATH="+filepath.Dir(Program)+":"+os.Getenv("PATH"))
	}
	return env
}

// newScreen returns a terminal for the output of one fence, which from now on is the last output.
func (r *reader) newScreen() *os.File {
	r.t.Helper()
	const rows, columns = 50, 100
	terminal, shown := NewTerminal(r.t, rows, columns), ""
	r.output = func() string {
		shown += terminal.Unread()
		return PlainText(shown)
	}
	return terminal.Screen()
}

// openTerminal runs a command beside the shell, until the page has ended.
func (r *reader) openTerminal(f *Fence) {
	r.t.Helper()
	screen := r.newScreen()
	// What runs there ends with the test, however that ends: the input does then.
	cmd := exec.Command("bash", "-c", "{ read -r; kill -KILL 0; } <&0 >/dev/null 2>&1 &\n"+r.local(f.Text))
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, screen, screen
	_, err := cmd.StdinPipe()
	if err != nil {
		r.t.Fatal(err)
	}
	p, err := StartProcess(strings.TrimSpace(f.Text), cmd, r.environment()...)
	if err != nil {
		r.t.Fatal(err)
	}
	r.terminals, r.goesOn = append(r.terminals, p), true
}

// closeTerminals presses Ctrl-C in them, which reaches all that runs there.
func (r *reader) closeTerminals() {
	r.t.Helper()
	all := r.terminals
	r.terminals = nil
	for _, p := range all {
		group := -p.Cmd.Process.Pid
		_ = syscall.Kill(group, syscall.SIGINT)
		Eventually(r.t, p.Name+" has ended after Ctrl-C", func() error {
			if p.Alive() || syscall.Kill(group, 0) == nil {
				return errors.New("it still runs")
			}
			return nil
		})
	}
}

func (r *reader) shellGone() {
	if r.shell == nil {
		return
	}
	_ = syscall.Kill(-r.shell.Process.Pid, syscall.SIGKILL)
	_ = r.shell.Wait()
}

// follow does what a reader of the page does with a fence.
func (r *reader) follow(f *Fence) {
	r.t.Helper()
	for _, what := range f.Before {
		r.prepare(what)
	}
	if f.Before != nil && r.running() > 1 {
		r.well(f.Before...)
	}
	if f.Setup != "" {
		r.run(&Fence{Page: f.Page, Line: f.Line, Text: f.Setup})
	}
	switch {
	case f.Language == "text":
		r.compare(f)
	case f.Save != "":
		r.save(f)
	case f.Language == "yaml":
		r.configure(f)
	case f.Terminal:
		r.openTerminal(f)
	default:
		r.run(f)
	}
}

// compare waits, as what another terminal shows comes by and by.
func (r *reader) compare(f *Fence) {
	r.t.Helper()
	within := time.Duration(0)
	if r.goesOn {
		within = Patience
	}
	if err := Poll(within, func() error {
		if !LooksLike(f.Text, r.output()) {
			return errors.New(r.output())
		}
		return nil
	}); err != nil {
		r.t.Errorf("%s shows\n%s\nand the commands before it\n%s", f, f.Text, r.output())
	}
}

// save makes a file of a fence.
func (r *reader) save(f *Fence) {
	r.t.Helper()
	name := filepath.Join(r.dir, f.Save)
	err := os.MkdirAll(filepath.Dir(name), 0o700)
	if err = errors.Join(err, os.WriteFile(name, []byte(r.local(f.Text)), 0o600)); err != nil {
		r.t.Fatal(err)
	}
}

// local replaces the ports, paths and receivers of an installed cluster with those of the test.
func (r *reader) local(text string) string {
	return strings.NewReplacer(
		"127.0.0.1:700", fmt.Sprint("127.0.0.1:", r.base/10),
		"/etc/licet/licet.yaml", "licet-dev/bordeaux.yaml",
		"smtp.example.com:587", r.inbox.MailAt,
		"https://hooks.example.com", r.inbox.Hook.URL,
	).Replace(text)
}

// run pastes commands into the shell.
func (r *reader) run(f *Fence) {
	r.t.Helper()
	script, output := filepath.Join(r.scratch, "fence.sh"), r.newScreen().Name()
	text := r.local(CheckedEnds(f.Text))
	if f.Repeat {
		text = "until " + strings.TrimSpace(text) + "; do sleep 1; done\n"
	}
	if err := os.WriteFile(script, []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
	began := time.Now()
	if _, err := fmt.Fprintf(r.input, "source '%s' < /dev/null > '%s' 2>&1; echo done >&3\n", script, output); err != nil {
		r.t.Fatal(err)
	}
	said := make(chan string, 1)
	go func() {
		line, err := r.ends.ReadString('\n')
		if err != nil {
			line = err.Error()
		}
		said <- line
	}()
	end := "still under way"
	deadline := time.NewTimer(2 * Patience)
	defer deadline.Stop()
	select {
	case end = <-said:
	case <-deadline.C:
	}
	shown := r.output() // without what a program in the background writes later
	r.output, r.goesOn = func() string { return shown }, false
	if end != "done\n" {
		r.t.Fatalf("%s: %s\n%s\nThey said:\n%s", f, strings.TrimSpace(end), f.Text, r.output())
	}
	r.t.Logf("%s took %s", f, time.Since(began).Round(10*time.Millisecond))
}
