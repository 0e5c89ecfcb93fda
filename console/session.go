package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/issuer"
	"github.com/licet/licet/text"
)

const (
	// sessionTime is how long a session lasts at most, attemptTime how long somebody may take at the issuer.
	sessionTime, attemptTime = 12 * time.Hour, 15 * time.Minute
	// maxEnded is how many sign-outs a node remembers.
	maxEnded = 50_000
	// returnPath is where the issuer sends browsers back to.
	returnPath = "/sign-in/return"
)

type session struct{ ID, Token string }

// attempt is a sign-in that is under way at the issuer.
type attempt struct {
	issuer.Attempt
	Next string
}

func (v *visit) session() (s session, ok bool) {
	ok = v.kept(sessionCookie, &s) && !v.ended.Contains(s.ID)
	return s, ok
}

func (v *visit) begin(token string) error {
	if err := v.identify(token); err != nil {
		return err
	}
	return v.keep(sessionCookie, session{rand.Text(), token}, sessionTime)
}

// ownPage is an address that no browser takes for another site's.
var ownPage = regexp.MustCompile(`^/[a-z][\w%+&=?/.~-]*$`)

// next is the page that the visitor wanted before signing in.
func (v *visit) next() string {
	if next := v.query.Get("next"); len(next) <= 1000 && ownPage.MatchString(next) {
		return next
	}
	return "/"
}

func signIn(v *visit) (*page, error) {
	if v.query.Has("token") {
		return signInByLink(v)
	}
	var token string
	f := &form{Title: "Sign in", Lead: "Whoever looks after your licenses can give you a token.", Verb: "Sign in", next: v.next(), most: 32 << 10}
	f.line("token", "Token", &token).required().about(apiv1.CodeUnauthorized, apiv1.CodeForbidden).Kind = "password"
	f.do = func(context.Context) (string, error) {
		err := v.begin(text.Word([]byte(token)))
		if client.CodeOf(err) == apiv1.CodeUnauthorized {
			err = wrong("token", "This token is unknown, has ended or was revoked. Copy all of it again, or ask for a new one.")
		}
		return "", err
	}
	p, err := v.fill(f)
	if p != nil && v.Issuer != nil {
		p.Lead = "Use your company account, or a token from whoever looks after your licenses."
		p.Actions = []link{{Text: "Sign in with your company account", To: "/sign-in/issuer" + asking("next", v.next())}}
	}
	return p, err
}

// signInByLink is for `licet dev`. Addresses end up in histories and logs, so it works on the node's own machine only; and no other site
// may sign a visitor in under a name of its choice.
func signInByLink(v *visit) (*page, error) {
	from, _ := netip.ParseAddrPort(v.r.RemoteAddr) // what is no address is no loopback
	if !from.Addr().IsLoopback() || cmp.Or(v.r.Header.Get("Sec-Fetch-Site"), "none") != "none" {
		v.tell("A link signs you in only if you paste it into a browser on the server's own machine. Enter the token here instead.")
		return v.redirect("/sign-in")
	}
	if err := v.begin(v.query.Get("token")); err != nil {
		return nil, err
	}
	return v.redirect("/")
}

func toIssuer(v *visit) (*page, error) {
	if v.Issuer == nil {
		return nil, errNoPage
	}
	back := url.URL{Scheme: "http", Host: v.r.Host, Path: returnPath}
	if v.secure() {
		back.Scheme = "https"
	}
	a := attempt{issuer.Attempt{State: rand.Text(), Nonce: rand.Text(), Verifier: rand.Text() + rand.Text(), Return: back.String()}, v.next()}
	to, err := v.Issuer.SignInURL(v.ctx, a.Attempt)
	if err == nil {
		err = v.keep(attemptCookie, a, attemptTime)
	}
	if err != nil {
		return nil, err
	}
	return v.redirect(to)
}

func fromIssuer(v *visit) (*page, error) {
	var a attempt
	if v.Issuer == nil || !v.kept(attemptCookie, &a) || v.query.Get("state") != a.State {
		return nil, refuse(http.StatusUnauthorized, "This sign-in was not begun in this browser, or took more than 15 minutes. Begin again.")
	}
	v.forget(attemptCookie)
	if v.query.Has("error") {
		return nil, refuse(http.StatusUnauthorized, "Your company's sign-in refused: %.200s.", cmp.Or(v.query.Get("error_description"), v.query.Get("error")))
	}
	token, err := v.Issuer.Redeem(v.ctx, a.Attempt, v.query.Get("code"))
	if err == nil {
		err = v.begin(token)
	}
	if err != nil {
		return nil, err
	}
	return v.redirect(a.Next)
}

func signOut(v *visit) (*page, error) {
	if s, ok := v.session(); ok {
		v.ended.Add(s.ID, struct{}{})
	}
	v.forget(sessionCookie)
	v.tell("You have signed out.")
	return v.redirect("/sign-in")
}
