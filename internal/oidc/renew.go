package oidc

import (
	"context"
	"time"
)

// RecheckInterval is how often a session with a refresh token is checked with the identity provider, however long its
// ID token is valid.
const RecheckInterval = 10 * time.Minute

// Now returns the current time of the clock against which tokens are checked.
func (i *Issuer) Now() time.Time { return i.options.Now() }

// Renew exchanges a sign-in's refresh token for the person's current identity. Errors are *Error. Their RetryAfter
// is 0 if the provider has rejected the person, and positive if it was unreachable.
func (i *Issuer) Renew(ctx context.Context, current SignIn) (SignIn, error) {
	// The timeout is short, because a user is waiting for a page of the console.
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	meta, failure := i.signInMetadata(ctx)
	if failure != nil {
		return current, failure
	}
	tokens, err := i.consoleClient(meta).Refresh(ctx, current.Refresh)
	if err != nil {
		return current, err
	}
	current.Refresh = tokens.RefreshToken
	// The response need not have an ID token (OpenID Connect Core 1.0, section 12.2).
	if tokens.IDToken == "" {
		identity := *current.Identity
		identity.Ends = i.Now().Add(RecheckInterval).Unix()
		current.Identity = &identity
		return current, nil
	}
	samePerson := func(identity *Identity) bool { return identity.Subject == current.Identity.Subject }
	next, failure := i.acceptTokens(ctx, tokens, samePerson)
	if failure != nil {
		return current, failure
	}
	return next, nil
}
