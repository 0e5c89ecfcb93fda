package notify

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/wneessen/go-mail"
	"golang.org/x/net/idna"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/input/names"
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
	// RootCAs are the CAs that are trusted for the server and for OAuth.TokenURL. Nil means the
	// system's.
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
	return &tls.Config{ServerName: m.Host, RootCAs: m.RootCAs, MinVersion: tls.VersionTLS12}
}

// dial returns a connection that ends with ctx.
func (m *Mail) dial(ctx context.Context) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(m.Host, strconv.Itoa(m.Port)))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	if m.Security == "tls" {
		return tls.Client(conn, m.tlsConfig()), nil
	}
	return conn, nil
}

// newSMTPClient returns a client for one delivery attempt on an open connection. conn may be nil if the client is
// created only to validate the settings.
func (m *Mail) newSMTPClient(conn net.Conn) (*mail.Client, error) {
	policy := map[string]mail.TLSPolicy{
		"starttls": mail.TLSMandatory,
		"tls":      mail.TLSOpportunistic, // dial has already encrypted the connection, so STARTTLS isn't needed
		"none":     mail.NoTLS,
	}[m.Security]
	options := []mail.Option{
		mail.WithTimeout(attemptTimeout),
		mail.WithPort(m.Port),
		mail.WithTLSConfig(m.tlsConfig()),
		mail.WithTLSPolicy(policy),
		mail.WithHELO(m.heloName(conn)),
		mail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return conn, nil }),
	}
	return mail.NewClient(m.Host, options...)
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
	return localAddressLiteral(conn)
}

// localAddressLiteral returns a connection's local IP address as SMTP writes it, or "[0.0.0.0]" if it is unknown.
func localAddressLiteral(conn net.Conn) string {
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
	isLetter := 'a' <= r && r <= 'z'
	isDigit := '0' <= r && r <= '9'
	return !isLetter && !isDigit && r != '-' && r != '.'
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
	// Request SMTPUTF8 only if the address needs it, because servers further on may not support it (RFC
	// 6531, 3.4).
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
	return delivered()
}

// classifyError separates temporary errors from a permanent rejection of the address or the message. A rejected
// sender counts as temporary, because it can be fixed in the configuration.
func (m *Mail) classifyError(err error) notices.Attempt {
	const firstPermanentSMTPCode = 500
	var sendErr *mail.SendError
	if errors.As(err, &sendErr) && sendErr.ErrorCode() >= firstPermanentSMTPCode {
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
	text := Compose(delivery.Notice)
	_, domain, _ := strings.Cut(m.From, "@")
	domain = strings.TrimSuffix(domain, ">") // From may have the form "Name <user@domain>"
	message.SetMessageIDWithValue(id + "@" + domain)
	// A resent notification gets the date of the resending, because spam filters distrust old mail.
	createdMs := delivery.Notice.WallMs
	queuedMs := delivery.SinceMs
	message.SetDateWithValue(time.UnixMilli(max(createdMs, queuedMs)))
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
