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

// Mail is the server that takes mail from this node.
type Mail struct {
	Host string
	Port int
	// Security is "starttls", "tls" or "none".
	Security string
	// User and Password prove who sends; empty where the server asks for nothing.
	User, Password string
	// OAuth gets the tokens that replace the password; nil if there is a password.
	OAuth *OAuth
	// From is the sender's address.
	From string
	// Hello is how this node names itself to the server; empty: by the machine's full name, or else its address.
	Hello string
	// Authorities are the CAs that are trusted for the server and for OAuth.TokenURL. Nil means the
	// system's.
	Authorities *x509.CertPool
}

// Check refuses what no mail can be sent with. It reaches nobody.
func (m *Mail) Check() error {
	_, err := m.client(nil)
	if err == nil {
		err = mail.NewMsg().From(m.From)
	}
	return err
}

func (m *Mail) encryption() *tls.Config {
	return &tls.Config{ServerName: m.Host, RootCAs: m.Authorities, MinVersion: tls.VersionTLS12}
}

// dial returns a connection that ends with ctx.
func (m *Mail) dial(ctx context.Context) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(m.Host, strconv.Itoa(m.Port)))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	if m.Security == "tls" {
		return tls.Client(conn, m.encryption()), nil
	}
	return conn, nil
}

// client is for one attempt, on a connection.
func (m *Mail) client(conn net.Conn) (*mail.Client, error) {
	// With tls the connection is encrypted before the library sees it: nothing is left to be asked for.
	policy := map[string]mail.TLSPolicy{"starttls": mail.TLSMandatory, "tls": mail.TLSOpportunistic, "none": mail.NoTLS}[m.Security]
	o := []mail.Option{
		mail.WithTimeout(attemptTime),
		mail.WithPort(m.Port),
		mail.WithTLSConfig(m.encryption()),
		mail.WithTLSPolicy(policy),
		mail.WithHELO(m.hello(conn)),
		mail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return conn, nil }),
	}
	return mail.NewClient(m.Host, o...)
}

// hello is a name that servers accept: a full one, or else the address (RFC 5321, 4.1.4). Many refuse one such as "localhost" or "node1".
func (m *Mail) hello(conn net.Conn) string {
	if m.Hello != "" {
		return m.Hello
	}
	machine, _ := os.Hostname() // without one there is the address
	if name := names.Machine(machine); strings.Contains(name, ".") && !strings.ContainsFunc(name, unfitForDomain) {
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

func unfitForDomain(r rune) bool {
	return !('a' <= r && r <= 'z' || '0' <= r && r <= '9' || r == '-' || r == '.')
}

func (c *Courier) mail(ctx context.Context, l *notices.Letter) notices.Attempt {
	m := c.options.Mail
	if m == nil {
		// To try again would be a write each time, in a cluster that may never have one.
		return refused("The leader has no mail server configured. Set mail.server and mail.from on every node, " +
			"and then run `licet settings notification resend dead`.")
	}
	letter, err := m.write(l, c.options.Agent)
	if err != nil {
		return refused("The e-mail could not be created: %v", err)
	}
	s, err := c.open(ctx, m)
	if err != nil {
		return failed("The mail server %s %v", m.Host, err)
	}
	defer s.close()
	client := s.client
	connection := s.connection
	// Request SMTPUTF8 only if the address needs it, because servers further on may not support it (RFC
	// 6531, 3.4).
	foreign := strings.ContainsFunc(mailbox(l.Address), func(r rune) bool { return r > unicode.MaxASCII })
	connection.SkipSMTPUTF8(!foreign)
	if ok, _ := connection.Extension("SMTPUTF8"); foreign && !ok {
		return refused("The mail server %s does not accept addresses with non-ASCII characters.", m.Host)
	}
	err = client.SendWithSMTPClient(connection, letter)
	if err != nil && !letter.IsDelivered() {
		return m.failure(err)
	}
	return delivered()
}

// failure separates temporary errors from a permanent rejection of the address or the message. A rejected sender counts
// as temporary, because it can be fixed in the configuration.
func (m *Mail) failure(err error) notices.Attempt {
	var sent *mail.SendError
	if errors.As(err, &sent) && sent.ErrorCode() >= 500 {
		switch sent.Reason {
		case mail.ErrSMTPRcptTo:
			return refused("The mail server %s rejected the address: %v", m.Host, err)
		case mail.ErrSMTPData, mail.ErrSMTPDataClose:
			return refused("The mail server %s rejected the e-mail: %v", m.Host, err)
		}
	}
	return failed("The mail server %s did not accept the e-mail: %v", m.Host, err)
}

// write builds the mail for a notification. A retry has the same Message-ID, so that mailboxes recognise it
// as a duplicate.
func (m *Mail) write(l *notices.Letter, agent string) (*mail.Msg, error) {
	letter := mail.NewMsg()
	if err := errors.Join(letter.From(m.From), letter.To(mailbox(l.Address))); err != nil {
		return nil, err
	}
	id := deliveryID(l)
	text := Word(l.Notice)
	_, domain, _ := strings.Cut(m.From, "@")
	letter.SetMessageIDWithValue(id + "@" + strings.TrimSuffix(domain, ">"))
	// Who has an old one sent again gets it as of then: filters distrust mail of last week.
	letter.SetDateWithValue(time.UnixMilli(max(l.Notice.WallMs, l.SinceMs)))
	letter.SetUserAgent(agent)
	letter.SetGenHeader("Licet-Delivery", id)
	// No out-of-office answers: by RFC 3834, and for Exchange.
	letter.SetGenHeader("Auto-Submitted", "auto-generated")
	letter.SetGenHeader(mail.HeaderXAutoResponseSuppress, "OOF, AutoReply")
	letter.Subject(text.Subject)
	letter.SetBodyString(mail.TypeTextPlain, fmt.Sprintf(
		"%s\n\n%s\n\n-- \nNotification %d (%s) from the licet license server, cluster %s.\n",
		text.Detail, text.Next, l.Notice.ID, l.Notice.Kind, l.Cluster))
	return letter, nil
}

// mailbox is an address whose domain every mail server reads, as it is in ASCII.
func mailbox(address string) string {
	user, domain, _ := strings.Cut(address, "@")
	ascii, err := idna.Lookup.ToASCII(domain)
	if err != nil {
		return address // the server says what is wrong with it
	}
	return user + "@" + ascii
}
