package oidc

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"strings"
	"time"
)

// SignInURL returns the identity provider's page on which a user of the console signs in. Errors are *Error.
func (i *Issuer) SignInURL(ctx context.Context, a Attempt) (string, error) {
	meta, failure := i.signInMetadata(ctx)
	if failure != nil {
		return "", failure
	}
	return i.consoleClient(meta).SignInURL(a), nil
}

// Retry returns a new attempt with other scopes, if that can fix a sign-in that failed with this OAuth error code. See
// [Client.NextAttempt].
func (i *Issuer) Retry(ctx context.Context, a Attempt, code string) (Attempt, bool) {
	meta, failure := i.cachedMetadata(ctx)
	if failure != nil {
		return a, false
	}
	return i.consoleClient(meta).NextAttempt(a, code)
}

// SignIn is the result of a successful sign-in at the identity provider.
type SignIn struct {
	Identity *Identity
	// Token is the ID token. Refresh is the refresh token, and is empty if the issuer gives none.
	Token, Refresh string
	// Scope is what a renewal asks for. See [Client.Refresh].
	Scope string
	// GroupsUnknown is set if the ID token has no groups, and the UserInfo endpoint has failed.
	GroupsUnknown bool
}

// Redeem exchanges the code that a browser brought back for the person's identity and tokens.
// It refuses somebody who has neither a role nor seats of their own. Errors are *Error.
func (i *Issuer) Redeem(ctx context.Context, a Attempt, code string) (SignIn, error) {
	meta, failure := i.signInMetadata(ctx)
	if failure != nil {
		return SignIn{}, failure
	}
	tokens, err := i.consoleClient(meta).Redeem(ctx, a, code)
	if err != nil {
		return SignIn{}, err
	}
	if tokens.IDToken == "" {
		return SignIn{}, unauthorized(
			"Ask an operator to allow the openid scope for this client at the identity provider.",
			"The identity provider's response has no ID token.")
	}

	identity, failure := i.identifyWithAllClaims(ctx, tokens.IDToken)
	if failure != nil {
		return SignIn{}, failure.withCause()
	}
	if identity.Claims["nonce"] != a.Nonce {
		return SignIn{}, otherSignInError()
	}

	userInfoErr := i.addMissingClaims(ctx, tokens, identity)
	if userInfoErr.isBusy() {
		return SignIn{}, userInfoErr
	}
	result := SignIn{Token: tokens.IDToken, Refresh: tokens.RefreshToken, Scope: tokens.Scope}
	return i.admit(result, identity, userInfoErr)
}

func otherSignInError() *Error {
	return unauthorized("Try again.", "The identity provider's token belongs to another sign-in.")
}

// admit gives a sign-in its identity, unless the user has neither a role nor a name. userInfoErr may be nil.
func (i *Issuer) admit(s SignIn, identity *Identity, userInfoErr *Error) (SignIn, error) {
	// principalOfIdentity fails for a user without a role. If it still names the person, they may sign in to see their
	// own seats.
	if p, failure := i.principalOfIdentity(identity); failure != nil && p.Person == "" {
		if userInfoErr != nil {
			failure.text += " " + userInfoErr.withCause().text
		}
		return s, failure
	}

	s.Identity = i.trimClaims(identity)
	s.GroupsUnknown = userInfoErr != nil && !i.hasGroups(identity)
	return s, nil
}

// FormatOAuthError puts an issuer's error code and description on one line of bounded length.
func FormatOAuthError(code, description string) string {
	description = strings.Join(strings.Fields(description), " ")
	if description == "" {
		return fmt.Sprintf("%.60s", code)
	}
	return fmt.Sprintf("%.400s (%.60s)", strings.TrimSuffix(description, "."), code)
}

// SignOutURL returns the page that ends a browser's session at the provider, or "" if there is none. The ID token
// may be empty. The URL names no page to return to, because providers reject one that isn't registered.
func (i *Issuer) SignOutURL(ctx context.Context, token string) string {
	meta, failure := i.cachedMetadata(ctx)
	if failure != nil {
		return ""
	}
	endpoint, err := url.Parse(meta.signOutURL)
	if err != nil || endpoint.Scheme != "https" {
		return ""
	}
	query := endpoint.Query()
	query.Set("client_id", i.options.Audience)
	if token != "" {
		query.Set("id_token_hint", token)
	}
	endpoint.RawQuery = query.Encode()
	return endpoint.String()
}

// signInMetadata returns the provider's metadata, or an error if browsers can't sign in there.
func (i *Issuer) signInMetadata(ctx context.Context) (*metadata, *Error) {
	meta, failure := i.cachedMetadata(ctx)
	if failure != nil {
		return nil, failure.withCause()
	}
	if !meta.discovery.supportsSignIn() {
		return nil, unauthorized("Sign in with a token.",
			"The identity provider %s lists no HTTPS endpoints for signing in.", i.options.IssuerURL)
	}
	return meta, nil
}

func (i *Issuer) consoleClient(meta *metadata) *Client {
	return &Client{Discovery: meta.discovery, ID: i.options.Audience, Secret: i.options.ClientSecret, HTTP: i.client}
}

const (
	// fetchTimeout limits one attempt to fetch the identity provider's discovery document and keys.
	fetchTimeout = 5 * time.Second
	// maxWaiting is how many requests may wait for the provider at the same time.
	maxWaiting = 64
	// minFetchInterval is the pause after a successful fetch, even if tokens with unknown keys arrive.
	minFetchInterval = 10 * time.Second
	// refreshAfter is the age at which the next token triggers a refresh of the cache in the background. A key that
	// the provider has withdrawn stays trusted until then.
	refreshAfter = 10 * time.Minute
	// maxMetadataAge is the age at which the cache is no longer used, if no refresh has succeeded.
	maxMetadataAge = 24 * time.Hour
	// firstRetryPause is the pause after a failed fetch. It doubles with each further failure, up to maxRetryPause.
	firstRetryPause = time.Second
	maxRetryPause   = time.Minute
)

// cachedMetadata returns the issuer's cached keys and settings. It waits only if there are none, or they are too
// old.
func (i *Issuer) cachedMetadata(ctx context.Context) (*metadata, *Error) {
	meta := i.cache.Load()
	if meta == nil || i.age(meta) > maxMetadataAge {
		return i.awaitFetch(ctx)
	}
	if i.age(meta) > refreshAfter {
		i.startFetch()
	}
	return meta, nil
}

func (i *Issuer) age(meta *metadata) time.Duration { return i.options.Now().Sub(meta.fetchedAt) }

// awaitFetch starts or joins a fetch, and returns its result. During a pause, it returns the last result at once.
func (i *Issuer) awaitFetch(ctx context.Context) (*metadata, *Error) {
	waiting := i.fetchWaiters.Add(1)
	defer i.fetchWaiters.Add(-1)
	if waiting > maxWaiting {
		return nil, i.unavailableError(firstRetryPause)
	}
	if done := i.startFetch(); done != nil {
		select {
		case <-done:
		case <-ctx.Done():
			return nil, i.unavailableError(firstRetryPause)
		}
	}
	i.mu.Lock()
	fetchErr := i.fetchErr
	retryAfter := i.nextFetch.Sub(i.options.Now())
	i.mu.Unlock()
	if fetchErr != nil {
		failure := i.unavailableError(max(retryAfter, firstRetryPause))
		failure.cause = fetchErr
		return nil, failure
	}
	return i.cache.Load(), nil
}

func (i *Issuer) unavailableError(retry time.Duration) *Error {
	return &Error{
		code: "not_ready",
		text: "This node can't reach the identity provider " + i.options.IssuerURL + ", so it can't verify the token.",
		nextStep: "Try again, or use another node. The node's log has the cause. " +
			"API tokens and certificates are not affected.",
		retryAfter: retry,
	}
}

// startFetch starts a request to the issuer, unless one is running or requests are paused. It returns a channel
// that is closed when the request has finished, or nil during a pause.
func (i *Issuer) startFetch() <-chan struct{} {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.fetchDone == nil && !i.options.Now().Before(i.nextFetch) {
		i.fetchDone = make(chan struct{})
		go i.refresh(i.fetchDone)
	}
	return i.fetchDone
}

// refresh fetches the provider's metadata and updates the cache. It has its own context, because many requests may
// be waiting for it.
func (i *Issuer) refresh(done chan<- struct{}) {
	ctx, cancel := context.WithTimeout(context.Background(), fetchTimeout)
	defer cancel()
	meta, err := i.fetchMetadata(ctx)
	i.mu.Lock()
	defer i.mu.Unlock()
	wasFailing := i.fetchErr != nil
	i.fetchErr = err
	switch {
	case err == nil:
		i.cache.Store(meta)
		i.fetchPause = minFetchInterval
		if wasFailing {
			i.options.Log.Info("the OpenID Connect identity provider is reachable again",
				"issuer", i.options.IssuerURL, "keys", len(meta.keys))
		}
	case wasFailing:
		i.fetchPause = min(2*i.fetchPause, maxRetryPause)
	default:
		i.fetchPause = firstRetryPause
		i.options.Log.Warn("can't fetch the keys of the OpenID Connect identity provider",
			"issuer", i.options.IssuerURL, "reason", truncateError(err))
	}
	i.nextFetch = i.options.Now().Add(i.fetchPause)
	i.fetchDone = nil
	close(done)
}

// truncateError shortens an error's text, which may contain a whole response of the provider.
func truncateError(err error) string {
	const maxBytes = 300
	text := err.Error()
	return text[:min(len(text), maxBytes)]
}

// RecheckInterval is how often a session with a refresh token is checked with the identity provider, however long its
// ID token is valid.
const RecheckInterval = 10 * time.Minute

// Now returns the current time of the clock against which tokens are checked.
func (i *Issuer) Now() time.Time { return i.options.Now() }

// Renew exchanges a sign-in's refresh token for the person's current identity. Even with an error, the result has the
// refresh token to use next time. Errors are *Error. Their RetryAfter is positive during an outage of the provider, and
// 0 if the person has to sign in again.
func (i *Issuer) Renew(ctx context.Context, current SignIn) (SignIn, error) {
	// The timeout is short, because a user is waiting for a page of the console.
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	meta, failure := i.signInMetadata(ctx)
	if failure != nil {
		return current, failure
	}
	tokens, err := i.consoleClient(meta).Refresh(ctx, current.Refresh, current.Scope)
	current.Refresh = tokens.RefreshToken
	if err != nil {
		return current, err
	}

	// The response need not have an ID token (OpenID Connect Core 1.0, section 12.2). All claims are then missing.
	previous := current.Identity
	ends := max(previous.Ends, i.Now().Add(RecheckInterval).Unix())
	identity := &Identity{Subject: previous.Subject, Ends: ends, Key: previous.Key, Claims: map[string]any{}}
	if tokens.IDToken != "" {
		identity, failure = i.identifyWithAllClaims(ctx, tokens.IDToken)
		if failure != nil {
			return current, failure.withCause()
		}
		if identity.Subject != previous.Subject {
			return current, otherSignInError()
		}
		current.Token = tokens.IDToken
	}

	userInfoErr := i.addMissingClaims(ctx, tokens, identity)
	if !i.hasGroups(identity) && (i.hasGroups(previous) || tokens.IDToken == "") {
		if userInfoErr != nil {
			return current, userInfoErr.withCause()
		}
		// Only a new sign-in tells whether the user has left their last group, or renewals just don't list groups.
		return current, unauthorized("Sign in again.", "The identity provider's renewal has no %s claim.",
			i.options.GroupClaim)
	}

	// The user keeps their name unless the provider has sent another, because blocks and personal roles go by it.
	nameClaims := maps.Clone(previous.Claims)
	if nameClaims["email"] == nil {
		delete(nameClaims, emailVerifiedClaim) // it is about an address that the session hasn't kept
	}
	identity.addClaims(nameClaims)
	return i.admit(current, identity, userInfoErr)
}
