package oidc

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// Client signs people in at a provider, for the console and for `licet login`. It verifies nothing, which is the
// job of an [Issuer]. It is not safe for concurrent use.
type Client struct {
	Discovery
	// ID is the client's id at the provider. Secret is empty for a public client.
	ID, Secret string
	HTTP       *http.Client
	// WantsOfflineAccess asks for a refresh token that outlasts the browser's session at the provider.
	WantsOfflineAccess bool
	// Relay is for a provider that demands the client's secret, which only licet's servers have. It sends a request
	// through one of them, which adds the secret. It may be nil.
	Relay Sender
	// RelayHasWorked is set once the provider has accepted a relayed request. Relay is then tried first.
	RelayHasWorked bool
}

// Tokens is a response of the token endpoint. Any of the tokens can be missing.
type Tokens struct {
	IDToken      string `json:"id_token"`
	AccessToken  string `json:"access_token"`
	RefreshToken string `json:"refresh_token"`
}

// Attempt is one try to sign in, with PKCE.
type Attempt struct {
	State, Nonce, Verifier string
	// Return is the URL to which the provider redirects the browser afterwards.
	Return string
	// Anew makes the provider ask for credentials, even if the browser already has a session there.
	Anew bool
	// Dropped is a bit mask. If bit i is set, the attempt leaves out optionalScopes()[i], because the provider rejected
	// an earlier attempt.
	Dropped int
}

// Randomise gives the attempt new values that nobody can guess.
func (a *Attempt) Randomise() {
	a.State = rand.Text()
	a.Nonce = rand.Text()
	a.Verifier = oauth2.GenerateVerifier()
}

// optionalScopes returns the scopes that an attempt may omit, beginning with those that providers refuse most often.
// Dex and Okta send a user's groups only with the scope "groups".
func (c *Client) optionalScopes() (list []string) {
	if c.WantsOfflineAccess && slices.Contains(c.supportedScopes, gooidc.ScopeOfflineAccess) {
		list = append(list, gooidc.ScopeOfflineAccess)
	}
	if slices.Contains(c.supportedScopes, "groups") {
		list = append(list, "groups")
	}
	return append(list, "profile", "email")
}

// scopesOf returns the scopes that an attempt requests: openid, and the optional scopes that it hasn't dropped.
func (c *Client) scopesOf(a Attempt) []string {
	list := []string{gooidc.ScopeOpenID}
	for bit, scope := range slices.Backward(c.optionalScopes()) {
		if a.Dropped&(1<<bit) == 0 {
			list = append(list, scope)
		}
	}
	return list
}

// NextAttempt returns an attempt with other scopes, and reports whether it could fix an error with this OAuth code.
//
// Keycloak advertises the scopes of the whole realm, and refuses those that the client lacks without saying which. So
// Retry tries the combinations in turn. Keycloak also refuses offline_access, with not_allowed, to a user who
// lacks that role.
func (c *Client) NextAttempt(a Attempt, code string) (Attempt, bool) {
	offlineRefused := code == "not_allowed" && slices.Contains(c.scopesOf(a), gooidc.ScopeOfflineAccess)
	scopeRefused := offlineRefused || code == "invalid_scope"
	dropped, triedAll := c.nextScopesToDrop(a.Dropped)
	a.Dropped = dropped
	return a, scopeRefused && !triedAll
}

// nextScopesToDrop returns the next value for Attempt.Dropped. It goes through the combinations by counting in binary.
// With the optional scopes groups, profile and email, the attempts leave out:
//
//	001  groups
//	010  profile
//	011  profile and groups
//	110  email and profile
//	111  all three
//
// It skips the combinations that drop email but keep profile (100 and 101). Each attempt takes redirects, and browsers
// follow only 16 to 20 of them.
func (c *Client) nextScopesToDrop(dropped int) (next int, triedAll bool) {
	scopes := c.optionalScopes()
	emailBit := 1 << slices.Index(scopes, "email") // the highest bit
	profileBit := 1 << slices.Index(scopes, "profile")
	next = dropped + 1
	if dropsEmail := next >= emailBit; dropsEmail {
		next |= profileBit
	}
	combinations := 1 << len(scopes)
	return next, next >= combinations
}

// SignInURL is where a browser signs in.
func (c *Client) SignInURL(a Attempt) string {
	options := []oauth2.AuthCodeOption{gooidc.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier)}
	if a.Anew {
		options = append(options, oauth2.SetAuthURLParam("prompt", "login"))
	}
	config := oauth2.Config{ClientID: c.ID, RedirectURL: a.Return, Scopes: c.scopesOf(a)}
	config.Endpoint.AuthURL = c.URLs[authEndpoint]
	return config.AuthCodeURL(a.State, options...)
}

// The grant types with which a person signs in.
const (
	codeGrant    = "authorization_code"
	refreshGrant = "refresh_token"
	deviceGrant  = "urn:ietf:params:oauth:grant-type:device_code"
)

// Redeem exchanges the code that a browser brought back. Errors are *Error.
func (c *Client) Redeem(ctx context.Context, a Attempt, code string) (Tokens, error) {
	return postForm[Tokens](ctx, c, TokenEndpoint, url.Values{
		"grant_type": {codeGrant}, "code": {code}, "redirect_uri": {a.Return}, "code_verifier": {a.Verifier},
	})
}

// Refresh exchanges a refresh token. Even with an error, the result has the refresh token to use next time. Errors
// are *Error, whose RetryAfter is 0 if the provider has refused.
func (c *Client) Refresh(ctx context.Context, token string) (Tokens, error) {
	form := url.Values{"grant_type": {refreshGrant}, "refresh_token": {token}}
	t, err := postForm[Tokens](ctx, c, TokenEndpoint, form)
	if err == nil && t == (Tokens{}) {
		err = noResponseError(errors.New("it contains no token"))
	}
	t.RefreshToken = cmp.Or(t.RefreshToken, token)
	return t, err
}

// Revoke makes a refresh token invalid (RFC 7009). Errors are *Error.
func (c *Client) Revoke(ctx context.Context, token string) error {
	_, err := c.send(ctx, RevocationEndpoint, url.Values{"token": {token}, "token_type_hint": {"refresh_token"}})
	return err
}

// StartDevice returns the code with which a user signs in on any device (RFC 8628). Errors are *Error.
func (c *Client) StartDevice(ctx context.Context, a Attempt) (oauth2.DeviceAuthResponse, error) {
	// Keycloak wants PKCE here too, if the client requires it.
	return postForm[oauth2.DeviceAuthResponse](ctx, c, DeviceEndpoint, url.Values{
		"scope":                 {strings.Join(c.scopesOf(a), " ")},
		"code_challenge":        {oauth2.S256ChallengeFromVerifier(a.Verifier)},
		"code_challenge_method": {"S256"},
	})
}

// AwaitDevice polls until the user has signed in, the provider refuses, or ctx ends.
func (c *Client) AwaitDevice(ctx context.Context, a Attempt, code oauth2.DeviceAuthResponse) (Tokens, error) {
	const defaultInterval, slowDownStep = 5, 5 // seconds (RFC 8628, section 3.5)
	const maxInterval = 60
	interval := min(code.Interval, maxInterval)
	if interval <= 0 {
		interval = defaultInterval
	}
	form := url.Values{"grant_type": {deviceGrant}, "device_code": {code.DeviceCode}, "code_verifier": {a.Verifier}}
	for {
		select {
		case <-ctx.Done():
			return Tokens{}, ctx.Err()
		case <-time.After(time.Duration(interval) * time.Second):
		}
		t, err := postForm[Tokens](ctx, c, TokenEndpoint, form)
		if !IsTemporary(err) {
			return t, err
		}
		if OAuthCode(err) == "slow_down" {
			interval += slowDownStep
		}
	}
}
