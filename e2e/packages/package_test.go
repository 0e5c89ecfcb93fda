//go:build suites

package packages

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	. "github.com/licet/licet/e2e/harness"
)

var (
	packages = flag.String("package", "", "the `DIRECTORY` with the Debian package; `make package-test` gives it")
	earlier  = flag.String("earlier", "", "the `DIRECTORY` with the package of an earlier build, to upgrade from")
	nfpm     = flag.String("nfpm", "", "the nfpm `PROGRAM`, for a second version of the package")
)

// machine is what the Vagrantfile says of one, as .ci/vagrant.rb prints it.
type machine struct {
	ID, Hostname, Network, IP, Kind, Path string
	Args                                  []string
}

// machines are containers that boot Debian, in place of those that Vagrant would start.
type machines struct {
	t    *testing.T
	list []machine
	// source is what Vagrant shows each machine as /vagrant.
	source string
}

const (
	machineNetwork = "licet-package-test"
	// bootDebian lets systemd write below the container's own control groups, and nowhere else.
	bootDebian = "for group in /sys/fs/cgroup /sys/fs/cgroup/*; do mount -o remount,rw $group 2>/dev/null; done; exec /sbin/init"
)

// startMachines does what `make vagrant-up` does, with containers.
func startMachines(t *testing.T) *machines {
	t.Helper()
	if *packages == "" {
		t.Fatal("there is no package: run `make package-test`")
	}
	dir := t.TempDir()
	m := &machines{t: t, source: dir}
	t.Cleanup(m.remove)
	m.must("cp", "-r", Source("Vagrantfile"), Source("deploy"), *packages, dir)
	m.must("sh", "-c",
		`cd "$1" && LICET="$2" deploy/make-secrets licet-vagrant/secrets $(sed -n 's/^  "\(.*\)" => "\(.*\)",/\1=\2/p' Vagrantfile)`, "sh", dir, Program)
	for line := range strings.Lines(m.must("ruby", Source(".ci/vagrant.rb"), filepath.Join(dir, "Vagrantfile"))) {
		var one machine
		if err := json.Unmarshal([]byte(line), &one); err != nil {
			t.Fatal(err)
		}
		m.list = append(m.list, one)
	}
	if len(m.list) != 3 {
		t.Fatalf("the Vagrantfile has %d machines", len(m.list))
	}
	subnet := m.list[0].IP[:strings.LastIndex(m.list[0].IP, ".")] + ".0/24"
	m.must("docker", "network", "create", "--internal", "--subnet", subnet, machineNetwork)
	m.boot(m.list...)
	return m
}

// boot starts machines, and waits until Debian runs there.
func (m *machines) boot(list ...machine) {
	m.t.Helper()
	for _, one := range list {
		if !slices.ContainsFunc(m.list, func(known machine) bool { return known.ID == one.ID }) {
			m.list = append(m.list, one)
		}
		m.must("docker", "run", "-d", "--name", one.container(), "--hostname", one.Hostname, "--network", machineNetwork, "--ip", one.IP,
			"--stop-signal", "SIGRTMIN+3", "--cap-add", "SYS_ADMIN", "--security-opt", "seccomp=unconfined",
			"--security-opt", "apparmor=unconfined",
			"--cgroupns", "private", "--tmpfs", "/run", "--tmpfs", "/run/lock", "--tmpfs", "/tmp",
			"-v", m.source+":/vagrant:ro", "licet-debian:12", "sh", "-c", bootDebian)
	}
	for _, one := range list {
		Eventually(m.t, one.ID+" has booted", func() error {
			if out, err := m.run("docker", "exec", one.container(), "systemctl", "is-system-running"); out != "running\n" {
				return fmt.Errorf("%s, %w", out, err)
			}
			return nil
		})
	}
}

func (one machine) container() string { return machineNetwork + "-" + one.ID }

func (m *machines) remove() {
	for _, one := range m.list {
		if m.t.Failed() {
			out, _ := m.run("docker", "exec", one.container(), "journalctl", "--no-pager", "-n", "60", "-u", "licet")
			m.t.Logf("journal of %s:\n%s", one.ID, out)
		}
		_, _ = m.run("docker", "rm", "-f", "-v", one.container())
	}
	_, _ = m.run("docker", "network", "rm", machineNetwork)
}

func (m *machines) run(args ...string) (string, error) {
	command := exec.Command(args[0], args[1:]...)
	command.Env = CleanEnvironment()
	out, err := command.CombinedOutput()
	return string(out), err
}

func (m *machines) must(args ...string) string {
	m.t.Helper()
	out, err := m.run(args...)
	if err != nil {
		m.t.Fatalf("%s failed: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// on runs a command as root on a machine, with what an operator sets to use licet there.
func (m *machines) on(one machine, args ...string) string {
	m.t.Helper()
	return m.must(append(one.exec(), args...)...)
}

func (one machine) exec() []string {
	return []string{
		"docker", "exec", "-e", "LICET_ENDPOINTS=https://" + one.IP + ":7001", "-e", "LICET_CA=/etc/licet/ca.pem",
		"-e", "LICET_TOKEN_FILE=/etc/licet/token", "-e", "LICET_KEY_PASSWORD=trial", one.container(),
	}
}

// provision runs what the Vagrantfile names, as Vagrant does.
func (m *machines) provision(one machine) {
	m.t.Helper()
	if one.Kind != "shell" {
		m.t.Fatalf("%s is provisioned by %s", one.ID, one.Kind)
	}
	m.on(one, append([]string{"/vagrant/" + one.Path}, one.Args...)...)
}

func (m *machines) serves(list ...machine) {
	m.t.Helper()
	for _, one := range list {
		Eventually(m.t, one.ID+" serves", func() error {
			if out, err := m.run(append(one.exec(), "licet", "cluster", "ready")...); err != nil {
				return errors.New(out)
			}
			return nil
		})
	}
}

func (m *machines) instances(one machine) int {
	m.t.Helper()
	var list struct{ Instances []json.RawMessage }
	if err := json.Unmarshal([]byte(m.on(one, "licet", "instance", "list", "-o", "json")), &list); err != nil {
		m.t.Fatal(err)
	}
	return len(list.Instances)
}

// TestPackageOnVagrantMachines: three machines are provisioned as the Vagrantfile says, with the package of an earlier build, and form a
// cluster. To do it again with this package upgrades them, and keeps configuration and data; once more changes nothing.
func TestPackageOnVagrantMachines(t *testing.T) {
	m := startMachines(t)
	m.must("mv", m.source+"/dist", m.source+"/present")
	m.must("cp", "-r", *earlier, m.source+"/dist")
	for _, one := range m.list {
		m.provision(one)
	}
	m.serves(m.list...)
	first, last := m.list[0], m.list[2]
	contract := filepath.Join(m.source, "acme.yaml")
	if err := os.WriteFile(contract, []byte(ContractYAML("acme", 1, 30)), 0o600); err != nil {
		t.Fatal(err)
	}
	MustRun(t, "vendor", "sign", contract, "--key", m.source+"/licet-vagrant/secrets/vendor.key",
		"--out", m.source+"/acme.contract")
	m.on(first, "licet", "contract", "apply", "/vagrant/acme.contract")
	m.on(first, "licet", "instance", "create", "acme", "one", "--allocate", "primary=5")

	files := func() string { return m.on(first, "sha256sum", "/etc/licet/licet.yaml", "/etc/licet/token") }
	configured, before := files(), m.on(first, "licet", "version")
	m.must("sh", "-c", "rm -r \"$1/dist\" && cp -r \"$1/present\" \"$1/dist\"", "sh", m.source)
	for _, one := range m.list {
		m.provision(one)
		m.serves(one)
	}
	if after := m.on(first, "licet", "version"); after == before {
		t.Errorf("the machines still have %s", after)
	}
	if n := m.instances(last); n != 1 {
		t.Errorf("after the upgrade %s reads %d instances", last.ID, n)
	}
	process := func() string { return m.on(first, "systemctl", "show", "-P", "MainPID", "licet") }
	running := process()
	m.provision(first)
	if files() != configured || process() != running {
		t.Errorf("before:\n%s%s\nafter:\n%s%s", configured, running, files(), process())
	}
}

// TestPackageInstalled: three machines are installed with the commands of docs/deploy.md and form a cluster of
// hardened services; they are upgraded and repaired as the manual says, a fourth joins, one is lost and another
// takes its place, and the package leaves as it should.
func TestPackageInstalled(t *testing.T) {
	m := startMachines(t)
	page := machineCommands(t)
	m.install(page["Create the cluster"])
	first, second, third := m.list[0], m.list[1], m.list[2]
	contract := filepath.Join(m.source, "acme.yaml")
	if err := os.WriteFile(contract, []byte(ContractYAML("acme", 1, 30)), 0o600); err != nil {
		t.Fatal(err)
	}
	MustRun(t, "vendor", "keygen", "--dir", filepath.Join(m.source, "vendor"))
	m.on(first, "licet", "contract", "vendor", "add", "maker", "/vagrant/vendor/vendor.pub")
	MustRun(t, "vendor", "sign", contract, "--key", filepath.Join(m.source, "vendor", "vendor.key"), "--out",
		filepath.Join(m.source, "acme.contract"))
	m.on(first, "licet", "contract", "apply", "/vagrant/acme.contract")
	m.on(second, "licet", "instance", "create", "acme", "one", "--allocate", "primary=5")
	if n := m.instances(third); n != 1 {
		t.Errorf("paris reads %d instances", n)
	}
	t.Run("unit", func(t *testing.T) { m.unit(t, first) })
	t.Run("reload", func(t *testing.T) {
		m.on(first, "systemctl", "reload", "licet")
		Eventually(t, "the certificates are read anew", func() error {
			out := m.on(first, "journalctl", "--no-pager", "-u", "licet")
			if !regexp.MustCompile(`\[INFO\].* reloaded: .*valid_until=`).MatchString(out) {
				return errors.New("nothing in the journal says so")
			}
			return nil
		})
	})
	t.Run("upgrade", func(t *testing.T) { m.upgrade(t, page["Upgrade the nodes"]) })
	t.Run("when things break", m.breakdowns)
	t.Run("a further machine", func(*testing.T) {
		m.addMachine(machine{ID: "nantes", Hostname: "nantes", IP: "192.168.56.14"}, page["Create the cluster"])
	})
	t.Run("a machine is lost", func(t *testing.T) {
		m.must("docker", "kill", second.container())
		Eventually(t, "a write without lyon", func() error {
			out, err := m.run(append(third.exec(), "licet", "instance", "create", "acme", "two", "--allocate",
				"primary=5", "--request-id", "two")...)
			if err != nil {
				return errors.New(out)
			}
			return nil
		})
		if n := m.instances(first); n != 2 {
			t.Errorf("bordeaux reads %d instances", n)
		}
		m.must("docker", "rm", "-f", "-v", second.container())
		m.addMachine(second, page["Create the cluster"])
		if n := m.instances(second); n != 2 {
			t.Errorf("the new lyon reads %d instances", n)
		}
	})
	t.Run("files", func(t *testing.T) { m.files(t, first) })
	t.Run("removal", func(t *testing.T) { m.removal(t, first) })
}

// machineCommands are the blocks of commands in the sections of the manual that are for machines.
func machineCommands(t *testing.T) map[string][]string {
	t.Helper()
	parts := map[string][]string{}
	for _, part := range slices.Concat(MustReadPage(t, "docs/deploy.md"), MustReadPage(t, "docs/upgrade.md")) {
		if part.Place != PlaceMachines {
			continue
		}
		for _, f := range part.Fences {
			if f.Language != "sh" || f.Before != nil || f.Repeat {
				t.Fatalf("%s: here are commands alone", f)
			}
			parts[part.Title] = append(parts[part.Title], f.Text)
		}
	}
	return parts
}

// install follows the page. Its blocks are the package, init, join, a look, and invite.
func (m *machines) install(blocks []string) {
	m.t.Helper()
	if len(blocks) != 5 {
		m.t.Fatalf("the page has %d blocks of commands on installing", len(blocks))
	}
	if commands := strings.Count(blocks[1], "\n") + 2*strings.Count(blocks[2], "\n"); commands != 3 {
		m.t.Errorf("three sites take %d commands, besides the package", commands)
	}
	for _, one := range m.list {
		m.on(one, "sh", "-c", "cp /vagrant/dist/*.deb /root")
		m.block(one, blocks[0])
	}
	said := m.block(m.list[0], blocks[1])
	for _, one := range m.list[1:] {
		m.join(one, said)
	}
	out := m.block(m.list[2], blocks[3])
	if !strings.Contains(out, "3 of 3 nodes responded") || !strings.Contains(out, "3 voters are healthy") {
		m.t.Errorf("licet status and licet doctor say\n%s", out)
	}
}

// join runs on a machine the line that init or invite has printed.
func (m *machines) join(one machine, said string) {
	m.t.Helper()
	line := JoinLine.FindString(said)
	if out := m.block(one, line); line == "" || !strings.Contains(out, "Node "+one.ID+" has joined") {
		m.t.Fatalf("after\n%s\nlicet join says\n%s", said, out)
	}
}

// block pastes commands into a shell of root, which ends at the first that fails.
func (m *machines) block(one machine, commands string) string {
	m.t.Helper()
	return m.must("docker", "exec", "-w", "/root", one.container(), "sh", "-euc",
		"export HOME=/root; timeout 120 sh -euc \"$1\"", "sh", commands)
}

// unit: systemd finds nothing wrong with it, and it is closed.
func (m *machines) unit(t *testing.T, one machine) {
	m.on(one, "systemd-analyze", "verify", "--man=no", "licet.service")
	said := m.on(one, "systemd-analyze", "security", "--no-pager", "licet.service")
	exposure := regexp.MustCompile(`exposure level for licet.service: ([0-9.]+)`).FindStringSubmatch(said)
	if exposure == nil {
		t.Fatalf("systemd-analyze security says\n%s", said)
	}
	if level, err := strconv.ParseFloat(exposure[1], 64); err != nil || level > 1.5 {
		t.Errorf("the exposure is %s; 1.5 is the most", exposure[1])
	}
	pid := strings.TrimSpace(m.on(one, "systemctl", "show", "-P", "MainPID", "licet"))
	status := m.on(one, "cat", "/proc/"+pid+"/status")
	for _, want := range []string{"CapEff:\t0000000000000000", "NoNewPrivs:\t1", "Seccomp:\t2"} {
		if !strings.Contains(status, want) {
			t.Errorf("of the process, %q is not in\n%s", want, status)
		}
	}
	if who := m.on(one, "ps", "-o", "user=", "-p", pid); strings.TrimSpace(who) != "licet" {
		t.Errorf("it runs as %s", who)
	}
}

// files: keys are the service's alone; the manual and the operators' pages are there.
func (m *machines) files(t *testing.T, one machine) {
	for line := range strings.Lines(m.on(one, "find", "/etc/licet", "/var/lib/licet", "/var/backups/licet", "-printf", "%U:%m %y %p\n")) {
		if !regexp.MustCompile(`^[1-9][0-9]*:(700 d|600 f) `).MatchString(line) {
			t.Errorf("others can reach, or the service does not own: %s", line)
		}
	}
	// The first one comes a minute after the start.
	err := PollEach(time.Second, 3*time.Minute, func() error {
		if out := m.on(one, "ls", "/var/backups/licet"); !strings.Contains(out, "-"+one.ID+".backup") {
			return errors.New(out)
		}
		return nil
	})
	if err != nil {
		t.Errorf("the service has written no backup: %v", err)
	}
	m.on(one, "sh", "-c", "zcat /usr/share/man/man8/licet.8.gz | head -1 | grep -q LICET")
	m.on(one, "sh", "-c", "zcat /usr/share/man/man1/licet.1.gz | grep -qF 'licet checkout [POOL] PRODUCT'")
	m.on(one, "sh", "-c", "cd /usr/share/doc/licet && grep -q '^## Create the cluster' docs/deploy.md && ls docs/reference/errors.md")
}

// upgrade installs the next version on one machine after the other, as docs/upgrade.md says.
func (m *machines) upgrade(t *testing.T, blocks []string) {
	command := exec.Command(Source("deploy/package"), filepath.Join(m.source, "next"), "99.0.0+next")
	command.Env = append(CleanEnvironment(), "NFPM="+*nfpm)
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("building the package: %v\n%s", err, out)
	}
	if len(blocks) != 2 {
		t.Fatalf("the page has %d blocks of commands on upgrading", len(blocks))
	}
	for _, one := range m.list {
		m.on(one, append([]string{"sh", "-euc"}, blocks[0])...)
		before := m.on(one, "systemctl", "show", "-P", "MainPID", "licet")
		m.on(one, "cp", "-r", "/vagrant/next", "/root")
		m.block(one, blocks[1])
		if after := m.on(one, "systemctl", "show", "-P", "MainPID", "licet"); after == before {
			t.Errorf("%s still runs the process from before the upgrade", one.ID)
		}
		if version := m.on(one, "dpkg-query", "-W", "-f", "${Version}", "licet"); version != "99.0.0+next" {
			t.Errorf("%s has version %s", one.ID, version)
		}
	}
	m.serves(m.list...)
}

// The journal has the error, and the node comes back by itself when there is room.
func TestPackageOnAFullDisk(t *testing.T) {
	m := startMachines(t)
	one := m.list[0]
	m.block(one, `mkdir /var/lib/licet; mount -t tmpfs -o size=300m,mode=700 data /var/lib/licet
		dpkg -i /vagrant/dist/*.deb; chown licet: /var/lib/licet; licet init`)
	m.serves(one)

	m.block(one, "systemctl stop licet; ! cat /dev/zero >/var/lib/licet/filler; systemctl start licet")
	Eventually(t, "the node has failed more often than systemd allows by default", func() error {
		out := m.on(one, "journalctl", "--no-pager", "-p", "err", "-u", "licet")
		restarts, _ := strconv.Atoi(strings.TrimSpace(m.on(one, "systemctl", "show", "-P", "NRestarts", "licet")))
		if restarts <= 5 || !strings.Contains(out, "no space left") {
			return fmt.Errorf("%d restarts, and the errors\n%s", restarts, out)
		}
		return nil
	})

	m.on(one, "rm", "/var/lib/licet/filler")
	m.serves(one)
}

// removal: the service stops; configuration and data stay, also when the package is purged.
func (m *machines) removal(t *testing.T, one machine) {
	m.on(one, "sh", "-euc", "dpkg -r licet; dpkg -i /vagrant/next/licet_*.deb; systemctl is-enabled licet")
	m.on(one, "apt-get", "purge", "-q", "-y", "licet")
	m.on(one, "test", "!", "-L", "/etc/systemd/system/multi-user.target.wants/licet.service")
	if out, err := m.run(append(one.exec(), "systemctl", "is-active", "licet")...); err == nil {
		t.Errorf("the service is %s", out)
	}
	m.on(one, "test", "-s", "/etc/licet/licet.yaml")
	m.on(one, "test", "-s", "/var/lib/licet/raft.db")
	if out, err := m.run(append(one.exec(), "licet", "version")...); err == nil {
		t.Errorf("the program is still there: %s", out)
	}
}
