package api_test

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/connection"
)

// A token's secret appears only in the response to its creation and to retries of that request. A
// dry run has no secret.
func TestTokenIsShownOnce(t *testing.T) {
	f, all := newSampleFixture(t)
	create := all["createToken"].with("Idempotency-Key", "k")
	dry := create
	dry.path += "?dry_run=true"
	if x := into[apiv1.Token](f.do(dry).want(200)); x.Token != "" || x.ID != 2 {
		t.Errorf("dry run = %+v, want id 2 and no secret", x)
	}
	made := into[apiv1.Token](f.do(create).want(201))
	again := into[apiv1.Token](f.do(create).want(201))
	if _, _, ok := connection.ParseToken(made.Token); !ok || made.Token != again.Token {
		t.Errorf("%q, and again %q", made.Token, again.Token)
	}
	for _, path := range []string{"/v1/tokens", "/v1/tokens/2", "/v1/audit", "/v1/tokens/self"} {
		if a := f.get(path).want(200); strings.Contains(string(a.body), made.Token[10:40]) || strings.Contains(string(a.body), `"hash"`) {
			t.Errorf("body of %s = %s, want neither the secret nor its hash", path, a.body)
		}
	}
	if strings.Contains(f.log.String(), made.Token[10:40]) {
		t.Error("the log has it")
	}
}

func TestBootstrapOnce(t *testing.T) {
	f := newFixture(t)
	first := into[apiv1.Token](f.do(request{method: "POST", path: "/v1/tokens/bootstrap", body: "{}"}).want(201))
	if first.Name != "bootstrap" || first.Role != "operator" || first.Expires != nil {
		t.Errorf("first token = %+v, want an operator named bootstrap, without expiry", first)
	}
	f.do(request{method: "POST", path: "/v1/tokens/bootstrap", body: "{}"}).refused(apiv1.CodeAlreadyBootstrapped)
	f.do(bearer(request{method: "DELETE", path: "/v1/tokens/1"}, first.Token)).refused(apiv1.CodeLastOperatorToken)
	f.do(bearer(request{
		method: "POST", path: "/v1/tokens", body: `{"name":"short","role":"operator","expires":"2026-07-01T00:00:00Z"}`,
	}, first.Token)).want(201)
	f.do(bearer(request{method: "DELETE", path: "/v1/tokens/1"}, first.Token)).refused(apiv1.CodeLastOperatorToken)
	f.do(bearer(request{method: "POST", path: "/v1/tokens", body: `{"name":"second","role":"operator"}`}, first.Token)).want(201)
	f.do(bearer(request{method: "DELETE", path: "/v1/tokens/1"}, first.Token)).want(200)
	f.do(bearer(request{method: "GET", path: "/v1/status"}, first.Token)).refused(apiv1.CodeUnauthorized)
	f.do(request{method: "POST", path: "/v1/tokens/bootstrap", body: "{}"}).refused(apiv1.CodeAlreadyBootstrapped)
}

// The state machine's refusals about tokens reach the caller.
func TestTokenRefusals(t *testing.T) {
	f, _ := newSampleFixture(t)
	create := func(fields string) *reply {
		return f.do(request{method: "POST", path: "/v1/tokens", body: `{"name":"n",` + fields + "}"})
	}
	f.create("acme", "gone", 1).want(201)
	f.do(request{method: "DELETE", path: "/v1/instances/2"}).want(200)
	create(`"role":"client","pools":["none"]`).refused(apiv1.CodePoolNotFound)
	create(`"role":"instance","instance":99`).refused(apiv1.CodeInstanceNotFound)
	create(`"role":"instance","instance":2`).refused(apiv1.CodeInstanceRemoved)
	create(`"role":"auditor","expires":"2020-01-01T00:00:00Z"`).refused(apiv1.CodeTokenExpired)
	f.do(request{method: "GET", path: "/v1/tokens/99"}).refused(apiv1.CodeTokenNotFound)
	f.do(request{method: "DELETE", path: "/v1/tokens/99"}).refused(apiv1.CodeTokenNotFound)
	for _, fields := range []string{
		`"role":"client"`, `"role":"operator","site":"lyon"`, `"role":"site-operator"`, `"role":"instance"`,
		`"role":"auditor","user":"ann"`,
		`"role":"client","pools":["a","a"]`, `"role":"client","pools":[]`, `"role":"root"`, `"role":"metrics"`,
	} {
		f.do(request{method: "POST", path: "/v1/tokens", body: `{"name":"n",` + fields + "}"}.bad()).refused(apiv1.CodeBadRequest)
	}
	f.node.refuse = &fsmpb.Refusal{
		Code: "token_limit_reached", Facts: []*fsmpb.Fact{
			{Name: "max", Value: &fsmpb.Fact_Number{Number: tokens.MaxTokens}},
		},
	}
	create(`"role":"auditor"`).refused(apiv1.CodeTokenLimitReached)
	f.do(request{method: "POST", path: "/v1/tokens/bootstrap", body: "{}"}).refused(apiv1.CodeTokenLimitReached)
}

// A lagging node catches up before it rejects an unknown token, unless the token's id is far ahead.
func TestTokenThatWasJustMade(t *testing.T) {
	f, _ := newSampleFixture(t)
	made := f.token(`"name":"new","role":"auditor"`)
	f.node.behind = f.node.view()
	next := f.token(`"name":"newer","role":"auditor"`)
	for _, x := range []apiv1.Token{made, next} {
		f.do(bearer(request{method: "GET", path: "/v1/settings"}, x.Token)).want(200)
	}
	reads := f.node.reads()
	f.do(bearer(request{method: "GET", path: "/v1/settings"}, connection.TokenText(1000, make([]byte, 32)))).refused(apiv1.CodeUnauthorized)
	if f.node.reads() != reads {
		t.Error("anybody can have the node ask the leader")
	}
}

func TestTokenThatWasJustRevoked(t *testing.T) {
	f, _ := newSampleFixture(t)
	for _, r := range []request{
		{method: "GET", path: "/v1/settings"},
		{method: "POST", path: "/v1/cluster/join-tokens", body: `{"node":"lille"}`},
	} {
		made := f.token(`"name":"new","role":"operator","expires":"2099-01-01T00:00:00Z"`)
		f.node.behind = f.node.view()
		f.do(request{method: "DELETE", path: fmt.Sprint("/v1/tokens/", made.ID)}).want(200)
		f.do(bearer(r, made.Token)).refused(apiv1.CodeUnauthorized)
	}
}

// A node that can't catch up doesn't call a token wrong that it has yet to hear of. It still rejects one that it knows
// to be wrong.
func TestTokenAtANodeThatIsBehind(t *testing.T) {
	eachSample(t, func(_ *testing.T, f *fixture, op operation, sample request) {
		if op.open() {
			return
		}
		last := f.token(`"name":"last","role":"auditor"`).ID
		f.node.fail = errors.New("no leader")
		for id, want := range map[uint64]apiv1.Code{
			last: apiv1.CodeUnauthorized, last + 1: apiv1.CodeNotReady, last + 1000: apiv1.CodeNotReady,
		} {
			f.do(bearer(sample, connection.TokenText(id, make([]byte, 32)))).refused(want)
		}
	})
}

// Token uses are recorded once an hour, and an idle node writes nothing (rule D4).
func TestTokenUses(t *testing.T) {
	f, _ := newSampleFixture(t)
	made := f.token(`"name":"n","role":"auditor"`)
	use := func() {
		f.do(bearer(request{method: "GET", path: "/v1/settings"}, made.Token)).want(200)
	}
	use()
	f.awaitUse(made.ID, epoch.UnixMilli())
	for range 100 {
		use()
	}
	f.node.setNow(epoch.Add(50 * time.Minute))
	use()
	f.node.setNow(epoch.Add(time.Hour))
	use()
	f.awaitUse(made.ID, f.node.now.UnixMilli())
	// One goroutine proposes the uses in order, so all earlier ones are recorded by now.
	if n := f.node.usesNoted(); n != 2 {
		t.Errorf("%d uses were noted instead of two", n)
	}
	if x := into[apiv1.Token](f.get(fmt.Sprint("/v1/tokens/", made.ID))); x.Used == nil || !x.Used.Equal(f.node.now) {
		t.Errorf("token = %+v, want it last used at %s", x, f.node.now)
	}
}

// A site operator's lists show only that site's objects, page by page.
func TestListsOfASite(t *testing.T) {
	f, _ := newSampleFixture(t)
	for i := range 7 {
		body := fmt.Sprintf(`{"contract":"acme","name":"n%d","allocation":{"primary":1},"site":"%s"}`, i, []string{"lyon", "paris"}[i%2])
		f.do(request{method: "POST", path: "/v1/instances", body: body}).want(201)
	}
	site := f.token(`"name":"n","role":"site-operator","site":"lyon"`).Token
	var names []string
	for after := uint64(0); ; {
		page := into[apiv1.InstanceList](f.do(bearer(request{
			method: "GET", path: fmt.Sprintf("/v1/instances?limit=3&after=%d", after),
		}, site)).want(200))
		for _, x := range page.Instances {
			names = append(names, x.Name+"@"+x.Site)
		}
		after = page.Next
		if after == 0 {
			break
		}
	}
	if got := strings.Join(names, " "); got != "n0@lyon n2@lyon n4@lyon n6@lyon" {
		t.Errorf("listed names = %v, want n0@lyon n2@lyon n4@lyon n6@lyon", got)
	}
	page := into[apiv1.PoolList](f.do(bearer(request{method: "GET", path: "/v1/pools?limit=1"}, site)).want(200))
	if len(page.Pools) != 1 || page.Next != "design" {
		t.Errorf("page = %+v, want 1 pool and next \"design\"", page)
	}
	for token, want := range map[string]int{site: 3, f.token(`"name":"n","role":"site-operator","site":"nantes"`).Token: 0} {
		got := into[apiv1.LeaseList](f.do(bearer(request{method: "GET", path: "/v1/leases"}, token)).want(200)).Leases
		if len(got) != want {
			t.Errorf("%d leases instead of %d", len(got), want)
		}
	}
	// After a change of site, the instance is out of the old site's scope.
	f.do(request{method: "PATCH", path: "/v1/instances/2", body: `{"site":"paris"}`}).want(200)
	f.do(bearer(request{method: "GET", path: "/v1/instances/2"}, site)).refused(apiv1.CodeForbidden)
	x := into[apiv1.Instance](f.do(request{method: "PATCH", path: "/v1/instances/2", body: `{"site":""}`}).want(200))
	if x.Site != "" || x.KeyRevision != 1 {
		t.Errorf("instance = %+v, want no site and key revision 1", x)
	}
}

// A request without a token is authenticated by its certificate, if that has a role. A token takes
// precedence.
func TestCertificateWithARole(t *testing.T) {
	f, _ := newSampleFixture(t)
	handler, err := api.New(api.Options{
		Node: f.node, Tokens: []api.Token{api.NewRootToken("operator", token)},
		VerifyCertificate: func(c *x509.Certificate) (roles.Principal, error) {
			switch c.Subject.CommonName {
			case "ops":
				return roles.Principal{Kind: roles.ByCertificate, ID: "ops", Role: roles.Operator}, nil
			case "plain":
				return roles.Principal{}, api.ErrNoRole
			}
			return roles.Principal{}, errors.New("its role is malformed")
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ask := func(name, auth string, verified bool) int {
		r := request{method: "GET", path: "/v1/settings", anonymous: true}.http(t.Context())
		r.TLS = &tls.ConnectionState{}
		leaf := &x509.Certificate{Subject: pkix.Name{CommonName: name}}
		r.TLS.PeerCertificates = []*x509.Certificate{leaf}
		if verified {
			r.TLS.VerifiedChains = [][]*x509.Certificate{{leaf}}
		}
		if auth != "" {
			r.Header.Set("Authorization", auth)
		}
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		return w.Code
	}
	for _, c := range []struct {
		name, auth string
		verified   bool
		want       int
	}{
		{"ops", "", true, 200},
		{"ops", "", false, 401},
		{"plain", "", true, 401},
		{"other", "", true, 401},
		{"ops", "Bearer wrong", true, 401},
		{"plain", "Bearer " + token, true, 200},
	} {
		if got := ask(c.name, c.auth, c.verified); got != c.want {
			t.Errorf("%+v: status %d", c, got)
		}
	}
}

// A valid OpenID Connect token authenticates its subject, and an invalid one is rejected. Other
// tokens keep working while the issuer is down.
func TestIssuedTokens(t *testing.T) {
	f, _ := newSampleFixture(t)
	self := request{method: "GET", path: "/v1/tokens/self"}
	ann := f.issue("ann", roles.Client, roles.Scope{Pools: []string{"design"}, User: "ann@acme.example"})
	p := into[apiv1.Principal](f.do(bearer(self, ann)).want(200))
	if p.Kind != "oidc" || p.Issuer != "https://id.example/realms/acme" || p.Subject != "ann" || p.Role != "client" ||
		p.User != "ann@acme.example" ||
		!strings.HasPrefix(p.Actor, "oidc-ann-") || p.Token != nil {
		t.Errorf("principal = %+v, want the OIDC client ann@acme.example of the acme realm, without an API token", p)
	}
	f.do(bearer(request{method: "GET", path: "/v1/status"}, ann)).want(200)
	for token, want := range map[string]struct {
		code      apiv1.Code
		challenge string
	}{
		"eyJ.e30.x":    {apiv1.CodeUnauthorized, `Bearer realm="licet", error="invalid_token"`},
		"roleless.x.x": {apiv1.CodeForbidden, `Bearer realm="licet", error="insufficient_scope"`},
		"down.x.x":     {apiv1.CodeNotReady, ""},
		// This is not a JSON Web Token, so the issuer is not asked.
		"down.x": {apiv1.CodeUnauthorized, `Bearer realm="licet", error="invalid_token"`},
	} {
		a := f.do(bearer(self, token).bad())
		a.refused(want.code)
		if got := a.header.Get("WWW-Authenticate"); got != want.challenge {
			t.Errorf("challenge for %s = %q, want %q", token, got, want.challenge)
		}
	}
	if a := f.do(bearer(self, "down.x.x").bad()); a.header.Get("Retry-After") != "1" {
		t.Errorf("headers = %v, want Retry-After: 1", a.header)
	}
	f.do(self).want(200)
	// The audit row names the caller as a valid actor name. The token itself appears nowhere.
	op := f.issue("Operator Ölaf/1", roles.Operator, roles.Scope{})
	f.do(bearer(request{method: "PATCH", path: "/v1/settings", body: `{"request_limit":4000}`}, op)).want(200)
	actor := f.issued[op].Actor()
	rows := into[apiv1.AuditList](f.do(request{method: "GET", path: "/v1/audit?actor=" + actor}).want(200))
	if len(rows.Rows) != 1 || rows.Rows[0].Actor != actor || !strings.HasPrefix(actor, "oidc-Operator_") || len(actor) > 64 {
		t.Errorf("entries of %q = %+v, want one, by an actor oidc-Operator_... of at most 64 bytes", actor, rows)
	}
	if strings.Contains(f.log.String(), ann[10:]) || strings.Contains(f.log.String(), "signature_") {
		t.Error("the log has a token")
	}
}

// BenchmarkAuthenticate measures authenticating and authorising an API token, without the rest of
// the request.
func BenchmarkAuthenticate(b *testing.B) {
	f := newFixture(b)
	made := f.token(`"name":"n","role":"auditor"`)
	// Use a ready-made view, as a real node does.
	f.node.behind = f.node.view()
	for name, value := range map[string]string{"api-token": made.Token, "configuration": token, "none": "x"} {
		b.Run(name, func(b *testing.B) {
			r := bearer(request{method: "GET", path: "/v1/settings"}, value).http(b.Context())
			b.ReportAllocs()
			for b.Loop() {
				f.handler.ServeHTTP(httptest.NewRecorder(), r)
			}
		})
	}
}

// awaitUse waits until the state has a token's use, which the node records in the background.
func (f *fixture) awaitUse(id uint64, want int64) {
	f.t.Helper()
	deadline, tick := time.NewTimer(20*time.Second), time.NewTicker(time.Millisecond)
	defer deadline.Stop()
	defer tick.Stop()
	for f.node.view().Token(id).LastUsedMs != want {
		select {
		case <-tick.C:
		case <-deadline.C:
			f.t.Fatalf("used at %d instead of %d", f.node.view().Token(id).LastUsedMs, want)
		}
	}
}
