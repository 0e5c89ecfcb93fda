package install_test

import (
	"bytes"
	"context"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/transport"
)

// follow runs the commands of one part of the manual's page as root, with their files in dir. It returns what they
// print.
func (s *site) follow(part, dir string, change *strings.Replacer) (said string) {
	s.t.Helper()
	page, err := os.ReadFile("../../../docs/stolen-node.md")
	check(s.t, err)
	codeBlock := regexp.MustCompile("(?s)## " + part + "\n.*?```sh\n(.*?)```").FindSubmatch(page)[1]
	for line := range strings.Lines(string(codeBlock)) {
		args := strings.Fields(strings.ReplaceAll(change.Replace(line), "'", ""))[1:]
		if last := &args[len(args)-1]; strings.Contains(*last, ".") {
			*last = filepath.Join(dir, *last)
		}
		if slices.Contains(args, "revoke-node") || slices.Contains(args, "recovery-file") {
			args = append(args, "--config", s.config())
		}
		said += s.want(0, "", args...)
	}
	return said
}

// work has a vendor's program hold a proven seat, and others come and go, until stop is called.
func work(t *testing.T, dir, file string) (stop func()) {
	t.Helper()
	f, err := connection.Read(filepath.Join(dir, file))
	check(t, err)
	vendor, err := os.ReadFile(filepath.Join(dir, "vendor/vendor.pub"))
	check(t, err)
	o := client.Options{
		Endpoints:  f.Endpoints,
		CA:         f.CACertificates(),
		Token:      f.Token,
		VendorKeys: vendor,
		Timeout:    patience,
	}
	c, err := client.New(o)
	check(t, err)
	ask := apiv1.Checkout{Pool: "desk", Product: "cad", User: "ann", Client: "ws"}
	held, err := c.Hold(t.Context(), ask)
	check(t, err)
	job := func() error {
		own, err := client.New(o)
		if err != nil {
			return err
		}
		defer own.Close()
		seat, err := own.Hold(t.Context(), ask)
		if err == nil {
			err = seat.Close()
		}
		if err == nil {
			_, err = own.Renew(t.Context(), held.Lease().ID, held.Lease().Handle, 0)
		}
		return err
	}
	ctx, cancel := context.WithCancel(t.Context())
	var jobs sync.WaitGroup
	for range 2 {
		jobs.Go(func() {
			for tick := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-tick {
				if err := job(); err != nil && t.Context().Err() == nil {
					t.Errorf("a job with %s: %v", file, err)
					return
				}
			}
		})
	}
	t.Cleanup(jobs.Wait)
	return func() {
		cancel()
		jobs.Wait()
		check(t, job())
		check(t, held.Err())
		check(t, held.Close())
		c.Close()
	}
}

// as returns the certificates that this machine's files give a node of any name.
func (s *site) as(name string) *transport.Certificates {
	c, err := config.Load(s.config(), nil, []string{"node.id=" + name})
	check(s.t, err)
	certificates, err := server.LoadCertificates(c, nil)
	check(s.t, err)
	return certificates
}

func (s *site) address() string { return fmt.Sprint("127.0.0.1:", s.ports[0]) }

// derive works out the token that the operator has made with a request id, from the cluster's first signing key.
func (s *site) derive(id uint64, request string) string {
	private, err := signed.ParsePrivateKey(s.read("data/signing.key"))
	check(s.t, err)
	key, err := hkdf.Key(sha256.New, private.Seed(), nil, "licet API tokens v1", sha256.Size)
	check(s.t, err)
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("operator\x00" + request))
	return connection.TokenText(id, mac.Sum(nil))
}

// secretsAt returns which secrets of a stolen copy work at a node.
func (s *site) secretsAt(n *site, invitation string) (good []string) {
	t, ctx := s.t, s.t.Context()
	n.followsLeader()
	root, request := n.client(n.read("ca.pem"), client.Options{Token: n.token()}), fmt.Sprint(time.Now().UnixNano())
	later, err := root.CreateToken(client.WithRequestID(ctx, request),
		apiv1.TokenCreation{Name: "later", Role: "auditor"})
	check(t, err)
	works := map[string]bool{}
	for name, token := range map[string]string{
		"root's token": s.token(), "a person's token": s.derive(1, "head"),
		"the desktops' token": s.derive(2, "desktops"), "a later token": s.derive(later.Value.ID, request),
	} {
		_, err := n.client(n.read("ca.pem"), client.Options{Token: token}).Principal(ctx)
		works[name] = err == nil
		if client.CodeOf(err) != apiv1.CodeUnauthorized {
			check(t, err)
		}
	}
	works["the old authority, for clients"] = n.handshake("localhost", s.read("old.pem")) == nil

	// The copy believes the new authority, so that only the node's judgement counts.
	check(t, os.WriteFile(filepath.Join(s.dir, "ca.pem"), slices.Concat(s.read("old.pem"), n.read("ca.pem")), 0o600))
	_, err = cluster.PutSecrets(ctx, s.as("lyon"), n.name, n.address(), new(clusterpb.PutSecretsRequest))
	works["a member's certificate"] = err == nil
	invited, err := transport.ParseInvitation(invitation)
	check(t, err)
	_, err = invited.Accept(ctx, "nantes")
	works["an invitation"] = err == nil

	gossip, err := root.GossipKeys(ctx)
	check(t, err)
	works["the gossip key"] = slices.ContainsFunc(gossip.Value.Members, func(m apiv1.MemberGossipKey) bool {
		return m.ID == n.name && m.Generation == 0
	})
	private, err := signed.ParsePrivateKey(s.read("data/signing.key"))
	check(t, err)
	forged, err := (&signed.LicenseKey{
		Cluster: "c", Serial: 1, Contract: "acme", Revision: 1, Expiry: time.Now().UTC().Truncate(day).AddDate(1, 0, 0),
		Allocation: map[string]uint64{"a": 1},
	}).Sign(private)
	check(t, err)
	_, err = n.client(n.read("ca.pem"), client.Options{Token: forged}).Principal(ctx)
	works["the signing key"] = client.CodeOf(err) != apiv1.CodeUnauthorized
	for name, is := range works {
		if is {
			good = append(good, name)
		}
	}
	slices.Sort(good)
	return good
}

// The manual's page is followed under load, while the stolen node still runs and leads.
func TestStolenNode(t *testing.T) {
	t.Parallel()
	sites, dir, asWritten := threeSites(t), t.TempDir(), strings.NewReplacer()
	first, paris := sites[0], sites[2]
	shutOut := func(code int, part string, args ...string) {
		t.Helper()
		first.want(code, part, append([]string{"cluster", "revoke-node", "--config", first.config()}, args...)...)
	}
	first.sell(dir)
	first.want(0, "", "token", "create", "head", "--role", "operator", "--request-id", "head")
	first.want(0, "", "token", "create", "desktops", "--role", "client", "--pools", "desk", "--request-id", "desktops",
		"--connection", filepath.Join(dir, "old.licet"))
	invitation := tokenIn(first.want(0, "", "cluster", "invite", "--config", first.config()))
	first.says("was moved", "cluster", "transfer", "--to", "paris")
	check(t, os.WriteFile(filepath.Join(paris.dir, "old.pem"), paris.read("ca.pem"), 0o600))
	paris.removed = true
	left := func(want ...string) {
		t.Helper()
		for _, n := range sites[:2] {
			if got := paris.secretsAt(n, invitation); !slices.Equal(got, want) {
				t.Fatalf("at %s, the thief can use %q", n.name, got)
			}
		}
	}
	kept := []string{"the desktops' token", "the old authority, for clients", "the signing key"}
	shutOut(command.ExitRefused, "no current or former member pariss", "pariss")
	shutOut(command.ExitRefused, "itself", "bordeaux")
	shutOut(command.ExitRefused, "nothing to finish", "--finish")
	shutOut(0, "sign these contracts with it: maker:acme", "paris", "--dry-run")
	left("a later token", "a member's certificate", "a person's token", "an invitation", "root's token", kept[0],
		"the gossip key", kept[1], kept[2])

	stop := work(t, dir, "old.licet")
	first.follow("Revoke the node", dir, asWritten)
	paris.stop()
	left(kept...)
	sites[1].says("a node was revoked", "doctor")
	keyTable := first.want(0, "", "cluster", "signing-key", "show")
	old := regexp.MustCompile(`(\w+) +former`).FindStringSubmatch(keyTable)[1]
	first.want(0, "would reject the seats of these contracts, including seats in use: maker:acme", "cluster",
		"signing-key", "retire", old, "--dry-run")
	shutOut(command.ExitRefused, "will reject their seats: maker:acme", "--finish")

	if said := first.follow("Update desktops and contracts", dir, asWritten); strings.Contains(said, "is unreachable") {
		t.Errorf("updating desktops should report no unreachable node, but printed:\n%s", said)
	}
	// This must not spoil the new file.
	shutOut(0, "was already revoked", "paris")
	first.sign(dir, 2)
	stop()
	stop = work(t, dir, "new.licet")
	shutOut(command.ExitRefused, "may still be in use: desktops", "--finish")
	// The test doesn't wait until the old token has been unused for a week.
	forced := strings.NewReplacer("--finish\n", "--finish --force")
	if said := first.follow("Finish the revocation", dir, forced); strings.Contains(said, "acme") {
		t.Errorf("finishing the revocation should not mention acme, but printed:\n%s", said)
	}
	left()
	stop()
	shutOut(0, "Nothing is left", "--finish")
	shutOut(0, "was already revoked", "paris")

	t.Log("a new machine takes the name, and is revoked only on purpose")
	ca, successor := first.read("ca.pem"), newSite(t, "paris", first.clock)
	successor.join(tokenIn(first.want(0, "", "cluster", "invite", "--config", first.config())))
	shutOut(command.ExitRefused, "The current member paris joined later", "paris")
	if !bytes.Equal(ca, first.read("ca.pem")) {
		t.Error("a repeated command has replaced the CA")
	}
	successor.removed = true
	shutOut(0, "Member paris is removed", "paris", "--force")
}

// Wherever the change of the files stops, the nodes start again with them, and another run from the other node works.
func TestShutOutIsInterrupted(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it restarts real nodes after each step")
	}
	t.Parallel()
	first := newSite(t, "bordeaux", new(clock))
	lyon := newSite(t, "lyon", first.clock)
	lyon.join(first.found())
	trusted := [][]byte{first.read("ca.pem")}
	again := []string{"cluster", "revoke-node", "--no-member", "--config", lyon.config()}
	for stopsIn := range 4 {
		next, err := first.as(first.name).
			NewSuccessorCA(fmt.Sprint("run ", stopsIn), transport.Validity{For: 365 * day})
		check(t, err)
		for step, files := range []map[string][]byte{
			{server.CASetting: slices.Concat(first.read("ca.pem"), next.Certificate)},
			{server.CAKeySetting: next.Key},
			{server.CASetting: next.Certificate},
			{server.OperatorTokenSetting: []byte("only-bordeaux-has-this-token")},
		}[:stopsIn+1] {
			for _, s := range []*site{first, lyon} {
				if s == first || step < stopsIn {
					_, err := cluster.PutSecrets(t.Context(), first.as(first.name), s.name, s.address(),
						&clusterpb.PutSecretsRequest{Files: files})
					check(t, err)
				}
			}
		}
		first.stop()
		lyon.want(command.ExitRefused, "member bordeaux", again...)
		first.start()
		first.followsLeader()
		lyon.want(0, "These changes were made", again...)
		if first.token() != lyon.token() || !bytes.Equal(first.read("ca.pem"), lyon.read("ca.pem")) {
			t.Fatalf("after step %d, the nodes have different files", stopsIn)
		}
		trusted = append(trusted, lyon.read("ca.pem"))
	}
	_, err := cluster.PutSecrets(t.Context(), lyon.as(lyon.name), first.name, first.address(),
		&clusterpb.PutSecretsRequest{Files: map[string][]byte{server.CASetting: trusted[0]}})
	if err == nil || !bytes.Equal(first.read("ca.pem"), lyon.read("ca.pem")) {
		t.Errorf("the node has kept an authority with which it can't start: %v", err)
	}
	for _, ca := range trusted {
		check(t, first.handshake("localhost", ca))
	}
}
