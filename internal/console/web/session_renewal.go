package web

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/internal/oidc"
)

const (
	// sessionGracePeriod is how long a session outlasts its ID token while the issuer can't be asked, because it
	// is unreachable or gave no refresh token.
	sessionGracePeriod = 10 * time.Minute
	// renewalRetryDelay is how long a session waits before it asks an unreachable issuer again.
	renewalRetryDelay = time.Minute
	// maxRenewals is how many sessions' renewals a node remembers.
	maxRenewals = 2000
)

// sessionRenewal is the latest state of a session that this node has renewed at the identity provider (the issuer).
// Concurrent requests share it, because many issuers treat the second use of a refresh token as theft.
type sessionRenewal struct {
	mu     sync.Mutex
	latest session
}

// isRenewable reports whether the session began with a sign-in at the issuer, and not with a pasted token. Only
// such a session has both an Identity and a latest end (Until).
func (req *Request) isRenewable(sess session) bool {
	return req.Issuer != nil && sess.Identity != nil && sess.Until != 0
}

// applySignIn copies the issuer's tokens into a session, and schedules its renewal.
func (req *Request) applySignIn(sess session, result oidc.SignIn) session {
	sess.Token = result.Token
	sess.Identity = result.Identity
	sess.Refresh = result.Refresh
	sess.Due = min(result.Identity.Ends, req.Issuer.Now().Add(oidc.RecheckInterval).Unix())
	return sess
}

// renewSessionIfDue returns the session to use for this request, and renews it if that is due.
func (req *Request) renewSessionIfDue(sess session) session {
	if !req.isRenewable(sess) {
		return sess
	}
	// Don't renew during the long poll /live. Browsers often cancel it, and would then miss the new cookie.
	if req.isRenewalDue(sess) && req.HTTP.URL.Path != "/live" {
		sess = req.renewOnce(sess)
		_ = req.saveSession(sess) // if this fails, renewOnce gives the next request the same result
	}
	// Add the grace time to a copy, because other requests may share the identity.
	identity := *sess.Identity
	identity.Ends += int64(sessionGracePeriod / time.Second)
	sess.Identity = &identity
	return sess
}

func (req *Request) isRenewalDue(s session) bool {
	return s.Refresh != "" && req.Issuer.Now().Unix() >= s.Due
}

// renewOnce renews a session at the issuer, unless another request has already done so. In that case it returns that
// request's result.
func (req *Request) renewOnce(sess session) session {
	renewal := new(sessionRenewal)
	existing, found, _ := req.renewals.PeekOrAdd(sess.ID, renewal)
	if found {
		renewal = existing
	}
	renewal.mu.Lock()
	defer renewal.mu.Unlock()
	// Due is the time of the next renewal, so the state with the later Due is the newer one.
	if renewal.latest.Due >= sess.Due {
		sess = renewal.latest
	}
	if req.isRenewalDue(sess) {
		sess = req.renewAtIssuer(sess)
	}
	renewal.latest = sess
	return sess
}

// renewAtIssuer uses the refresh token. If the issuer rejects it, the returned session has expired.
func (req *Request) renewAtIssuer(sess session) session {
	old := oidc.SignIn{Identity: sess.Identity, Token: sess.Token, Refresh: sess.Refresh}
	// The refresh token may be used up even if the browser has stopped waiting.
	next, err := req.Issuer.Renew(context.WithoutCancel(req.Ctx), old)
	if err == nil {
		return req.applySignIn(sess, next)
	}
	// Even with an error, Renew returns the refresh token to use next, which the issuer may have replaced.
	sess.Refresh = next.Refresh
	sess.Due = req.Issuer.Now().Add(renewalRetryDelay).Unix()
	if oidc.IsTemporary(err) {
		req.Log.Warn("can't reach the identity provider to renew a console session", "reason", err)
		return sess
	}
	req.Log.Info("the identity provider did not renew a console session", "reason", err)
	sess.Refresh = ""
	sess.Identity = &oidc.Identity{Subject: sess.Identity.Subject} // its Ends is 0, so it has expired
	return sess
}

// idToken returns an ID token of the session, or "". If it didn't fit into the cookie, the issuer may give another.
func (req *Request) idToken(sess session) string {
	if sess.Token == omittedToken && sess.Refresh != "" {
		sess = req.renewAtIssuer(sess)
	}
	if sess.Token == omittedToken {
		return ""
	}
	return sess.Token
}
