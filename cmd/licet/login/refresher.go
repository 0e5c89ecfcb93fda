package login

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
)

const (
	// refreshMargin is how long before its expiry a token is refreshed. It allows for clock skew.
	refreshEarly = time.Minute
	// refreshPause is the time between two attempts of a running command.
	refreshPause = 5 * time.Second
	refreshTime  = 10 * time.Second
	// startWait is how long a command waits for a refresh before its first request, which may need no valid token.
	startWait = 2 * time.Second
)

// refresher keeps the token of one command fresh. It works in the background, so that a provider that hangs
// doesn't delay the renewal of a lease. It is safe for concurrent use.
type refresher struct {
	s *command.Session

	mu    sync.Mutex
	login *saved
	// running is closed when the current attempt ends. It is nil between attempts.
	running chan struct{}
	// lastAttempt is when the last attempt ended, and lastErr is its error.
	tried   time.Time
	failure error
}

// attach makes a client get its token from the refresher. It implements [command.Login.Attach].
func (r *refresher) attach(o *client.Options) {
	o.CurrentToken = r.current
	o.Reauthenticate = r.await
	if r.latest().isDue() {
		ctx, cancel := context.WithTimeout(r.s.Ctx(), startWait)
		defer cancel()
		_ = r.await(ctx) // a request that needs a new token gets the error
	}
}

func (x *saved) isDue() bool { return time.Until(x.Provider.Expires) <= refreshEarly }

func (r *refresher) latest() *saved {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.login
}

// currentToken returns the token without blocking, and starts a refresh if one is due.
func (r *refresher) current() string {
	x := r.latest()
	if x.isDue() {
		r.start()
	}
	return x.Token
}

// await refreshes the token, unless that has just been tried.
func (r *refresher) await(ctx context.Context) error {
	if running := r.start(); running != nil {
		select {
		case <-running:
		case <-ctx.Done():
			return r.latest().unreachable(ctx.Err())
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failure
}

// startRefresh starts an attempt if one is allowed. It returns a channel that is closed when the running attempt
// ends, or nil during the pause between attempts.
func (r *refresher) start() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	// The pause ends early if the user has just logged in again.
	wanted := r.running == nil && (r.pauseIsOver() || r.hasNewerLogin())
	// The command waits for background tasks. If it exited during the attempt, it would lose the new refresh token.
	if wanted && r.s.Background(r.attempt) {
		r.running = make(chan struct{})
	}
	return r.running
}

func (r *refresher) pauseIsOver() bool {
	expires := r.login.Provider.Expires
	expiredMeanwhile := r.tried.Before(expires) && time.Now().After(expires)
	return expiredMeanwhile || time.Since(r.tried) >= refreshPause
}

func (r *refresher) hasNewerLogin() bool {
	stored, _ := load(r.s)
	return r.login.isReplacedBy(stored)
}

func (r *refresher) attempt() {
	next, err := r.latest().successor(r.s)
	r.mu.Lock()
	defer r.mu.Unlock()
	if next != nil {
		r.login = next
		err = nil
	}
	r.tried = time.Now()
	r.failure = err
	close(r.running)
	r.running = nil
}

// loadOrRefresh returns the login with a newer token, which another command may have saved already. If it returns
// both a login and an error, the login works but could not be saved.
func (x *saved) successor(s *command.Session) (*saved, error) {
	// Ignore cancellation, because a job needs a token to release its seat after Ctrl-C.
	ctx := context.WithoutCancel(s.Ctx())
	waiting, cancel := context.WithTimeout(ctx, refreshTime)
	defer cancel()
	l, err := lock(waiting, x.Path)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, x.unreachable(err)
	}
	if err != nil {
		return nil, loginNeeded("the saved login can't be refreshed: %v", err)
	}
	defer func() { _ = l.Close() }() // the lock ends with the process anyway
	stored, _ := load(s)
	switch {
	case !x.hasAccountOf(stored):
		return nil, loginNeeded("you have logged out, or logged in with another account, since this command started")
	case x.isReplacedBy(stored):
		return stored, nil
	}
	if err := stored.refresh(ctx, s); err != nil {
		return nil, err
	}
	return stored, stored.save(ctx, stored.Path)
}

// hasAccountOf reports whether both logins are the same person's, for the same client. other may be nil.
func (x *saved) hasAccountOf(other *saved) bool {
	if other == nil || other.Provider == nil {
		return false
	}
	a, b := x.Provider, other.Provider
	sameClient := a.Issuer == b.Issuer && a.ClientID == b.ClientID
	return a.Session == b.Session || sameClient && claimsOf(x.Token).Subject == claimsOf(other.Token).Subject
}

// isReplacedBy reports whether other has a different, unexpired token for the same account.
func (x *saved) isReplacedBy(other *saved) bool {
	return x.hasAccountOf(other) && other.Token != x.Token && time.Until(other.Provider.Expires) > time.Second
}

// unreachable returns an error that the client treats as temporary.
func (x *saved) unreachable(cause error) error {
	return command.Failf(command.ExitUnreachable, "Try again later.",
		"your token has expired, and %s can't be reached to refresh it: %.300v", x.Provider.Issuer, cause)
}

// loginNeeded returns an error that the client treats as final.
func loginNeeded(format string, args ...any) error {
	e := &client.Error{
		Code: apiv1.CodeUnauthorized, Detail: fmt.Sprintf(format, args...), Next: "Run `licet login` again.",
	}
	return &command.Failure{Exit: command.ExitUsage, Code: "usage", Detail: e.Detail, Next: e.Next, Cause: e}
}
