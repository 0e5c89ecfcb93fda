package cluster

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	. "github.com/licet/licet/e2e/harness"
)

// unitFile is the text of a systemd unit. `make package-test` and `make dist-test` run the units under systemd itself.
type unitFile string

func readUnit(t *testing.T, path string) unitFile {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return unitFile(text)
}

// words returns the words of all lines that assign a setting.
func (u unitFile) words(setting string) (words []string) {
	for _, line := range regexp.MustCompile(`(?m)^`+setting+`=(.*)$`).FindAllStringSubmatch(string(u), -1) {
		words = append(words, strings.Fields(line[1])...)
	}
	return words
}

func (u unitFile) restartsAfter(status int) bool {
	return slices.Contains(u.words("Restart"), "always") &&
		!slices.Contains(u.words("RestartPreventExitStatus"), strconv.Itoa(status))
}

func TestUnitsRestartCrashesButNotUsageErrors(t *testing.T) {
	t.Parallel()
	units := map[string]unitFile{"applications.md": readUnit(t, Source("docs/applications.md"))}
	paths, _ := filepath.Glob(Source("deploy/systemd/*.service")) // the pattern is valid
	for _, path := range paths {
		units[path] = readUnit(t, path)
	}

	for name, unit := range units {
		misuse := exec.Command(Program, "server")
		misuse.Env = append(CleanEnvironment(), unit.words("Environment")...)
		_ = misuse.Run() // only the status matters
		status := misuse.ProcessState.ExitCode()
		if status != 78 || unit.restartsAfter(status) || len(unit.words("ExecStartPre")) > 0 {
			t.Errorf("%s may loop after a usage error, which exits with status %d", name, status)
		}

		hasTimer := false
		if base, ok := strings.CutSuffix(name, ".service"); ok {
			_, err := os.Stat(base + ".timer")
			hasTimer = err == nil
		}
		// systemd counts a death by SIGHUP, SIGINT, SIGTERM or SIGPIPE as status 0.
		if !hasTimer && (!unit.restartsAfter(2) || !unit.restartsAfter(0)) {
			t.Errorf("%s stays down after a crash or a signal", name)
		}
	}
}

func TestNodeWithTheEnvironmentOfItsUnit(t *testing.T) {
	t.Parallel()
	unit := readUnit(t, Source("deploy/systemd/licet.service"))
	c := StartCluster(t, Setup{Nodes: []string{"lyon"}, Expect: 1})
	node := c.Node("lyon")
	node.Stop()
	systemd, err := net.ListenPacket("unixgram", "@"+c.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer systemd.Close()
	node.Env = append(unit.words("Environment"), "NOTIFY_SOCKET=@"+c.Dir)
	exitStatus := func() int {
		Eventually(t, "the node exits", node.EndedOrNot)
		return node.ExitCode()
	}

	t.Log("a file with invalid contents is a configuration error")
	c.Write("lyon.yaml", node.Config(map[string]string{"auth.operator_token_file": writeName(c, "short", "abc\n")}))
	node.Start()
	if status := exitStatus(); unit.restartsAfter(status) {
		t.Errorf("the unit restarts the node after status %d", status)
	}

	t.Log("a file that the system fails to read is no configuration error")
	c.Write("lyon.yaml", node.Config(map[string]string{"webhooks.ca": "/proc/self/mem"})) // reading it fails with EIO
	node.Start()
	if status := exitStatus(); !unit.restartsAfter(status) {
		t.Errorf("the node stays down after status %d", status)
	}

	t.Log("the node reports its start, and is restarted after a crash")
	c.Write("lyon.yaml", node.Config(nil))
	node.Start()
	message := make([]byte, 100)
	_ = systemd.SetReadDeadline(time.Now().Add(Patience)) // the socket is open
	if n, _, err := systemd.ReadFrom(message); err != nil || string(message[:n]) != "READY=1" {
		t.Fatalf("systemd got %q and the error %v", message[:n], err)
	}
	node.MustSignal(syscall.SIGABRT)
	if status := exitStatus(); status == 0 || !unit.restartsAfter(status) {
		t.Errorf("the node stays down after status %d", status)
	}

	t.Log("no core file is written, even if Go and the limits ask for one")
	node.Env = append(node.Env, "GOTRACEBACK=crash")
	node.Start()
	c.WaitReady(node)
	var limit unix.Rlimit
	_ = unix.Getrlimit(unix.RLIMIT_CORE, &limit) // the resource exists
	limit.Cur = limit.Max
	if err := unix.Prlimit(node.Cmd.Process.Pid, unix.RLIMIT_CORE, &limit, nil); err != nil {
		t.Fatal(err)
	}
	node.MustSignal(syscall.SIGABRT)
	exitStatus()
	//nolint:misspell // the method has this name
	if status, _ := node.Cmd.ProcessState.Sys().(syscall.WaitStatus); !status.Signaled() || status.CoreDump() {
		t.Errorf("the node ended with %v", node.Cmd.ProcessState)
	}
}

func TestUnitLeavesDownANodeThatHasLeft(t *testing.T) {
	t.Parallel()
	unit := readUnit(t, Source("deploy/systemd/licet.service"))
	c := StartCluster(t, Setup{Nodes: []string{"bordeaux", "lyon", "paris"}, Expect: 3, Env: unit.words("Environment")})
	node := c.Node("paris")

	c.On(node, "cluster", "leave")
	Eventually(t, "the node exits", node.EndedOrNot)
	if status := node.ExitCode(); unit.restartsAfter(status) {
		t.Errorf("the unit restarts the node after status %d", status)
	}
}

func TestNodeOutlivesItsLogReaderAndAnEarlyReload(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: []string{"lyon"}, Expect: 1})
	node := c.Node("lyon")
	node.Stop()
	systemd, err := net.ListenPacket("unixgram", "@"+c.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer systemd.Close()
	reader, log, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	_ = reader.Close() // so each line of the log raises SIGPIPE

	server := exec.Command(Program, "server", "--config", c.Path("lyon.yaml"))
	server.Dir, server.Stderr = c.Dir, log
	if node.Process, err = StartProcess(node.ID, server, "LICET_SUPERVISED=1", "NOTIFY_SOCKET=@"+c.Dir); err != nil {
		t.Fatal(err)
	}
	// `systemctl reload` is possible from this message on, which comes before the node opens its data.
	_ = systemd.SetReadDeadline(time.Now().Add(Patience)) // the socket is open
	if _, _, err := systemd.ReadFrom(make([]byte, 100)); err != nil {
		t.Fatal(err)
	}
	node.MustSignal(syscall.SIGHUP)
	c.WaitReady(node)
}
