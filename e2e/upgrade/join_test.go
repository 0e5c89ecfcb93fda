//go:build suites

package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// TestInvitationsAcrossAnUpgrade: a cluster that the latest release has installed takes in a machine with
// this build. That node then takes in a machine with the release, by the release's invitation.
func TestInvitationsAcrossAnUpgrade(t *testing.T) {
	older := latestRelease(t).Path
	c := &Cluster{T: t, Dir: t.TempDir()}
	config := func(name string) string { return filepath.Join(c.Dir, name, "licet.yaml") }
	// install runs init or join, starts the node, and waits until it serves.
	install := func(build, name string, args ...string) {
		t.Helper()
		ports, err := HoldPorts(3)
		if err != nil {
			t.Fatal(err)
		}
		args = append(args, "--dir", c.Path(name), "--name", name, "--host", "127.0.0.1")
		for i, section := range []string{"node", "http", "gossip"} {
			args = append(args, "--set", section+".listen="+Loopback(ports.Ports[i]))
		}
		if err := ports.Release(); err != nil {
			t.Fatal(err)
		}
		MustRunBy(t, build, args...)
		p, err := c.StartServer(Host{}, build, name, config(name), c.Path(name+".log"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.KillAndWait)
		Eventually(t, name+" serves", func() error {
			code, out, errs := RunBy(t, build, []string{"LICET_CONNECTION=" + c.Path(name+"/default.licet")},
				"cluster", "ready", "--endpoints", "https://"+Loopback(ports.Ports[1]))
			if code != 0 {
				log, _ := os.ReadFile(c.Path(name + ".log"))
				return fmt.Errorf("%s%s%s", out, errs, log)
			}
			return nil
		})
	}
	invitation := func(name string) string {
		said := MustRunBy(t, older, "cluster", "invite", "--config", config(name))
		return regexp.MustCompile(`\S+@\S+`).FindString(said)
	}
	install(older, "bordeaux", "init")
	install(Program, "lyon", "join", invitation("bordeaux"))
	install(older, "paris", "join", invitation("lyon"))
}
