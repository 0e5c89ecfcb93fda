package install_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/backup"
)

const day = 24 * time.Hour

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// backsUp waits until the site has a backup from the last day.
func (s *site) backsUp() {
	s.t.Helper()
	eventually(s.t, s.name+" has last night's backup", func() error {
		list, err := backup.List(filepath.Join(s.dir, "data", "backups"))
		if len(list) == 0 || s.clock.wall().Sub(list[0].Created) > day {
			return fmt.Errorf("it has %v: %w", list, err)
		}
		return nil
	})
}

// Nobody visits the cluster for three years. One node runs all the time, and one is away for four
// months.
//
// It runs alone. After each step the nodes write the sheets of 122 days, which under the race detector
// can starve this process for seconds, and would cost the other tests their leaders.
func TestThreeYears(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it plays three years")
	}
	sites := threeSites(t)
	ca, token := sites[0].read("ca.pem"), strings.TrimSpace(string(sites[0].read("token")))
	serves := func(s *site, name string) {
		c := s.client(ca, client.Options{Token: token})
		eventually(t, s.name+" takes a write", func() error {
			_, err := c.CreateToken(client.WithRequestID(t.Context(), name), apiv1.TokenCreation{Name: name, Role: "auditor"})
			return err
		})
		a, err := c.Status(t.Context())
		check(t, err)
		if left := a.Value.CertificateEnds.Sub(s.clock.wall()); left < 100*day {
			t.Errorf("the certificate of %s has %s left", s.name, left)
		}
		s.backsUp()
	}
	for step := range 9 {
		away := sites[1]
		if step == 5 {
			away.stop()
		}
		away.clock.ahead.Add(int64(122 * day))
		if step == 5 {
			serves(sites[0], "meanwhile")
			away.start()
		}
		for _, s := range sites {
			serves(s, fmt.Sprint(s.name, step))
		}
	}
	if list, _ := backup.List(filepath.Join(sites[0].dir, "data", "backups")); len(list) != 7 {
		t.Errorf("of ten backups, %d generations are kept", len(list))
	}

	t.Log("the authority itself ends, which no node can help")
	sites[0].clock.ahead.Store(int64((30*365 - 7 - 50) * day))
	c := sites[0].client(ca, client.Options{Token: token})
	eventually(t, "each node has a notice", func() error {
		a, err := c.Notices(t.Context(), client.NumberPage{})
		if err == nil && strings.Count(string(a.Raw), `"certificate_expires"`) != 3 {
			err = errors.New(string(a.Raw))
		}
		return err
	})
}

// sell makes a vendor in a directory, and the pool desk from a contract for this cluster.
func (s *site) sell(dir string) {
	s.want(0, "", "vendor", "keygen", "--dir", filepath.Join(dir, "vendor"))
	s.want(0, "", "contract", "vendor", "add", "maker", filepath.Join(dir, "vendor/vendor.pub"))
	s.sign(dir, 1)
	s.want(0, "", "pool", "create", "desk", "--contract", "acme", "--size", "9", "--product", "cad")
}

// sign loads a revision of the contract for the cluster's present key.
func (s *site) sign(dir string, revision int) {
	file := filepath.Join(dir, fmt.Sprint("acme", revision))
	check(s.t, os.WriteFile(file+".yaml",
		fmt.Appendf(nil, "id: acme\nrevision: %d\ncustomer: ACME\nemail: it@acme.example\nstart: 2026-01-01\nexpiry: never\n"+
			"products: {cad: {model: floating, quantity: 9}}\n%s", revision,
			regexp.MustCompile(`cluster_key: \S+`).FindString(s.want(0, "", "cluster", "keys"))), 0o600))
	s.want(0, "", "vendor", "sign", file+".yaml", "--key", filepath.Join(dir, "vendor/vendor.key"), "--out", file)
	s.want(0, "", "contract", "apply", file)
}

// The default schedule and the one file bring back the seats, the tokens, and the vendor's proof.
func TestAllMachinesAreLost(t *testing.T) {
	t.Parallel()
	sites, kept := threeSites(t), t.TempDir()
	first, at := sites[0], func(name string) string { return filepath.Join(kept, name) }
	first.sell(kept)
	first.want(0, "", "token", "create", "desktops", "--role", "client", "--pools", "desk", "--out", at("token"))
	token, err := os.ReadFile(at("token"))
	check(t, err)
	vendor, err := os.ReadFile(at("vendor/vendor.pub"))
	check(t, err)
	proven := func(s *site, ca []byte) {
		t.Helper()
		c := s.client(ca, client.Options{Token: strings.TrimSpace(string(token)), VendorKeys: vendor})
		eventually(t, "the vendor's program gets a proven seat", func() error {
			seat, err := c.Hold(t.Context(), apiv1.Checkout{Pool: "desk", Product: "cad", User: "ann", Client: "ws-1"})
			if err != nil {
				return err
			}
			return seat.Close()
		})
	}
	ca := first.read("ca.pem")
	proven(first, ca)

	sites[1].says("has a record of a recovery file", "doctor")
	first.want(0, "", "cluster", "recovery-file", at("recovery"), "--config", first.config())
	sites[1].says("has the current keys", "doctor")
	first.want(0, "", "cluster", "signing-key", "rotate")
	sites[1].says("is outdated", "doctor")
	eventually(t, "a new file is current", func() error {
		sites[2].want(0, "", "cluster", "recovery-file", at("recovery"), "--config", sites[2].config())
		if got := first.try("doctor"); !strings.Contains(got.Out, "has the current keys") {
			return errors.New(got.Out)
		}
		return nil
	})
	first.backsUp()
	first.clock.ahead.Add(int64(day + time.Minute))
	first.backsUp()
	check(t, os.CopyFS(at("backups"), os.DirFS(filepath.Join(first.dir, "data", "backups"))))
	first.want(0, "", "cluster", "backup", at("by-hand.backup"))
	for _, s := range sites {
		s.stop()
		check(t, os.RemoveAll(s.dir))
	}
	first.clock.ahead.Store(0) // commands have the system's clock

	restore := func(s *site) {
		id := regexp.MustCompile(`"cluster":"(\w+)"`).FindStringSubmatch(s.want(0, "", "cluster", "keys", "-o",
			"json"))[1]
		s.want(command.ExitRefused, "The file was not replaced", "cluster", "backup", at("by-hand.backup"))
		s.want(0, "", "cluster", "backup", at("backups")) // the empty cluster's, which must not be taken for the newest
		out := s.want(0, "work again",
			"cluster", "restore", at("backups"), "--into", id, "--recovery-file", at("recovery"))
		if !strings.Contains(out, "was restored from the backup") {
			t.Errorf("got %q, want a confirmation of the restore", out)
		}
	}
	got := run(t, []string{"LICET_KEY_PASSWORD=guess"}, append([]string{"init", "--recovery-file", at("recovery")}, first.flags()...)...)
	if !strings.Contains(got.Err, "password is wrong") {
		t.Errorf("with a wrong password: %+v", got)
	}
	invitation := first.found("--recovery-file", at("recovery"))
	sites[1].join(invitation)
	sites[2].join(invitation)
	restore(sites[1])
	proven(sites[2], ca)

	t.Log("a cluster that was set up without the file gets its key with the restore")
	other := newSite(t, "nantes", first.clock)
	other.found()
	restore(other)
	proven(other, other.read("ca.pem"))
}

func TestJoin(t *testing.T) {
	t.Parallel()
	sites := threeSites(t)
	first, lyon, nantes := sites[0], sites[1], newSite(t, "nantes", sites[0].clock)
	invite := func(s *site) string { return tokenIn(s.want(0, "", "cluster", "invite", "--config", s.config())) }
	refused := func(code int, part, token string, more ...string) {
		t.Helper()
		nantes.want(code, part, slices.Concat([]string{"join", token}, nantes.flags()[:2], []string{"--host", "127.0.0.1"}, more)...)
		if _, err := os.Stat(nantes.config()); !errors.Is(err, fs.ErrNotExist) {
			t.Fatalf("after %q there is a configuration: %v", part, err)
		}
	}
	token := invite(sites[2])
	secret, address, _ := strings.Cut(token, "@")
	altered := func(i int) string {
		return secret[:i] + map[bool]string{true: "b", false: "a"}[secret[i] == 'a'] + secret[i+1:] + "@" + address
	}
	name := []string{"--name", "nantes"}
	refused(command.ExitUsage, "is incomplete", token[1:], name...)
	refused(command.ExitRefused, "does not belong to the cluster of this invitation", altered(3), name...)
	refused(command.ExitRefused, "not issued by this node", altered(30), name...) // a later expiry
	refused(command.ExitRefused, "not issued by this node", altered(50), name...)
	refused(command.ExitRefused, "choose another name", token, "--name", "lyon")
	refused(command.ExitUnreachable, "no node responds", fmt.Sprint(secret, "@127.0.0.1:", nantes.ports[0]), name...)
	refused(command.ExitUsage, "raft.trailing_logs", token, "--name", "nantes", "--set", "raft.trailing_logs=many")
	first.clock.ahead.Store(int64(61 * time.Minute))
	refused(command.ExitRefused, "has expired", token, name...)
	first.clock.ahead.Store(0)
	lyon.want(command.ExitRefused, "already node lyon", append([]string{"join", token}, lyon.flags()...)...)
	lyon.want(command.ExitRefused, "already node lyon", append([]string{"init"}, lyon.flags()...)...)

	t.Log("the founder loses its data: it founds nothing, and the line brings it back")
	first.stop()
	check(t, os.RemoveAll(filepath.Join(first.dir, "data")))
	first.want(command.ExitRefused, "which has no data", append([]string{"init"}, first.flags()...)...)
	first.start()
	eventually(t, "bordeaux knows that it has lost its data", func() error {
		if got := first.try("cluster", "ready", "--timeout", "1s"); !strings.Contains(got.Err, "lost its data") {
			return fmt.Errorf("%+v", got)
		}
		return nil
	})
	first.stop()
	sites[2].followsLeader()
	first.join(token)

	t.Log("a machine is lost, and a fourth is added")
	lyon.stop()
	first.followsLeader()
	newSite(t, "lyon", first.clock).join(invite(first))
	nantes.join(token)
	nantes.says("4 voters are healthy", "doctor")
	nantes.want(0, "nantes", "audit", "list", "--actor", "invitation", "-o", "json")
	if !strings.Contains(string(nantes.read("licet.yaml")), "stabilisation: 100ms") {
		t.Error("nantes did not get the cluster's settings")
	}
}

// followsLeader waits until this very node serves under a leader that is alive. Right after a leader has stopped,
// a node can still be ready under the old one, so a read through the leader comes first.
func (s *site) followsLeader() {
	s.t.Helper()
	c := s.client(s.read("ca.pem"), client.Options{Token: strings.TrimSpace(string(s.read("token")))})
	eventually(s.t, s.name+" follows the leader", func() error {
		_, err := c.Tokens(s.t.Context(), client.NumberPage{})
		if err == nil {
			_, err = c.Ready(s.t.Context())
		}
		return err
	})
}

// The manual's steps for a new authority keep nodes and clients working.
func TestNewAuthority(t *testing.T) {
	t.Parallel()
	sites, fresh := threeSites(t), &site{t: t, dir: t.TempDir()}
	sites[0].want(0, "", "cluster", "tls", "init", "--dir", fresh.dir, "--nodes", "unused")
	old, token := sites[0].read("ca.pem"), strings.TrimSpace(string(sites[0].read("token")))
	both := slices.Concat(old, fresh.read("ca.pem"))
	for i, step := range []struct {
		file          string
		text, clients []byte
	}{{"ca.pem", both, old}, {"ca-key.pem", fresh.read("ca-key.pem"), both}, {"ca.pem", fresh.read("ca.pem"), fresh.read("ca.pem")}} {
		for _, s := range sites {
			check(t, os.WriteFile(filepath.Join(s.dir, step.file), step.text, 0o600))
			s.stop()
			s.start()
			c := s.client(step.clients, client.Options{Token: token})
			eventually(t, fmt.Sprint(s.name, " serves in step ", i), func() error {
				_, err := c.Tokens(t.Context(), client.NumberPage{})
				return err
			})
		}
	}
}

// These nodes have no certificate in a file, and must find the leader all the same.
func TestRecoverRefusesBesideALeader(t *testing.T) {
	t.Parallel()
	sites := threeSites(t)
	sites[2].stop()
	eventually(t, "recover finds the leader", func() error {
		if got := sites[2].try("cluster", "recover", "--config", sites[2].config()); !strings.Contains(got.Err, "needs no recovery") {
			return fmt.Errorf("%+v", got)
		}
		return nil
	})
}

func TestInitThatFailsLeavesNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, "bordeaux", new(clock))
	taken, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", s.ports[2]))
	check(t, err)
	s.want(command.ExitInternal, "Another process is using that port", append([]string{"init"}, s.flags()...)...)
	if left, _ := filepath.Glob(s.dir + "/*/*"); len(left) > 0 {
		t.Errorf("it left %v", left)
	}
	check(t, taken.Close())
	s.found()
}

func TestInvitationsAreCountedAndWithdrawn(t *testing.T) {
	t.Parallel()
	first := newSite(t, "bordeaux", new(clock))
	lyon, paris := newSite(t, "lyon", first.clock), newSite(t, "paris", first.clock)
	token := first.found("--machines", "1")

	t.Log("nothing listens at lyon's first address")
	lyon.want(0, "", slices.Concat([]string{"join", token}, lyon.flags()[:4], []string{"--host", "127.0.0.2"}, lyon.flags()[6:])...)
	lyon.start()
	eventually(t, "lyon is admitted", func() error {
		if is, err := cluster.DirectoryOf(filepath.Join(lyon.dir, "data")); !is.JoinIncomplete {
			return fmt.Errorf("%+v: %w", is, err)
		}
		return nil
	})
	lyon.says("lyon is running, but does not respond at its advertised address 127.0.0.2:",
		"doctor", "--config", lyon.config())
	said := lyon.want(command.ExitUnreachable, "none of them has joined a cluster yet",
		"status", "--endpoints", lyon.url())
	if strings.Contains(said, "recover") {
		t.Errorf("status suggests a recovery on a node without data:\n%s", said)
	}
	lyon.want(command.ExitRefused, "Stop the node", append([]string{"join", token}, lyon.flags()...)...)
	lyon.stop()
	lyon.join(token)

	first.stop()
	first.start()
	first.followsLeader()
	paris.want(command.ExitRefused, "the maximum number of machines: lyon", append([]string{"join", token}, paris.flags()...)...)
	token = tokenIn(first.want(0, "on up to 4 machines", "cluster", "invite", "--config", first.config()))
	first.want(0, "has withdrawn 2 join commands", "cluster", "invite", "--withdraw", "--config", first.config())
	paris.want(command.ExitRefused, "has been revoked", append([]string{"join", token}, paris.flags()...)...)
}

// Browsers get the company's certificate under its name, on a node that has joined, and desktops keep the cluster's.
func TestConsoleCertificate(t *testing.T) {
	t.Parallel()
	first, company := newSite(t, "bordeaux", new(clock)), &site{t: t, dir: t.TempDir()}
	first.want(0, "", "cluster", "tls", "init", "--dir", company.dir, "--nodes", "web", "--hosts",
		"licenses.example,localhost")
	first.want(0, "", "cluster", "tls", "node", "clash", "--dir", company.dir, "--hosts", "localhost")
	with := func(name string) []string {
		return []string{
			"--set", "http.console_cert=" + filepath.Join(company.dir, name+".pem"), "--set",
			"http.console_key=" + filepath.Join(company.dir, name+"-key.pem"),
		}
	}
	first.want(command.ExitUsage, "needs a separate host name", slices.Concat([]string{"init"}, first.flags(), with("clash"))...)
	lyon := newSite(t, "lyon", first.clock)
	lyon.join(first.found(with("web")...))
	check(t, lyon.handshake("licenses.example", company.read("ca.pem")))
	check(t, lyon.handshake("localhost", first.read("ca.pem")))
}

// handshake connects to the API as a client that asks for a name and trusts an authority.
func (s *site) handshake(name string, ca []byte) error {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	conn, err := (&tls.Dialer{
		Config: &tls.Config{ServerName: name, RootCAs: roots, MinVersion: tls.VersionTLS12},
	}).DialContext(s.t.Context(), "tcp", strings.TrimPrefix(s.url(), "https://"))
	if err != nil {
		return err
	}
	return conn.Close()
}

// A node with files as make-secrets and configure-node write them.
func TestConvert(t *testing.T) {
	t.Parallel()
	s, kept := newSite(t, "bordeaux", new(clock)), t.TempDir()
	s.want(0, "", "cluster", "tls", "init", "--dir", s.dir, "--nodes", s.name, "--hosts", "127.0.0.1,balancer.example")
	key, ca := filepath.Join(kept, "ca-key.pem"), s.read("ca.pem")
	check(t, os.Rename(filepath.Join(s.dir, "ca-key.pem"), key))
	check(t, os.WriteFile(filepath.Join(s.dir, "token"), []byte("a-token-that-is-long-enough"), 0o600))
	check(t, os.WriteFile(s.config(), fmt.Appendf(nil, `
node: {id: bordeaux, site: aquitaine, data_dir: data, listen: "127.0.0.1:%d"}
http: {listen: "127.0.0.1:%d", cert: bordeaux.pem, key: bordeaux-key.pem}
gossip: {listen: "127.0.0.1:%d", key_file: gossip.key}
tls: {ca: ca.pem, cert: bordeaux.pem, key: bordeaux-key.pem}
cluster: {expect: 1}
autopilot: {stabilisation: 100ms}
auth: {operator_token_file: token}
`, s.ports[0], s.ports[1], s.ports[2]), 0o600))
	s.start()
	s.followsLeader()
	before := run(t, []string{"LICET_TOKEN=" + s.token()}, "doctor", "--endpoints", s.url(), "--ca", filepath.Join(s.dir, "ca.pem")).Out
	if !regexp.MustCompile(`(?s)warn +backups.*warn +recovery.*licet cluster convert`).MatchString(before) {
		t.Errorf("doctor says\n%s", before)
	}
	s.want(command.ExitUsage, "is not the private key of the CA", "cluster", "convert",
		filepath.Join(s.dir, "bordeaux-key.pem"), "--dir", s.dir)
	for range 2 {
		s.want(0, "is converted", "cluster", "convert", key, "--dir", s.dir, "--recovery-file",
			filepath.Join(kept, "recovery"),
			"--set", "backup.copy_dir="+kept)
	}
	s.stop()
	s.start()
	s.says("bordeaux last copied a backup", "doctor")
	s.says("has the current keys", "doctor")
	s.says("aquitaine", "cluster", "members")
	check(t, s.handshake("balancer.example", ca))
	s.followsLeader()
	newSite(t, "lyon", s.clock).join(tokenIn(s.want(0, "", "cluster", "invite", "--config", s.config())))
	s.want(0, "new CA", "cluster", "revoke-node", "--no-member", "--config", s.config())
	check(t, s.handshake("balancer.example", ca))
}

// A node that has just started answers before it has elected itself.
func TestJoinWaitsOutAnElection(t *testing.T) {
	t.Parallel()
	first := newSite(t, "bordeaux", new(clock))
	token := first.found()
	first.stop()
	first.start()
	eventually(t, "the node answers", func() error { return first.handshake("localhost", first.read("ca.pem")) })
	newSite(t, "lyon", first.clock).join(token)
}
