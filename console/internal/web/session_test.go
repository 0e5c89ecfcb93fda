package web_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/console"
	"github.com/licet/licet/console/internal/consoletest"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/oidc"
)

type claims = map[string]any

// provider says how a mock issuer behaves. It signs in whoever comes.
type provider struct {
	id, userInfo claims
	// lacks are scopes that it lists but refuses.
	// denies is an error that it sends the browser back with.
	lacks  []string
	denies string
	// denials are the token endpoint's first answers.
	refusals  []string
	noSignOut bool
	// refresh begins its refresh tokens, each of which works once. Without it, it gives none.
	refresh string
	// bare leaves the ID token out of the answer to a refresh token, and wantsScope does so unless the request has the
	// scope openid. rejectsScope refuses a renewal that has any scope.
	bare, wantsScope, rejectsScope bool
	// granted is the scope in its answers, if any. A renewal must not ask for more than that and openid.
	granted any
	// signsUserInfo makes the UserInfo endpoint answer with a token.
	signsUserInfo bool
	// faults replace the answers at some paths.
	faults map[string]http.HandlerFunc
}

func status(code int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, code) }
}

func (p *provider) fail(path string, fault http.HandlerFunc) {
	p.faults = map[string]http.HandlerFunc{path: fault}
}

// company is a mock issuer, a console that trusts it, and a browser.
type company struct {
	provider
	t               *testing.T
	issuer, console *httptest.Server
	browser         *http.Client
	verifier        *oidc.Issuer
	key             *ecdsa.PrivateKey
	ahead           atomic.Int64
	overLimit       atomic.Bool

	mu    sync.Mutex
	log   bytes.Buffer
	asked url.Values
	keyID string
	// refreshes counts the refresh tokens that were used.
	refreshes int
	// groups are those of the API's last caller.
	groups []string
	// longest is the most bytes of headers that an answer of the console had.
	longest int
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func startCompany(t *testing.T, p provider) *company {
	t.Helper()
	c := &company{provider: p, t: t, key: newKey(t), keyID: "one"}
	c.issuer = httptest.NewTLSServer(http.HandlerFunc(c.serveIssuer))
	t.Cleanup(c.issuer.Close)
	authorities := x509.NewCertPool()
	authorities.AddCert(c.issuer.Certificate())
	log := hclog.New(&hclog.LoggerOptions{Output: &c.log, Mutex: &c.mu})
	issuer, err := oidc.New(oidc.Options{
		IssuerURL: c.issuer.URL, Audience: "licet", ClientSecret: "made-up", RootCAs: authorities,
		GroupClaim: "groups", UserClaim: "email", Log: log,
		Roles: []oidc.Role{{Group: "admins", Role: roles.Operator}},
		Now:   func() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) },
	})
	if err != nil {
		t.Fatal(err)
	}
	c.verifier = issuer
	api := func(w http.ResponseWriter, r *http.Request) {
		p, err := issuer.Principal(r.Context(), strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
		if err != nil && p.Person == "" {
			consoletest.Respond(401, `{"code":"unauthorized"}`)(w, r)
			return
		}
		consoletest.Respond(200, fmt.Sprintf(`{"role":%q,"person":%q,"subject":"somebody"}`, p.Role, p.Person))(w, r)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.groups = p.Groups
	}
	pages := console.New(web.Options{
		InputsVersion: func(string) uint64 { return 1 },
		CookieKey:     func() ([]byte, error) { return make([]byte, 32), nil },
		Log:           log, Issuer: issuer, API: http.HandlerFunc(api), IsGroupInAccessRules: func(group string) bool {
			return group == "CAD Users"
		},
		AdmitOpenRequest: func(*http.Request) bool { return !c.overLimit.Load() },
	})
	c.console = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		pages.ServeHTTP(w, r)
		var headers bytes.Buffer
		_ = w.Header().Write(&headers)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.longest = max(c.longest, headers.Len())
	}))
	t.Cleanup(c.console.Close)
	jar, _ := cookiejar.New(nil)
	c.browser = &http.Client{Transport: c.issuer.Client().Transport, Jar: jar}
	c.browser.CheckRedirect = func(_ *http.Request, via []*http.Request) error {
		// Browsers follow more redirects than Go does.
		if len(via) > 16 {
			return http.ErrUseLastResponse
		}
		return nil
	}
	return c
}

func (c *company) token(nonce string) string {
	ends := time.Now().Add(time.Duration(c.ahead.Load()) + time.Hour)
	all := claims{"iss": c.issuer.URL, "aud": "licet", "sub": "one", "exp": ends.Unix(), "nonce": nonce}
	maps.Copy(all, c.id)
	text, _ := json.Marshal(all)
	return oidctest.SignIDToken(c.key, "one", "ES256", string(text))
}

func (c *company) serveIssuer(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	if fault := c.faults[r.URL.Path]; fault != nil {
		fault(w, r)
		return
	}
	at, out := c.issuer.URL, json.NewEncoder(w)
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		signOutURL := ""
		if !c.noSignOut {
			signOutURL = at + "/logout"
		}
		_ = out.Encode(claims{
			"issuer": at, "authorization_endpoint": at + "/authorize",
			"token_endpoint": at + "/token", "jwks_uri": at + "/keys",
			"userinfo_endpoint": at + "/userinfo", "end_session_endpoint": signOutURL,
			"scopes_supported":                      []string{"openid", "email", "profile", "groups"},
			"id_token_signing_alg_values_supported": []string{"ES256"},
		})
	case "/keys":
		(&oidctest.Server{
			PublicKeys: []oidctest.PublicKey{{PublicKey: c.key.Public(), KeyID: c.keyID, Algorithm: "ES256"}},
		}).ServeHTTP(w, r)
	case "/authorize":
		c.asked = r.URL.Query()
		back := "&code=" + r.FormValue("nonce") + c.denies
		if slices.ContainsFunc(c.lacks, func(scope string) bool {
			return strings.Contains(r.FormValue("scope"), scope)
		}) {
			back = "&error=invalid_scope&error_description=Invalid+scopes"
		}
		http.Redirect(w, r, r.FormValue("redirect_uri")+"?state="+r.FormValue("state")+back, http.StatusFound)
	case "/token":
		c.serveToken(w, r)
	case "/userinfo":
		if c.userInfo == nil || r.Header.Get("Authorization") != "Bearer opaque" {
			http.Error(w, "out of order", http.StatusInternalServerError)
			return
		}
		all := claims{"sub": "one"}
		maps.Copy(all, c.userInfo)
		text, _ := json.Marshal(all)
		if c.signsUserInfo {
			w.Header().Set("Content-Type", "application/jwt")
			text = []byte(oidctest.SignIDToken(c.key, "one", "ES256", string(text)))
		}
		_, _ = w.Write(text)
	}
}

func (c *company) serveToken(w http.ResponseWriter, r *http.Request) {
	answer := claims{"access_token": "opaque", "token_type": "Bearer", "id_token": c.token(r.FormValue("code"))}
	scopes := strings.Fields(r.FormValue("scope"))
	notGranted := func(scope string) bool {
		return c.granted != nil && scope != "openid" && !strings.Contains(fmt.Sprint(c.granted), scope)
	}
	switch given := r.FormValue("refresh_token"); {
	case len(c.refusals) > 0:
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, c.refusals[0])
		c.refusals = c.refusals[1:]
		return
	case given == "":
	case given != fmt.Sprint(c.refresh, c.refreshes):
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":"invalid_grant"}`)
		return
	case c.rejectsScope && len(scopes) > 0:
		status(http.StatusBadRequest, `{"error":"invalid_request"}`)(w, r)
		return
	case slices.ContainsFunc(scopes, notGranted):
		status(http.StatusBadRequest, `{"error":"invalid_scope"}`)(w, r)
		return
	default:
		c.refreshes++
		if c.bare || c.wantsScope && !slices.Contains(scopes, "openid") {
			delete(answer, "id_token")
		}
	}
	if c.granted != nil {
		answer["scope"] = c.granted
	}
	if c.refresh != "" {
		answer["refresh_token"] = fmt.Sprint(c.refresh, c.refreshes)
	}
	_ = json.NewEncoder(w).Encode(answer)
}

// browse opens a page, or sends a form, and fails unless the last page has the words.
func (c *company) browse(path string, form url.Values, words string) http.Header {
	c.t.Helper()
	page, header := c.open(path, form)
	if !strings.Contains(page, words) {
		c.t.Fatalf("%s: %q is not in %s", path, words, page)
	}
	return header
}

func (c *company) open(path string, form url.Values) (string, http.Header) {
	c.t.Helper()
	method := "POST"
	if form == nil {
		method = "GET"
	}
	r, _ := http.NewRequest(method, c.console.URL+path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	answer, err := c.browser.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	return html.UnescapeString(string(body)), answer.Header
}

const signInPath = "/sign-in/issuer?next=/time-zone"

func manyGroups(n int) []string {
	groups := []string{"admins"}
	for i := range n {
		groups = append(groups, fmt.Sprintf("%036d", i))
	}
	return groups
}

func TestSignInAtProviders(t *testing.T) {
	admins, bob := claims{"groups": []string{"/admins"}}, claims{"email": "bob@example.com"}
	for name, x := range map[string]struct {
		provider
		want string
	}{
		"groups at UserInfo": {
			provider{id: bob, userInfo: claims{"groups": "admins", "email_verified": true}},
			"bob@example.com · operator",
		},
		"verified at UserInfo": {
			provider{id: bob, userInfo: claims{"email": "Bob@example.com", "email_verified": "true"}},
			">bob@example.com</span>",
		},
		"several addresses at UserInfo": {
			provider{userInfo: claims{"groups": "admins", "email": []string{"a@example.com", "b@example.com"}}},
			"somebody · operator",
		},
		"UserInfo is broken": {
			provider{id: claims{"email": "bob@example.com", "email_verified": true}}, "you may lack a role",
		},
		"UserInfo is not needed":   {provider{id: admins}, "somebody · operator"},
		"a scope of another realm": {provider{id: admins, lacks: []string{"groups"}}, "operator"},
		"only openid":              {provider{id: admins, lacks: []string{"email"}}, "operator"},
		"a client without profile": {provider{id: admins, lacks: []string{"profile"}}, "operator"},
		"the secret in the form": {
			provider{id: admins, refusals: []string{`{"error":"invalid_client"}`}}, "operator",
		},
	} {
		t.Run(name, func(t *testing.T) { startCompany(t, x.provider).browse(signInPath, nil, x.want) })
	}
}

func TestFailedSignInSaysWhy(t *testing.T) {
	bob := claims{"email": "bob@example.com", "groups": []string{"staff"}}
	for want, p := range map[string]provider{
		"has not verified the address": {id: bob, userInfo: claims{"email_verified": false}},
		"requires email_verified": {
			id: bob, userInfo: claims{"email": "eve@example.com", "email_verified": true},
		},
		"oidc.user_claim": {
			id: claims{"email_verified": true}, userInfo: claims{"email": "eve@example.com"},
		},
		"its subject differs": {id: bob, userInfo: claims{"sub": "two", "email_verified": true}},
		"out of order":        {id: bob},
		"neither JSON nor a valid token": {
			id: bob, faults: map[string]http.HandlerFunc{"/userinfo": status(http.StatusOK,
				oidctest.SignIDToken(newKey(t), "one", "ES256", `{"sub":"one","groups":"admins"}`))},
		},
		"status 429": {
			id:     claims{"email": "bob@example.com", "email_verified": true},
			faults: map[string]http.HandlerFunc{"/userinfo": status(http.StatusTooManyRequests, "")},
		},
		"sent no groups claim":            {userInfo: claims{}},
		"expected audience":               {id: claims{"aud": "other"}},
		"Invalid scopes (invalid_scope)":  {lacks: []string{"openid"}},
		"is not assigned (access_denied)": {denies: "&error=access_denied&error_description=User+is+not+assigned."},
		"Wrong redirect_uri (invalid_grant)": {
			refusals: []string{
				`{"error":"invalid_grant","error_description":"Wrong\r\nredirect_uri"}`,
				`{"error":"invalid_grant","error_description":"Code is used"}`,
			},
		},
	} {
		t.Run(want, func(t *testing.T) {
			c := startCompany(t, p)
			c.browse(signInPath, nil, want)
			c.browse("/time-zone", nil, "<h1>Sign in")
			c.console.Close()
			_, logged, _ := strings.Cut(c.log.String(), "sign-in through the identity provider failed")
			if !strings.Contains(logged, want) {
				t.Errorf("the log has %s", &c.log)
			}
		})
	}
	c := startCompany(t, provider{})
	c.issuer.Close()
	c.browse(signInPath, nil, "connection refused")
}

// Over the rate limit, the node doesn't contact the provider.
func TestSignInIsRated(t *testing.T) {
	c := startCompany(t, provider{id: claims{"groups": "admins"}, refusals: []string{`{"error":"invalid_grant"}`}})
	c.overLimit.Store(true)
	c.browse(signInPath, nil, "Too many sign-ins")
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.refusals) == 0 {
		t.Error("the node has sent the code to the provider")
	}
}

func TestSessionPassesADefaultProxy(t *testing.T) {
	next := "/time-zone?x=" + strings.Repeat("x", 980)
	startCompany(t, provider{id: claims{"groups": manyGroups(1000)}}).browse(signInPath, nil, "operator")
	for _, groups := range []int{0, 15, 20, 22, 24, 26, 30, 200} {
		c := startCompany(t, provider{
			id:      claims{"groups": manyGroups(groups), "email": "ann@example.com", "email_verified": true},
			refresh: strings.Repeat("r", 60*groups),
		})
		c.browse("/sign-in/issuer"+ui.QueryString("next", next), nil, "ann@example.com · operator")
		c.browse("/sign-out", url.Values{}, "signed out")
		c.browse("/sign-in?next=/time-zone", url.Values{"token": {c.token("")}}, "ann@example.com · operator")
		c.console.Close()
		// The status line, Date and Content-Length come on top.
		if c.longest > 4096-100 {
			t.Errorf("%d groups: %d bytes of headers", groups, c.longest)
		}
	}
}

func TestSessionEndsWithItsTokenOrKey(t *testing.T) {
	for ahead, keyID := range map[time.Duration]string{2 * time.Hour: "one", 25 * time.Hour: "two"} {
		id := claims{"groups": manyGroups(100)}
		if keyID != "one" {
			id["exp"] = time.Now().Add(48 * time.Hour).Unix()
		}
		c := startCompany(t, provider{id: id})
		c.browse(signInPath, nil, "operator")
		c.mu.Lock()
		c.keyID = keyID
		c.mu.Unlock()
		c.ahead.Store(int64(ahead))
		c.browse("/time-zone", nil, "Sign in again")
	}
}

func TestSignOutReachesTheIssuer(t *testing.T) {
	for _, x := range []struct {
		provider
		page    string
		refresh bool
	}{
		{provider{id: claims{"groups": manyGroups(1)}}, "/logout?client_id=licet&id_token_hint=ey", true},
		{provider{id: claims{"groups": manyGroups(100)}}, `/logout?client_id=licet"`, false},
		{
			provider{id: claims{"groups": manyGroups(100)}, refresh: "r"},
			"/logout?client_id=licet&id_token_hint=ey", true,
		},
		{provider{id: claims{"groups": manyGroups(1)}, noSignOut: true}, "You have signed out.", false},
	} {
		c := startCompany(t, x.provider)
		signIn := func(prompt string) {
			t.Helper()
			c.browse(signInPath, nil, "operator")
			c.mu.Lock()
			defer c.mu.Unlock()
			if got := c.asked.Get("prompt"); got != prompt {
				t.Errorf("prompt=%s instead of %q", got, prompt)
			}
		}
		signIn("")
		if refresh := c.browse("/sign-out", url.Values{}, x.page).Get("Refresh"); strings.Contains(refresh,
			x.page) != x.refresh {
			t.Errorf("Refresh: %s", refresh)
		}
		c.browse("/time-zone", nil, "<h1>Sign in")
		signIn("login")
		signIn("")
	}
}

func TestLinkSignsInOnlyWithoutAProxy(t *testing.T) {
	h := console.New(web.Options{
		InputsVersion: func(string) uint64 { return 1 },
		CookieKey:     func() ([]byte, error) { return make([]byte, 32), nil },
		Log:           hclog.NewNullLogger(), API: consoletest.Respond(200, `{"role":"operator"}`),
	})
	for name, change := range map[string]func(*http.Request){
		"direct":            func(*http.Request) {},
		"direct, by name":   func(r *http.Request) { r.Host = "localhost:7001" },
		"direct, with IPv6": func(r *http.Request) { r.Host, r.RemoteAddr = "[::1]:7001", "[::1]:1234" },
		"another machine":   func(r *http.Request) { r.RemoteAddr = "192.0.2.1:1234" },
		"a public name":     func(r *http.Request) { r.Host = "licet.example.com" },
		"X-Forwarded-For":   func(r *http.Request) { r.Header.Set("X-Forwarded-For", "127.0.0.1") },
		"X-Real-IP":         func(r *http.Request) { r.Header.Set("X-Real-IP", "192.0.2.1") },
		"Forwarded":         func(r *http.Request) { r.Header.Set("Forwarded", "for=192.0.2.1") },
		"a bare proxy_pass": func(r *http.Request) { r.ProtoMinor = 0 },
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/sign-in?token=secret", nil)
		r.Host, r.RemoteAddr = "127.0.0.1:7001", "127.0.0.1:1234"
		change(r)
		h.ServeHTTP(w, r)
		if got := strings.HasPrefix(w.Header().Get("Set-Cookie"),
			web.SessionCookie); got != strings.HasPrefix(name, "direct") {
			t.Errorf("%s: signed in: %t", name, got)
		}
	}
}

// M6
func TestShareOfSignOuts(t *testing.T) {
	c := web.NewServer(web.Options{CookieKey: func() ([]byte, error) {
		return make([]byte, 32), nil
	}, Log: hclog.NewNullLogger(), API: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		consoletest.Respond(200, fmt.Sprintf(`{"role":"site-operator","customer":%q}`,
			strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")))(w, r)
	})})
	// inAndOut returns a request with the cookie of the session that has ended.
	inAndOut := func(customer string) *http.Request {
		w, in := httptest.NewRecorder(), httptest.NewRequest("POST", "/sign-in", strings.NewReader("token="+customer))
		in.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		c.Handle(web.SignIn).ServeHTTP(w, in)
		out := httptest.NewRequest("POST", "/sign-out", nil)
		for _, c := range w.Result().Cookies() {
			out.AddCookie(c)
		}
		c.Handle(web.SignOut).ServeHTTP(httptest.NewRecorder(), out)
		return out
	}
	other, first := inAndOut("b"), inAndOut("a")
	for range web.MaxCustomerSignOuts {
		inAndOut("a")
	}
	for r, want := range map[*http.Request]bool{other: false, first: true, inAndOut("a"): false} {
		if s, works := (&web.Request{Server: c, HTTP: r}).ReadSession(); works != want {
			t.Errorf("a session of %q works: %t", s.Customer, works)
		}
	}
}
