package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/lazy"
)

const (
	// sessionTime is the longest that a session lasts.
	sessionTime = 12 * time.Hour
	// attemptTime is how long a user may take to sign in at the identity provider (the issuer).
	attemptTime = 15 * time.Minute
	// maxEnded is how many sign-outs a node remembers, apart from those of hosted customers.
	maxEnded = 50_000
	// customerEnded is how many sign-outs a node remembers for each hosted customer.
	customerEnded = 500
	// returnPath is where the issuer sends browsers back to.
	returnPath = "/sign-in/return"
)

const (
	// maxSession keeps the headers of an answer within the 4 KB that nginx takes by default.
	maxSession = 1800
	// leftOut stands for an issuer's token that does not fit into the session. The API passes
	// it to the issuer's verifier because of its two dots.
	leftOut = "left.out.token"
)

type session struct {
	ID, Token string
	// Customer says among whose sign-outs the session is remembered.
	Customer string `json:",omitempty"`
	// Identity is set if the token is the issuer's, and counts in its place. The token is then
	// needed only for signing out, and by nodes of earlier releases.
	Identity *oidc.Identity `json:",omitempty"`
	// Until is when a session that began at the issuer ends in any case, and Due when its Refresh token is
	// next used. Both are in seconds since 1970.
	Until, Due int64  `json:",omitempty"`
	Refresh    string `json:",omitempty"`
}

// attempt is a sign-in that is under way at the issuer.
type attempt struct {
	oidc.Attempt
	Next string
}

func (v *visit) session() (s session, ok bool) {
	ok = v.kept(sessionCookie, &s) && !v.signedOut(s.Customer).Contains(s.ID)
	return s, ok
}

// signedOut returns the sessions that have ended. Each customer has its own, so that signing out again and again brings
// nobody else's session back (rule M6).
func (c *console) signedOut(customer string) *lru.Cache[string, struct{}] {
	if customer == "" {
		return c.ended
	}
	fresh, _ := lru.New[string, struct{}](customerEnded) // it fails only for sizes below one
	kept, _, _ := c.endedOf.PeekOrAdd(customer, fresh)
	return cmp.Or(kept, fresh)
}

func (v *visit) begin(s session) error {
	if err := v.identify(s); err != nil {
		return err
	}
	if s.Identity == nil && v.Issuer != nil && strings.Count(s.Token, ".") == 2 {
		// A pasted token may be the issuer's. Any other token stays as it is.
		s.Identity, _ = v.Issuer.Identify(v.ctx, s.Token)
	}
	s.ID, s.Customer = rand.Text(), v.who.Customer
	return v.save(s)
}

// save puts a session into its cookie. If it is too long, it loses what is needed least.
func (v *visit) save(s session) error {
	tooLong := func() bool {
		whole, err := json.Marshal(s)
		return err == nil && s.Identity != nil && len(whole) > maxSession
	}
	if tooLong() {
		who := *s.Identity
		who.Groups = slices.DeleteFunc(slices.Clone(who.Groups), func(name string) bool { return !v.IsNamed(name) })
		who.Groups = who.Groups[:min(len(who.Groups), roles.MaxGroupsAsked)]
		s.Identity = &who
	}
	if tooLong() {
		s.Token = leftOut
	}
	if tooLong() {
		s.Refresh = ""
	}
	lifetime := time.Until(time.Unix(s.Until, 0))
	if s.Until == 0 {
		lifetime = sessionTime
	}
	return v.keep(sessionCookie, s, lifetime)
}

// ownPage is an address that no browser takes for another site's.
var ownPage = lazy.Regexp(`^/[a-z][\w%+&=?/.~-]*$`)

// next is the page that the visitor wanted before signing in.
func (v *visit) next() string {
	if next := v.query.Get("next"); len(next) <= 1000 && ownPage().MatchString(next) {
		return next
	}
	return "/"
}

func signIn(v *visit) (*page, error) {
	if v.query.Has("token") {
		return signInByLink(v)
	}
	var token string
	f := &form{Title: "Sign in", Lead: "Your license administrator can give you a token.", Verb: "Sign in", next: v.next(), most: 32 << 10}
	f.line("token", "Token", &token).required().about(apiv1.CodeUnauthorized, apiv1.CodeForbidden).Kind = "password"
	f.do = func(context.Context) (string, error) {
		err := v.begin(session{Token: text.Word([]byte(token))})
		if client.CodeOf(err) == apiv1.CodeUnauthorized {
			err = wrong("token", "This token is unknown, has expired or was revoked. "+
				"Check that you copied all of it, or ask for a new one.")
		}
		return "", err
	}
	p, err := v.fill(f)
	if p != nil && v.Issuer != nil {
		p.Lead = "Use your company account, or a token from your license administrator."
		p.Actions = []link{{Text: "Sign in with your company account", To: "/sign-in/issuer" + asking("next", v.next()), Main: true}}
		// The issuer's own session usually signs the person in again unasked. Browsers would block a
		// redirect after a form, because forms may go only to this site.
		if v.query.Has("renew") && v.r.Method == http.MethodGet {
			v.w.Header().Set("Refresh", "0; url="+p.Actions[0].To)
		}
	}
	return p, err
}

// signInByLink is for `licet dev`. Addresses end up in histories and logs, so it works on the node's own machine only; and no other site
// may sign a visitor in under a name of its choice.
func signInByLink(v *visit) (*page, error) {
	if !fromThisMachine(v.r) || cmp.Or(v.r.Header.Get("Sec-Fetch-Site"), "none") != "none" {
		v.flash("A link signs you in only if you paste it into a browser on the server's own machine. " +
			"Enter the token here instead.")
		return v.redirect("/sign-in")
	}
	if err := v.begin(session{Token: v.query.Get("token")}); err != nil {
		return nil, err
	}
	return v.redirect("/")
}

// fromThisMachine reports whether a browser on the node's machine sent the request. A proxy there
// connects from a loopback address too, but it shows in the host, in its headers, or in HTTP/1.0.
func fromThisMachine(r *http.Request) bool {
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Forwarded-") || name == "Forwarded" || name == "X-Real-Ip" || name == "Via" {
			return false
		}
	}
	host := (&url.URL{Host: r.Host}).Hostname()
	// An address that fails to parse is the zero value, which is not a loopback address.
	from, _ := netip.ParseAddrPort(r.RemoteAddr)
	to, _ := netip.ParseAddr(host)
	return from.Addr().IsLoopback() && (to.IsLoopback() || host == "localhost") && r.ProtoAtLeast(1, 1)
}

func toIssuer(v *visit) (*page, error) {
	if v.Issuer == nil {
		return nil, errNoPage
	}
	back := url.URL{Scheme: "http", Host: v.r.Host, Path: returnPath}
	if v.secure() {
		back.Scheme = "https"
	}
	signedOut := len(v.r.CookiesNamed(signedOutCookie)) > 0
	return v.sendToIssuer(attempt{Attempt: oidc.Attempt{Return: back.String(), Anew: signedOut}, Next: v.next()})
}

func (v *visit) sendToIssuer(a attempt) (*page, error) {
	a.Randomise()
	to, err := v.Issuer.SignInURL(v.ctx, a.Attempt)
	if err == nil {
		err = v.keep(attemptCookie, a, attemptTime)
	}
	if err != nil {
		return v.signInFailed(err)
	}
	return v.redirect(to)
}

func fromIssuer(v *visit) (*page, error) {
	var a attempt
	if v.Issuer == nil {
		return nil, errNoPage
	}
	if !v.kept(attemptCookie, &a) || v.query.Get("state") != a.State {
		return v.signInFailed(refuse(http.StatusUnauthorized, "This sign-in "+
			"wasn't started in this browser at this address, or took more than 15 minutes. Sign in again."))
	}
	if fewer, ok := v.Issuer.Retry(v.ctx, a.Attempt, v.query.Get("error")); ok {
		return v.sendToIssuer(attempt{fewer, a.Next})
	}
	v.forget(attemptCookie)
	if v.query.Has("error") {
		return v.signInFailed(refuse(http.StatusUnauthorized,
			"Your company's identity provider rejected the sign-in: %s.",
			oidc.FormatOAuthError(v.query.Get("error"), v.query.Get("error_description"))))
	}
	in, err := v.Issuer.Redeem(v.ctx, a.Attempt, v.query.Get("code"))
	if err == nil {
		err = v.begin(v.signedIn(session{Until: v.now.Add(sessionTime).Unix()}, in))
	}
	if err != nil {
		return v.signInFailed(err)
	}
	if a.Anew {
		v.markSignedOut(false)
	}
	return v.redirect(a.Next)
}

// signInFailed gives the log the same cause as the page.
func (v *visit) signInFailed(err error) (*page, error) {
	v.Log.Warn("sign-in through the identity provider failed", "from", v.r.RemoteAddr, "reason", say(err))
	return nil, err
}

func signOut(v *visit) (*page, error) {
	s, ok := v.session()
	if ok {
		v.signedOut(s.Customer).Add(s.ID, struct{}{})
	}
	v.forget(sessionCookie)
	v.forget(draftCookie)
	v.forget(secretCookie)
	if v.Issuer != nil {
		v.markSignedOut(true)
	}
	if v.Issuer != nil && s.Identity != nil {
		token := v.idToken(s)
		if to := v.Issuer.SignOutURL(v.ctx, token); to != "" {
			return v.signOutAt(to, token != ""), nil
		}
	}
	v.flash("You have signed out.")
	return v.redirect("/sign-in")
}

// signOutAt leads on to the issuer. Browsers would block a redirect, because forms may go only to
// this site. Okta shows an error without the ID token, so the person then decides whether to go.
func (v *visit) signOutAt(issuer string, withToken bool) *page {
	if withToken {
		v.w.Header().Set("Refresh", "0; url="+issuer)
	}
	return &page{
		Title: "You have signed out", Lead: "If others use this computer, sign out of your company account too.",
		Actions: []link{{Text: "Sign out of your company account", To: issuer}, {Text: "Sign in again", To: "/sign-in"}},
	}
}
