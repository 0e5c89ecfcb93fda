//go:build suites

package packages

import (
	"errors"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// awaitService waits until the node's service has all the given properties, each as NAME=VALUE.
func (m *machines) awaitService(one machine, properties ...string) {
	m.t.Helper()
	Eventually(m.t, "the service has "+strings.Join(properties, " "), func() error {
		for _, want := range properties {
			name, _, _ := strings.Cut(want, "=")
			if got := m.on(one, "systemctl", "show", "-p", name, "licet"); strings.TrimSpace(got) != want {
				return errors.New(got)
			}
		}
		return nil
	})
}

// systemd restarts a node that crashes, but not one with an invalid configuration, or one that was removed.
func TestPackageAfterACrash(t *testing.T) {
	m := startMachines(t)
	m.install(machineCommands(t)["Create the cluster"])
	one := m.list[2]

	t.Log("Go exits with status 2 after SIGABRT, as it does after a panic or a lack of memory")
	m.block(one, "systemctl kill -s ABRT licet")
	m.awaitService(one, "NRestarts=1", "SubState=running")
	m.block(one, "journalctl -u licet | grep -q 'code=exited, status=2/'")
	m.serves(one)

	t.Log("the kernel kills a process when the machine is out of memory")
	m.block(one, "systemctl kill -s KILL licet")
	m.awaitService(one, "NRestarts=2", "SubState=running")

	t.Log("earlyoom sends SIGTERM instead, after which the node exits with status 0")
	m.block(one, "systemctl kill -s TERM licet")
	m.awaitService(one, "NRestarts=3", "SubState=running")

	t.Log("an invalid configuration fails the start, and isn't tried again")
	for _, file := range []string{"licet.yaml", "token", "ca.pem"} {
		m.block(one, "cd /etc/licet; cp "+file+" /root/saved; echo bad >"+file+"; ! systemctl restart licet")
		m.awaitService(one, "ActiveState=failed", "ExecMainStatus=78")
		m.block(one, "cat /root/saved >/etc/licet/"+file+"; systemctl start licet")
	}

	t.Log("no core file is written, even if Go and the limits ask for one")
	m.block(one, `mkdir /etc/systemd/system/licet.service.d; cd /etc/systemd/system/licet.service.d
		printf '%s\n' [Service] Environment=GOTRACEBACK=crash LimitCORE=infinity >core.conf
		echo WorkingDirectory=/var/lib/licet >>core.conf
		systemctl daemon-reload; systemctl restart licet; systemctl kill -s ABRT licet`)
	m.awaitService(one, "NRestarts=1", "SubState=running")
	m.block(one, "journalctl -u licet | grep -q 'code=killed, status=6/ABRT'; test ! -e /var/lib/licet/core")
	m.serves(m.list...)

	t.Log("a removed node stays down")
	m.on(one, "systemctl", "stop", "licet")
	m.serves(m.list[0])
	m.on(m.list[0], "licet", "cluster", "remove", one.ID)
	m.on(one, "systemctl", "start", "licet")
	m.awaitService(one, "ActiveState=failed", "ExecMainStatus=8")
}
