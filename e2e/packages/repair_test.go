//go:build suites

package packages

import (
	"errors"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// onBordeaux replaces the address of `licet dev` with that of the installed cluster.
var onBordeaux = strings.NewReplacer("http://127.0.0.1:7001", "https://192.168.56.11:7001")

// breakdowns follows docs/backup.md from top to bottom, as root on bordeaux.
func (m *machines) breakdowns(t *testing.T) {
	followed := 0
	for _, part := range MustReadPage(t, "docs/backup.md") {
		for _, f := range part.Fences {
			for _, what := range f.Before {
				m.prepare(what)
			}
			if f.Language != "sh" {
				continue
			}
			if f.Setup == "" && strings.HasPrefix(f.Text, "licet cluster replace ") {
				Eventually(t, "licet status says what to do", func() error {
					out, _ := m.run(append(m.list[0].exec(), "licet", "status")...)
					if !strings.Contains(out, "`"+strings.TrimSpace(f.Text)+"`") {
						return errors.New(out)
					}
					return nil
				})
			}
			script := "cd /root; " + onBordeaux.Replace(f.Setup+"\n"+CheckedEnds(f.Text))
			if strings.Contains(script, "licet-dev") {
				t.Fatalf("%s: nothing says what this is on a machine:\n%s", f, script)
			}
			m.on(m.list[0], "timeout", "180", "bash", "-euo", "pipefail", "-c", script)
			followed++
		}
	}
	if followed < 6 {
		t.Errorf("the page has %d blocks of commands for what breaks", followed)
	}
	m.serves(m.list...)
}

// addMachine installs a further machine, or one in the place of a lost one, with a new line.
func (m *machines) addMachine(one machine, installing []string) {
	m.t.Helper()
	m.boot(one)
	m.on(one, "sh", "-c", "cp /vagrant/dist/*.deb /root")
	m.block(one, installing[0])
	m.join(one, m.block(m.list[0], installing[4]))
	m.serves(one)
}

// prepare brings about what the page says has happened before.
func (m *machines) prepare(what string) {
	m.t.Helper()
	if what == "start all" { // after all were wiped; these nodes found nothing by themselves
		said := m.on(m.list[0], "licet", "init", "--recovery-file", "/root/cluster.recovery")
		for _, one := range m.list[1:] {
			m.join(one, said)
		}
		return
	}
	verb, id, _ := strings.Cut(what, " ")
	for _, one := range m.list {
		if id != "all" && id != one.ID {
			continue
		}
		switch verb {
		case "kill":
			m.on(one, "sh", "-c", "systemctl kill -s KILL licet; systemctl stop licet")
		case "stop":
			m.on(one, "systemctl", "stop", "licet")
		case "wipe":
			// The join token would bring the node back by itself, but only on its first day.
			m.on(one, "sh", "-c", "find /var/lib/licet -mindepth 1 -delete; sed -i /join_token_file/d /etc/licet/licet.yaml")
		case "start":
			m.on(one, "systemctl", "start", "licet")
		}
	}
}
