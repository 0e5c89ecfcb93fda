package harness

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// LoginProvider is an identity provider for `licet login`. It signs everybody in as Ann, of the group ops, and each
// of its refresh tokens works once.
type LoginProvider struct {
	*OpenID
	t *testing.T
	// RefreshDown makes refreshes fail as in an outage, while new logins work.
	RefreshDown atomic.Bool

	mu sync.Mutex
	ProviderSettings
	refreshes int
	// grants has the request that each unused code or refresh token goes back to.
	grants map[string]url.Values
}

// ProviderSettings are the ways in which real providers differ.
type ProviderSettings struct {
	// Lifetime is that of the next ID token.
	Lifetime time.Duration
	// Lacks is a scope that the provider lists, but doesn't allow this client.
	Lacks string
	// Secret is the client secret that the provider demands.
	Secret string
	// Native is the id of a client that has no secret. If it is set, no other client may use the device flow.
	Native string
	// UserInfo keeps the groups out of the ID token.
	UserInfo            bool
	NoOffline, NoDevice bool
	// Bare leaves the ID token out of a refresh, and WantsScope does so unless the request has the scope openid.
	// RejectsScope refuses a refresh that has any scope.
	Bare, WantsScope, RejectsScope bool
	// Withholds is a scope that the provider silently doesn't grant. It then lists the others in its response.
	Withholds string
	// UserInfoStatus makes the UserInfo endpoint fail.
	UserInfoStatus int
	// Removed takes Ann out of the group ops.
	Removed bool
}

// StartLoginProvider starts a provider whose ID tokens last for the given time.
func StartLoginProvider(t *testing.T, lifetime time.Duration) *LoginProvider {
	t.Helper()
	p := &LoginProvider{OpenID: StartOpenID(t), t: t, grants: map[string]url.Values{}}
	p.Lifetime = lifetime
	p.browsers.Store(new(http.HandlerFunc(p.serve)))
	return p
}

// SignIn returns a user who has run `licet login` at a cluster that has p.setup().
func (p *LoginProvider) SignIn(c *Cluster) User {
	p.t.Helper()
	u := NewUser(p.t)
	u.LogIn("with the role operator", strings.Join(c.Endpoints(), ","), "--ca", c.Path("id-ca.pem"))
	return u
}

// Set replaces the provider's settings.
func (p *LoginProvider) Set(x ProviderSettings) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ProviderSettings = x
}

// Refreshed returns how many refreshes the provider has counted.
func (p *LoginProvider) Refreshed() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.refreshes
}

// EndSessions revokes all refresh tokens, and returns how many there were.
func (p *LoginProvider) EndSessions() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer clear(p.grants)
	return len(p.grants)
}

func (p *LoginProvider) grant(asked url.Values) string {
	code := rand.Text()
	p.grants[code] = asked
	return code
}

func hasScope(asked url.Values, scope string) bool {
	return slices.Contains(strings.Fields(asked.Get("scope")), scope)
}

func oauthError(w http.ResponseWriter, code string) {
	w.WriteHeader(http.StatusBadRequest)
	fmt.Fprintf(w, `{"error":%q}`, code)
}

func (p *LoginProvider) serve(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	_ = r.ParseForm() // a malformed request fails the checks below
	secret := p.Secret
	isNative := p.Native != "" && r.FormValue("client_id") == p.Native
	if isNative {
		secret = ""
	}
	switch path := r.URL.Path; {
	case path == "/auth":
		back := url.Values{"error": {"invalid_scope"}}
		if !hasScope(r.Form, p.Lacks) {
			back = url.Values{"code": {p.grant(r.Form)}}
		}
		back.Set("state", r.FormValue("state"))
		http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+back.Encode(), http.StatusFound)
	case path == "/userinfo" && p.UserInfoStatus != 0:
		w.Header().Set("Retry-After", "60")
		w.WriteHeader(p.UserInfoStatus)
	case path == "/userinfo" && strings.Contains(r.Header.Get("Authorization"), "groups"):
		fmt.Fprintf(w, `{"sub":"ann","groups":[%q]}`, p.group())
	case path == "/userinfo":
		fmt.Fprint(w, `{"sub":"ann"}`)
	case r.FormValue("client_secret") != secret:
		oauthError(w, "invalid_client")
	case path == "/revoke":
		delete(p.grants, r.FormValue("token"))
	case p.RefreshDown.Load() && r.FormValue("grant_type") == "refresh_token":
		w.WriteHeader(http.StatusServiceUnavailable)
	case path == "/token" && p.RejectsScope && r.Form.Has("scope"):
		oauthError(w, "invalid_request")
	case path == "/token":
		p.issue(w, r)
	case p.NoDevice, p.Native != "" && !isNative:
		oauthError(w, "unauthorized_client")
	case hasScope(r.Form, p.Lacks):
		oauthError(w, "invalid_scope")
	default:
		fmt.Fprintf(w,
			`{"device_code":%q,"user_code":"WDJB-MJHT","verification_uri":"%s/activate","interval":1,"expires_in":600}`,
			p.grant(r.Form), p.URL)
	}
}

func (p *LoginProvider) group() string {
	if p.Removed {
		return "staff"
	}
	return "ops"
}

func (p *LoginProvider) issue(w http.ResponseWriter, r *http.Request) {
	code := r.FormValue("code") + r.FormValue("device_code") + r.FormValue("refresh_token")
	asked := p.grants[code]
	delete(p.grants, code)
	sum := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	refresh := r.FormValue("grant_type") == "refresh_token"
	switch {
	case asked == nil, !refresh && asked.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(sum[:]):
		oauthError(w, "invalid_grant")
		return
	case p.NoOffline && hasScope(asked, "offline_access"):
		oauthError(w, "not_allowed")
		return
	case hasScope(r.Form, p.Withholds):
		oauthError(w, "invalid_scope")
		return
	case refresh:
		p.refreshes++
	}
	claims := map[string]any{"aud": asked.Get("client_id"), "exp": time.Now().Add(p.Lifetime).Unix(), "jti": code}
	if p.UserInfo {
		claims["groups"] = nil
	}
	scope := cmp.Or(r.FormValue("scope"), asked.Get("scope"))
	answer := map[string]string{
		"access_token": url.QueryEscape(scope), "token_type": "Bearer", "refresh_token": p.grant(asked),
	}
	if p.Withholds != "" {
		answer["scope"] = strings.ReplaceAll(scope, p.Withholds, "")
	}
	if omitted := p.Bare || p.WantsScope && !hasScope(r.Form, "openid"); !refresh || !omitted {
		answer["id_token"] = p.Token(p.t, "ann", p.group(), claims)
	}
	_ = json.NewEncoder(w).Encode(answer)
}

// User is somebody with a home directory of their own, and no variables of licet.
type User struct {
	t   *testing.T
	Env []string
}

// NewUser returns a user with an empty home directory and no browser.
func NewUser(t *testing.T) User {
	home := t.TempDir()
	return User{t, []string{"HOME=" + home, "XDG_CONFIG_HOME=" + home, "BROWSER=", "DISPLAY=", "WAYLAND_DISPLAY="}}
}

// With returns the same user with more environment variables.
func (u User) With(env ...string) User { return User{u.t, slices.Concat(u.Env, env)} }

// Want runs a command, which must exit with a status and print a text.
func (u User) Want(code int, part string, args ...string) {
	u.t.Helper()
	got, out, errs := RunLicet(u.t, u.Env, args...)
	if got != code || !strings.Contains(out+errs, part) {
		u.t.Errorf("licet %s: exit code %d instead of %d, or %q is missing:\n%s%s",
			strings.Join(args, " "), got, code, part, out, errs)
	}
}

// LogIn ends the test if it fails, because later commands would go to the default addresses.
func (u User) LogIn(part string, args ...string) {
	u.t.Helper()
	u.Want(0, part, append([]string{"login"}, args...)...)
	if u.t.Failed() {
		u.t.FailNow()
	}
}

// Expire makes the saved token look as if its time were up.
func (u User) Expire() {
	u.t.Helper()
	file := filepath.Join(strings.TrimPrefix(u.Env[0], "HOME="), "licet", "login.json")
	text, err := os.ReadFile(file)
	var saved map[string]any
	if err != nil || json.Unmarshal(text, &saved) != nil {
		u.t.Fatalf("the saved login is %q (read error %v), want JSON", text, err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		u.t.Errorf("the login is no secret: %v, %v", info, err)
	}
	saved["token"] = fmt.Sprint(saved["token"], "-expired") // its header still tells who has signed it
	saved["oidc"].(map[string]any)["expires"] = "2020-01-01T00:00:00Z"
	text, _ = json.Marshal(saved)
	if err := os.WriteFile(file, text, 0o600); err != nil {
		u.t.Fatal(err)
	}
}
