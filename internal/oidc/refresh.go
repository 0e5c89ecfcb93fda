package oidc

import (
	"context"
	"time"
)

// An Issuer caches the identity provider's metadata: its discovery document and signing keys. This file refreshes the
// cache, with one fetch at a time and a pause after each.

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
	case wasFailing:
		i.fetchPause = min(2*i.fetchPause, maxRetryPause)
	default:
		i.fetchPause = firstRetryPause
	}
	i.nextFetch = i.options.Now().Add(i.fetchPause)
	switch {
	case err != nil && !wasFailing:
		i.options.Log.Warn("can't fetch the keys of the OpenID Connect identity provider",
			"issuer", i.options.IssuerURL, "reason", truncateError(err))
	case err == nil && wasFailing:
		i.options.Log.Info("the OpenID Connect identity provider is reachable again",
			"issuer", i.options.IssuerURL, "keys", len(meta.keys))
	}
	i.fetchDone = nil
	close(done)
}

// truncateError shortens an error's text, which may contain a whole response of the provider.
func truncateError(err error) string {
	const maxBytes = 300
	text := err.Error()
	return text[:min(len(text), maxBytes)]
}
