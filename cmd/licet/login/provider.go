package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/noun"
	"github.com/licet/licet/internal/oidc"
)

// provider has what is needed to refresh a token of an OpenID Connect provider.
type provider struct {
	Issuer       string    `json:"issuer"`
	ClientID     string    `json:"client_id"`
	TokenURL     string    `json:"token_url"`
	RefreshToken string    `json:"refresh_token,omitempty"`
	Expires      time.Time `json:"expires"`
	// Session is random. It tells a refreshed login from a new one.
	Session string `json:"session"`
}

// signInTime is how long a user has to sign in.
const signInTime = 10 * time.Minute

// signIn gets a token from the cluster's provider, through a browser or the device flow.
func (x *saved) signIn(s *command.Session, named apiv1.LoginProvider) error {
	ctx, cancel := context.WithTimeout(x.withClient(s.Ctx()), signInTime)
	defer cancel()
	config, err := discover(ctx, named)
	if err != nil {
		return command.Failf(command.ExitUnreachable,
			"If the provider uses a private CA, add the CA certificate to the --ca file. "+
				"You can also log in with a token.",
			"can't use the OpenID Connect provider %s: %.300v", named.Issuer, err)
	}
	flow := browserFlow
	switch hasDevice := strings.HasPrefix(config.Endpoint.DeviceAuthURL, "https://"); {
	case s.Bool("device") && !hasDevice:
		return s.Usagef("--device: the identity provider %s doesn't support the device flow; omit the flag",
			named.Issuer)
	case hasDevice && (s.Bool("device") || browserOf(s) == ""):
		flow = deviceFlow
	}
	answer, err := flow(ctx, s, config)
	// Keycloak lists the scopes of the whole realm, and refuses those that the client lacks.
	for errorCode(err) == "invalid_scope" && len(config.Scopes) > 1 {
		config.Scopes = config.Scopes[:len(config.Scopes)-1]
		answer, err = flow(ctx, s, config)
	}
	if err != nil {
		return signInFailed(err, "Try again. If it keeps failing, "+
			"ask an operator to check the identity provider's client "+named.ClientID+" (docs/sign-in.md).")
	}
	x.Provider = &provider{Issuer: named.Issuer, ClientID: named.ClientID, TokenURL: config.Endpoint.TokenURL, Session: rand.Text()}
	if answer.RefreshToken == "" {
		s.Note("the identity provider issued no refresh token, " +
			"so you will have to log in again when this token expires")
	}
	return x.take(answer)
}

func discover(ctx context.Context, named apiv1.LoginProvider) (*oauth2.Config, error) {
	if !strings.HasPrefix(named.Issuer, "https://") {
		return nil, errors.New("its URL doesn't use https")
	}
	found, err := gooidc.NewProvider(ctx, named.Issuer)
	if err != nil {
		return nil, err
	}
	config := &oauth2.Config{ClientID: named.ClientID, Endpoint: found.Endpoint(), Scopes: []string{gooidc.ScopeOpenID, "email", "profile"}}
	config.Endpoint.AuthStyle = oauth2.AuthStyleInParams // a public client has no secret
	if !strings.HasPrefix(config.Endpoint.AuthURL, "https://") || !strings.HasPrefix(config.Endpoint.TokenURL, "https://") {
		return nil, errors.New("its authorization and token endpoints must use https")
	}
	var document struct {
		Scopes []string `json:"scopes_supported"`
	}
	_ = found.Claims(&document) // the list is optional
	for _, scope := range []string{gooidc.ScopeOfflineAccess, "groups"} {
		if slices.Contains(document.Scopes, scope) {
			config.Scopes = append(config.Scopes, scope)
		}
	}
	return config, nil
}

// withClient makes the libraries trust the system's CAs and the cluster's, and follow no redirects.
func (x *saved) withClient(ctx context.Context) context.Context {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	roots.AppendCertsFromPEM(x.Authority())
	return gooidc.ClientContext(ctx, &http.Client{
		Timeout: refreshTime,
		CheckRedirect: func(*http.Request, []*http.Request) error {
			return errors.New("the identity provider sent a redirect, which licet doesn't follow")
		},
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true,
			TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		},
	})
}

// take keeps the ID token of an answer. It reads only when the token expires: the cluster verifies it.
func (x *saved) take(answer *oauth2.Token) error {
	token, _ := answer.Extra("id_token").(string)
	claims := claimsOf(token)
	if claims.Expiry == nil {
		return command.Usagef("Run `licet login` again. If that doesn't help, "+
			"ask an operator to allow the scope openid for licet's client at the identity provider.",
			"the response from %s contains no ID token", x.Provider.Issuer)
	}
	x.Token, x.Provider.Expires = token, claims.Expiry.Time()
	x.Provider.RefreshToken = cmp.Or(answer.RefreshToken, x.Provider.RefreshToken)
	return nil
}

func (x *saved) refresh(ctx context.Context) error {
	if x.Provider.RefreshToken == "" {
		return loginNeeded("your login expired at %s", noun.When(x.Provider.Expires))
	}
	config := oauth2.Config{
		ClientID: x.Provider.ClientID,
		Endpoint: oauth2.Endpoint{TokenURL: x.Provider.TokenURL, AuthStyle: oauth2.AuthStyleInParams},
	}
	answer, err := config.TokenSource(x.withClient(ctx), &oauth2.Token{RefreshToken: x.Provider.RefreshToken}).Token()
	if errorCode(err) != "" {
		return loginNeeded("your login has expired, and %s did not refresh it: %s", x.Provider.Issuer, reason(err))
	}
	if err != nil {
		return command.Failf(command.ExitUnreachable, "Try again later.",
			"your token has expired, and %s can't be reached to refresh it: %s", x.Provider.Issuer, reason(err))
	}
	return x.take(answer)
}

// errorCode is the provider's own code in an error, or "".
func errorCode(err error) string {
	refused, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return ""
	}
	if refused.ErrorCode == "" {
		// The library leaves the response of the device endpoint unparsed.
		var body struct{ Error string }
		_ = json.Unmarshal(refused.Body, &body) // a body that isn't JSON, such as a proxy's error page, has no code
		return body.Error
	}
	return refused.ErrorCode
}

func reason(err error) string {
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok && errorCode(err) != "" {
		return oidc.Explanation(errorCode(err), refused.ErrorDescription)
	}
	return fmt.Sprintf("%.300v", err)
}

func signInFailed(err error, next string) error {
	switch {
	case errors.Is(err, context.Canceled):
		return command.Failf(command.ExitInternal, "", "the sign-in was interrupted")
	case errors.Is(err, context.DeadlineExceeded):
		return command.Failf(command.ExitUnreachable, "Run the command again.", "the sign-in timed out")
	}
	return command.Failf(command.ExitRefused, next, "the sign-in failed: %s", reason(err))
}

// claimsOf reads a token's claims without verifying them, which the cluster does. A malformed token has none.
func claimsOf(token string) (claims jwt.Claims) {
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")
	text, _ := base64.RawURLEncoding.DecodeString(payload)
	_ = json.Unmarshal(text, &claims)
	return claims
}
