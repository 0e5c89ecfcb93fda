package harness

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// URL is the address of the node's API.
func (n *Node) URL() string { return "http://" + n.At(n.HTTPPort) }

// Advertised is the port at which others reach the node's own.
func (n *Node) Advertised() int {
	if n.Reached != 0 {
		return n.Reached
	}
	return n.Port
}

func (n *Node) nodeAddress() string {
	return fmt.Sprintf("%s:%d", cmp.Or(n.HostName, n.Host.Address), n.Advertised())
}

// At returns the address of a port on the node's host.
func (n *Node) At(port int) string { return fmt.Sprintf("%s:%d", n.Host.Address, port) }

// Running reports whether the node has a process that hasn't ended.
func (n *Node) Running() bool { return n.Process != nil && n.Alive() }

// DataDir returns the node's data directory.
func (n *Node) DataDir() string { return filepath.Join(n.Cluster.Dir, n.ID) }

// Start starts the node's process with its own configuration.
func (n *Node) Start() {
	n.Cluster.T.Helper()
	if n.Running() {
		n.Cluster.T.Fatalf("%s runs already", n.ID)
	}
	p, err := n.Cluster.StartServer(n.Host, n.Edition.executable(), n.ID,
		n.Cluster.Path(n.ID+".yaml"), n.LogPath, n.Env...)
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	n.Process = p
}

// StartServer starts a process of a configuration; its output is added to a file.
func (c *Cluster) StartServer(on Host, program, name, config, log string, env ...string) (*Process, error) {
	out, err := os.OpenFile(log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	args := slices.Concat(on.Enter, []string{program, "server", "--config", config})
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = c.Dir
	cmd.Stdout, cmd.Stderr = out, out
	return StartProcess(name, cmd, slices.Concat(c.setup.Env, env)...)
}

// Stop ends the process with SIGTERM and wants it to end well.
func (n *Node) Stop() {
	n.Cluster.T.Helper()
	if err := n.terminate(); err != nil {
		n.Cluster.T.Fatal(err)
	}
}

func (n *Node) terminate() error {
	if err := n.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("%s: %w", n.ID, err)
	}
	if err := Poll(Patience, n.EndedOrNot); err != nil {
		// Its goroutines then stand in the log.
		_ = n.Signal(syscall.SIGQUIT)
		if Poll(5*time.Second, n.EndedOrNot) != nil {
			n.KillAndWait()
		}
		return fmt.Errorf("%s did not stop within %s of SIGTERM", n.ID, Patience)
	}
	if code := n.ExitCode(); code != 0 {
		return fmt.Errorf("%s ended with exit code %d after SIGTERM", n.ID, code)
	}
	return nil
}

// EndedOrNot returns an error until the node's process has ended.
func (n *Node) EndedOrNot() error {
	if n.Alive() {
		return errors.New("it still runs")
	}
	return nil
}

// Kill ends the nodes with SIGKILL, all signals before the first wait.
func (c *Cluster) Kill(nodes ...*Node) {
	for _, n := range nodes {
		if n.Process != nil {
			_ = n.Signal(syscall.SIGKILL)
		}
	}
	for _, n := range nodes {
		if n.Process != nil {
			n.KillAndWait()
		}
	}
}

// Kill ends the process with SIGKILL.
func (n *Node) Kill() { n.Cluster.Kill(n) }

// Pause stops the process with SIGSTOP: it holds its ports and connections and does nothing.
func (n *Node) Pause() { n.MustSignal(syscall.SIGSTOP) }

// Resume lets a paused process go on.
func (n *Node) Resume() { n.MustSignal(syscall.SIGCONT) }

// MustSignal sends a signal to the node's process.
func (n *Node) MustSignal(s syscall.Signal) {
	n.Cluster.T.Helper()
	if err := n.Signal(s); err != nil {
		n.Cluster.T.Fatalf("node %s: sending the signal %v: %v", n.ID, s, err)
	}
}

// Wipe removes what the node wrote.
func (n *Node) Wipe() {
	n.Cluster.T.Helper()
	if err := errors.Join(os.RemoveAll(n.DataDir()), os.RemoveAll(n.LogPath)); err != nil {
		n.Cluster.T.Fatal(err)
	}
}

// Log is all that the node's processes wrote.
func (n *Node) Log() string {
	text, err := os.ReadFile(n.LogPath)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		n.Cluster.T.Fatal(err)
	}
	return string(text)
}

// WaitLog returns when the node's log, from a place on, has a text.
func (n *Node) WaitLog(from int, text string) {
	n.Cluster.T.Helper()
	Eventually(n.Cluster.T, fmt.Sprintf("%q in the log of %s", text, n.ID), func() error {
		if log := n.Log(); len(log) < from || !strings.Contains(log[from:], text) {
			return errors.New("it is not there")
		}
		return nil
	})
}

// Scrape reads a node's metrics with a token.
func (n *Node) Scrape(secret string) (status int, text string) {
	n.Cluster.T.Helper()
	request, err := http.NewRequestWithContext(n.Cluster.T.Context(), http.MethodGet, n.URL()+"/metrics", nil)
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+secret)
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	return answer.StatusCode, string(body)
}
