// Package oidc implements OpenID Connect. A [Client] signs people in, for the console and for `licet login`. An
// [Issuer] verifies their tokens with the provider's keys, and finds their role in the claims.
//
// The issuer is asked for its keys when there is a token to verify, never before, by one request at a time, for a bounded time, and
// not again before a pause. So an issuer that is down, slow or hostile holds up nobody but who comes with its tokens.
package oidc

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm/roles"
)

// MaxToken is the longest token that a request may bring, in bytes. A sign-in's can be longer.
const MaxToken = 12 << 10

// Options say whom to trust, and for what.
type Options struct {
	// Name is the issuer, a URL, exactly as its tokens and its discovery document have it.
	Name string
	// Audience is what tokens must be for.
	Audience string
	// LoginClient is the client of `licet login`, if it is another one. Its tokens are accepted too.
	LoginClient string
	// Secret is the client secret for Audience, with which browsers sign in. It is empty for a public
	// client.
	Secret string
	// UserClaim names the claim with the name under which a person has seats, unless a role has its own.
	UserClaim string
	// Authorities are the CAs that are trusted for the issuer's certificate. Nil means the system's.
	Authorities *x509.CertPool
	// Claim names the groups of a token's subject: a string, or a list of strings. If there is none of the name,
	// dots lead into objects.
	Claim string
	// Roles say which group has which role. The first that fits counts.
	Roles []Role
	// LoginKey returns the key of login tokens, which is the same on every node.
	LoginKey func() ([]byte, error)
	// Log receives a message when the issuer becomes unreachable, and when it is back. It may be nil.
	Log hclog.Logger
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Issuer verifies tokens. It is safe for concurrent use.
type Issuer struct {
	options Options
	client  *http.Client
	// cache is what is known of the issuer; nil until it was asked.
	cache   atomic.Pointer[metadata]
	waiting atomic.Int32
	// pendingLogins counts the requests of `licet login` that are waiting for the issuer.
	pendingLogins atomic.Int32

	mu sync.Mutex
	// fetchDone is closed when the issuer has answered, or has not; nil while nobody asks.
	fetchDone chan struct{}
	// Nobody asks before next, pause after the last attempt.
	pause     time.Duration
	nextFetch time.Time
	// fetchErr is why the last attempt failed; nil if it did not.
	fetchErr error
}

// New returns the verifier of an issuer, which is not asked yet.
func New(o Options) (*Issuer, error) {
	if o.Name == "" || o.Audience == "" || o.Claim == "" || len(o.Roles) == 0 {
		return nil, errors.New("identity provider: name, audience, claim and roles are required")
	}
	if o.Log == nil {
		o.Log = hclog.NewNullLogger()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Issuer{options: o, client: HTTPClient(o.Authorities)}, nil
}

// Error is why a token is not taken for anybody. It holds nothing of the token but what its verified claims say.
type Error struct {
	code, text, next string
	retry            time.Duration
	// oauthCode is the provider's own code, if it has refused a request.
	oauthCode string
	// cause may repeat unverified parts of a token, or name hosts of the node's network.
	cause error
}

// withCause adds the cause to the text. It is for sign-ins, whose tokens come from the issuer.
func (e *Error) withCause() *Error {
	if e.cause != nil {
		e.text += " Cause: " + truncateError(e.cause) + "."
	}
	return e
}

func (e *Error) Error() string { return e.text }

// Code is unauthorized for a token that is not good, forbidden for a good one that has no role, and not_ready if the
// issuer must be asked and can't be.
func (e *Error) Code() string { return e.code }

// Next says what to do about it.
func (e *Error) Next() string { return e.next }

// RetryAfter is when trying again may help; 0 if another token is needed.
func (e *Error) RetryAfter() time.Duration { return e.retry }

func unauthorized(next, format string, args ...any) *Error {
	return &Error{code: "unauthorized", text: fmt.Sprintf(format, args...), next: next}
}

// newTokenHint is the next step for most invalid tokens.
//
//nolint:gosec // G101: it is advice, not a token.
const newTokenHint = "Get a new token from the identity provider, for the audience set in oidc.audience."

// Principal is whom a token stands for. It waits for the issuer if it has to be asked. Errors are *Error.
// With the error of a good token that has no role, the principal still names the person, if the token does.
func (i *Issuer) Principal(ctx context.Context, token string) (roles.Principal, error) {
	identity, failure := i.callerIdentity(ctx, token)
	if failure != nil {
		return roles.Principal{}, failure
	}
	p, failure := i.principal(identity)
	if failure != nil {
		return p, failure
	}
	return p, nil
}

func (i *Issuer) verifyToken(ctx context.Context, token string) (*gooidc.IDToken, *Error) {
	meta, failure := i.cachedMetadata(ctx)
	if failure != nil {
		return nil, failure
	}
	id, err := meta.verify(ctx, token, &i.options)
	if errors.Is(err, errUnknownKey) {
		// The issuer may have a new key.
		meta, failure = i.awaitFetch(ctx)
		if failure != nil {
			return nil, failure
		}
		id, err = meta.verify(ctx, token, &i.options)
	}
	if err != nil {
		return nil, i.invalidTokenError(err)
	}
	return id, nil
}

// invalidTokenError describes an invalid token in licet's own words. The errors of go-oidc quote the token's
// content, even if it is unverified.
func (i *Issuer) invalidTokenError(err error) *Error {
	var expired *gooidc.TokenExpiredError
	switch {
	case errors.Is(err, errUnknownKey):
		return unauthorized(fmt.Sprintf("If the identity provider has just rotated its keys, try again in %s. "+
			"Otherwise get a new token.", minFetchInterval),
			"The token is signed with a key that %s does not list.", i.options.Name)
	case errors.As(err, &expired):
		return expiredError(expired.Expiry)
	}
	e := unauthorized(newTokenHint, "The token is not a currently valid token issued by %s for %s.",
		i.options.Name, i.options.Audience)
	e.cause = err
	return e
}

func expiredError(at time.Time) *Error {
	return unauthorized(newTokenHint, "The token expired at %s.", at.UTC().Format(time.RFC3339))
}
