package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// TestDevelopmentClusterIsSecured: `licet dev` makes certificates and a gossip key on the
// fly, and goes on with them after a stop, also when the key was rotated.
func TestDevelopmentClusterIsSecured(t *testing.T) {
	t.Parallel()
	dir, base := filepath.Join(ClusterDir(t), "dev"), DevBasePort(t)
	for _, rotate := range []bool{true, false} {
		p, out, env := startDev(t, dir, base)
		if rotate {
			tryWhatDevSuggests(t, out.String())
			if code, out, errs := RunLicet(t, env, "cluster", "gossip-key", "rotate"); code != 0 {
				t.Fatalf("exit code %d: %s%s", code, out, errs)
			}
		}
		Eventually(t, "one rotated key", func() error {
			code, out, errs := RunLicet(t, env, "cluster", "gossip-key", "show")
			if code != 0 || !strings.Contains(out, "All reachable members have the same key.") ||
				strings.Count(out, " 3\n") != 3 {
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
