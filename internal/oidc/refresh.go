package oidc

import (
	"context"
	"time"
)

const (
	// fetchTimeout bounds one attempt to ask the issuer for all that is to be known of it.
	fetchTimeout = 5 * time.Second
	// maxWaiting is how many tokens wait at a time for the issuer to answer.
	maxWaiting = 64
	// minFetchInterval is how often the issuer is asked at most, whatever tokens come.
	minFetchInterval = 10 * time.Second
	// refreshAfter is how old what is known may be before it is asked for anew, by a token that does not wait for it. So long a key
	// is believed that the issuer has taken back.
	refreshAfter = 10 * time.Minute
	// maxAge is when it is not believed any more, if the issuer has not answered since.
	maxAge = 24 * time.Hour
	// firstPause is how long nobody asks after a failure; after each further one twice as long, up to maxPause.
	firstPause = time.Second
	maxPause   = time.Minute
)

// cachedMetadata returns the issuer's cached keys and settings. It waits only if there are none, or they are too
// old.
func (i *Issuer) cachedMetadata(ctx context.Context) (*metadata, *Error) {
	t := i.cache.Load()
	if t == nil || i.age(t) > maxAge {
		return i.awaitFetch(ctx)
	}
	if i.age(t) > refreshAfter {
		i.startFetch()
	}
	return t, nil
}

func (i *Issuer) age(t *metadata) time.Duration { return i.options.Now().Sub(t.fetchedAt) }

// awaitFetch waits until the issuer has been asked, if it may be now, and returns what is known of it then.
func (i *Issuer) awaitFetch(ctx context.Context) (*metadata, *Error) {
	if i.waiting.Add(1) > maxWaiting {
		i.waiting.Add(-1)
		return nil, i.unavailableError(firstPause)
	}
	defer i.waiting.Add(-1)
	if done := i.startFetch(); done != nil {
		select {
		case <-done:
		case <-ctx.Done():
			return nil, i.unavailableError(firstPause)
		}
	}
	i.mu.Lock()
	failure := i.fetchErr
	retryAfter := i.nextFetch.Sub(i.options.Now())
	i.mu.Unlock()
	if failure != nil {
		fault := i.unavailableError(max(retryAfter, firstPause))
		fault.cause = failure
		return nil, fault
	}
	return i.cache.Load(), nil
}

func (i *Issuer) unavailableError(retry time.Duration) *Error {
	return &Error{
		code: "not_ready",
		text: "This node can't reach the identity provider " + i.options.Name + ", so it can't verify the token.",
		next: "Try again, or use another node. The node's log has the cause. " +
			"API tokens and certificates are not affected.",
		retry: retry,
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

// refresh asks the issuer. It belongs to no request, as many may wait for it.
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
		i.pause = minFetchInterval
	case wasFailing:
		i.pause = min(2*i.pause, maxPause)
	default:
		i.pause = firstPause
	}
	i.nextFetch = i.options.Now().Add(i.pause)
	switch {
	case err != nil && !wasFailing:
		i.options.Log.Warn("can't fetch the keys of the OpenID Connect identity provider",
			"issuer", i.options.Name, "reason", truncateError(err))
	case err == nil && wasFailing:
		i.options.Log.Info("the OpenID Connect identity provider is reachable again",
			"issuer", i.options.Name, "keys", len(meta.keys))
	}
	i.fetchDone = nil
	close(done)
}

// truncateError bounds an error, which may have an answer of the issuer in it.
func truncateError(err error) string {
	const maxBytes = 300
	text := err.Error()
	return text[:min(len(text), maxBytes)]
}
