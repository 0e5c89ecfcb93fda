package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// TestEverythingIsReplacedUnderLoad: the authority, all certificates and the gossip key of a
// running cluster, one node after the other; a broken certificate changes nothing; and what
// writers were told stays true. No writer sees an error.
func TestEverythingIsReplacedUnderLoad(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	c.PutContract("load", 1_000_000)
	l := c.StartLoad("load", 4, true)
	defer l.Stop()
	l.WaitAcknowledged(50)
	InitTLS(t, c.Path("next"), Sites...)
	both := string(c.Read("ca.pem")) + string(c.Read("next/ca.pem"))
	for _, authorities := range []string{both, string(c.Read("next/ca.pem"))} {
		c.Replace("ca.pem", authorities)
		for _, n := range c.Nodes {
			n.Reload("reloaded: node=" + n.ID)
		}
		l.WaitAcknowledged(50)
		if authorities != both {
			break
		}
		for _, n := range c.Nodes {
			old := string(c.Read(n.ID + ".pem"))
			c.Replace(n.ID+".pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
			n.Reload("[ERROR] reload failed; the previous version stays in use: node=" + n.ID)
			c.Replace(n.ID+".pem", string(c.Read("next/"+n.ID+".pem")))
			// Certificate and key belong together, so half of a pair is refused as well.
			n.Reload("[ERROR] reload failed; the previous version stays in use: node=" + n.ID)
			c.Replace(n.ID+"-key.pem", string(c.Read("next/"+n.ID+"-key.pem")))
			n.Reload("reloaded: node=" + n.ID)
			if old == string(c.Read(n.ID+".pem")) {
				t.Fatal("nothing was replaced")
			}
			l.WaitAcknowledged(50)
		}
	}
	c.RotateUnderLoad(l)
	// Each has to find the others anew, with nothing of what it was started with the first time.
	for _, n := range c.Nodes {
		n.Stop()
		l.WaitAcknowledged(50)
		n.Start()
		c.WaitReady(n)
	}
	c.SameGossipKey()
	entries := l.Stop()
	for _, w := range entries {
		if w.Err != nil {
			t.Errorf("write %s: %v", w.ID, w.Err)
		}
	}
	l.Check(entries)
	c.Settled()
	for _, n := range c.Nodes {
		if strings.Contains(n.Log(), "rejected an incoming connection: ") {
			t.Errorf("%s refused a connection:\n%s", n.ID, Grep(n.Log(), "rejected an incoming connection: "))
		}
	}
}

// RotateUnderLoad rotates the gossip key while all are up, and while one is down.
func (c *Cluster) RotateUnderLoad(l *Load) {
	t := c.T
	t.Helper()
	first := c.SameGossipKey()
	out := c.On(c.Follower(), "gossip", "key", "rotate")
	second := c.SameGossipKey()
	if second == first || !strings.Contains(out, second) || !strings.Contains(out, "bordeaux, lyon, paris") {
		t.Errorf("the key was %s and is %s; the command says %s", first, second, out)
	}
	l.WaitAcknowledged(50)
	down := c.Follower()
	down.Stop()
	out = c.On(c.Leader(), "gossip", "key", "rotate")
	if !strings.Contains(out, down.ID+" could not be reached") {
		t.Errorf("the command does not say that %s is down: %s", down.ID, out)
	}
	down.Start()
	c.WaitReady(down)
	if third := c.SameGossipKey(); third == second || !strings.Contains(out, third) {
		t.Errorf("the key was %s and is %s; the command says %s", second, third, out)
	}
	l.WaitAcknowledged(50)
	for _, n := range c.Nodes {
		info, err := os.Stat(c.Path(n.ID + "/gossip.keys"))
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("gossip.keys: got %v and error %v, want mode 0600", info, err)
		}
	}
}

// SameGossipKey waits until all nodes have one key, the same.
func (c *Cluster) SameGossipKey() (key string) {
	c.T.Helper()
	Eventually(c.T, "one gossip key on all nodes", func() error {
		var list apiv1.GossipKeyList
		out := c.On(c.Leader(), "gossip", "key", "show", "-o", "json")
		if err := json.Unmarshal([]byte(out), &list); err != nil {
			return err
		}
		key = list.Members[0].Key
		for _, m := range list.Members {
			if !m.Answers || m.Key != key || m.Other != "" {
				return errors.New(out)
			}
		}
		return nil
	})
	return key
}

// Reload has the node read its certificates anew, and waits for what it says of that.
func (n *Node) Reload(says string) {
	n.Cluster.T.Helper()
	from := len(n.Log())
	n.MustSignal(syscall.SIGHUP)
	n.WaitLog(from, says)
}

// Read returns the content of a file in the cluster's directory.
func (c *Cluster) Read(name string) []byte {
	c.T.Helper()
	text, err := os.ReadFile(c.Path(name))
	if err != nil {
		c.T.Fatal(err)
	}
	return text
}

// Replace puts a file into place at once, as tools that renew certificates do.
func (c *Cluster) Replace(name, text string) {
	c.T.Helper()
	if err := os.Rename(c.Write("fresh", text), c.Path(name)); err != nil {
		c.T.Fatal(err)
	}
}

// Grep returns the lines of a text that contain a part.
func Grep(text, part string) string {
	var found []string
	for line := range strings.Lines(text) {
		if strings.Contains(line, part) {
			found = append(found, line)
		}
	}
	return strings.Join(found, "")
}

// TestDevelopmentClusterIsSecured: `licet dev` makes certificates and a gossip key on the
// fly, and goes on with them after a stop, also when the key was rotated.
func TestDevelopmentClusterIsSecured(t *testing.T) {
	t.Parallel()
	dir, base := filepath.Join(ClusterDir(t), "dev"), DevBasePort(t)
	for _, rotate := range []bool{true, false} {
		p, out, env := startDev(t, dir, base)
		if rotate {
			tryWhatDevSuggests(t, out.String())
			if code, out, errs := RunLicet(t, env, "gossip", "key", "rotate"); code != 0 {
				t.Fatalf("exit code %d: %s%s", code, out, errs)
			}
		}
		Eventually(t, "one rotated key", func() error {
			code, out, errs := RunLicet(t, env, "gossip", "key", "show")
			if code != 0 || !strings.Contains(out, "All reachable members have the same key.") || strings.Count(out, " 3\n") != 3 {
				return fmt.Errorf("exit code %d: %s%s", code, out, errs)
			}
			return nil
		})
		if err := p.Signal(syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
		if code := p.ExitCode(); code != 0 {
			t.Errorf("exit code %d: %s", code, out.String())
		}
	}
	for _, secret := range []string{"gossip.key", "ca-key.pem", "bordeaux-key.pem", "token", "lyon/gossip.keys"} {
		if info, err := os.Stat(filepath.Join(dir, secret)); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: got %v and error %v, want mode 0600", secret, info, err)
		}
	}
}

// startDev runs `licet dev` until its cluster is ready. It returns the process, its output, and the environment for
// commands to that cluster.
func startDev(t *testing.T, dir string, base int) (*Process, *LockedBuffer, []string) {
	t.Helper()
	out := new(LockedBuffer)
	cmd := exec.Command(Program, "dev", "--dir", dir, "--base-port", strconv.Itoa(base))
	cmd.Stdout, cmd.Stderr = out, out
	p, err := StartProcess("licet dev", cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = p.Signal(syscall.SIGINT) // the test may have stopped it already
		p.ExitCode()
	})
	Eventually(t, "the development cluster is up", func() error {
		if text := out.String(); !strings.Contains(text, "Ctrl-C") || !p.Alive() {
			return fmt.Errorf("it says %s", text)
		}
		return nil
	})
	env := []string{"LICET_TOKEN_FILE=" + filepath.Join(dir, "token"), "LICET_ENDPOINTS=http://" + Loopback(base)}
	return p, out, env
}

func TestDevKillsTheLeader(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(ClusterDir(t), "dev")
	_, said, env := startDev(t, dir, DevBasePort(t))
	if code, out, errs := RunLicet(t, env, "cluster", "transfer", "--to", "paris"); code != 0 {
		t.Fatalf("exit code %d: %s%s", code, out, errs)
	}
	if code, out, errs := RunLicet(t, nil, "dev", "--dir", dir, "--kill-leader"); out != "Killed the leader, paris.\n" {
		t.Fatalf("exit code %d: %s%s", code, out, errs)
	}
	Eventually(t, "paris has exited", func() error {
		if !regexp.MustCompile(`paris \(process \d+\) has exited: signal: killed`).MatchString(said.String()) {
			return fmt.Errorf("licet dev says %s", said.String())
		}
		return nil
	})
}

// tryWhatDevSuggests runs the line to log in, and the three commands after it.
func tryWhatDevSuggests(t *testing.T, said string) {
	t.Helper()
	lines := regexp.MustCompile(`(?m)^  \S*licet (.*)$`).FindAllStringSubmatch(said, -1)
	if len(lines) != 4 {
		t.Fatalf("%d commands in\n%s", len(lines), said)
	}
	u := NewUser(t)
	u.LogIn("Logged in", strings.Fields(lines[0][1])[1:]...)
	for _, line := range lines[1:] {
		u.Want(0, "rigs", strings.Fields(line[1])...)
	}
}

// LockedBuffer is a process's output while it is written.
type LockedBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *LockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *LockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
