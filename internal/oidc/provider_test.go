package oidc_test

import (
	"crypto"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/oidc"
)

// provider is an issuer that can fail, and counts how often it is asked.
type provider struct {
	*httptest.Server
	mu    sync.Mutex
	says  oidctest.Server
	down  bool
	asked map[string]int
	// hang has answers wait until it is closed.
	hang chan struct{}
}

// startProvider starts an issuer whose keys are called after their algorithms.
func startProvider(t *testing.T, algorithms ...string) *provider {
	t.Helper()
	p := &provider{asked: map[string]int{}}
	p.Server = httptest.NewTLSServer(http.HandlerFunc(p.answer))
	t.Cleanup(p.Close)
	p.says.SetIssuer(p.URL)
	p.says.Algorithms = algorithms
	for _, a := range algorithms {
		p.list(a, a, private()[a].Public())
	}
	return p
}

func (p *provider) list(kid, algorithm string, key crypto.PublicKey) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.says.PublicKeys = append(p.says.PublicKeys, oidctest.PublicKey{PublicKey: key, KeyID: kid, Algorithm: algorithm})
}

// only has it list one key alone.
func (p *provider) only(kid, algorithm string, key crypto.PublicKey) {
	p.mu.Lock()
	p.says.PublicKeys = nil
	p.mu.Unlock()
	p.list(kid, algorithm, key)
}

func (p *provider) fail(down bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down = down
}

// times is how often it was asked for its keys.
func (p *provider) times() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.asked["/keys"]
}

func (p *provider) answer(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	hang := p.hang
	p.mu.Unlock()
	if hang != nil {
		<-hang
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked[r.URL.Path]++
	if p.down {
		panic(http.ErrAbortHandler)
	}
	p.says.ServeHTTP(w, r)
}

// claims are those of a good token of a group; more replace them.
func (p *provider) claims(more map[string]any) string {
	all := map[string]any{
		"iss": p.URL, "aud": audience, "sub": "ann", "exp": epoch.Add(time.Hour).Unix(), "iat": epoch.Unix(),
		"email": "ann@acme.example", "email_verified": true, "groups": []string{"staff", "ops"},
	}
	maps.Copy(all, more)
	maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
	text, err := json.Marshal(all)
	if err != nil {
		panic(err)
	}
	return string(text)
}

func (p *provider) token(algorithm string, more map[string]any) string {
	return oidctest.SignIDToken(private()[algorithm], algorithm, algorithm, p.claims(more))
}

// clock is a clock that tests set.
type clock struct {
	mu  sync.Mutex
	now time.Time
}

func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *clock) advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

var testRoles = []oidc.Role{
	{Group: "ops", Role: roles.Operator},
	{Group: "audit", Role: roles.Auditor},
	{Group: "Paris, operators", Role: roles.SiteOperator, Scope: roles.Scope{Site: "paris"}},
	{Group: "portal", Role: roles.Instance, Scope: roles.Scope{Instance: 7}},
	{Group: "designers", Role: roles.Client, Scope: roles.Scope{Pools: []string{"design"}}, UserClaim: "email"},
	{Group: "simulators", Role: roles.Client, Scope: roles.Scope{Pools: []string{"cad", "sim"}}, UserClaim: "email"},
	{Group: "named", Role: roles.Client, Scope: roles.Scope{Pools: []string{"named"}}, UserClaim: "preferred_username"},
	{Group: "farm", Role: roles.Client, Scope: roles.Scope{Pools: []string{"render"}}},
	{Group: "vendor", Role: roles.Vendor},
}

func trusting(t *testing.T, p *provider, change func(*oidc.Options)) (*oidc.Issuer, *clock) {
	t.Helper()
	c := &clock{now: epoch}
	pool := x509.NewCertPool()
	pool.AddCert(p.Certificate())
	o := oidc.Options{
		IssuerURL:  p.URL,
		Audience:   audience,
		RootCAs:    pool,
		GroupClaim: "groups",
		Roles:      testRoles,
		Now:        c.Now,
	}
	if change != nil {
		change(&o)
	}
	i, err := oidc.New(o)
	if err != nil {
		t.Fatal(err)
	}
	return i, c
}

func codeOf(err error) string {
	if known := asError(err); known != nil {
		return known.Code()
	}
	return fmt.Sprint(err)
}

// asError is nil for what is no error of the package.
func asError(err error) *oidc.Error {
	var known *oidc.Error
	errors.As(err, &known)
	return known
}

func groups(list ...string) map[string]any { return map[string]any{"groups": list} }
