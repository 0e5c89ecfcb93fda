package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/trust"
)

// callbackAddress is tried first, for providers that want the port of a redirect URI registered.
const callbackAddress = "127.0.0.1:7250"

// signInTimeout is how long a user has to sign in.
const signInTimeout = 10 * time.Minute

// errNoDeviceFlow means that the provider doesn't offer the device flow, or not to this client.
var errNoDeviceFlow = errors.New("the device flow is not available")

// signIn signs the user in at the cluster's OpenID Connect provider, and stores the tokens in the login.
func (login *savedLogin) signIn(s *command.Session, config apiv1.LoginProvider) error {
	ctx, cancel := context.WithTimeout(s.Ctx(), signInTimeout)
	defer cancel()
	login.Provider = &provider{Issuer: config.Issuer, ClientID: config.ClientID, Session: rand.Text()}
	c := login.providerClient(s)
	if config.Relays {
		// The provider requires a client secret, so the requests go through a node, which adds it.
		c.Relay = login.relaySender(s)
	}
	if err := c.Discover(ctx, config.Issuer); err != nil {
		return command.Failf(command.ExitUnreachable,
			"Try again later, or log in with a token. "+
				"If the provider uses a private CA, add the CA certificate to the --ca file.",
			"can't use the OpenID Connect provider %s: %.300v", config.Issuer, err)
	}
	tokens, err := runFlows(ctx, s, c)
	if err != nil {
		return signInError(cmp.Or(ctx.Err(), err), config)
	}
	if !hasIDToken(tokens) {
		return loginNeededError("the response from %s contains no ID token; "+
			"licet's client there needs the scope openid", config.Issuer)
	}
	login.Provider.TokenURL = c.URLs[oidc.TokenEndpoint]
	login.Provider.RefreshToken = tokens.RefreshToken
	login.Provider.Scope = tokens.Scope
	login.Provider.Relayed = c.RelayHasWorked
	if tokens.RefreshToken == "" {
		s.Note("the identity provider issued no refresh token, " +
			"so you will have to log in again when this token expires")
	}
	// Trade the provider's tokens for one of the cluster, which has the user's role.
	token, err := login.exchangeToken(ctx, s, tokens)
	if token == "" {
		return err
	}
	if err != nil {
		// The token has only the claims of the provider's ID token.
		s.Note("you may lack a role that you have in the console. %v", err)
	}
	login.setToken(token)
	return nil
}

// runFlows signs the user in with a local browser if there is one, and otherwise with a code that they enter on another
// device. If the provider rejects the requested scopes, it tries other scopes. If the provider has no device flow, it
// falls back on the browser, unless the user has asked for --device.
func runFlows(ctx context.Context, s *command.Session, c *oidc.Client) (oidc.Tokens, error) {
	flow := browserFlow
	if s.Bool("device") || browserCommand(s) == "" {
		flow = deviceFlow
	}
	var attempt oidc.Attempt
	for {
		attempt.Randomise() // a new state, nonce and PKCE verifier
		tokens, err := flow(ctx, s, c, attempt)
		next, retry := c.NextAttempt(attempt, oidc.OAuthCode(err))
		switch {
		case retry:
			s.Note("trying again with other scopes. %v", err)
			attempt = next
		case errors.Is(err, errNoDeviceFlow) && !s.Bool("device"):
			s.Note("%v To use the browser of your own computer, connect with `ssh -L 7250:%s`", err, callbackAddress)
			flow = browserFlow
		default:
			return tokens, err
		}
	}
}

func signInError(err error, config apiv1.LoginProvider) error {
	exit := command.ExitRefused
	next := "Try again. If it keeps failing, ask an operator to check the identity provider's client " +
		config.ClientID + ", oidc.client_secret_file and oidc.login_client_id (docs/sign-in.md)."
	switch {
	case errors.Is(err, context.Canceled):
		return command.Failf(command.ExitInternal, "", "the sign-in was interrupted")
	case errors.Is(err, context.DeadlineExceeded):
		return command.Failf(command.ExitUnreachable, "Run the command again.", "the sign-in timed out")
	case errors.Is(err, errNoDeviceFlow):
		next = "Omit --device to sign in with a browser, " +
			"or ask an operator to allow the device flow for the client " + config.ClientID + ". " +
			"At Okta, that takes a native application, named in oidc.login_client_id (docs/sign-in.md)."
		if oidc.OAuthCode(err) == "" {
			// The provider sent no error code, so it hasn't refused anything. --device just doesn't work with it.
			exit = command.ExitUsage
		}
	}
	return command.Failf(exit, next, "the sign-in failed: %v", err)
}

// deviceFlow lets the user sign in on any device (RFC 8628).
func deviceFlow(ctx context.Context, s *command.Session, c *oidc.Client, attempt oidc.Attempt) (oidc.Tokens, error) {
	code, err := c.StartDevice(ctx, attempt)
	switch {
	case oidc.IsTemporary(err), oidc.OAuthCode(err) == "invalid_scope":
		// The device flow may still work later, or with other scopes.
		return oidc.Tokens{}, err
	case err != nil:
		return oidc.Tokens{}, fmt.Errorf("%w. %w", errNoDeviceFlow, err)
	}
	fmt.Fprintf(s.Err, "To sign in, open %s and enter the code %s\n",
		command.Sanitise(code.VerificationURI), command.Sanitise(code.UserCode))
	return c.AwaitDevice(ctx, attempt, code)
}

// browserFlow lets the user sign in with a browser on this machine (RFC 8252).
func browserFlow(ctx context.Context, s *command.Session, c *oidc.Client, attempt oidc.Attempt) (oidc.Tokens, error) {
	listener, err := listenForCallback(ctx, s, callbackAddress)
	if err != nil {
		return oidc.Tokens{}, err
	}
	redirects := make(chan url.Values, 1)
	server := &http.Server{Handler: callbackHandler(attempt.State, redirects), ReadHeaderTimeout: time.Second}
	go func() { _ = server.Serve(listener) }() // it ends with Close
	defer func() { _ = server.Close() }()

	attempt.Return = "http://" + listener.Addr().String() + "/callback"
	link := c.SignInURL(attempt)
	fmt.Fprintf(s.Err, "Sign in with a browser on this machine. If no browser opens, use this link:\n  %s\n",
		command.Sanitise(link))
	if browser := browserCommand(s); browser != "" {
		open := s.Shell(context.WithoutCancel(ctx), browser, link) // the browser outlives the command
		go func() { _ = open.Run() }()                             // the user has the link if it fails
	}
	select {
	case <-ctx.Done():
		return oidc.Tokens{}, ctx.Err()
	case query := <-redirects:
		if query.Has("error") {
			code := cmp.Or(query.Get("error"), "error")
			return oidc.Tokens{}, oidc.RejectionError(code, query.Get("error_description"))
		}
		return c.Redeem(ctx, attempt, query.Get("code"))
	}
}

// listenForCallback listens on the preferred address, or else on any free port. A provider that accepts only the
// registered port shows its error in the browser and never redirects, so the note is the user's only explanation.
func listenForCallback(ctx context.Context, s *command.Session, preferred string) (net.Listener, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", preferred)
	if err == nil {
		return listener, nil
	}
	s.Note("%s is not available, so licet uses another port. If the identity provider rejects the redirect URI, "+
		"free that port, or run `licet login` with --device", preferred)
	return new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
}

// callbackHandler receives the provider's redirect of the browser, and sends its query to the channel.
func callbackHandler(state string, redirects chan<- url.Values) http.HandlerFunc {
	const page = "You can close this page, and go back to the terminal.\n"
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("state") != state {
			http.Error(w, "This page belongs to a different sign-in attempt.", http.StatusBadRequest)
			return
		}
		// The page must be complete before the server closes.
		w.Header().Set("Content-Length", strconv.Itoa(len(page)))
		fmt.Fprint(w, page)
		_ = http.NewResponseController(w).Flush() // the terminal tells the result anyway
		select {
		case redirects <- r.URL.Query():
		default: // an earlier redirect is already waiting
		}
	}
}

// browserCommand is the program that opens a link, or "" if this session has no screen.
func browserCommand(s *command.Session) string {
	switch {
	case s.Getenv("BROWSER") != "":
		return s.Getenv("BROWSER")
	case s.Getenv("SSH_CONNECTION") != "":
		return ""
	case runtime.GOOS == "darwin":
		return "open"
	case runtime.GOOS == "windows":
		return `start ""` // the first quoted word is a window's title
	case s.Getenv("DISPLAY") != "" || s.Getenv("WAYLAND_DISPLAY") != "":
		return "xdg-open"
	}
	return ""
}

// A login with a company account involves three tokens. The identity provider issues an ID token, which says who the
// user is, and a refresh token, which gets the next ID token. The cluster exchanges the ID token for a cluster token,
// which also has the user's role. Commands send the cluster token, or the ID token if there is none.

// provider has what is needed to refresh a token of an OpenID Connect provider.
type provider struct {
	Issuer       string    `json:"issuer"`
	ClientID     string    `json:"client_id"`
	TokenURL     string    `json:"token_url"`
	RefreshToken string    `json:"refresh_token,omitempty"`
	Expires      time.Time `json:"expires"`
	// Scope is sent with the refresh token.
	Scope string `json:"scope,omitempty"`
	// Session is a random id that stays the same across refreshes, and changes with each `licet login`.
	Session string `json:"session"`
	// Relayed is set if the provider demands the client's secret, so that requests go through a node.
	Relayed bool `json:"relayed,omitempty"`
}

// providerClient returns a client that trusts the system's CAs and the cluster's. It knows only the token endpoint.
func (login *savedLogin) providerClient(s *command.Session) *oidc.Client {
	roots := trust.System()
	roots.AppendCertsFromPEM(login.CACertificates())
	c := &oidc.Client{
		ID:                 login.Provider.ClientID,
		HTTP:               oidc.HTTPClient(roots),
		WantsOfflineAccess: true, // ask for a refresh token that outlasts the browser's session
		RelayHasWorked:     login.Provider.Relayed,
	}
	c.URLs = map[oidc.Endpoint]string{oidc.TokenEndpoint: login.Provider.TokenURL}
	if c.RelayHasWorked {
		c.Relay = login.relaySender(s)
	}
	return c
}

// relaySender sends requests to the provider through a node, which adds the client secret.
func (login *savedLogin) relaySender(s *command.Session) oidc.Sender {
	return func(ctx context.Context, to oidc.Endpoint, form url.Values) (oidc.Reply, error) {
		c, err := login.connect(s)
		if err != nil {
			return oidc.Reply{}, err
		}
		defer c.Close()
		a, err := c.RelayLogin(ctx, apiv1.ProviderRequest{Endpoint: string(to), Form: form.Encode()})
		if err != nil {
			return oidc.Reply{}, err
		}
		return oidc.Reply{Status: a.Value.Status, Body: a.Value.Body}, nil
	}
}

// exchangeToken trades the provider's tokens for a cluster token. It returns no token if the node asks for another
// try later. With any other error, the token is usable: it is the ID token if the exchange has failed, or the cluster
// token if the error is only the cluster's warning.
func (login *savedLogin) exchangeToken(ctx context.Context, s *command.Session, tokens oidc.Tokens) (string, error) {
	c, err := login.connect(s)
	if err != nil {
		return tokens.IDToken, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	answer, err := c.CompleteLogin(ctx, apiv1.ProviderTokens{IDToken: tokens.IDToken, AccessToken: tokens.AccessToken})
	switch code := client.CodeOf(err); {
	case code == apiv1.CodeUnauthorized: // the next request reports the invalid token
		return tokens.IDToken, nil
	case code == apiv1.CodeNotReady:
		return "", err
	case err != nil:
		return tokens.IDToken, err
	case answer.Value.Warning != "":
		return answer.Value.Token, errors.New(answer.Value.Warning)
	}
	return answer.Value.Token, nil
}

// hasIDToken reports whether the provider has sent an ID token. Every well-formed one has an expiry.
func hasIDToken(t oidc.Tokens) bool { return unverifiedClaims(t.IDToken).Expiry != nil }

func (login *savedLogin) setToken(token string) {
	login.Token = token
	login.Provider.Expires = unverifiedClaims(token).Expiry.Time()
}

// refresh gets a new token. The caller holds the lock on the login file, and saves the login afterwards.
func (login *savedLogin) refresh(ctx context.Context, s *command.Session) error {
	if login.Provider.RefreshToken == "" {
		return loginNeededError("your login expired at %s", humanize.FormatTime(login.Provider.Expires))
	}
	tokens, err := login.providerClient(s).Refresh(ctx, login.Provider.RefreshToken, login.Provider.Scope)
	switch {
	case oidc.IsTemporary(err):
		return login.unreachableError(err)
	case err != nil:
		return loginNeededError("your login has expired, and %s did not refresh it. %v", login.Provider.Issuer, err)
	}
	// The old refresh token is used up, whatever happens next.
	login.Provider.RefreshToken = tokens.RefreshToken
	_ = login.save(ctx, login.Path) // if saving fails, this command can still use the new token
	if !hasIDToken(tokens) {
		// The console asks UserInfo instead. A node can't do that here, because only an ID token would prove that the
		// caller's access token was issued for licet.
		return loginNeededError("your login lasts only until %s, because %s sent no new ID token when it renewed "+
			"the sign-in", humanize.FormatTime(login.Provider.Expires), login.Provider.Issuer)
	}

	token, err := login.exchangeToken(ctx, s, tokens)
	if token == "" || err != nil && oidc.IsLoginToken(login.Token) && !oidc.IsLoginToken(token) {
		// With only the ID token, the user would lack their role until the next refresh. After any other error, the
		// new token is good enough.
		return command.Failf(command.ExitUnreachable, "Try again later.",
			"your token has expired, and the cluster can't look up your role. %v", err)
	}
	login.setToken(token)
	return nil
}

// revoke makes the login's refresh token invalid, if it has one.
func (login *savedLogin) revoke(s *command.Session) error {
	if login == nil || login.Provider == nil || login.Provider.RefreshToken == "" {
		return nil
	}
	c := login.providerClient(s)
	if err := c.Discover(s.Ctx(), login.Provider.Issuer); err != nil {
		return err
	}
	return c.Revoke(s.Ctx(), login.Provider.RefreshToken)
}

// unverifiedClaims reads a token's claims without verifying them, which the cluster does. A malformed token has none.
func unverifiedClaims(token string) (claims jwt.Claims) {
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")
	text, _ := base64.RawURLEncoding.DecodeString(payload)
	_ = json.Unmarshal(text, &claims)
	return claims
}
