package web

import (
	"context"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/lazy"
)

// A user signs in either with a token, or through their company's OpenID Connect identity provider, which the code
// calls the issuer. req.Issuer is nil if no identity provider is configured.

// signInAttempt is a sign-in in progress at the identity provider. Next is the page to open afterwards.
type signInAttempt struct {
	oidc.Attempt
	Next string
}

// localURLPattern matches URLs that can't redirect a browser to another site.
var localURLPattern = lazy.Regexp(`^/[a-z][\w%+&=?/.~-]*$`)

// nextURL is the page that the user wanted before signing in.
func (req *Request) nextURL() string {
	const maxLength = 1000
	if next := req.Query.Get("next"); len(next) <= maxLength && localURLPattern().MatchString(next) {
		return next
	}
	return "/"
}

// SignIn shows the sign-in page, and accepts a token.
func SignIn(req *Request) (*ui.Page, error) {
	if req.Query.Has("token") {
		return signInByLink(req)
	}
	var token string

	form := &ui.Form{
		Title:           "Sign in",
		Lead:            "Your license administrator can give you a token.",
		Button:          "Sign in",
		SuccessURL:      req.nextURL(),
		MaxRequestBytes: 32 << 10,
	}
	input := form.AddText("token", "Token", &token).Require().ShowErrors(apiv1.CodeUnauthorized, apiv1.CodeForbidden)
	input.Kind = "password"

	form.Apply = func(context.Context) (string, error) {
		err := req.startSession(session{Token: text.Word([]byte(token))})
		if client.CodeOf(err) == apiv1.CodeUnauthorized {
			err = ui.FieldError("token", "This token is unknown, has expired or was revoked. "+
				"Check that you copied all of it, or ask for a new one.")
		}
		return "", err
	}
	page, err := req.ServeForm(form)
	if page != nil && req.Issuer != nil {
		req.offerIssuerSignIn(page)
	}
	return page, err
}

// offerIssuerSignIn adds the link to the identity provider to the sign-in page.
func (req *Request) offerIssuerSignIn(page *ui.Page) {
	target := "/sign-in/issuer" + ui.QueryString("next", req.nextURL())
	page.Lead = "Use your company account, or a token from your license administrator."
	page.Actions = []ui.Link{{Text: "Sign in with your company account", URL: target, Primary: true}}
	// When a session has ended, the console sends the browser here with "renew" in the URL. Forward it to the identity
	// provider, which usually signs the user in again without a prompt. This needs the Refresh header, because the
	// content security policy blocks a redirect to another site after a form was submitted.
	if req.Query.Has("renew") && req.HTTP.Method == http.MethodGet {
		req.Writer.Header().Set("Refresh", "0; url="+target)
	}
}

// signInByLink accepts a token in the URL, for `licet dev`. URLs end up in histories and logs, so this works only on
// the node's own machine. Links from other sites are rejected, so that they can't choose the user's identity.
func signInByLink(req *Request) (*ui.Page, error) {
	// Browsers send "none" for an address that the user has typed or pasted.
	fetchSite := req.HTTP.Header.Get("Sec-Fetch-Site")
	followedLink := fetchSite != "" && fetchSite != "none"
	if !fromThisMachine(req.HTTP) || followedLink {
		req.setFlash("A link signs you in only if you paste it into a browser on the server's own machine. " +
			"Enter the token here instead.")
		return req.Redirect("/sign-in")
	}
	if err := req.startSession(session{Token: req.Query.Get("token")}); err != nil {
		return nil, err
	}
	return req.Redirect("/")
}

// fromThisMachine reports whether a browser on the node's machine sent the request. A local proxy also connects from a
// loopback address, so requests with signs of a proxy don't count: forwarding headers, another host name, or HTTP/1.0.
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

// StartIssuerSignIn sends the browser to the identity provider.
func StartIssuerSignIn(req *Request) (*ui.Page, error) {
	if req.Issuer == nil {
		return nil, ui.ErrNoPage
	}
	returnURL := url.URL{Scheme: "http", Host: req.HTTP.Host, Path: SignInReturnPath}
	if req.usesTLS() {
		returnURL.Scheme = "https"
	}
	// After a sign-out, Anew makes the provider ask for credentials even if the browser still has a session there.
	signedOut := len(req.HTTP.CookiesNamed(signedOutCookie)) > 0
	return req.sendToIssuer(
		signInAttempt{Attempt: oidc.Attempt{Return: returnURL.String(), Anew: signedOut}, Next: req.nextURL()},
	)
}

// sendToIssuer redirects to the identity provider. It keeps the attempt in an encrypted cookie, against which
// FinishIssuerSignIn checks the response.
func (req *Request) sendToIssuer(attempt signInAttempt) (*ui.Page, error) {
	attempt.Randomise()
	target, err := req.Issuer.SignInURL(req.Ctx, attempt.Attempt)
	if err != nil {
		return req.logSignInFailure(err)
	}
	if err := req.setSealedCookie(attemptCookie, attempt, signInTimeout); err != nil {
		return req.logSignInFailure(err)
	}
	return req.Redirect(target)
}

// FinishIssuerSignIn starts a session when the identity provider sends the browser back.
func FinishIssuerSignIn(req *Request) (*ui.Page, error) {
	var attempt signInAttempt
	if req.Issuer == nil {
		return nil, ui.ErrNoPage
	}
	if !req.readSealedCookie(attemptCookie, &attempt) || req.Query.Get("state") != attempt.State {
		return req.logSignInFailure(ui.Errorf(http.StatusUnauthorized, "This sign-in "+
			"wasn't started in this browser at this address, or took more than 15 minutes. Sign in again."))
	}
	// If the provider has rejected an optional scope, try again without it.
	if retry, ok := req.Issuer.Retry(req.Ctx, attempt.Attempt, req.Query.Get("error")); ok {
		return req.sendToIssuer(signInAttempt{retry, attempt.Next})
	}
	req.deleteCookie(attemptCookie)
	if req.Query.Has("error") {
		return req.logSignInFailure(ui.Errorf(http.StatusUnauthorized,
			"Your company's identity provider rejected the sign-in: %s.",
			oidc.FormatOAuthError(req.Query.Get("error"), req.Query.Get("error_description"))))
	}
	result, err := req.Issuer.Redeem(req.Ctx, attempt.Attempt, req.Query.Get("code"))
	if err != nil {
		return req.logSignInFailure(err)
	}
	sess := req.applySignIn(session{Until: req.Now.Add(sessionLifetime).Unix()}, result)
	if err := req.startSession(sess); err != nil {
		return req.logSignInFailure(err)
	}
	if attempt.Anew {
		// The user has entered their credentials again, so later sign-ins needn't ask for them.
		req.markSignedOut(false)
	}
	return req.Redirect(attempt.Next)
}

// logSignInFailure logs an error and returns it.
func (req *Request) logSignInFailure(err error) (*ui.Page, error) {
	req.Log.Warn("sign-in through the identity provider failed", "from", req.HTTP.RemoteAddr,
		"reason", ui.ErrorMessage(err))
	return nil, err
}

// SignOut ends the session, and continues to the identity provider's sign-out if there is one.
func SignOut(req *Request) (*ui.Page, error) {
	sess, ok := req.readSession()
	if ok {
		// Remember the sign-out, so that this node also rejects copies of the cookie.
		req.signOutsOf(sess.Customer).Add(sess.ID, struct{}{})
	}
	req.deleteCookie(sessionCookie)
	req.deleteCookie(draftCookie)
	req.deleteCookie(secretCookie)
	if req.Issuer != nil {
		req.markSignedOut(true) // makes the next sign-in ask for credentials
	}
	signedInAtIssuer := sess.Identity != nil
	if req.Issuer != nil && signedInAtIssuer {
		token := req.idToken(sess)
		if target := req.Issuer.SignOutURL(req.Ctx, token); target != "" {
			return req.issuerSignOutPage(target, token != ""), nil
		}
	}
	req.setFlash("You have signed out.")
	return req.Redirect("/sign-in")
}

// issuerSignOutPage returns a page that forwards the user to the identity provider's sign-out. A redirect won't do,
// because the content security policy lets forms lead only to this site. If signOutURL lacks the ID token, some
// providers, such as Okta, show an error, so the page then only offers a link.
func (req *Request) issuerSignOutPage(signOutURL string, hasIDToken bool) *ui.Page {
	if hasIDToken {
		req.Writer.Header().Set("Refresh", "0; url="+signOutURL)
	}
	return &ui.Page{
		Title: "You have signed out",
		Lead:  "If others use this computer, sign out of your company account too.",
		Actions: []ui.Link{
			{Text: "Sign out of your company account", URL: signOutURL},
			{Text: "Sign in again", URL: "/sign-in"},
		},
	}
}
