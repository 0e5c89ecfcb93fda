//go:build suites && linux

package runbook

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	. "github.com/licet/licet/e2e/harness"
)

// prepare brings about what the page says has happened before.
func (r *reader) prepare(what string) {
	r.t.Helper()
	verb, id, _ := strings.Cut(what, " ")
	ids := []string{id}
	if id == "all" {
		ids = r.known(verb)
	}
	for _, id := range ids {
		switch verb {
		case "kill":
			r.kill(id)
		case "stop":
			r.stop(id)
		case "wipe":
			r.remove(r.path(id))
		case "start":
			r.start(id)
		}
	}
}

// known are the nodes that all means: to be started, those of `licet dev`; otherwise also those that the page added.
func (r *reader) known(verb string) []string {
	r.t.Helper()
	if verb == "start" {
		return Sites
	}
	files, err := filepath.Glob(r.path("*.pid"))
	if err != nil {
		r.t.Fatal(err)
	}
	var ids []string
	for _, name := range files {
		ids = append(ids, strings.TrimSuffix(filepath.Base(name), ".pid"))
	}
	return ids
}

// running counts the nodes of `licet dev` that run.
func (r *reader) running() (n int) {
	for _, p := range r.nodes {
		if p.Alive() {
			n++
		}
	}
	return n
}

func (r *reader) start(id string) {
	r.t.Helper()
	log, err := os.OpenFile(r.path(id+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		r.t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command(Program, "server", "--config", "licet-dev/"+id+".yaml")
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, log, log
	p, err := StartProcess(id, cmd, r.environment()...)
	if err == nil {
		r.nodes[id] = p
		err = os.WriteFile(r.path(id+".pid"), []byte(strconv.Itoa(cmd.Process.Pid)), 0o600)
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// kill ends a node with SIGKILL: one that the test started, or one whose process the page wrote down.
func (r *reader) kill(id string) { r.signal(id, syscall.SIGKILL) }

func (r *reader) stop(id string) {
	r.signal(id, syscall.SIGTERM)
	if p := r.nodes[id]; p != nil && p.ExitCode() != 0 {
		r.t.Errorf("%s ended with %d after SIGTERM", id, p.ExitCode())
	}
}

func (r *reader) signal(id string, s syscall.Signal) {
	r.t.Helper()
	if p := r.nodes[id]; p != nil {
		_ = p.Signal(s)
		<-p.Ended
		return
	}
	text, err := os.ReadFile(r.path(id + ".pid"))
	if errors.Is(err, fs.ErrNotExist) {
		r.t.Fatalf("the page tells of %s, which runs nowhere", id)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || pid <= 1 {
		r.t.Fatalf("%q is no process (%v)", text, err)
	}
	if r.group(pid) {
		_ = syscall.Kill(pid, s)
		Eventually(r.t, id+" has ended", func() error {
			if r.group(pid) {
				return errors.New("it still runs")
			}
			return nil
		})
	}
}

// group says whether a process runs that the page's shell started, and no other that has its number by now.
func (r *reader) group(pid int) bool {
	group, err := syscall.Getpgid(pid)
	return err == nil && group == r.shell.Process.Pid
}

// configure puts the settings of a fence in the place of those that the files have.
func (r *reader) configure(f *Fence) {
	r.t.Helper()
	files, err := filepath.Glob(filepath.Join(r.dir, f.Into))
	if err != nil || len(files) == 0 {
		r.t.Fatalf("%s: there is no %s (%v)", f, f.Into, err)
	}
	changed := 0
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			r.t.Fatal(err)
		}
		config := string(text)
		if !strings.Contains(config, "data_dir") {
			continue
		}
		heading := ""
		for line := range strings.Lines(r.local(f.Text)) {
			key, value, _ := strings.Cut(strings.TrimSpace(line), ":")
			if !strings.HasPrefix(line, " ") {
				heading = key
				continue
			}
			place := regexp.MustCompile(`(?m)(^` + heading + `:\n(?:  .*\n)*?  ` + key + `:).*$`)
			if !place.MatchString(config) {
				r.t.Fatalf("%s: %s has no %s.%s", f, name, heading, key)
			}
			config = place.ReplaceAllString(config, "${1}"+value)
			changed++
		}
		if err := os.WriteFile(name, []byte(config), 0o600); err != nil {
			r.t.Fatal(err)
		}
	}
	if changed == 0 {
		r.t.Fatalf("%s changes nothing in %s", f, f.Into)
	}
}

// lookThroughLogs wants no node to have crashed.
func (r *reader) lookThroughLogs() {
	r.t.Helper()
	logs, err := filepath.Glob(r.path("*.log"))
	if err != nil {
		r.t.Fatal(err)
	}
	for _, name := range logs {
		text, err := os.ReadFile(name)
		if err != nil {
			r.t.Fatal(err)
		}
		for _, bad := range []string{"panic:", "fatal error:", "DATA RACE", "goroutine 1 ["} {
			if strings.Contains(string(text), bad) {
				r.t.Errorf("%s has %q:\n%s", filepath.Base(name), bad, LastLines(string(text), 60))
			}
		}
	}
}
