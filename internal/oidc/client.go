package oidc

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/licet/licet/internal/system/lazy"
	"github.com/licet/licet/internal/system/pace"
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
	// Scope has the scopes of the sign-in, separated by spaces, which [Client.Refresh] repeats.
	Scope string `json:"-"`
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
// the attempts try the combinations in turn. Keycloak also refuses offline_access, with not_allowed, to a user who
// lacks that role.
//
// Attempt.Dropped counts in binary. With the optional scopes groups, profile and email, the attempts leave out:
//
//	001  groups
//	010  profile
//	011  profile and groups
//	110  email and profile
//	111  all three
//
// They skip the combinations that drop email but keep profile (100 and 101), because each attempt takes redirects, and
// browsers follow only 16 to 20 of them.
func (c *Client) NextAttempt(a Attempt, code string) (Attempt, bool) {
	offlineRefused := code == "not_allowed" && slices.Contains(c.scopesOf(a), gooidc.ScopeOfflineAccess)
	scopeRefused := offlineRefused || code == "invalid_scope"
	scopes := c.optionalScopes()
	emailBit := 1 << slices.Index(scopes, "email") // the highest bit
	profileBit := 1 << slices.Index(scopes, "profile")
	a.Dropped++
	if a.Dropped >= emailBit {
		a.Dropped |= profileBit
	}
	return a, scopeRefused && a.Dropped < 1<<len(scopes)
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
	return c.firstTokens(ctx, a, url.Values{
		"grant_type": {codeGrant}, "code": {code}, "redirect_uri": {a.Return}, "code_verifier": {a.Verifier},
	})
}

// firstTokens requests the tokens of a new sign-in, and notes which scopes the provider has granted.
func (c *Client) firstTokens(ctx context.Context, a Attempt, form url.Values) (Tokens, error) {
	response, err := postForm[struct {
		Tokens
		Granted any `json:"scope"`
	}](ctx, c, TokenEndpoint, form)
	if err != nil || response.RefreshToken == "" {
		return response.Tokens, err
	}

	// A provider need only list the scopes if they differ from the request (RFC 6749, section 5.1), and some list only
	// those of the access token, without openid.
	scopes := strings.Fields(strings.Join(claimStrings(response.Granted), " "))
	if len(scopes) == 0 {
		scopes = c.scopesOf(a)
	}
	if !slices.Contains(scopes, gooidc.ScopeOpenID) {
		scopes = append(scopes, gooidc.ScopeOpenID)
	}
	response.Scope = strings.Join(scopes, " ")
	return response.Tokens, nil
}

// Refresh exchanges a refresh token. Even with an error, the result has the refresh token to use next time. Errors
// are *Error, whose RetryAfter is 0 if the provider has refused.
//
// scope is the sign-in's Tokens.Scope, or "" if an earlier release has stored the sign-in. Repeating it is optional
// (RFC 6749, section 6), but Okta asks for it before it sends an ID token, and Salesforce rejects it.
func (c *Client) Refresh(ctx context.Context, token, scope string) (Tokens, error) {
	form := url.Values{"grant_type": {refreshGrant}, "refresh_token": {token}}
	if scope != "" {
		form.Set("scope", scope)
	}
	t, err := postForm[Tokens](ctx, c, TokenEndpoint, form)
	if scope != "" && err != nil && !IsTemporary(err) && OAuthCode(err) != "invalid_grant" {
		return c.Refresh(ctx, token, "")
	}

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
	for pace.Sleep(ctx, time.Duration(interval)*time.Second) {
		t, err := c.firstTokens(ctx, a, form)
		if !IsTemporary(err) {
			return t, err
		}
		if OAuthCode(err) == "slow_down" {
			interval += slowDownStep
		}
	}
	return Tokens{}, ctx.Err()
}

const requestTimeout = 10 * time.Second

// Reply is a provider's HTTP response.
type Reply struct {
	Status int
	Body   string
	// retryAfter is the pause that the provider asks for, or 0.
	retryAfter time.Duration
}

// Sender posts a form to one of the provider's endpoints, and authenticates the client in one particular way.
type Sender func(context.Context, Endpoint, url.Values) (Reply, error)

func postForm[T any](ctx context.Context, c *Client, endpoint Endpoint, form url.Values) (value T, err error) {
	reply, err := c.send(ctx, endpoint, form)
	if err != nil {
		return value, err
	}
	if err := json.Unmarshal([]byte(reply.Body), &value); err != nil {
		return value, noResponseError(err)
	}
	return value, nil
}

// send tries each way of authenticating the client, because providers differ in which they accept. If all fail, it
// returns the first error that is not about the client's authentication. Later errors can mislead, because the earlier
// request may have used up a single-use authorization code.
func (c *Client) send(ctx context.Context, endpoint Endpoint, form url.Values) (Reply, error) {
	if c.URLs[endpoint] == "" {
		return Reply{}, unauthorized("Check the identity provider's settings.",
			"The identity provider lists no %s.", endpoint)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var bestReply Reply
	var bestErr *Error
	for _, send := range c.senders() {
		reply, err := send(ctx, endpoint, form)
		failure := responseError(reply, err)
		if failure == nil {
			return reply, nil
		}
		if bestErr == nil || bestErr.mayBeClientAuthFailure() {
			bestReply = reply
			bestErr = failure
		}
		if IsTemporary(failure) {
			break // another way of authenticating wouldn't help
		}
	}
	return bestReply, bestErr
}

// senders returns the ways of authenticating the client, in the order in which to try them.
func (c *Client) senders() []Sender {
	const inHeader, inForm = true, false // where the client's credentials go
	switch {
	case c.Secret != "":
		return []Sender{c.directSender(inHeader), c.directSender(inForm)}
	case c.Relay == nil: // there is no secret, and no node that could add one
		return []Sender{c.directSender(inForm)}
	case c.RelayHasWorked:
		return []Sender{c.sendViaRelay, c.directSender(inForm)}
	}
	// Try without a secret first. Entra ID has clients that need a secret for the console, and refuse one from the
	// command line.
	return []Sender{c.directSender(inForm), c.sendViaRelay}
}

func (c *Client) sendViaRelay(ctx context.Context, endpoint Endpoint, form url.Values) (Reply, error) {
	reply, err := c.Relay(ctx, endpoint, form)
	if reply.Status == http.StatusOK {
		c.RelayHasWorked = true
	}
	return reply, err
}

// directSender returns a Sender that contacts the provider itself. The client's id and secret go into the Authorization
// header if inHeader is true, and otherwise into the form. DeviceEndpoint always gets the id in the form too.
func (c *Client) directSender(inHeader bool) Sender {
	return func(ctx context.Context, endpoint Endpoint, form url.Values) (Reply, error) {
		form = maps.Clone(form)
		if !inHeader || endpoint == DeviceEndpoint {
			form.Set("client_id", c.ID)
		}
		if !inHeader && c.Secret != "" {
			form.Set("client_secret", c.Secret)
		}
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URLs[endpoint], strings.NewReader(form.Encode()))
		if err != nil {
			return Reply{}, err
		}
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("Accept", "application/json")
		if inHeader {
			r.SetBasicAuth(url.QueryEscape(c.ID), url.QueryEscape(c.Secret))
		}
		return roundTrip(c.HTTP, r)
	}
}

func roundTrip(client *http.Client, r *http.Request) (Reply, error) {
	response, err := client.Do(r)
	if err != nil {
		return Reply{}, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return Reply{}, err
	}
	seconds, _ := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 16) // a date counts as 0
	return Reply{response.StatusCode, string(body), time.Duration(seconds) * time.Second}, nil
}

// responseError converts a failed request or an OAuth error response to an Error. It returns nil for success.
func responseError(r Reply, err error) *Error {
	if err != nil {
		return noResponseError(err)
	}
	var body struct {
		Code        string `json:"error"`
		Description string `json:"error_description"`
	}
	_ = json.Unmarshal([]byte(r.Body), &body) // a proxy's error page has no code
	refused := body.Code != "" || r.Status == http.StatusBadRequest || r.Status == http.StatusUnauthorized
	if !refused {
		if r.Status >= http.StatusOK && r.Status < http.StatusMultipleChoices {
			return nil
		}
		return noResponseError(fmt.Errorf("status %d", r.Status))
	}
	failure := RejectionError(cmp.Or(body.Code, "invalid_request"), body.Description)
	temporaryCodes := []string{"authorization_pending", "slow_down", "temporarily_unavailable", "server_error"}
	busy := r.Status >= http.StatusInternalServerError || r.Status == http.StatusTooManyRequests
	if busy || slices.Contains(temporaryCodes, body.Code) {
		failure.retryAfter = firstRetryPause
	}
	return failure
}

func noResponseError(err error) *Error {
	failure := unauthorized("Try again.", "The identity provider gave no usable response: %s.", truncateError(err))
	failure.retryAfter = firstRetryPause
	return failure
}

// RejectionError returns the error for a provider's OAuth error code and description.
func RejectionError(code, description string) *Error {
	failure := unauthorized("Try again. If the problem persists, "+
		"ask an operator to check oidc.audience and oidc.client_secret_file.",
		"The identity provider rejected the request: %s.", FormatOAuthError(code, description))
	failure.oauthCode = code
	return failure
}

func (e *Error) mayBeClientAuthFailure() bool {
	return slices.Contains([]string{"invalid_client", "unauthorized_client", "invalid_request"}, e.oauthCode)
}

// OAuthCode returns the provider's own code in an error, or "".
func OAuthCode(err error) string {
	if failure, ok := errors.AsType[*Error](err); ok {
		return failure.oauthCode
	}
	return ""
}

// IsTemporary reports whether the same request to the provider may succeed later.
func IsTemporary(err error) bool {
	failure, ok := errors.AsType[*Error](err)
	return ok && failure.retryAfter > 0
}

// relayedFields are the form fields that a node passes on to the identity provider: all that a [Client] sends.
var relayedFields = []string{
	"grant_type", "code", "redirect_uri", "code_verifier", "refresh_token", "device_code",
	"scope", "code_challenge", "code_challenge_method", "token", "token_type_hint",
}

var loopbackRedirect = lazy.Regexp(`^http://127\.0\.0\.1:\d+/callback$`)

// Relays reports whether `licet login` must reach the provider through a node. This is so if it uses the console's
// OAuth client, and that client has a secret, which must not leave the nodes.
func (i *Issuer) Relays() bool {
	usesConsoleClient := i.options.LoginClientID == "" || i.options.LoginClientID == i.options.Audience
	return usesConsoleClient && i.options.ClientSecret != ""
}

// Relay adds the client's secret to a request of `licet login`, and returns the provider's response. Anybody can
// call it, so it passes on only requests that a person has to approve at the provider. Errors are *Error.
func (i *Issuer) Relay(ctx context.Context, endpoint Endpoint, submitted url.Values) (Reply, error) {
	if !i.Relays() || !isLoginRequest(endpoint, submitted) {
		const body = `{"error":"invalid_request","error_description":"The licet node doesn't relay this request"}`
		return Reply{Status: http.StatusBadRequest, Body: body}, nil
	}
	pending := i.pendingLogins.Add(1)
	defer i.pendingLogins.Add(-1)
	if pending > maxWaiting {
		return Reply{}, i.unavailableError(firstRetryPause)
	}
	meta, failure := i.cachedMetadata(ctx)
	if failure != nil {
		return Reply{}, failure
	}
	form := url.Values{}
	for _, name := range relayedFields {
		if submitted.Has(name) {
			form.Set(name, submitted.Get(name))
		}
	}
	reply, err := i.consoleClient(meta).send(ctx, endpoint, form)
	if reply.Status == 0 {
		i.options.Log.Warn("can't relay a login to the identity provider", "reason", err)
		return reply, i.unavailableError(firstRetryPause)
	}
	return reply, nil
}

// isLoginRequest reports whether a request is one that `licet login` sends. This excludes the client credentials grant,
// which needs no person's approval, and authorization codes that were issued for the console's redirect URL.
func isLoginRequest(endpoint Endpoint, form url.Values) bool {
	switch form.Get("grant_type") {
	case "":
		return endpoint == DeviceEndpoint || endpoint == RevocationEndpoint
	case codeGrant:
		return endpoint == TokenEndpoint && loopbackRedirect().MatchString(form.Get("redirect_uri"))
	case refreshGrant, deviceGrant:
		return endpoint == TokenEndpoint
	}
	return false
}
