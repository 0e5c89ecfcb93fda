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
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	known, fault := i.forBrowsers(ctx)
	if fault != nil {
		return old, fault
	}
	answer, err := i.consoleClient(known).Refresh(ctx, old.Refresh)
	if err != nil {
		return old, err
	}
	old.Refresh = answer.Refresh
	// The answer need not have an ID token (OpenID Connect Core 1.0, section 12.2).
	if answer.ID == "" {
		who := *old.Identity
		who.Ends = i.Now().Add(CheckEvery).Unix()
		old.Identity = &who
		return old, nil
	}
	next, fault := i.accept(ctx, answer, func(who *Identity) bool { return who.Subject == old.Identity.Subject })
	if fault != nil {
		return old, fault
	}
	return next, nil
}
