package login

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/url"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/oidc"
)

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
	// Session is a random id that stays the same across refreshes, and changes with each `licet login`.
	Session string `json:"session"`
	// Relayed is set if the provider demands the client's secret, so that requests go through a node.
	Relayed bool `json:"relayed,omitempty"`
}

// providerClient returns a client that trusts the system's CAs and the cluster's. It knows only the token endpoint.
func (login *savedLogin) providerClient(s *command.Session) *oidc.Client {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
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

// exchangeToken trades the provider's tokens for a cluster token. It returns a usable token even with an error: the
// ID token if the exchange has failed, or the cluster token if the error is only the cluster's warning.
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
	case code == apiv1.CodeRouteNotFound, code == apiv1.CodeUnauthorized:
		// Earlier releases don't have the route. If the token is invalid, the next request reports that.
		return tokens.IDToken, nil
	case err != nil:
		return tokens.IDToken, err
	case answer.Value.Warning != "":
		return answer.Value.Token, errors.New(answer.Value.Warning)
	}
	return answer.Value.Token, nil
}

// checkIDToken fails if the provider has sent no ID token. Every well-formed ID token has an expiry.
func (login *savedLogin) checkIDToken(t oidc.Tokens) error {
	if unverifiedClaims(t.IDToken).Expiry == nil {
		return loginNeededError(
			"the response from %s contains no ID token; licet's client there needs the scope openid",
			login.Provider.Issuer,
		)
	}
	return nil
}

func (login *savedLogin) setToken(token string) {
	login.Token = token
	login.Provider.Expires = unverifiedClaims(token).Expiry.Time()
}

// refresh gets a new token. The caller holds the lock on the login file, and saves the login afterwards.
func (login *savedLogin) refresh(ctx context.Context, s *command.Session) error {
	if login.Provider.RefreshToken == "" {
		return loginNeededError("your login expired at %s", humanize.FormatTime(login.Provider.Expires))
	}
	tokens, err := login.providerClient(s).Refresh(ctx, login.Provider.RefreshToken)
	switch {
	case oidc.IsTemporary(err):
		return login.unreachableError(err)
	case err != nil:
		return loginNeededError("your login has expired, and %s did not refresh it. %v", login.Provider.Issuer, err)
	}
	// The old refresh token is used up, whatever happens next.
	login.Provider.RefreshToken = tokens.RefreshToken
	_ = login.save(ctx, login.Path) // if saving fails, this command can still use the new token
	if err := login.checkIDToken(tokens); err != nil {
		return err
	}
	token, err := login.exchangeToken(ctx, s, tokens)
	hadClusterToken := oidc.IsLoginToken(login.Token)
	gotClusterToken := oidc.IsLoginToken(token)
	if err != nil && hadClusterToken && !gotClusterToken {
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
