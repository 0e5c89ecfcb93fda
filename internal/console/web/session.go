package web

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/oidc"
)

const (
	// sessionLifetime is the longest that a session lasts.
	sessionLifetime = 12 * time.Hour
	// signInTimeout is how long a user may take to sign in at the identity provider (the issuer).
	signInTimeout = 15 * time.Minute
	// maxSignOuts is how many sign-outs a node remembers, apart from those of hosted customers.
	maxSignOuts = 50_000
	// maxCustomerSignOuts is how many sign-outs a node remembers for each hosted customer.
	maxCustomerSignOuts = 500
	// SignInReturnPath is where the issuer sends browsers back to.
	SignInReturnPath = "/sign-in/return"
)

const (
	// maxSessionBytes keeps the response headers within the 4 KB that nginx accepts by default.
	maxSessionBytes = 1800
	// omittedToken replaces an ID token that doesn't fit into the cookie. It has two dots like a JWT, so that the
	// API treats it as the issuer's.
	omittedToken = "left.out.token"
)

// session is the state of a signed-in user. It is stored only in an encrypted cookie, so any node can serve the next
// request. Its field names are part of the cookie's format.
type session struct {
	ID, Token string
	// Customer selects the cache that remembers the session's sign-out.
	Customer string `json:",omitempty"`
	// Identity is set if Token came from the issuer. The API then authenticates the user by Identity, and Token is
	// needed only for signing out, and by nodes of earlier releases.
	Identity *oidc.Identity `json:",omitempty"`
	// Until is the latest end of a session that began at the issuer. Due is when its Refresh token is next used.
	// Both are Unix times in seconds.
	Until, Due int64  `json:",omitempty"`
	Refresh    string `json:",omitempty"`
}

func (req *Request) readSession() (sess session, ok bool) {
	ok = req.readSealedCookie(sessionCookie, &sess) && !req.signOutsOf(sess.Customer).Contains(sess.ID)
	return sess, ok
}

// signOutsOf returns the IDs of a customer's signed-out sessions. Each customer has a separate cache, so that they
// can't evict, and thereby revive, somebody else's session (rule M6).
func (s *Server) signOutsOf(customer string) *lru.Cache[string, struct{}] {
	if customer == "" {
		return s.signOuts
	}
	created, _ := lru.New[string, struct{}](maxCustomerSignOuts) // it fails only for sizes below one
	existing, _, _ := s.customerSignOuts.PeekOrAdd(customer, created)
	return cmp.Or(existing, created)
}

// startSession checks the session's token with the API, gives the session an ID, and writes its cookie.
func (req *Request) startSession(sess session) error {
	if err := req.authenticate(sess); err != nil {
		return err
	}
	looksLikeJWT := strings.Count(sess.Token, ".") == 2
	if sess.Identity == nil && req.Issuer != nil && looksLikeJWT {
		// A pasted JWT may be an ID token of the issuer. If it isn't, Identity stays nil.
		sess.Identity, _ = req.Issuer.Identify(req.Ctx, sess.Token)
	}
	sess.ID = rand.Text()
	sess.Customer = req.User.Customer
	return req.saveSession(sess)
}

// saveSession writes a session's cookie. To make it fit, it drops the groups that no pool's access rules name, then the
// ID token, then the refresh token. A session without an Identity is never shortened, because it needs its token.
func (req *Request) saveSession(sess session) error {
	tooLong := func() bool {
		encoded, err := json.Marshal(sess)
		return err == nil && sess.Identity != nil && len(encoded) > maxSessionBytes
	}
	if tooLong() {
		identity := *sess.Identity
		identity.Groups = slices.DeleteFunc(slices.Clone(identity.Groups), func(name string) bool {
			return !req.IsGroupInAccessRules(name)
		})
		identity.Groups = identity.Groups[:min(len(identity.Groups), roles.MaxRequestGroups)]
		sess.Identity = &identity
	}
	if tooLong() {
		sess.Token = omittedToken
	}
	if tooLong() {
		sess.Refresh = ""
	}
	lifetime := time.Until(time.Unix(sess.Until, 0))
	if sess.Until == 0 {
		lifetime = sessionLifetime
	}
	return req.setSealedCookie(sessionCookie, sess, lifetime)
}
