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
	refreshMargin = time.Minute
	// refreshPause is the time between two attempts of a running command.
	refreshPause   = 5 * time.Second
	refreshTimeout = 10 * time.Second
	// startWait is how long a command waits for a refresh before its first request, which may need no valid token.
	startWait = 2 * time.Second
)

// refresher keeps a running command signed in. `licet login` saves a short-lived token from an identity provider in a
// file that all commands share, and the refresher replaces that token before it expires. It works in the background, so
// that a provider that hangs doesn't delay the renewal of a lease. It is safe for concurrent use.
type refresher struct {
	session *command.Session

	mu    sync.Mutex
	login *savedLogin
	// attemptDone is closed when the current attempt ends. It is nil between attempts.
	attemptDone chan struct{}
	// lastAttempt is when the last attempt ended, and lastErr is its error.
	lastAttempt time.Time
	lastErr     error
}

// attach makes a client get its token from the refresher. It implements [command.Login.Attach].
func (r *refresher) attach(o *client.Options) {
	o.CurrentToken = r.currentToken
	o.Reauthenticate = r.awaitRefresh
	if r.currentLogin().needsRefresh() {
		ctx, cancel := context.WithTimeout(r.session.Ctx(), startWait)
		defer cancel()
		_ = r.awaitRefresh(ctx) // a request that needs a new token gets the error
	}
}

func (login *savedLogin) needsRefresh() bool {
	return time.Until(login.Provider.Expires) <= refreshMargin
}

func (r *refresher) currentLogin() *savedLogin {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.login
}

// currentToken returns the token without blocking, and starts a refresh if one is due.
func (r *refresher) currentToken() string {
	login := r.currentLogin()
	if login.needsRefresh() {
		r.startRefresh()
	}
	return login.Token
}

// awaitRefresh refreshes the token, unless that has just been tried.
func (r *refresher) awaitRefresh(ctx context.Context) error {
	if running := r.startRefresh(); running != nil {
		select {
		case <-running:
		case <-ctx.Done():
			return r.currentLogin().unreachableError(ctx.Err())
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lastErr
}

// startRefresh starts an attempt if one is allowed. It returns a channel that is closed when the running attempt
// ends, or nil during the pause between attempts.
func (r *refresher) startRefresh() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.attemptDone != nil {
		return r.attemptDone
	}
	if r.isPausing() {
		return nil
	}
	// The command waits for background tasks. If it exited during the attempt, it would lose the new refresh token.
	if r.session.RunInBackground(r.attemptRefresh) {
		r.attemptDone = make(chan struct{})
	}
	return r.attemptDone
}

// isPausing reports whether the last attempt is too recent for another. The pause ends early if the token expires, or
// if another command saves a newer one. The caller holds r.mu.
func (r *refresher) isPausing() bool {
	expires := r.login.Provider.Expires
	expiredMeanwhile := r.lastAttempt.Before(expires) && time.Now().After(expires)
	if expiredMeanwhile || time.Since(r.lastAttempt) >= refreshPause {
		return false
	}
	stored, _ := loadLogin(r.session)
	return !r.login.isReplacedBy(stored)
}

func (r *refresher) attemptRefresh() {
	next, err := r.currentLogin().loadOrRefresh(r.session)
	r.mu.Lock()
	defer r.mu.Unlock()
	if next != nil {
		// The new token works, even if it could not be saved.
		r.login = next
		err = nil
	}
	r.lastAttempt = time.Now()
	r.lastErr = err
	close(r.attemptDone)
	r.attemptDone = nil
}

// loadOrRefresh returns the login with a newer token, which another command may have saved already. If it returns
// both a login and an error, the login works but could not be saved.
func (login *savedLogin) loadOrRefresh(s *command.Session) (*savedLogin, error) {
	// Ignore cancellation, because a job needs a token to release its seat after Ctrl-C.
	ctx := context.WithoutCancel(s.Ctx())
	lockCtx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	lock, err := lockLogin(lockCtx, login.Path)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, login.unreachableError(err)
	}
	if err != nil {
		return nil, loginNeededError("the saved login can't be refreshed: %v", err)
	}
	defer func() { _ = lock.Close() }() // the lock ends with the process anyway
	stored, _ := loadLogin(s)           // a login that can't be read counts as logged out
	switch {
	case !login.isSameAccount(stored):
		return nil, loginNeededError("you have logged out, or logged in with another account, " +
			"since this command started")
	case login.isReplacedBy(stored):
		return stored, nil
	}
	if err := stored.refresh(ctx, s); err != nil {
		return nil, err
	}
	return stored, stored.save(ctx, stored.Path)
}

// isSameAccount reports whether both logins are the same person's, for the same client. other may be nil.
func (login *savedLogin) isSameAccount(other *savedLogin) bool {
	if other == nil || other.Provider == nil {
		return false
	}
	a, b := login.Provider, other.Provider
	if a.Session == b.Session {
		return true // both come from the same run of `licet login`
	}
	sameClient := a.Issuer == b.Issuer && a.ClientID == b.ClientID
	return sameClient && unverifiedClaims(login.Token).Subject == unverifiedClaims(other.Token).Subject
}

// isReplacedBy reports whether other has a different, unexpired token for the same account.
func (login *savedLogin) isReplacedBy(other *savedLogin) bool {
	return login.isSameAccount(other) && other.Token != login.Token && time.Until(other.Provider.Expires) > time.Second
}

// unreachableError returns an error that the client treats as temporary.
func (login *savedLogin) unreachableError(cause error) error {
	return command.Failf(command.ExitUnreachable, "Try again later.",
		"your token has expired, and %s can't be reached to refresh it: %.300v", login.Provider.Issuer, cause)
}

// loginNeededError returns an error that the client treats as final.
func loginNeededError(format string, args ...any) error {
	e := &client.Error{
		Code: apiv1.CodeUnauthorized, Detail: fmt.Sprintf(format, args...), Next: "Run `licet login` again.",
	}
	return &command.Failure{Exit: command.ExitUsage, Code: "usage", Detail: e.Detail, Next: e.Next, Cause: e}
}
