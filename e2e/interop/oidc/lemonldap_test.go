//go:build suites && linux

package oidc

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/licet/licet/e2e/harness"
)

const (
	lemonPortal = "/usr/share/lemonldap-ng/portal"
	// lemonTokenTime is how long its ID tokens last.
	lemonTokenTime = 4 * time.Second
)

// lemon is a real OpenID Connect provider, LemonLDAP::NG with its demo users, behind a proxy that adds TLS.
type lemon struct {
	*httptest.Server
	t         *testing.T
	dir, port string
	// grants counts the requests to its token endpoint.
	grants atomic.Int32
}

// newLemon has an address, but serves only after start.
func newLemon(t *testing.T) *lemon {
	t.Helper()
	ports, err := HoldPorts(1)
	if err != nil {
		t.Fatal(err)
	}
	p := &lemon{t: t, dir: t.TempDir(), port: fmt.Sprint(ports.Ports[0])}
	p.must(ports.Release())
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "127.0.0.1:" + p.port})
	p.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/oauth2/token" {
			p.grants.Add(1)
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(p.Close)
	return p
}

func (p *lemon) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// start serves the client licet, whose console is at an address.
func (p *lemon) start(console string) {
	p.t.Helper()
	ini := fmt.Sprintf("[all]\nlogLevel = warn\nlogger = Lemonldap::NG::Common::Logger::Std\n"+
		"[configuration]\ntype = File\ndirName = %s\n"+
		"[portal]\nstaticPrefix = /static\ntemplateDir = %s/templates\nlanguages = en\n", p.dir, lemonPortal)
	p.must(os.Mkdir(filepath.Join(p.dir, "sessions"), 0o700))
	p.must(os.WriteFile(filepath.Join(p.dir, "lemonldap-ng.ini"), []byte(ini), 0o600))
	p.must(os.WriteFile(filepath.Join(p.dir, "lmConf-1.json"), p.configuration(console), 0o600))
	plackup := exec.Command("plackup", "--env", "deployment", "--listen", "127.0.0.1:"+p.port,
		lemonPortal+"/htdocs/index.psgi")
	plackup.Stderr = p.t.Output()
	server, err := StartProcess("LemonLDAP::NG", plackup,
		"LLNG_DEFAULTCONFFILE="+filepath.Join(p.dir, "lemonldap-ng.ini"))
	p.must(err)
	p.t.Cleanup(server.KillAndWait)
	Eventually(p.t, "the provider answers", func() error {
		if !server.Alive() {
			p.t.Fatal("the provider has stopped")
		}
		a, err := http.Get("http://127.0.0.1:" + p.port + "/.well-known/openid-configuration")
		if err != nil {
			return err
		}
		return a.Body.Close()
	})
}

func (p *lemon) configuration(console string) []byte {
	type object = map[string]any
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	p.must(err)
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	p.must(err)
	asPEM := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	storage := object{
		"Directory": filepath.Join(p.dir, "sessions"), "LockDirectory": p.dir,
		"generateModule": "Lemonldap::NG::Common::Apache::Session::Generate::SHA256",
	}
	text, err := json.Marshal(object{
		"cfgNum": 1, "cfgDate": 1, "portal": p.URL + "/", "domain": "127.0.0.1", "key": rand.Text(), "requireToken": 0,
		"authentication": "Demo", "userDB": "Same", "passwordDB": "Null", "registerDB": "Null",
		"globalStorage": "Apache::Session::File", "globalStorageOptions": storage,
		"disablePersistentStorage": 1, "localSessionStorage": "", "whatToTrace": "uid",
		"locationRules": object{"127.0.0.1": object{"default": "accept"}},
		"groups":        object{"CAD Users": `$uid eq "rtyler"`},

		"issuerDBOpenIDConnectActivation": 1, "oidcServiceMetaDataIssuer": p.URL, "oidcServiceKeyIdSig": "one",
		"oidcServicePrivateKeySig":         asPEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)),
		"oidcServicePublicKeySig":          asPEM("PUBLIC KEY", public),
		"oidcRPMetaDataExportedVars":       object{"licet": object{"preferred_username": "uid", "groups": "groups"}},
		"oidcRPMetaDataOptionsExtraClaims": object{"licet": object{"profile": "preferred_username groups"}},
		"oidcRPMetaDataOptions": object{"licet": object{
			"oidcRPMetaDataOptionsClientID": "licet", "oidcRPMetaDataOptionsPublic": 1,
			"oidcRPMetaDataOptionsRequirePKCE": 1, "oidcRPMetaDataOptionsBypassConsent": 1,
			"oidcRPMetaDataOptionsRedirectUris": console + "/sign-in/return", "oidcRPMetaDataOptionsRefreshToken": 1,
			"oidcRPMetaDataOptionsIDTokenSignAlg": "RS256", "oidcRPMetaDataOptionsIDTokenForceClaims": 1,
			"oidcRPMetaDataOptionsIDTokenExpiration": lemonTokenTime.Seconds(),
		}},
	})
	p.must(err)
	return text
}

var hiddenField = regexp.MustCompile(`<input type="hidden" name="([^"]+)"[^>]* value="([^"]*)"`)

// signIn fills in the provider's form. A demo user's password is their name.
func (p *lemon) signIn(n *Node, user string) *Visitor {
	p.t.Helper()
	v := NewVisitor(n)
	v.Transport = p.Client().Transport
	var form *url.URL
	v.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		form = r.URL
		return nil
	}
	typed := url.Values{"user": {user}, "password": {user}}
	for _, field := range hiddenField.FindAllStringSubmatch(v.Wants(200, "password", "/sign-in/issuer", "").Body, -1) {
		typed.Set(field[1], html.UnescapeString(field[2]))
	}
	atProvider := &Visitor{T: v.T, Client: v.Client, Base: p.URL}
	atProvider.Wants(200, "Sign out", form.RequestURI(), typed.Encode())
	return v
}

// endSessions deletes the users' sessions, as the provider's administrator would. Their refresh tokens stay.
func (p *lemon) endSessions() {
	p.t.Helper()
	files, err := filepath.Glob(filepath.Join(p.dir, "sessions", "*"))
	p.must(err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		p.must(err)
		if strings.Contains(string(text), `"_session_kind":"SSO"`) {
			p.must(os.Remove(file))
		}
	}
}

// TestLemonLDAP signs in to the console at a real provider whose tokens are short-lived (W2).
func TestLemonLDAP(t *testing.T) {
	if _, err := os.Stat(lemonPortal); err != nil {
		t.Fatalf("this test needs Debian's package liblemonldap-ng-portal-perl: %v", err)
	}
	p := newLemon(t)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate().Raw})
	c := ConsoleCluster(t, Setup{
		Nodes:   []string{"lyon"},
		Prepare: func(n *Node) { n.Cluster.Write("id-ca.pem", string(authority)) },
		Set: map[string]string{
			"oidc.issuer": p.URL, "oidc.audience": "licet", "oidc.ca": "id-ca.pem",
			"oidc.user_claim": "preferred_username", "oidc.roles": YAMLList([]string{"operator timelords"}),
		},
	})
	n := c.Nodes[0]
	c.On(n, "pool", "create", "drawing", "--contract", "acme", "--size", "1", "--product", "cad",
		"--allow-group", "cad users")
	p.start(n.URL())

	if page := p.signIn(n, "msmith").Wants(200, "of-lyon", "/free", ""); strings.Contains(page.Body, "drawing") {
		t.Errorf("somebody outside the group sees its pool: %s", page)
	}
	p.signIn(n, "rtyler").Wants(200, "drawing", "/free", "")

	operator := p.signIn(n, "dwho")
	signedIn := p.grants.Load()
	Eventually(t, "the session has outlasted two ID tokens", func() error {
		operator.Wants(200, "dwho · operator", "/pools", "")
		if renewals := p.grants.Load() - signedIn; renewals < 2 {
			return fmt.Errorf("%d renewals", renewals)
		}
		return nil
	})
	operator.Wants(200, "dwho · operator", "/pools", "")

	p.endSessions()
	Eventually(t, "the console's session has ended", func() error {
		if page := operator.Send("/pools", ""); !strings.Contains(page.Body, "Your session has ended") {
			return fmt.Errorf("the page is %.200s", page)
		}
		return nil
	})
}
