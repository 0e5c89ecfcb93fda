package harness

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
)

// OpenID is an issuer of OpenID Connect of the test's own, which can be down.
type OpenID struct {
	*httptest.Server
	key  *ecdsa.PrivateKey
	Down atomic.Bool
	// Hanging holds requests until it is cleared, and then drops them.
	Hanging atomic.Bool
	// browsers answers those who sign in.
	browsers atomic.Pointer[http.HandlerFunc]
}

// StartOpenID starts a provider for the rest of the test.
func StartOpenID(t *testing.T) *OpenID {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	says := &oidctest.Server{
		Algorithms: []string{oidc.ES256}, PublicKeys: []oidctest.PublicKey{
			{PublicKey: key.Public(), KeyID: "k1", Algorithm: oidc.ES256},
		},
	}
	p := &OpenID{key: key}
	p.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hung := p.Hanging.Load()
		for poll := time.Tick(20 * time.Millisecond); p.Hanging.Load() && t.Context().Err() == nil; {
			<-poll
		}
		if hung || p.Down.Load() {
			panic(http.ErrAbortHandler)
		}
		switch r.URL.Path {
		case "/auth", "/token", "/device", "/userinfo", "/revoke":
			p.browsers.Load().ServeHTTP(w, r)
		case "/.well-known/openid-configuration":
			// The library's provider has no device flow.
			plain := httptest.NewRecorder()
			says.ServeHTTP(plain, r)
			more := fmt.Sprintf(`,"device_authorization_endpoint":"%[1]s/device","userinfo_endpoint":"%[1]s/userinfo",`+
				`"revocation_endpoint":"%[1]s/revoke","scopes_supported":["offline_access","groups"]}`, p.URL)
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, strings.Replace(plain.Body.String(), "}", more, 1))
		default:
			says.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(p.Close)
	says.SetIssuer(p.URL)
	return p
}

// Token is one of a subject in a group, for an hour unless more says otherwise.
func (p *OpenID) Token(t *testing.T, subject, group string, more map[string]any) string {
	t.Helper()
	claims := map[string]any{
		"iss": p.URL, "aud": "licet", "sub": subject, "groups": []string{group},
		"exp":   time.Now().Add(time.Hour).Unix(),
		"email": subject + "@acme.example", "email_verified": true,
	}
	maps.Copy(claims, more)
	text, err := json.Marshal(claims)
	if err != nil {
		t.Fatal(err)
	}
	return oidctest.SignIDToken(p.key, "k1", oidc.ES256, string(text))
}

// Setup returns the setup of a cluster that trusts the provider.
func (p *OpenID) Setup() Setup {
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate().Raw})
	return Setup{
		Prepare: func(n *Node) { n.Cluster.Write("id-ca.pem", string(authority)) },
		Set: map[string]string{
			"oidc.issuer": p.URL, "oidc.audience": "licet", "oidc.ca": "id-ca.pem",
			"oidc.roles": YAMLList([]string{"operator ops"}),
		},
	}
}

// SignsIn has the issuer take every browser for a subject. It insists on PKCE. Its code is the request that it answers.
func (p *OpenID) SignsIn(t *testing.T, subject, group string, more map[string]any) {
	p.browsers.Store(new(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/auth" {
			http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+
				url.Values{"state": {r.FormValue("state")}, "code": {r.URL.RawQuery}}.Encode(), http.StatusFound)
			return
		}
		asked, _ := url.ParseQuery(r.FormValue("code"))
		sum := sha256.Sum256([]byte(r.FormValue("code_verifier")))
		w.Header().Set("Content-Type", "application/json")
		if asked.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(sum[:]) ||
			r.FormValue("client_id") != "licet" {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"error":"invalid_grant"}`)
			return
		}
		claims := map[string]any{"nonce": asked.Get("nonce")}
		maps.Copy(claims, more)
		fmt.Fprintf(w, `{"access_token":"unused","token_type":"Bearer","id_token":%q}`,
			p.Token(t, subject, group, claims))
	})))
}
