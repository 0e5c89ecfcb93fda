package issuer

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// exchangeTime bounds the issuer's answer to a code.
const exchangeTime = 10 * time.Second

// Attempt is one sign-in with a browser, by authorization code with PKCE. Nobody must be able to guess its values.
type Attempt struct {
	State, Nonce, Verifier string
	// Return is where the issuer sends the browser afterwards.
	Return string
}

// SignInURL is where a browser signs in. Errors are *Error.
func (i *Issuer) SignInURL(ctx context.Context, a Attempt) (string, error) {
	c, fault := i.oauth(ctx, a)
	if fault != nil {
		return "", fault
	}
	return c.AuthCodeURL(a.State, oidc.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier)), nil
}

// Redeem exchanges the code that a browser brought back for the person's ID token. Errors are *Error.
func (i *Issuer) Redeem(ctx context.Context, a Attempt, code string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTime)
	defer cancel()
	c, fault := i.oauth(ctx, a)
	if fault != nil {
		return "", fault
	}
	answer, err := c.Exchange(oidc.ClientContext(ctx, i.client), code, oauth2.VerifierOption(a.Verifier))
	var refused *oauth2.RetrieveError
	switch {
	case errors.As(err, &refused):
		return "", refuse("Try again. If it stays so, an operator should check oidc.audience and oidc.client_secret_file.", "The issuer refused the sign-in (%.60s).", refused.ErrorCode)
	case err != nil:
		i.options.Log.Warn("the issuer did not answer a sign-in", "reason", err)
		return "", i.unavailable(firstPause)
	}
	token, _ := answer.Extra("id_token").(string)
	id, fault := i.verified(ctx, token)
	if fault != nil {
		return "", fault
	}
	if id.Nonce != a.Nonce {
		return "", refuse("Try again.", "The issuer's token belongs to another sign-in.")
	}
	return token, nil
}

func (i *Issuer) oauth(ctx context.Context, a Attempt) (*oauth2.Config, *Error) {
	known, fault := i.current(ctx)
	if fault != nil {
		return nil, fault
	}
	if !strings.HasPrefix(known.endpoint.AuthURL, "https://") || !strings.HasPrefix(known.endpoint.TokenURL, "https://") {
		return nil, refuse("Sign in with a token.", "The issuer %s names no https addresses for signing in.", i.options.Name)
	}
	scopes := []string{oidc.ScopeOpenID, "email", "profile"}
	// Dex and Okta send groups only if asked; Keycloak refuses a scope that it does not have.
	if slices.Contains(known.scopes, "groups") {
		scopes = append(scopes, "groups")
	}
	c := &oauth2.Config{ClientID: i.options.Audience, ClientSecret: i.options.Secret, Endpoint: known.endpoint, RedirectURL: a.Return, Scopes: scopes}
	if c.ClientSecret == "" {
		c.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return c, nil
}
