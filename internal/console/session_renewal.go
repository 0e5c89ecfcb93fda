package console

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/internal/oidc"
)

const (
	// graceTime is how long a session outlasts its ID token while the issuer can't be asked, because it
	// is unreachable or gave no refresh token.
	graceTime = 10 * time.Minute
	// retryTime is how long a session waits before it asks an unreachable issuer again.
	retryTime = time.Minute
	// maxRenewed is how many sessions' renewals a node remembers.
	maxRenewed = 2000
)

// renewal is the latest state of a session that this node has renewed. A browser's requests can overlap,
// and many issuers take the second use of a refresh token for theft.
type renewal struct {
	mu     sync.Mutex
	latest session
}

// renewable reports whether the session began with a sign-in at the issuer, and not with a pasted token.
func (v *visit) renewable(s session) bool {
	return v.Issuer != nil && s.Identity != nil && s.Until != 0
}

// signedIn puts what the issuer has answered into a session.
func (v *visit) signedIn(s session, in oidc.SignIn) session {
	s.Token = in.Token
	s.Identity = in.Identity
	s.Refresh = in.Refresh
	s.Due = min(in.Identity.Ends, v.Issuer.Now().Add(oidc.RecheckInterval).Unix())
	return s
}

// current returns the session to use for this request, and renews it if that is due.
func (v *visit) current(s session) session {
	if !v.renewable(s) {
		return s
	}
	// Browsers often drop the request for /live, and would lose the new refresh token with it.
	if v.isDue(s) && v.r.URL.Path != "/live" {
		s = v.renewOnce(s)
		_ = v.save(s) // with the old cookie, the next request gets the same renewal
	}
	who := *s.Identity
	who.Ends += int64(graceTime / time.Second)
	s.Identity = &who
	return s
}

func (v *visit) isDue(s session) bool { return s.Refresh != "" && v.Issuer.Now().Unix() >= s.Due }

func (v *visit) renewOnce(s session) session {
	r := new(renewal)
	kept, found, _ := v.renewed.PeekOrAdd(s.ID, r)
	if found {
		r = kept
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.latest.Due >= s.Due {
		s = r.latest
	}
	if v.isDue(s) {
		s = v.renew(s)
	}
	r.latest = s
	return s
}

// renew asks the issuer. The session that it returns has expired if the issuer refuses.
func (v *visit) renew(s session) session {
	old := oidc.SignIn{Identity: s.Identity, Token: s.Token, Refresh: s.Refresh}
	// The refresh token may be used up even if the browser has stopped waiting.
	next, err := v.Issuer.Renew(context.WithoutCancel(v.ctx), old)
	if err == nil {
		return v.signedIn(s, next)
	}
	s.Refresh = next.Refresh
	s.Due = v.Issuer.Now().Add(retryTime).Unix()
	if oidc.IsTemporary(err) {
		v.Log.Warn("can't reach the identity provider to renew a console session", "reason", err)
		return s
	}
	v.Log.Info("the identity provider did not renew a console session", "reason", err)
	s.Refresh = ""
	s.Identity = &oidc.Identity{Subject: s.Identity.Subject}
	return s
}

// idToken returns an ID token of the session, or "". If it didn't fit into the cookie, the issuer may give another.
func (v *visit) idToken(s session) string {
	if s.Token == leftOut && s.Refresh != "" {
		s = v.renew(s)
	}
	if s.Token == leftOut {
		return ""
	}
	return s.Token
}
