package e2e

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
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
