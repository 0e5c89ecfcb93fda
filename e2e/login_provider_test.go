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

// loginProvider is an identity provider for `licet login`. It signs everybody in as Ann, of the group ops, and each
// of its refresh tokens works once.
type loginProvider struct {
	*openID
	t *testing.T
	// refreshDown makes refreshes fail as in an outage, while new logins work.
	refreshDown atomic.Bool

	mu sync.Mutex
	providerSettings
	refreshes int
	// grants has the request that each unused code or refresh token goes back to.
	grants map[string]url.Values
}

// providerSettings are the ways in which real providers differ.
type providerSettings struct {
	// lifetime is that of the next ID token.
	lifetime time.Duration
	// lacks is a scope that the provider lists, but doesn't allow this client.
	lacks string
	// secret is the client secret that the provider demands.
	secret string
	// native is the id of a client that has no secret. If it is set, no other client may use the device flow.
	native string
	// userInfo keeps the groups out of the ID token.
	userInfo            bool
	noOffline, noDevice bool
	// bare leaves the ID token out of a refresh, and wantsScope does so unless the request has the scope openid.
	// rejectsScope refuses a refresh that has any scope.
	bare, wantsScope, rejectsScope bool
	// withholds is a scope that the provider silently doesn't grant. It then lists the others in its response.
	withholds string
	// userInfoStatus makes the UserInfo endpoint fail.
	userInfoStatus int
	// removed takes Ann out of the group ops.
	removed bool
}

func startLoginProvider(t *testing.T, lifetime time.Duration) *loginProvider {
	t.Helper()
	p := &loginProvider{openID: startOpenID(t), t: t, grants: map[string]url.Values{}}
	p.lifetime = lifetime
	p.browsers.Store(new(http.HandlerFunc(p.serve)))
	return p
}

// signIn returns a user who has run `licet login` at a cluster that has p.setup().
func (p *loginProvider) signIn(c *Cluster) user {
	p.t.Helper()
	u := newUser(p.t)
	u.logIn("with the role operator", strings.Join(c.Endpoints(), ","), "--ca", c.path("id-ca.pem"))
	return u
}

func (p *loginProvider) set(x providerSettings) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.providerSettings = x
}

func (p *loginProvider) refreshed() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.refreshes
}

// endSessions revokes all refresh tokens, and returns how many there were.
func (p *loginProvider) endSessions() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer clear(p.grants)
	return len(p.grants)
}

func (p *loginProvider) grant(asked url.Values) string {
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

func (p *loginProvider) serve(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	_ = r.ParseForm() // a malformed request fails the checks below
	secret := p.secret
	isNative := p.native != "" && r.FormValue("client_id") == p.native
	if isNative {
		secret = ""
	}
	switch path := r.URL.Path; {
	case path == "/auth":
		back := url.Values{"error": {"invalid_scope"}}
		if !hasScope(r.Form, p.lacks) {
			back = url.Values{"code": {p.grant(r.Form)}}
		}
		back.Set("state", r.FormValue("state"))
		http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+back.Encode(), http.StatusFound)
	case path == "/userinfo" && p.userInfoStatus != 0:
		w.Header().Set("Retry-After", "60")
		w.WriteHeader(p.userInfoStatus)
	case path == "/userinfo" && strings.Contains(r.Header.Get("Authorization"), "groups"):
		fmt.Fprintf(w, `{"sub":"ann","groups":[%q]}`, p.group())
	case path == "/userinfo":
		fmt.Fprint(w, `{"sub":"ann"}`)
	case r.FormValue("client_secret") != secret:
		oauthError(w, "invalid_client")
	case path == "/revoke":
		delete(p.grants, r.FormValue("token"))
	case p.refreshDown.Load() && r.FormValue("grant_type") == "refresh_token":
		w.WriteHeader(http.StatusServiceUnavailable)
	case path == "/token" && p.rejectsScope && r.Form.Has("scope"):
		oauthError(w, "invalid_request")
	case path == "/token":
		p.issue(w, r)
	case p.noDevice, p.native != "" && !isNative:
		oauthError(w, "unauthorized_client")
	case hasScope(r.Form, p.lacks):
		oauthError(w, "invalid_scope")
	default:
		fmt.Fprintf(w,
			`{"device_code":%q,"user_code":"WDJB-MJHT","verification_uri":"%s/activate","interval":1,"expires_in":600}`,
			p.grant(r.Form), p.URL)
	}
}

func (p *loginProvider) group() string {
	if p.removed {
		return "staff"
	}
	return "ops"
}

func (p *loginProvider) issue(w http.ResponseWriter, r *http.Request) {
	code := r.FormValue("code") + r.FormValue("device_code") + r.FormValue("refresh_token")
	asked := p.grants[code]
	delete(p.grants, code)
	sum := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	refresh := r.FormValue("grant_type") == "refresh_token"
	switch {
	case asked == nil, !refresh && asked.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(sum[:]):
		oauthError(w, "invalid_grant")
		return
	case p.noOffline && hasScope(asked, "offline_access"):
		oauthError(w, "not_allowed")
		return
	case hasScope(r.Form, p.withholds):
		oauthError(w, "invalid_scope")
		return
	case refresh:
		p.refreshes++
	}
	claims := map[string]any{"aud": asked.Get("client_id"), "exp": time.Now().Add(p.lifetime).Unix(), "jti": code}
	if p.userInfo {
		claims["groups"] = nil
	}
	scope := cmp.Or(r.FormValue("scope"), asked.Get("scope"))
	answer := map[string]string{
		"access_token": url.QueryEscape(scope), "token_type": "Bearer", "refresh_token": p.grant(asked),
	}
	if p.withholds != "" {
		answer["scope"] = strings.ReplaceAll(scope, p.withholds, "")
	}
	if omitted := p.bare || p.wantsScope && !hasScope(r.Form, "openid"); !refresh || !omitted {
		answer["id_token"] = p.token(p.t, "ann", p.group(), claims)
	}
	_ = json.NewEncoder(w).Encode(answer)
}
