package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// URL is the address of the node's API.
func (n *Node) URL() string { return "http://" + n.at(n.httpPort) }

// advertised is the port at which others reach the node's own.
func (n *Node) advertised() int {
	if n.reached != 0 {
		return n.reached
	}
	return n.port
}

func (n *Node) nodeAddress() string {
	return fmt.Sprintf("%s:%d", cmp.Or(n.hostName, n.host.address), n.advertised())
}

func (n *Node) at(port int) string { return fmt.Sprintf("%s:%d", n.host.address, port) }

func (n *Node) running() bool { return n.process != nil && n.alive() }

func (n *Node) dataDir() string { return filepath.Join(n.c.dir, n.id) }

// Start starts the node's process with its own configuration.
func (n *Node) Start() {
	n.c.t.Helper()
	if n.running() {
		n.c.t.Fatalf("%s runs already", n.id)
	}
	p, err := n.c.startServer(n.host, n.edition.executable(), n.id, n.c.path(n.id+".yaml"), n.logPath, n.env...)
	if err != nil {
		n.c.t.Fatal(err)
	}
	n.process = p
}

// startServer starts a process of a configuration; its output is added to a file.
func (c *Cluster) startServer(on host, program, name, config, log string, env ...string) (*process, error) {
	out, err := os.OpenFile(log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	args := slices.Concat(on.enter, []string{program, "server", "--config", config})
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = c.dir
	cmd.Stdout, cmd.Stderr = out, out
	return start(name, cmd, slices.Concat(c.setup.env, env)...)
}

// Stop ends the process with SIGTERM and wants it to end well.
func (n *Node) Stop() {
	n.c.t.Helper()
	if err := n.terminate(); err != nil {
		n.c.t.Fatal(err)
	}
}

func (n *Node) terminate() error {
	if err := n.signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("%s: %w", n.id, err)
	}
	if err := poll(patience, n.endedOrNot); err != nil {
		// Its goroutines then stand in the log.
		_ = n.signal(syscall.SIGQUIT)
		if poll(5*time.Second, n.endedOrNot) != nil {
			n.kill()
		}
		return fmt.Errorf("%s did not stop within %s of SIGTERM", n.id, patience)
	}
	if code := n.exitCode(); code != 0 {
		return fmt.Errorf("%s ended with exit code %d after SIGTERM", n.id, code)
	}
	return nil
}

func (n *Node) endedOrNot() error {
	if n.alive() {
		return errors.New("it still runs")
	}
	return nil
}

// Kill ends the nodes with SIGKILL, all signals before the first wait.
func (c *Cluster) Kill(nodes ...*Node) {
	for _, n := range nodes {
		if n.process != nil {
			_ = n.signal(syscall.SIGKILL)
		}
	}
	for _, n := range nodes {
		if n.process != nil {
			n.kill()
		}
	}
}

// Kill ends the process with SIGKILL.
func (n *Node) Kill() { n.c.Kill(n) }

// Pause stops the process with SIGSTOP: it holds its ports and connections and does nothing.
func (n *Node) Pause() { n.must(syscall.SIGSTOP) }

// Resume lets a paused process go on.
func (n *Node) Resume() { n.must(syscall.SIGCONT) }

func (n *Node) must(s syscall.Signal) {
	n.c.t.Helper()
	if err := n.signal(s); err != nil {
		n.c.t.Fatalf("node %s: sending the signal %v: %v", n.id, s, err)
	}
}

// wipe removes what the node wrote.
func (n *Node) wipe() {
	n.c.t.Helper()
	if err := errors.Join(os.RemoveAll(n.dataDir()), os.RemoveAll(n.logPath)); err != nil {
		n.c.t.Fatal(err)
	}
}

// log is all that the node's processes wrote.
func (n *Node) log() string {
	text, err := os.ReadFile(n.logPath)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		n.c.t.Fatal(err)
	}
	return string(text)
}

// WaitLog returns when the node's log, from a place on, has a text.
func (n *Node) WaitLog(from int, text string) {
	n.c.t.Helper()
	eventually(n.c.t, fmt.Sprintf("%q in the log of %s", text, n.id), func() error {
		if log := n.log(); len(log) < from || !strings.Contains(log[from:], text) {
			return errors.New("it is not there")
		}
		return nil
	})
}
