package web

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/lazy"
)

// A user signs in either with a token, or through their company's OpenID Connect identity provider (the issuer).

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

	form := ui.NewForm("Sign in", "Sign in", "")
	form.Lead = "Your license administrator can give you a token."
	form.SuccessURL = req.nextURL()
	form.MaxRequestBytes = 32 << 10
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
		target := "/sign-in/issuer" + ui.QueryString("next", req.nextURL())
		page.Lead = "Use your company account, or a token from your license administrator."
		page.Actions = []ui.Link{{Text: "Sign in with your company account", URL: target, Primary: true}}
		// When a session has ended, the URL has "renew". The identity provider then usually signs the user in again
		// without a prompt. This needs the Refresh header, because the content security policy blocks a redirect to
		// another site after a form was submitted.
		if req.Query.Has("renew") && req.HTTP.Method == http.MethodGet {
			req.Writer.Header().Set("Refresh", "0; url="+target)
		}
	}
	return page, err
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
	// After a sign-out, Anew makes the provider ask for credentials even if the browser still has a session there.
	signedOut := len(req.HTTP.CookiesNamed(signedOutCookie)) > 0
	attempt := oidc.Attempt{Return: req.browserURL(SignInReturnPath).String(), Anew: signedOut}
	return req.sendToIssuer(signInAttempt{attempt, req.nextURL()})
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
	// Anybody can get an attempt's cookie, and so make the node send the client's secret to the provider.
	if !req.AdmitOpenRequest(req.HTTP) {
		return nil, ui.Errorf(http.StatusTooManyRequests,
			"Too many sign-ins are coming from your network. Wait a moment, and reload this page.")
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
	if result.GroupsUnknown {
		req.setFlash("This server can't get your groups from the identity provider, so you may lack a role. " +
			"If you do, sign in again later.")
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
		req.signOut(req.Ctx, sess)
	}
	req.deleteCookie(sessionCookie)
	req.deleteCookie(draftCookie)
	req.deleteCookie(secretCookie)
	if req.Issuer != nil {
		req.markSignedOut(true) // makes the next sign-in ask for credentials
	}
	if req.Issuer != nil && sess.Identity != nil {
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

// ServeSignedIn identifies the user, and calls serve if they have the right that a route requires. It sends
// users without a valid session to the sign-in page.
func (req *Request) ServeSignedIn(route string, right roles.Right, serve func() (*ui.Page, error)) (*ui.Page, error) {
	req.Route = route
	sess, ok := req.readSession()
	if !ok {
		return req.redirectToSignIn("", "")
	}
	// Set the customer now, so that the error page hides the cluster from a hosted customer even if authenticate fails.
	req.User.Customer = sess.Customer
	err := req.authenticate(req.renewSessionIfDue(sess))
	switch {
	case req.isSignedOut(sess): // authenticate has made this node catch up with the others
		return req.redirectToSignIn("", "")
	case client.CodeOf(err) == apiv1.CodeUnauthorized && req.isRenewable(sess):
		// Keep the cookie. This may be a background refresh, after which the script reloads the page, and that
		// request needs the cookie to find out that the session can be renewed.
		return req.redirectToSignIn("Your session has ended. Sign in again.", "&renew")
	case client.CodeOf(err) == apiv1.CodeUnauthorized:
		req.deleteCookie(sessionCookie)
		return req.redirectToSignIn("Your token has expired or was revoked. Sign in again.", "")
	case err != nil:
		return nil, err
	case right != "" && !req.HasRight(right):
		return nil, ui.Errorf(http.StatusForbidden, "Your role does not allow this. Ask your license administrator.")
	case req.HTTP.PathValue("id") != "" && req.PathID() == 0:
		return nil, ui.ErrNoPage // the path's id is not a valid number
	}
	return serve()
}

// authenticate creates the API client for a session, and loads its user. Loading the user makes the node catch up with
// the cluster. If the cluster is unavailable, the request continues with the node's own state, and sets NodeIsolated.
func (req *Request) authenticate(sess session) (err error) {
	req.Client, err = client.New(client.Options{
		Endpoints: []string{"http://this-node"}, // a placeholder, because the transport calls the API directly
		Token:     sess.Token,
		HTTPClient: &http.Client{
			Transport: inProcessTransport{api: req.API, remoteAddr: req.HTTP.RemoteAddr, identity: sess.Identity},
		},
	})
	if err != nil {
		return ui.Errorf(http.StatusUnauthorized,
			"This isn't a valid token: it contains spaces or other invalid characters.")
	}
	err = req.loadUser()
	if isClusterUnavailable(err) {
		if apiErr, ok := errors.AsType[*client.Error](err); ok {
			_, req.NodeSlow = apiErr.Facts["slow"]
		}
		err = req.loadUser(remote.LocalRead)
		req.NodeIsolated = err == nil
	}
	return err
}

// isClusterUnavailable reports whether a call got no response or a server error, although the node keeps running.
func isClusterUnavailable(err error) bool {
	apiErr, ok := errors.AsType[*client.Error](err)
	if !ok || apiErr.Code == apiv1.CodeShuttingDown {
		return false
	}
	return apiErr.Status == 0 || apiErr.Status >= http.StatusInternalServerError
}

// loadUser asks the API who the user is, and sets req.User and req.Meta.
func (req *Request) loadUser(options ...client.ReadOption) error {
	ctx, cancel := context.WithTimeout(req.Ctx, CatchUpTimeout)
	defer cancel()
	resp, err := req.Client.Principal(ctx, options...)
	if err == nil {
		req.User = resp.Value
		req.Meta = resp.Meta
		return nil
	}
	if client.CodeOf(err) != apiv1.CodeForbidden {
		return err
	}
	// Users without a role can still see the seats that they hold.
	seats, seatsErr := req.Client.MySeats(ctx, options...)
	if client.CodeOf(seatsErr) == apiv1.CodeForbidden {
		return err // both calls are forbidden, so report the first
	}
	if seatsErr != nil {
		return seatsErr
	}
	req.User = apiv1.Principal{Person: seats.Value.User}
	req.Meta = seats.Meta
	return nil
}

// IsSelf reports whether a name is the signed-in user's.
func (req *Request) IsSelf(name string) bool {
	return req.User.Person != "" && names.Key(name) == names.Key(req.User.Person)
}

// CanSeeProducts reports whether the user may read any of the data on a product's page.
func (req *Request) CanSeeProducts() bool {
	return req.HasRight(roles.MayList) || req.HasRight(roles.MayReport) || req.HasRight(roles.MayReadContracts)
}
