package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// OAuth says how a node gets access tokens for the mail server, with the OAuth 2.0 client credentials grant.
type OAuth struct{ TokenURL, ClientID, Secret, Scope string }

const xoauth2 = "XOAUTH2"

// passwordMethods are the SMTP login methods, in the order in which they are tried. A server may advertise methods that
// don't work with the way it stores passwords. PLAIN comes first because it always works, and is safe here because the
// connection is encrypted or local.
var passwordMethods = []string{
	"PLAIN", "LOGIN", "SCRAM-SHA-256-PLUS", "SCRAM-SHA-256", "SCRAM-SHA-1-PLUS", "SCRAM-SHA-1", "NTLM", "CRAM-MD5",
}

// loginCache keeps the state of SMTP authentication between e-mails.
type loginCache struct {
	mu                sync.Mutex
	lastWorkingMethod string
	token             *oauth2.Token
}

// session is a connection on which mail can be sent.
type session struct {
	client     *mail.Client
	connection *smtp.Client
}

// close ignores errors, because an accepted e-mail is delivered however the connection ends.
func (s session) close() { _ = s.client.CloseWithSMTPClient(s.connection) }

// openSession connects and logs in. Errors complete the sentence "The mail server …".
func (c *Courier) openSession(ctx context.Context, m *Mail) (session, error) {
	secret, methods, err := c.credentials(ctx, m)
	if err != nil {
		return session{}, fmt.Errorf("was not contacted, because mail.oauth_token_url returned no token: %w", err)
	}
	s, err := m.connect(ctx)
	if err != nil {
		return s, err
	}
	if m.User == "" {
		return s, nil // no login is configured
	}
	_, offered := s.connection.Extension("AUTH")
	usable := slices.DeleteFunc(slices.Clone(methods), func(method string) bool {
		return !slices.Contains(strings.Fields(strings.ToUpper(offered)), method)
	})
	if len(usable) == 0 {
		s.close()
		return session{}, fmt.Errorf("offers the login methods [%s], but this node needs one of %v", offered, methods)
	}
	return c.tryLoginMethods(ctx, m, s, usable, secret)
}

// tryLoginMethods returns a session for the first method that succeeds. The first attempt uses s. Each further one
// needs a new connection, because the library hangs up after a failed login.
func (c *Courier) tryLoginMethods(
	ctx context.Context, m *Mail, s session, methods []string, secret string,
) (session, error) {
	var loginErrors []string
	for n, method := range methods {
		var err error
		if n > 0 {
			if s, err = m.connect(ctx); err != nil {
				break
			}
		}
		if err = m.logIn(s.connection, method, secret); err == nil {
			c.logins.rememberMethod(method)
			return s, nil
		}
		s.close()
		loginErrors = append(loginErrors, fmt.Sprintf("%s: %v", method, err))
	}
	c.logins.dropToken()
	return session{}, fmt.Errorf("rejected the login as %s: %s", m.User, strings.Join(loginErrors, "; "))
}

// credentials returns the password or token, and the methods for it.
func (c *Courier) credentials(ctx context.Context, m *Mail) (secret string, methods []string, err error) {
	c.logins.mu.Lock()
	lastMethod := c.logins.lastWorkingMethod
	token := c.logins.token
	c.logins.mu.Unlock()
	if m.OAuth == nil {
		methods = slices.Clone(passwordMethods)
		// Move the method that worked last to the front.
		if n := slices.Index(methods, lastMethod); n > 0 {
			methods = slices.Insert(slices.Delete(methods, n, n+1), 0, lastMethod)
		}
		return m.Password, methods, nil
	}
	if !token.Valid() {
		if token, err = m.fetchToken(ctx); err != nil {
			return "", nil, err
		}
		c.logins.mu.Lock()
		c.logins.token = token
		c.logins.mu.Unlock()
	}
	return token.AccessToken, []string{xoauth2}, nil
}

func (cache *loginCache) rememberMethod(method string) {
	cache.mu.Lock()
	defer cache.mu.Unlock()
	cache.lastWorkingMethod = method
}

// dropToken makes the next attempt fetch a new token, which has any permission granted meanwhile.
func (cache *loginCache) dropToken() {
	cache.mu.Lock()
	defer cache.mu.Unlock()
	cache.token = nil
}

func (m *Mail) fetchToken(ctx context.Context) (*oauth2.Token, error) {
	grant := clientcredentials.Config{
		TokenURL: m.OAuth.TokenURL, ClientID: m.OAuth.ClientID, ClientSecret: m.OAuth.Secret,
		Scopes: strings.Fields(m.OAuth.Scope), AuthStyle: oauth2.AuthStyleInParams,
	}
	token, err := grant.Token(context.WithValue(ctx, oauth2.HTTPClient, newRestrictedHTTPClient(m.RootCAs)))
	// The library's error quotes the whole response body, which could be any web page.
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		words := strings.Fields(cmp.Or(refused.ErrorCode, refused.Response.Status) + " " + refused.ErrorDescription)
		return nil, errors.New(strings.Join(words, " "))
	}
	return token, err
}

func (m *Mail) connect(ctx context.Context) (session, error) {
	conn, err := m.dial(ctx)
	if err != nil {
		return session{}, fmt.Errorf("can't be reached: %w", err)
	}
	var s session
	if s.client, err = m.newSMTPClient(conn); err == nil {
		s.connection, err = s.client.DialToSMTPClientWithContext(ctx)
	}
	if err != nil {
		return session{}, fmt.Errorf("did not accept the connection: %w", err)
	}
	return s, nil
}

func (m *Mail) logIn(connection *smtp.Client, method, secret string) error {
	// The configuration accepts "none" with a login only if the mail server is on this machine.
	allowUnencrypted := m.Security == "none"
	switch method {
	case xoauth2:
		return connection.Auth(smtp.XOAuth2Auth(m.User, secret))
	case "PLAIN":
		return connection.Auth(smtp.PlainAuth("", m.User, secret, m.Host, allowUnencrypted))
	case "LOGIN":
		return connection.Auth(smtp.LoginAuth(m.User, secret, m.Host, allowUnencrypted))
	case "SCRAM-SHA-256":
		return connection.Auth(smtp.ScramSHA256Auth(m.User, secret))
	case "SCRAM-SHA-1":
		return connection.Auth(smtp.ScramSHA1Auth(m.User, secret))
	case "NTLM":
		return connection.Auth(smtp.NTLMAuth(m.User, secret, ""))
	case "CRAM-MD5":
		return connection.Auth(smtp.CRAMMD5Auth(m.User, secret))
	}
	// The remaining methods, SCRAM-*-PLUS, bind the login to the TLS connection.
	state, err := connection.GetTLSConnectionState()
	if err != nil {
		return err
	}
	if method == "SCRAM-SHA-1-PLUS" {
		return connection.Auth(smtp.ScramSHA1PlusAuth(m.User, secret, state))
	}
	return connection.Auth(smtp.ScramSHA256PlusAuth(m.User, secret, state))
}
