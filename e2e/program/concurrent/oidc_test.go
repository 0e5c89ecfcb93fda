package concurrent

import (
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	. "github.com/licet/licet/e2e/harness"
)

// asks sends a token to a node and returns the answer's status and body.
func asks(n *Node, token string) (int, string) {
	n.Cluster.T.Helper()
	r, err := http.NewRequestWithContext(n.Cluster.T.Context(), http.MethodGet, n.URL()+"/v1/tokens/self", http.NoBody)
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	return response.StatusCode, string(body)
}

// TestOpenIDConnect: people come with the tokens of their issuer, through any node, and may what their groups may; the issuer is down
// at the start, and down again later.
func TestOpenIDConnect(t *testing.T) {
	t.Parallel()
	p := StartOpenID(t)
	p.Down.Store(true)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate().Raw})
	c := StartCluster(t, Setup{
		Prepare: func(n *Node) { n.Cluster.Write("id-ca.pem", string(authority)) },
		Set: map[string]string{
			"oidc.issuer": p.URL, "oidc.audience": "licet", "oidc.ca": "id-ca.pem",
			"oidc.roles": YAMLList([]string{
				"operator ops", "auditor audit", "site-operator?site=lyon Lyon operators",
				"client?pool=lab&user_claim=email cn=designers,ou=acme", "vendor acme-vendor",
			}),
		},
	})
	as := func(token string) string { return c.Write(fmt.Sprintf("jwt-%x", token[len(token)-6:]), token+"\n") }
	ops, audit := p.Token(t, "ann", "ops", nil), p.Token(t, "bob", "audit", nil)
	lyon, designer := p.Token(t, "cid", "Lyon operators", nil), p.Token(t, "dan", "cn=designers,ou=acme", nil)
	leader, follower := c.Leader(), c.Follower()

	// All nodes are there without the issuer, and who has another token is not held up.
	status, body := asks(follower, ops)
	if status != http.StatusServiceUnavailable || !strings.Contains(body, "not_ready") || !strings.Contains(body, p.URL) {
		t.Errorf("without the issuer: got status %d and %s, want 503 not_ready with the issuer's URL", status, body)
	}
	c.On(follower, "token", "self")
	p.Down.Store(false)
	for _, n := range c.Nodes {
		Eventually(t, "the issuer is back for "+n.ID, func() error {
			if status, body := asks(n, ops); status != http.StatusOK {
				return fmt.Errorf("%d: %s", status, body)
			}
			return nil
		})
	}
	for what, token := range map[string]string{
		"another audience": p.Token(t, "ann", "ops", map[string]any{"aud": "other"}),
		"expired":          p.Token(t, "ann", "ops", map[string]any{"exp": time.Now().Add(-time.Minute).Unix()}),
		"another issuer":   StartOpenID(t).Token(t, "ann", "ops", nil), "cut": ops[:len(ops)-3],
	} {
		if status, body := asks(follower, token); status != http.StatusUnauthorized {
			t.Errorf("invalid token (%s): got status %d and %s, want 401", what, status, body)
		}
	}
	if status, body := asks(follower, p.Token(t, "eve", "guests", nil)); status != http.StatusForbidden {
		t.Errorf("no role: %d: %s", status, body)
	}

	// Through a follower, so that the leader judges what it did not authenticate.
	run := func(want int, token string, args ...string) string {
		t.Helper()
		code, out, errs := RunLicet(t,
			[]string{"LICET_ENDPOINTS=" + follower.URL(), "LICET_TOKEN_FILE=" + as(token)}, args...)
		if code != want {
			t.Errorf("licet %s: exit code %d instead of %d\n%s%s", strings.Join(args, " "), code, want, out, errs)
		}
		return out + errs
	}
	self := run(0, ops, "token", "self")
	for _, text := range []string{"oidc-ann-", "operator", p.URL, "oidc"} {
		if !strings.Contains(self, text) {
			t.Errorf("token self does not say %q:\n%s", text, self)
		}
	}
	contract := c.Write("acme.yaml",
		"id: acme\nrevision: 1\ncustomer: Acme\nemail: a@acme.example\nstart: 2026-01-01\nexpiry: 2099-12-31\nusers:\n  primary: 9\nproducts:\n  cad: {model: floating, quantity: 5}\n")
	MustRun(t, "vendor", "sign", contract, "--key", c.Path("vendor.key"), "--out", c.Path("acme.signed"))
	run(3, audit, "contract", "apply", c.Path("acme.signed"))
	run(0, p.Token(t, "val", "acme-vendor", nil), "contract", "apply", c.Path("acme.signed"))
	run(0, ops, "instance", "create", "acme", "hq", "--allocate", "primary=1")
	run(3, audit, "instance", "create", "acme", "two", "--allocate", "primary=1")
	run(0, lyon, "pool", "create", "lab", "--inactive", "--contract", "acme", "--size", "2", "--product", "cad",
		"--site", "lyon")
	run(3, lyon, "instance", "delete", "1")
	run(0, ops, "pool", "activate", "lab")
	run(0, designer, "checkout", "lab", "cad", "--user", "dan@acme.example", "--client", "ws-1", "-o", "json")
	run(3, designer, "checkout", "lab", "cad", "--user", "ann@acme.example", "--client", "ws-1")
	trail := run(0, audit, "audit", "list")
	for _, actor := range []string{"ann", "cid", "dan", "val"} {
		if !strings.Contains(trail, "Z  "+actor+"@acme.example ") || strings.Contains(trail, "oidc-"+actor) {
			t.Errorf("the audit trail does not name %s…:\n%s", actor, trail)
		}
	}

	// What is no command is judged too, and told with who asked for it.
	run(3, audit, "cluster", "transfer")
	run(3, designer, "cluster", "gossip-key", "rotate")
	run(0, ops, "cluster", "transfer", "--to", follower.ID)
	leader.WaitLog(0, "leadership transferred")
	if told := Grep(leader.Log(), "leadership transferred"); !strings.Contains(told, "by=oidc-ann-") {
		t.Errorf("the log does not say who asked: %s", told)
	}

	// The keys are known, so that it does no harm that the issuer is down again.
	p.Down.Store(true)
	if status, body := asks(follower, audit); status != http.StatusOK {
		t.Errorf("with known keys and the issuer down: got status %d and %s, want 200", status, body)
	}
	for _, n := range c.Nodes {
		for _, token := range []string{ops, audit, lyon, designer} {
			if parts := strings.Split(token, "."); strings.Contains(n.Log(), parts[1]) ||
				strings.Contains(n.Log(), parts[2]) {
				t.Errorf("the log of %s has a token", n.ID)
			}
		}
	}
}

// TestOpenIDConnectMisconfigured: what can't be meant is said, and nothing starts with it.
func TestOpenIDConnectMisconfigured(t *testing.T) {
	t.Parallel()
	c := NewCluster(t, Setup{Nodes: Sites[:1]})
	n := c.Nodes[0]
	good := map[string]string{
		"oidc.issuer": "https://id.example", "oidc.audience": "licet", "oidc.roles": YAMLList([]string{"operator ops"}),
	}
	check := func(change map[string]string) (int, string) {
		set := maps.Clone(good)
		maps.Copy(set, change)
		code, out, errs := RunLicet(t, nil, "cluster", "config", "check", c.Write("try.yaml", n.Config(set)))
		return code, out + errs
	}
	if code, said := check(nil); code != 0 {
		t.Fatalf("exit code %d: %s", code, said)
	}
	for grant, reason := range map[string]string{
		"boss ops": "is not one of", "root ops": "is not one of", "metrics ops": "is not one of",
		"site-operator ops": "needs one", "client ops": "pools", "operator?site=paris ops": "does not support it",
		"client?pool=a&colour=red ops": "malformed", "client?pool=a&user=ann&user_claim=email ops": "user_claim=",
		"operator?user_claim=email ops": "user_claim=",
		"client?pool=a&user_claim= ops": "user_claim=", "client?pool=%zz ops": "malformed",
	} {
		code, said := check(map[string]string{"oidc.roles": YAMLList([]string{grant})})
		if code != 2 || !strings.Contains(said, "oidc.roles") || !strings.Contains(said, reason) {
			t.Errorf("%s: exit code %d: %s", grant, code, said)
		}
	}
	c.Write("empty.pem", "nothing\n")
	if code, said := check(map[string]string{"oidc.ca": "empty.pem"}); code != 2 || !strings.Contains(said, "oidc.ca") {
		t.Errorf("exit code %d: %s", code, said)
	}
}
