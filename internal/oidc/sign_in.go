package oidc

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// SignInURL is where a browser signs in. Errors are *Error.
func (i *Issuer) SignInURL(ctx context.Context, a Attempt) (string, error) {
	known, fault := i.forBrowsers(ctx)
	if fault != nil {
		return "", fault
	}
	return i.consoleClient(known).SignInURL(a), nil
}

// Retry is [Client.Retry] for the console.
func (i *Issuer) Retry(ctx context.Context, a Attempt, code string) (Attempt, bool) {
	known, fault := i.current(ctx)
	if fault != nil {
		return a, false
	}
	return i.consoleClient(known).Retry(a, code)
}

// SignIn is what the issuer gives for a person who has signed in.
type SignIn struct {
	Identity *Identity
	// Token is the ID token. Refresh is the refresh token, and is empty if the issuer gives none.
	Token, Refresh string
}

// Redeem exchanges the code that a browser brought back for the person's identity and tokens.
// It refuses somebody who has neither a role nor seats of their own. Errors are *Error.
func (i *Issuer) Redeem(ctx context.Context, a Attempt, code string) (SignIn, error) {
	known, fault := i.forBrowsers(ctx)
	if fault != nil {
		return SignIn{}, fault
	}
	answer, err := i.consoleClient(known).Redeem(ctx, a, code)
	if err != nil {
		return SignIn{}, err
	}
	in, fault := i.accept(ctx, answer, func(who *Identity) bool { return who.Claims["nonce"] == a.Nonce })
	if fault != nil {
		return SignIn{}, fault
	}
	return in, nil
}

// accept verifies an answer of the token endpoint. belongs checks that it is for this sign-in.
func (i *Issuer) accept(ctx context.Context, answer Tokens, belongs func(*Identity) bool) (SignIn, *Error) {
	token := answer.ID
	if token == "" {
		return SignIn{}, refuse("Ask an operator to allow the openid scope for this client at the identity provider.",
			"The identity provider's response has no ID token.")
	}
	who, fault := i.identify(ctx, token)
	if fault != nil {
		return SignIn{}, fault.explained()
	}
	if !belongs(who) {
		return SignIn{}, refuse("Try again.", "The identity provider's token belongs to another sign-in.")
	}
	// The token alone may be enough, so this failure does not end the sign-in.
	missed := i.complete(ctx, answer, who)
	if p, fault := i.principal(who); fault != nil && p.Person == "" {
		if missed != nil {
			fault.text += " The identity provider's UserInfo endpoint can't be used: " + clip(missed) + "."
		}
		return SignIn{}, fault
	}
	return SignIn{Identity: i.reduced(who), Token: token, Refresh: answer.Refresh}, nil
}

// Explanation puts an issuer's error code and description on one line of bounded length.
func Explanation(code, description string) string {
	description = strings.Join(strings.Fields(description), " ")
	if description == "" {
		return fmt.Sprintf("%.60s", code)
	}
	return fmt.Sprintf("%.400s (%.60s)", strings.TrimSuffix(description, "."), code)
}

// complete adds claims that the verified ID token lacks, and logs a failure. Okta returns groups and email_verified
// only from its UserInfo endpoint.
func (i *Issuer) complete(ctx context.Context, answer Tokens, who *Identity) error {
	known := i.trust.Load()
	p, fault := i.principal(who)
	complete := p.Person != "" && (fault == nil || find(who.Claims, i.options.Claim) != nil)
	if complete || !strings.HasPrefix(known.provider.UserInfoEndpoint(), "https://") {
		return nil
	}
	err := i.addUserInfo(ctx, known, answer, who)
	if err != nil {
		i.options.Log.Warn("the identity provider's UserInfo endpoint can't be used", "reason", clip(err))
	}
	return err
}

func (i *Issuer) addUserInfo(ctx context.Context, known *trust, answer Tokens, who *Identity) error {
	ctx, cancel := context.WithTimeout(gooidc.ClientContext(ctx, i.client), askTime)
	defer cancel()
	info, err := known.provider.UserInfo(ctx, oauth2.StaticTokenSource(&oauth2.Token{AccessToken: answer.Access}))
	if err != nil {
		return err
	}
	// OpenID Connect Core 1.0, section 5.3.2.
	if info.Subject != who.Subject {
		return errors.New("its subject differs from the token's")
	}
	var more map[string]any
	if err := info.Claims(&more); err != nil {
		return err
	}
	// A statement about one address says nothing about another.
	switch own, _ := who.Claims["email"].(string); {
	case own == "":
		delete(who.Claims, verifiedClaim)
	case info.Email != "" && !strings.EqualFold(own, info.Email):
		delete(more, verifiedClaim)
	}
	for name, value := range more {
		if who.Claims[name] == nil {
			who.Claims[name] = value
		}
	}
	return nil
}

// SignOutURL is where a browser ends its session at the issuer; empty if there is no such place.
// The ID token may be empty. The address names no page to return to, since issuers refuse one that
// nobody has registered.
func (i *Issuer) SignOutURL(ctx context.Context, token string) string {
	known, fault := i.current(ctx)
	if fault != nil {
		return ""
	}
	to, err := url.Parse(known.signOut)
	if err != nil || to.Scheme != "https" {
		return ""
	}
	query := to.Query()
	query.Set("client_id", i.options.Audience)
	if token != "" {
		query.Set("id_token_hint", token)
	}
	to.RawQuery = query.Encode()
	return to.String()
}

// forBrowsers is what is known of the issuer, if browsers can sign in there.
func (i *Issuer) forBrowsers(ctx context.Context) (*trust, *Error) {
	known, fault := i.current(ctx)
	if fault != nil {
		return nil, fault.explained()
	}
	if !known.discovery.signsIn() {
		return nil, refuse("Sign in with a token.", "The identity provider %s lists no HTTPS endpoints for signing in.",
			i.options.Name)
	}
	return known, nil
}

func (i *Issuer) consoleClient(known *trust) *Client {
	return &Client{Discovery: known.discovery, ID: i.options.Audience, Secret: i.options.Secret, HTTP: i.client}
}
