// Package oidc implements OpenID Connect. A [Client] signs people in, for the console and for `licet login`. An
// [Issuer] verifies their tokens with the provider's keys, and finds their role in the claims.
//
// The provider's keys are fetched only when there is a token to verify, by one request at a time, with a timeout and
// a pause between attempts. So a provider that is down, slow or hostile only delays the callers who use its tokens.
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

// MaxTokenBytes is the size limit, in bytes, of a bearer token that a caller sends. It doesn't apply to the tokens that
// the provider returns during a sign-in.
const MaxTokenBytes = 12 << 10

// Options configure the trusted identity provider, and the roles of its users.
type Options struct {
	// IssuerURL must be exactly as the provider's tokens and discovery document have it.
	IssuerURL string
	// Audience is the client id that tokens must be issued for.
	Audience string
	// LoginClientID is the client id of `licet login`, if it differs from Audience. Its tokens are accepted too.
	LoginClientID string
	// ClientSecret is the client secret for Audience, with which browsers sign in. It is empty for a public
	// client.
	ClientSecret string
	// UserClaim names the claim that has the user name for checkouts. An entry of Roles can name a different claim.
	UserClaim string
	// RootCAs are the CAs that are trusted for the issuer's certificate. Nil means the system's.
	RootCAs *x509.CertPool
	// GroupClaim names the claim with the user's groups, which is a string or a list of strings. A name with dots can
	// also be a path into nested objects.
	GroupClaim string
	// Roles maps groups to roles. The first match applies.
	Roles []Role
	// LoginKey returns the key that signs the tokens which licet itself issues after `licet login`. The key is the same
	// on every node.
	LoginKey func() ([]byte, error)
	// Log receives a message when the issuer becomes unreachable, and when it is back. It may be nil.
	Log hclog.Logger
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Issuer verifies the tokens of one identity provider. It is safe for concurrent use.
type Issuer struct {
	options Options
	client  *http.Client
	// cache has the provider's keys and settings. It is nil until the first successful fetch.
	cache        atomic.Pointer[metadata]
	fetchWaiters atomic.Int32
	// pendingLogins counts the requests of `licet login` that are waiting for the issuer.
	pendingLogins atomic.Int32

	mu sync.Mutex
	// fetchDone is closed when the running fetch ends. It is nil if no fetch is running.
	fetchDone chan struct{}
	// No fetch starts before nextFetch, which is the end of the last fetch plus fetchPause.
	fetchPause time.Duration
	nextFetch  time.Time
	fetchErr   error
}

// New returns an Issuer. It doesn't contact the provider yet.
func New(o Options) (*Issuer, error) {
	if o.IssuerURL == "" || o.Audience == "" || o.GroupClaim == "" || len(o.Roles) == 0 {
		return nil, errors.New("identity provider: name, audience, claim and roles are required")
	}
	if o.Log == nil {
		o.Log = hclog.NewNullLogger()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Issuer{options: o, client: HTTPClient(o.RootCAs)}, nil
}

// Error explains why a token or a sign-in was rejected. Its text only quotes claims that have been verified.
type Error struct {
	code, text, nextStep string
	retryAfter           time.Duration
	// oauthCode is the provider's own code, if it has refused a request.
	oauthCode string
	// cause may repeat unverified parts of a token, or name hosts of the node's network.
	cause error
}

// withCause adds the cause to the text. That is safe only during a sign-in, where the token comes straight from the
// provider and not from a caller.
func (e *Error) withCause() *Error {
	if e.cause != nil {
		e.text += " Cause: " + truncateError(e.cause) + "."
	}
	return e
}

func (e *Error) Error() string { return e.text }

// Code returns "unauthorized" for an invalid token, "forbidden" for a valid token without a role, and "not_ready"
// if the provider is needed but unreachable.
func (e *Error) Code() string { return e.code }

// Next tells the user what to do about the error.
func (e *Error) Next() string { return e.nextStep }

// RetryAfter is when trying again may help; 0 if another token is needed.
func (e *Error) RetryAfter() time.Duration { return e.retryAfter }

// unauthorized returns the error for an invalid token. next tells the user what to do.
func unauthorized(next, format string, args ...any) *Error {
	return &Error{code: "unauthorized", text: fmt.Sprintf(format, args...), nextStep: next}
}

// newTokenHint is the next step for most invalid tokens.
//
//nolint:gosec // G101: it is advice, not a token.
const newTokenHint = "Get a new token from the identity provider, for the audience set in oidc.audience."

// Principal authenticates a token, and returns who the caller is and which role they have. It may have to wait for the
// provider's keys. Errors are *Error.
//
// A valid token without a role is an error too. The principal then still has the person's name, if the token contains
// one.
func (i *Issuer) Principal(ctx context.Context, token string) (roles.Principal, error) {
	identity, failure := i.callerIdentity(ctx, token)
	if failure != nil {
		return roles.Principal{}, failure
	}
	p, failure := i.principalOfIdentity(identity)
	if failure != nil {
		return p, failure
	}
	return p, nil // returning failure here would turn a nil *Error into a non-nil error
}

// verifyToken verifies a token with the provider's cached keys. If the token's key is unknown, it fetches the keys and
// tries once more.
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
			"The token is signed with a key that %s does not list.", i.options.IssuerURL)
	case errors.As(err, &expired):
		return expiredError(expired.Expiry)
	}
	e := unauthorized(newTokenHint, "The token is not a currently valid token issued by %s for %s.",
		i.options.IssuerURL, i.options.Audience)
	e.cause = err
	return e
}

func expiredError(at time.Time) *Error {
	return unauthorized(newTokenHint, "The token expired at %s.", at.UTC().Format(time.RFC3339))
}
