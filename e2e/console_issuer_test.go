package e2e

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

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
		if asked.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(sum[:]) || r.FormValue("client_id") != "licet" {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"error":"invalid_grant"}`)
			return
		}
		claims := map[string]any{"nonce": asked.Get("nonce")}
		maps.Copy(claims, more)
		fmt.Fprintf(w, `{"access_token":"unused","token_type":"Bearer","id_token":%q}`, p.Token(t, subject, group, claims))
	})))
}

func TestConsoleWithIssuer(t *testing.T) {
	t.Parallel()
	p := StartOpenID(t)
	c := ConsoleCluster(t, p.Setup())
	n := c.Follower()
	for _, x := range []struct {
		group   string
		claims  map[string]any
		altered string
		status  int
		words   string
	}{
		{"ops", map[string]any{"long": strings.Repeat("x", 8000)}, "", 200, "ann@acme.example · operator"},
		{"staff", nil, "", 200, "You have 2 seats"},
		{"staff", map[string]any{"email_verified": false}, "", 403, "no role"},
		{"ops", map[string]any{"aud": "other"}, "", 401, "not a currently valid token"},
		{"ops", nil, "state", 401, "wasn't started in this browser"},
		{"ops", nil, "nonce", 401, "another sign-in"},
		{"ops", nil, "code_challenge", 401, "invalid_grant"},
	} {
		p.SignsIn(t, "ann", x.group, x.claims)
		v := NewVisitor(n)
		v.Transport = p.Client().Transport
		v.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
			if q := r.URL.Query(); q.Has(x.altered) {
				q.Set(x.altered, "another")
				r.URL.RawQuery = q.Encode()
			}
			return nil
		}
		v.Wants(x.status, x.words, "/sign-in/issuer", "")
	}

	env := []string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN=" + p.Token(t, "Ann", "staff", nil)}
	for _, x := range []struct {
		args  string
		code  int
		words string
	}{
		{"mine", 0, `(?m)^3 .*of-paris`},
		{"mine --free", 0, "of-lyon +cad +no +2 +1"},
		{"mine --return 2", 3, "not yours"},
		{"lease list", 3, "no role"},
		{"mine --leave 1", 0, "Ticket 1 has left the queue"},
		{"mine --return 1", 0, "Lease 1 has ended"},
		{"mine --return 1", 0, "had already ended"},
		{"mine --free", 0, "of-lyon +cad +yes +1 +0"},
	} {
		code, out, errs := RunLicet(t, env, strings.Fields(x.args)...)
		if code != x.code || !regexp.MustCompile(x.words).MatchString(out+errs) {
			t.Errorf("licet %s: exit code %d: %s%s", x.args, code, out, errs)
		}
	}
}
