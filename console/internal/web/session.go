package web

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/oidc"
)

const (
	// sessionLifetime is the longest that a session lasts.
	sessionLifetime = tokens.SessionLifetime
	// signInTimeout is how long a user may take to sign in at the identity provider (the issuer).
	signInTimeout = 15 * time.Minute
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
	// Customer is whose quota the session's sign-out counts against.
	Customer string `json:",omitempty"`
	// Identity is set if Token came from the issuer. The API then authenticates the user by Identity, and Token is
	// needed only for signing out.
	Identity *oidc.Identity `json:",omitempty"`
	// Until is the latest end of a session that began at the issuer. Due is when its Refresh token is next used.
	// Both are Unix times in seconds.
	Until, Due int64  `json:",omitempty"`
	Refresh    string `json:",omitempty"`
	// Scope is sent with the Refresh token.
	Scope string `json:",omitempty"`
}

func (req *Request) readSession() (sess session, ok bool) {
	ok = req.readSealedCookie(sessionCookie, &sess) && !req.isSignedOut(sess)
	return sess, ok
}

// startSession checks the session's token with the API, gives the session an ID, and writes its cookie.
func (req *Request) startSession(sess session) error {
	if err := req.authenticate(sess); err != nil {
		return err
	}
	if sess.Identity == nil && req.Issuer != nil && strings.Count(sess.Token, ".") == 2 {
		// A pasted JWT may be an ID token of the issuer. If it isn't, Identity stays nil.
		sess.Identity, _ = req.Issuer.Identify(req.Ctx, sess.Token)
	}
	sess.ID = rand.Text()
	sess.Customer = req.User.Customer
	return req.saveSession(sess)
}

// saveSession writes a session's cookie. To make it fit, it drops the groups that no pool's access rules name, then the
// ID token, the scopes and the refresh token. A session without an Identity is never shortened, as it needs its token.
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
		sess.Scope = "" // most providers renew without it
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
	sess.Scope = result.Scope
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
	renewal := peekOrAdd(req.renewals, sess.ID, new(sessionRenewal))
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

// renewAtIssuer uses the refresh token. If the user has to sign in again, the returned session has expired.
func (req *Request) renewAtIssuer(sess session) session {
	old := oidc.SignIn{Identity: sess.Identity, Token: sess.Token, Refresh: sess.Refresh, Scope: sess.Scope}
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

const (
	sessionCookie = "licet-session"
	attemptCookie = "licet-sign-in"
	flashCookie   = "licet-done"
	// signedOutCookie makes the identity provider ask for credentials at the next sign-in.
	signedOutCookie = "licet-signed-out"
	// cookiePartBytes is the size of the parts into which a long value is split. A browser keeps about 4 KB per cookie.
	cookiePartBytes = 3800
	// maxCookieParts is how many parts fit into the headers that a node reads. Sessions of earlier releases can need
	// several.
	maxCookieParts = 3
)

// sealedValue is the content of an encrypted cookie. Ends is its expiry in Unix seconds.
type sealedValue struct {
	Ends  int64
	Value any
}

func (req *Request) cookieCipher() (cipher.AEAD, error) {
	key, err := req.CookieKey()
	if err != nil {
		return nil, ui.Errorf(http.StatusServiceUnavailable,
			"This license server hasn't joined its cluster yet. Try again in a moment, or use another site's server.")
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// setSealedCookie stores a value in an encrypted cookie, which the browser can neither read nor change.
func (req *Request) setSealedCookie(name string, value any, lifetime time.Duration) error {
	aead, err := req.cookieCipher()
	if err != nil {
		return err
	}
	plain, err := json.Marshal(sealedValue{time.Now().Add(lifetime).Unix(), value})
	if err != nil {
		return err
	}
	//nolint:gosec // G407: this cipher draws its nonce itself
	encoded := base64.RawURLEncoding.EncodeToString(aead.Seal(nil, nil, plain, []byte(name)))
	if len(encoded) > cookiePartBytes*maxCookieParts {
		return ui.Errorf(http.StatusBadRequest, "Your session is larger than the 8 KB that a browser can store. "+
			"Ask an operator to reduce the number of entries for your groups in oidc.roles.")
	}
	req.setCookieParts(name, encoded)
	return nil
}

// readSealedCookie decrypts a cookie, and reports whether it exists, is authentic and hasn't expired.
func (req *Request) readSealedCookie(name string, into any) bool {
	var encoded strings.Builder
	for i := range maxCookieParts {
		if cookie, err := req.HTTP.Cookie(fmt.Sprint(name, "-", i)); err == nil {
			encoded.WriteString(cookie.Value)
		}
	}
	raw, err := base64.RawURLEncoding.DecodeString(encoded.String())
	if err != nil || len(raw) == 0 {
		return false
	}
	aead, err := req.cookieCipher()
	if err != nil {
		return false
	}
	plain, err := aead.Open(nil, nil, raw, []byte(name))
	content := sealedValue{Value: into}
	return err == nil && json.Unmarshal(plain, &content) == nil && req.Now.Unix() < content.Ends
}

func (req *Request) deleteCookie(name string) { req.setCookieParts(name, "") }

// setCookieParts splits a value across numbered cookies, and deletes those that are no longer needed.
func (req *Request) setCookieParts(name, rest string) {
	for i := range maxCookieParts {
		n := min(len(rest), cookiePartBytes)
		//nolint:gosec // G124: without TLS a browser would not keep a secure cookie
		cookie := &http.Cookie{
			Name:     fmt.Sprint(name, "-", i),
			Value:    rest[:n],
			Path:     "/",
			HttpOnly: true,
			Secure:   req.usesTLS(),
			SameSite: http.SameSiteLaxMode,
		}
		rest = rest[n:]
		if n == 0 {
			// The value needs no further part. Delete this one if the browser has it.
			if _, err := req.HTTP.Cookie(cookie.Name); err != nil {
				continue
			}
			cookie.MaxAge = -1
		}
		http.SetCookie(req.Writer, cookie)
	}
}

// markSignedOut sets or deletes signedOutCookie. The cookie survives closing the browser, as the identity provider's
// session may.
func (req *Request) markSignedOut(signedOut bool) {
	const monthSeconds = 30 * 24 * 60 * 60
	maxAge := -1 // deletes the cookie
	if signedOut {
		maxAge = monthSeconds
	}
	//nolint:gosec // G124: without TLS a browser would not keep a secure cookie
	http.SetCookie(req.Writer, &http.Cookie{
		Name: signedOutCookie, Value: "1", Path: "/", MaxAge: maxAge,
		HttpOnly: true, Secure: req.usesTLS(), SameSite: http.SameSiteLaxMode,
	})
}

// usesTLS reports whether the browser uses TLS. It trusts a proxy's header, because a client that forges the
// header only makes its own cookies stricter.
func (req *Request) usesTLS() bool {
	return req.HTTP.TLS != nil || req.HTTP.Header.Get("X-Forwarded-Proto") == "https"
}

// browserURL returns the URL of a path, at the address through which the browser has reached this node.
func (req *Request) browserURL(path string) *url.URL {
	if req.usesTLS() {
		return &url.URL{Scheme: "https", Host: req.HTTP.Host, Path: path}
	}
	return &url.URL{Scheme: "http", Host: req.HTTP.Host, Path: path}
}

// setFlash shows a message once, at the top of the next page.
func (req *Request) setFlash(sentence string) {
	_ = req.setSealedCookie(flashCookie, sentence, time.Minute) // the message is not essential
}

const (
	secretCookie = "licet-secret"
	// maxShownSecrets is how many forms with a secret a node remembers.
	maxShownSecrets = 1000
)

// Secret is a new credential that the console shows only once. It reaches its page in an encrypted cookie.
type Secret struct {
	Title, Label, Value string
	// Connects is true if the secret is a token, which comes with a connection file.
	Connects bool
	// Desktops is a second token, for a new customer's desktops. It appears only in the connection file.
	Desktops string
	// Lead replaces the page's introduction, unless it is empty.
	Lead string
	// Form is the request ID of the form that created the secret, and Back is the page to return to.
	Form, Back string
}

// ShowSecretOnce makes a form redirect to a page with its secret. The form's own response would show the secret
// at each reload, because the API repeats its answer to a repeated request.
func (req *Request) ShowSecretOnce(form *ui.Form, secret Secret) error {
	secret.Form = req.formID(form)
	secret.Back = form.Back
	form.SuccessURL = "/secret"
	return req.setSealedCookie(secretCookie, secret, 5*time.Minute)
}

// SecretPage shows the secret that a form has just created.
func SecretPage(req *Request) (*ui.Page, error) {
	secret, ok := req.takeSecret()
	if !ok {
		return &ui.Page{
			Title:   "A secret is shown only once",
			Lead:    "If you didn't copy it, create a new one, and revoke or delete the old one.",
			Actions: ui.LinkTo("Go to the home page", "/"),
		}, nil
	}
	page := &ui.Page{
		Title:   secret.Title,
		Lead:    "Copy it now. It won't be shown again.",
		Actions: ui.LinkTo("Back to the list", secret.Back),
	}
	if strings.HasPrefix(secret.Back, CustomersPath+"/") {
		page.Actions[0].Text = "Back to the customer"
	}
	if secret.Back == "/" {
		// The user came from the overview's getting-started steps.
		page.Lead = "Download the connection file now. You won't be able to download it again."
		page.Actions = nil
		next := page.AddTable("Then run a job", "The overview page shows the command.")
		next.Actions = ui.LinkTo("Continue to the next step", secret.Back)
	}
	if secret.Value != "" {
		page.Copy = &ui.Field{Label: secret.Label, Value: secret.Value}
	}
	page.Lead = cmp.Or(secret.Lead, page.Lead)
	token := secret.Desktops
	if secret.Connects {
		token = secret.Value
	}
	page.Download = req.connectionFile(token)
	return page, nil
}

// takeSecret reads the secret's cookie and deletes it. ok is false if there is no cookie, or if this node has already
// shown the secret, which happens when the same form is submitted again.
func (req *Request) takeSecret() (secret Secret, ok bool) {
	found := req.readSealedCookie(secretCookie, &secret)
	req.deleteCookie(secretCookie)
	if !found {
		return Secret{}, false
	}
	alreadyShown, _ := req.shownSecrets.ContainsOrAdd(secret.Form, struct{}{})
	return secret, !alreadyShown
}
