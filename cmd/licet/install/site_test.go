package install_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/catalog"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
)

var run = commandtest.ProgramRunner(catalog.Program(""))

// patience only ends a test that hangs.
const patience = 2 * time.Minute

// clock is the system's clock, moved ahead. All sites of a test share one.
type clock struct{ ahead atomic.Int64 }

func (c *clock) Now() (wall, steady time.Time) {
	now := time.Now()
	return now.Round(0).Add(time.Duration(c.ahead.Load())), now
}

func (c *clock) wall() time.Time {
	wall, _ := c.Now()
	return wall
}

// site is a machine. Its node runs in the test's process, so that the test can move its clock.
type site struct {
	t         *testing.T
	name, dir string
	// ports are those of the node, the API and gossip.
	ports [3]int
	clock *clock
	stop  func()
	// removed allows the node to end because it is no member.
	removed bool
}

// lastPort stays below the ports that the system hands out, and those of other packages' tests.
var lastPort atomic.Int32

func freePort() int {
	for {
		port := 5200 + int(lastPort.Add(1))
		if l, err := net.Listen("tcp", ":"+strconv.Itoa(port)); err == nil && l.Close() == nil {
			return port
		}
	}
}

func newSite(t *testing.T, name string, c *clock) *site {
	t.Helper()
	s := &site{
		t: t, name: name, dir: filepath.Join(t.TempDir(), name), ports: [3]int{freePort(), freePort(), freePort()},
		clock: c, stop: func() {},
	}
	t.Cleanup(func() { s.stop() })
	return s
}

func (s *site) flags() []string {
	flags := []string{"--dir", s.dir, "--name", s.name, "--host", "127.0.0.1"}
	// With the default timeouts, a busy machine costs the cluster its leader.
	flags = append(flags, "--set", "raft.heartbeat_timeout=2s", "--set", "raft.election_timeout=2s")
	for i, section := range []string{"node", "http", "gossip"} {
		flags = append(flags, "--set", fmt.Sprintf("%s.listen=127.0.0.1:%d", section, s.ports[i]))
	}
	return flags
}

func (s *site) config() string { return filepath.Join(s.dir, "licet.yaml") }

func (s *site) url() string { return fmt.Sprint("https://127.0.0.1:", s.ports[1]) }

func (s *site) token() string { return strings.TrimSpace(string(s.read("token"))) }

// try runs a command as root of the machine would.
func (s *site) try(args ...string) commandtest.Result {
	s.t.Helper()
	return run(s.t, []string{"LICET_CONNECTION=" + filepath.Join(s.dir, "default.licet"), "LICET_KEY_PASSWORD=secret"}, args...)
}

// want runs a command, which must end with an exit code and say a text.
func (s *site) want(code int, part string, args ...string) string {
	s.t.Helper()
	got := s.try(args...)
	if got.Code != code || !strings.Contains(got.Out+got.Err, part) {
		s.t.Fatalf("licet %s: %+v, want exit code %d and %q", strings.Join(args, " "), got, code, part)
	}
	return got.Out
}

// says waits until a command says a text.
func (s *site) says(part string, args ...string) {
	s.t.Helper()
	eventually(s.t, fmt.Sprintf("licet %s on %s says %q", args[0], s.name, part), func() error {
		if got := s.try(args...); !strings.Contains(got.Out, part) {
			return fmt.Errorf("%+v", got)
		}
		return nil
	})
}

var joinLine = regexp.MustCompile(`licet join (\S+)`)

func tokenIn(said string) string { return joinLine.FindStringSubmatch(said)[1] }

// found runs init, starts the node, and returns the token for the others.
func (s *site) found(more ...string) string {
	s.t.Helper()
	said := s.want(0, "created cluster",
		append(append([]string{"init", "--set", "autopilot.stabilisation=100ms"}, s.flags()...), more...)...)
	s.start()
	s.says("serves", "cluster", "ready")
	return tokenIn(said)
}

func (s *site) join(token string) {
	s.t.Helper()
	s.want(0, "is ready to join", append([]string{"join", token}, s.flags()...)...)
	s.start()
	eventually(s.t, s.name+" votes", func() error {
		if got := s.try("cluster", "members"); !regexp.MustCompile(`(?m)^` + s.name + ` .* (voter|leader) `).MatchString(got.Out) {
			return fmt.Errorf("%+v", got)
		}
		return nil
	})
}

func (s *site) start() {
	s.t.Helper()
	read := func() (config.Config, error) { return config.Load(s.config(), nil, nil) }
	c, err := read()
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	go func() {
		defer signal.Stop(hangups)
		ended <- server.Process{
			Hangups: hangups, ReadConfig: read, Logs: s.t.Output(), Version: "test", Clock: s.clock,
			FirstBackupDelay: 100 * time.Millisecond,
		}.Run(ctx, c)
	}()
	s.stop = func() {
		s.stop = func() {}
		cancel()
		if err := <-ended; err != nil && (!s.removed || !errors.Is(err, cluster.ErrNotMember)) {
			s.t.Errorf("%s ended with: %v", s.name, err)
		}
	}
}

func (s *site) read(name string) []byte {
	s.t.Helper()
	text, err := os.ReadFile(filepath.Join(s.dir, name))
	if err != nil {
		s.t.Fatal(err)
	}
	return text
}

// client connects afresh, and judges the node's certificate by the moved clock.
func (s *site) client(ca []byte, o client.Options) *client.Client {
	s.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	o.Endpoints, o.Timeout = []string{s.url()}, patience
	o.HTTPClient = &http.Client{
		Transport: &http.Transport{
			DisableKeepAlives: true, TLSClientConfig: &tls.Config{
				RootCAs: roots, Time: s.clock.wall, MinVersion: tls.VersionTLS12,
			},
		},
	}
	c, err := client.New(o)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(c.Close)
	return c
}

// threeSites installs a cluster by the short way.
func threeSites(t *testing.T, more ...string) []*site {
	t.Helper()
	if testing.Short() {
		t.Skip("long: three nodes wait for real elections")
	}
	c := new(clock)
	sites := []*site{newSite(t, "bordeaux", c), newSite(t, "lyon", c), newSite(t, "paris", c)}
	token := sites[0].found(more...)
	sites[1].join(token)
	sites[2].join(token)
	return sites
}

func eventually(t *testing.T, what string, check func() error) {
	t.Helper()
	err := errors.New("not tried")
	for tick, end := time.Tick(50*time.Millisecond), time.Now().Add(patience); time.Now().Before(end); <-tick {
		if err = check(); err == nil {
			return
		}
	}
	t.Fatalf("%s: still not so: %v", what, err)
}
