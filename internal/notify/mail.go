package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
	"golang.org/x/net/idna"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
	"github.com/licet/licet/internal/system/trust"
)

// Mail configures the SMTP server through which this node sends notifications.
type Mail struct {
	Host string
	Port int
	// Security is "starttls", "tls" or "none".
	Security string
	// User and Password are empty if the server needs no login.
	User, Password string
	// OAuth gets the tokens that replace the password; nil if there is a password.
	OAuth *OAuth
	// From is the sender's address.
	From string
	// Hello is this node's name in the SMTP greeting. The default is its full host name, or else its IP address.
	Hello string
	// RootCAs are the CAs that are trusted for the server and for OAuth.TokenURL. Nil means the system's.
	RootCAs *x509.CertPool
}

// Check validates the settings without contacting the server.
func (m *Mail) Check() error {
	_, err := m.newSMTPClient(nil)
	if err == nil {
		err = mail.NewMsg().From(m.From)
	}
	return err
}

func (m *Mail) tlsConfig() *tls.Config {
	config := trust.Config(m.RootCAs)
	config.ServerName = m.Host
	return config
}

// newSMTPClient returns a client for one delivery attempt on an open connection. conn may be nil if the client is
// created only to validate the settings.
func (m *Mail) newSMTPClient(conn net.Conn) (*mail.Client, error) {
	policy := map[string]mail.TLSPolicy{
		"starttls": mail.TLSMandatory,
		"tls":      mail.TLSOpportunistic, // the connection is already encrypted, so STARTTLS isn't needed
		"none":     mail.NoTLS,
	}[m.Security]
	return mail.NewClient(m.Host,
		mail.WithTimeout(attemptTimeout),
		mail.WithPort(m.Port),
		mail.WithTLSConfig(m.tlsConfig()),
		mail.WithTLSPolicy(policy),
		mail.WithHELO(m.heloName(conn)),
		mail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return conn, nil }),
	)
}

// heloName returns a fully qualified host name, or else the IP address (RFC 5321, 4.1.4). Many servers reject a
// greeting with a name such as "localhost" or "node1".
func (m *Mail) heloName(conn net.Conn) string {
	if m.Hello != "" {
		return m.Hello
	}
	machine, _ := os.Hostname() // on failure, the IP address is used
	if name := names.Machine(machine); strings.Contains(name, ".") && !strings.ContainsFunc(name, isInvalidInDomain) {
		return name
	}
	ip := netip.IPv4Unspecified()
	if conn != nil {
		if local, err := netip.ParseAddrPort(conn.LocalAddr().String()); err == nil {
			ip = local.Addr().Unmap().WithZone("")
		}
	}
	if ip.Is6() {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}

func isInvalidInDomain(r rune) bool {
	return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' && r != '.'
}

// sendMail makes one attempt to send a notification by e-mail. Only a temporary failure is retried later.
func (c *Courier) sendMail(ctx context.Context, delivery *notices.Letter) notices.Attempt {
	server := c.options.Mail
	if server == nil {
		// A mail server may never be configured, and each retry would add an entry to the cluster's log.
		return permanentFailure("The leader has no mail server configured. " +
			"Set mail.server and mail.from on every node, " +
			"and then run `licet settings notification resend dead`.")
	}
	message, err := server.buildMessage(delivery, c.options.UserAgent)
	if err != nil {
		return permanentFailure("The e-mail could not be created: %v", err)
	}
	session, err := c.openSession(ctx, server)
	if err != nil {
		return temporaryFailure("The mail server %s %v", server.Host, err)
	}
	defer session.close()
	connection := session.connection
	// Request SMTPUTF8 only if the address needs it, because servers further on may not support it (RFC 6531, 3.4).
	isNonASCII := func(r rune) bool { return r > unicode.MaxASCII }
	needsUTF8 := strings.ContainsFunc(withASCIIDomain(delivery.Address), isNonASCII)
	connection.SkipSMTPUTF8(!needsUTF8)
	if ok, _ := connection.Extension("SMTPUTF8"); needsUTF8 && !ok {
		return permanentFailure("The mail server %s does not accept addresses with non-ASCII characters.", server.Host)
	}
	err = session.client.SendWithSMTPClient(connection, message)
	// An error doesn't matter if it came after the server had accepted the message.
	if err != nil && !message.IsDelivered() {
		return server.classifyError(err)
	}
	return notices.Attempt{Delivered: true}
}

// quotaReply matches a reply that reports a quota. Gmail and Microsoft 365 give those a permanent code, although their
// quotas are free again within a day. Only 5.4.5 stands for nothing else (RFC 3463), so the words must tell the rest.
var quotaReply = lazy.Regexp(`(?is)[ "]5\.4\.5\b|quota|throttled|\b(daily|hourly|sending|rate)\b.{0,30}\blimit`)

// addressInReply matches an address or a message id, which can contain any word.
var addressInReply = lazy.Regexp(`\S+@\S+`)

// classifyError separates temporary errors from a permanent rejection of the address or the message. A quota counts as
// temporary, and so does a rejected sender, because it can be fixed in the configuration.
func (m *Mail) classifyError(err error) notices.Attempt {
	const firstPermanentSMTPCode = 500
	overQuota := quotaReply().MatchString(addressInReply().ReplaceAllString(err.Error(), ""))
	sendErr, ok := errors.AsType[*mail.SendError](err)
	if ok && sendErr.ErrorCode() >= firstPermanentSMTPCode && !overQuota {
		switch sendErr.Reason {
		case mail.ErrSMTPRcptTo:
			return permanentFailure("The mail server %s rejected the address: %v", m.Host, err)
		case mail.ErrSMTPData, mail.ErrSMTPDataClose:
			return permanentFailure("The mail server %s rejected the e-mail: %v", m.Host, err)
		}
	}
	return temporaryFailure("The mail server %s did not accept the e-mail: %v", m.Host, err)
}

// buildMessage builds the mail for a notification. A retry has the same Message-ID, so that mailboxes recognise it
// as a duplicate.
func (m *Mail) buildMessage(delivery *notices.Letter, agent string) (*mail.Msg, error) {
	message := mail.NewMsg()
	if err := errors.Join(message.From(m.From), message.To(withASCIIDomain(delivery.Address))); err != nil {
		return nil, err
	}
	id := deliveryID(delivery)
	text := composeMail(delivery)
	_, domain, _ := strings.Cut(m.From, "@")
	domain = strings.TrimSuffix(domain, ">") // From may have the form "Name <user@domain>"
	message.SetMessageIDWithValue(id + "@" + domain)
	// A resent notification gets the date of the resending, because spam filters distrust old mail.
	message.SetDateWithValue(time.UnixMilli(max(delivery.Notice.WallMs, delivery.SinceMs)))
	message.SetUserAgent(agent)
	message.SetGenHeader("Licet-Delivery", id)
	// Suppress out-of-office replies, both as in RFC 3834 and for Exchange.
	message.SetGenHeader("Auto-Submitted", "auto-generated")
	message.SetGenHeader(mail.HeaderXAutoResponseSuppress, "OOF, AutoReply")
	message.Subject(text.Subject)
	message.SetBodyString(mail.TypeTextPlain, fmt.Sprintf(
		"%s\n\n%s\n\n-- \nNotification %d (%s) from the licet license server, cluster %s.\n",
		text.Detail, text.Next, delivery.Notice.ID, delivery.Notice.Kind, delivery.Cluster))
	return message, nil
}

// withASCIIDomain converts the domain of an address to Punycode, which every mail server accepts.
func withASCIIDomain(address string) string {
	user, domain, _ := strings.Cut(address, "@")
	ascii, err := idna.Lookup.ToASCII(domain)
	if err != nil {
		return address // the server says what is wrong with it
	}
	return user + "@" + ascii
}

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

// openSession logs in with the first method that succeeds. Errors complete the sentence "The mail server …".
func (c *Courier) openSession(ctx context.Context, m *Mail) (session, error) {
	secret, methods, err := c.credentials(ctx, m)
	if err != nil {
		return session{}, fmt.Errorf("was not contacted, because mail.oauth_token_url returned no token: %w", err)
	}
	s, err := m.connect(ctx)
	if err != nil || m.User == "" { // without a user, no login is configured
		return s, err
	}
	_, offered := s.connection.Extension("AUTH")
	usable := slices.DeleteFunc(slices.Clone(methods), func(method string) bool {
		return !slices.Contains(strings.Fields(strings.ToUpper(offered)), method)
	})
	if len(usable) == 0 {
		s.close()
		return session{}, fmt.Errorf("offers the login methods [%s], but this node needs one of %v", offered, methods)
	}
	var loginErrors []string
	for n, method := range usable {
		if n > 0 { // the library hangs up after a failed login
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

// connect returns a session that ends with ctx.
func (m *Mail) connect(ctx context.Context) (session, error) {
	tcp, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(m.Host, strconv.Itoa(m.Port)))
	if err != nil {
		return session{}, fmt.Errorf("can't be reached: %w", err)
	}
	context.AfterFunc(ctx, func() { _ = tcp.Close() })
	conn := tcp
	if m.Security == "tls" {
		conn = tls.Client(tcp, m.tlsConfig())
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
