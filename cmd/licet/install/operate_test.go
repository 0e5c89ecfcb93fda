package install_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
)

// get requests a path as Prometheus would, with the files of another node.
func (s *site) get(path string, filesOf *site) (status int, body string) {
	s.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(filesOf.read("ca.pem"))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.url()+path, nil)
	check(s.t, err)
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(filesOf.read("metrics.token"))))
	response, err := transport.RoundTrip(request)
	check(s.t, err)
	defer func() { check(s.t, response.Body.Close()) }()
	text, err := io.ReadAll(response.Body)
	check(s.t, err)
	return response.StatusCode, string(text)
}

// A new cluster can be scraped and gossips, and doctor names a node whose gossip port the others can't reach.
func TestMonitoringNeedsNoSetup(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it waits for real gossip")
	}
	t.Parallel()
	first := newSite(t, "bordeaux", new(clock))
	lyon := newSite(t, "lyon", first.clock)
	lyon.join(first.found("--set", "backup.copy_dir="+filepath.Join(first.dir, "not-mounted")))
	for _, s := range []*site{first, lyon} {
		if status, text := s.get("/metrics", first); !strings.Contains(text, "\nlicet_ready ") {
			t.Errorf("%s: status %d: %s", s.name, status, text)
		}
	}
	if _, text := first.get("/metrics", first); !strings.Contains(text, "\nlicet_backup_copy_enabled 1\n") {
		t.Error("the metrics don't say that backups should be copied")
	}
	if status, _ := lyon.get("/v1/tokens", first); status != http.StatusForbidden {
		t.Errorf("the metrics token gets status %d for the list of tokens", status)
	}
	first.says("no gossip port is blocked between bordeaux, lyon", "doctor")

	lyon.stop()
	closed := fmt.Sprint("127.0.0.1:", freePort())
	text := strings.Replace(string(lyon.read("licet.yaml")), "gossip:\n", "gossip:\n  advertise: "+closed+"\n", 1)
	check(t, os.WriteFile(lyon.config(), []byte(text), 0o600))
	lyon.start()
	first.says("the gossip port of lyon, "+closed+", is unreachable from bordeaux (TCP and UDP)", "doctor")
	lyon.followsLeader()
}

// Each command names the recovery, on the survivor and on a node without data.
func TestQuorumIsLostForGood(t *testing.T) {
	t.Parallel()
	sites := threeSites(t)
	first, lyon := sites[0], sites[1]
	for _, s := range sites[1:] {
		s.stop()
	}
	const recovery = "`licet cluster recover --config FILE`"
	t.Log("silent nodes may only be isolated")
	first.says("no leader is known", "status")
	first.want(command.ExitUnreachable, "If the missing nodes are gone for good", "status")
	first.want(command.ExitUnreachable, recovery, "cluster", "replace", "lyon", "--wait", "5s")
	lyon.says("node lyon is not running", "doctor", "--config", lyon.config())

	t.Log("a node that can't start leaves the reason for doctor")
	check(t, os.Remove(filepath.Join(lyon.dir, "data", "raft.db")))
	check(t, os.WriteFile(filepath.Join(lyon.dir, "data", "progress"), []byte("2 5\n"), 0o600))
	c, err := config.Load(lyon.config(), nil, nil)
	check(t, err)
	if err := (server.Process{Logs: t.Output()}).Run(t.Context(), c); err == nil {
		t.Fatal("the node has started without its log")
	}
	lyon.want(command.ExitInternal, "rolled back to an older state", "doctor", "--config", lyon.config())

	for _, s := range sites[1:] {
		check(t, os.RemoveAll(filepath.Join(s.dir, "data")))
		s.start()
	}
	for _, s := range []*site{first, lyon} {
		s.says("the data of lyon and paris is gone", "status")
		for _, args := range []string{
			"status", "doctor", "doctor --config " + s.config(), "cluster replace lyon", "cluster replace paris nice",
		} {
			got := s.try(strings.Fields(args)...)
			said := got.Out + got.Err
			if got.Code == 0 || !strings.Contains(said, "quorum for good") || !strings.Contains(said, recovery) ||
				strings.Contains(said, "network") || strings.Contains(said, "cluster replace") {
				t.Errorf("%s on %s: %+v", args, s.name, got)
			}
		}
	}

	first.stop()
	preview := first.want(command.ExitRefused, "", "cluster", "recover", "--config", first.config())
	if !regexp.MustCompile(`last entry +term [1-9]\d*, index [1-9]`).MatchString(preview) {
		t.Errorf("the preview lacks the last entry: %s", preview)
	}
	first.want(0, "only member", "cluster", "recover", "--config", first.config(), "--accept-loss")
	first.start()
	first.want(0, "", "cluster", "replace", "lyon")
	lyon.followsLeader()
}

// It runs alone, because the signal reaches all nodes of the process.
func TestJoinGetsReloadedSettings(t *testing.T) {
	first := threeSites(t)[0]
	changed := strings.Replace(string(first.read("licet.yaml")), "stabilisation: 100ms", "stabilisation: 150ms", 1)
	check(t, os.WriteFile(first.config(), []byte(changed), 0o600))
	self, err := os.FindProcess(os.Getpid())
	check(t, err)
	check(t, self.Signal(syscall.SIGHUP))
	eventually(t, "a new node gets the reloaded setting, and keeps its own peers", func() error {
		nice := newSite(t, "nice", first.clock)
		token := tokenIn(first.want(0, "", "cluster", "invite", "--config", first.config()))
		join := []string{"join", token, "--set", "cluster.peers=127.0.0.1:1"}
		nice.want(0, "is ready to join", append(join, nice.flags()...)...)
		got := string(nice.read("licet.yaml"))
		if !strings.Contains(got, "stabilisation: 150ms") || !strings.Contains(got, "127.0.0.1:1") {
			return errors.New(got)
		}
		return nil
	})
}
