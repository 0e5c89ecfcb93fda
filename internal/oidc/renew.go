package oidc

import (
	"context"
	"time"
)

// CheckEvery is how long a sign-in with a refresh token goes on before the issuer is asked again,
// however long its ID token lasts.
const CheckEvery = 10 * time.Minute

// Now is the time by which tokens expire.
func (i *Issuer) Now() time.Time { return i.options.Now() }

// Renew exchanges a sign-in's refresh token for the person's current identity. Errors are *Error. Their
// RetryAfter is 0 if the issuer no longer vouches for the person, and longer if it couldn't be asked.
func (i *Issuer) Renew(ctx context.Context, old SignIn) (SignIn, error) {
	// A page waits for the answer.
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	meta, failure := i.signInMetadata(ctx)
	if failure != nil {
		return old, failure
	}
	tokens, err := i.consoleClient(meta).Refresh(ctx, old.Refresh)
	if err != nil {
		return old, err
	}
	old.Refresh = tokens.Refresh
	// The answer need not have an ID token (OpenID Connect Core 1.0, section 12.2).
	if tokens.ID == "" {
		identity := *old.Identity
		identity.Ends = i.Now().Add(CheckEvery).Unix()
		old.Identity = &identity
		return old, nil
	}
	next, failure := i.acceptTokens(ctx, tokens, func(identity *Identity) bool { return identity.Subject == old.Identity.Subject })
	if failure != nil {
		return old, failure
	}
	return next, nil
}
