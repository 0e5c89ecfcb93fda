package proxy

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// A company locks an account after a few wrong passwords, and commonly resets its count after half an hour without one.
// So the pause after a rejection grows quickly. The first is short, because the proxy's directory may have been down.
const (
	firstPause   = time.Minute
	pauseFactor  = 8
	longestPause = time.Hour
	// trialTime is how long other requests wait for the first one with a password, whose node may not respond.
	trialTime = time.Second
)

// passwords maps the URL of each proxy with a user name to its *password. All clients of a process share it, because a
// program may create a client for each attempt.
var passwords sync.Map

// password decides when a proxy's password may be sent. It is nil for a route that has none.
type password struct {
	mu sync.Mutex
	// rejection is the result of all requests until retryAt.
	rejection          Error
	retryAt, hurriedAt time.Time
	pause              time.Duration
	// trial is closed when the first request, or the first after a pause, has had its turn.
	trial    chan struct{}
	endTrial func()
}

func (r Route) password() *password {
	if r.proxy == nil || r.proxy.User == nil {
		return nil
	}
	p, _ := passwords.LoadOrStore(r.proxy.String(), &password{endTrial: func() {}})
	return p.(*password)
}

// admit returns the proxy's last rejection if the password must not be sent now.
func (p *password) admit(ctx context.Context) error {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if trial := p.trial; trial != nil {
		p.mu.Unlock()
		select {
		case <-trial:
		case <-ctx.Done():
		}
		p.mu.Lock()
	}

	if time.Now().Before(p.retryAt) {
		return new(p.rejection)
	}
	if p.trial == nil {
		trial := make(chan struct{})
		p.trial, p.endTrial = trial, sync.OnceFunc(func() { close(trial) })
		time.AfterFunc(trialTime, p.endTrial)
	}
	return ctx.Err()
}

// record notes the proxy's response to the password. rejection is nil if the proxy has forwarded the request.
func (p *password) record(rejection *Error) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endTrial()
	switch {
	case rejection == nil || rejection.status != http.StatusProxyAuthRequired:
		p.pause = 0
	case !time.Now().Before(p.retryAt): // requests that were under way together count once
		p.pause = min(max(p.pause*pauseFactor, firstPause), longestPause)
		p.rejection, p.retryAt, p.trial = *rejection, time.Now().Add(p.pause), nil
	}
}

// RetryPasswords lets one more request try each rejected password, for a seat that is about to be lost. Further calls
// within a minute do nothing. It is safe for concurrent use.
func RetryPasswords() {
	for _, stored := range passwords.Range {
		p := stored.(*password)
		p.mu.Lock()
		if now := time.Now(); now.Before(p.retryAt) && now.Sub(p.hurriedAt) >= firstPause {
			p.retryAt, p.hurriedAt = now, now
		}
		p.mu.Unlock()
	}
}
