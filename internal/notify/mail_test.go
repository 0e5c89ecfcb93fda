package notify_test

import (
	"context"
	"crypto/hmac"
	"crypto/md5"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/notify"
)

// postOffice is a mail server that takes mail over TLS from the user licet with the password secret.
type postOffice struct {
	*smtp.Server
	address     string
	authorities *x509.CertPool

	mu    sync.Mutex
	mails []string
	// met has how each connection named itself, to each receiver, and whether it asked for letters beyond ASCII.
	met []string
	// wrong is what the server answers to a receiver, wrongMail to a mail; nil takes it.
	wrong, wrongMail error
	// stranger is a receiver whom it does not know.
	stranger string
	// offers are its login methods, PLAIN if nil. Only works does, if it is set.
	// tried are those that clients used.
	offers, tried []string
	works         string
}

// startPostOffice takes mail with STARTTLS, from the start with TLS, or without any.
func startPostOffice(t *testing.T, security string) *postOffice {
	t.Helper()
	// Its certificate is for 127.0.0.1.
	certified := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(certified.Close)
	p := &postOffice{authorities: x509.NewCertPool()}
	p.authorities.AddCert(certified.Certificate())
	p.Server = smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) { return &counter{office: p, conn: c}, nil }))
	p.Domain = "office.example"
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p.address = listener.Addr().String()
	switch security {
	case "starttls":
		p.TLSConfig = certified.TLS
	case "tls":
		listener = tls.NewListener(listener, certified.TLS)
	}
	go func() { _ = p.Serve(listener) }()
	t.Cleanup(func() { _ = p.Close() })
	return p
}

func (p *postOffice) delivered() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.mails
}

// counter serves one connection.
type counter struct {
	office *postOffice
	conn   *smtp.Conn
	known  bool
	utf8   bool
}

func (c *counter) AuthMechanisms() []string {
	if c.office.offers == nil {
		return []string{sasl.Plain}
	}
	return c.office.offers
}

func (c *counter) Auth(method string) (sasl.Server, error) {
	c.office.mu.Lock()
	defer c.office.mu.Unlock()
	c.office.tried = append(c.office.tried, method)
	if c.office.works != "" && method != c.office.works {
		return nil, smtp.ErrAuthFailed
	}
	return &login{c, method}, nil
}

// login checks the first answer of a client.
type login struct {
	*counter
	method string
}

func (l *login) Next(answer []byte) (challenge []byte, done bool, err error) {
	if answer == nil {
		return []byte("<1@office>"), false, nil
	}
	mac := hmac.New(md5.New, []byte("secret"))
	mac.Write([]byte("<1@office>"))
	l.known = string(answer) == map[string]string{
		"PLAIN": "\x00licet\x00secret", "CRAM-MD5": fmt.Sprintf("licet %x", mac.Sum(nil)),
		"XOAUTH2": "user=licet\x01auth=Bearer good\x01\x01",
	}[l.method]
	if !l.known {
		return nil, true, smtp.ErrAuthFailed
	}
	return nil, true, nil
}

func (c *counter) Mail(_ string, o *smtp.MailOptions) error {
	c.utf8 = o.UTF8
	if _, encrypted := c.conn.TLSConnectionState(); encrypted && !c.known {
		return smtp.ErrAuthRequired
	}
	return nil
}

func (c *counter) Rcpt(to string, _ *smtp.RcptOptions) error {
	c.office.mu.Lock()
	defer c.office.mu.Unlock()
	c.office.met = append(c.office.met, fmt.Sprint(c.conn.Hostname(), " ", to, " ", c.utf8))
	if to == c.office.stranger {
		return &smtp.SMTPError{Code: 550, Message: "no such user"}
	}
	return c.office.wrong
}

func (c *counter) Data(r io.Reader) error {
	text, err := io.ReadAll(r)
	if c.office.wrongMail != nil {
		return c.office.wrongMail
	}
	c.office.mu.Lock()
	defer c.office.mu.Unlock()
	c.office.mails = append(c.office.mails, string(text))
	return err
}

func (*counter) Reset()        {}
func (*counter) Logout() error { return nil }

// mail is how a node reaches the office.
func (p *postOffice) mail(security string) *notify.Mail {
	host, port, _ := net.SplitHostPort(p.address)
	n, _ := net.LookupPort("tcp", port)
	m := &notify.Mail{Host: host, Port: n, Security: security, From: "licet@acme.example", RootCAs: p.authorities}
	if security != "none" {
		m.User, m.Password = "licet", "secret"
	}
	return m
}

func letter() *notices.Letter {
	return &notices.Letter{
		Cluster:  "01J",
		Delivery: &notices.Delivery{ID: 7, Notice: 3, Address: "boss@acme.example"},
		Notice: &notices.Notice{
			ID: 3, WallMs: 1_780_000_000_000, Kind: notices.AreaLimit, Contract: "acme", Instance: "café", Serial: 1,
			Area: "primary", Allocation: 15, Active: 15, Blocked: 2,
		},
	}
}

func TestMail(t *testing.T) {
	for _, security := range []string{"starttls", "tls", "none"} {
		p := startPostOffice(t, security)
		m := p.mail(security)
		if err := m.Check(); err != nil {
			t.Fatal(err)
		}
		c := notify.New(notify.Options{Mail: m})
		if a := c.Deliver(t.Context(), letter(), nil); !a.Delivered {
			t.Fatalf("security %s: got attempt %+v, want a delivery", security, a)
		}
		mails := p.delivered()
		if len(mails) != 1 {
			t.Fatalf("%s: %d mails", security, len(mails))
		}
		for _, part := range []string{
			"From: <licet@acme.example>", "To: <boss@acme.example>", "Message-ID: <notice-01J-7@acme.example>",
			"Licet-Delivery: notice-01J-7", "Auto-Submitted: auto-generated",
			"15 of 15 named-user licenses are in use", "blocked users: 2", "Block or delete users",
			"Notification 3 (seat_limit_reached)", "caf=C3=A9",
		} {
			if !strings.Contains(strings.ReplaceAll(mails[0], "=\r\n", ""), part) {
				t.Errorf("%s: %q is not in\n%s", security, part, mails[0])
			}
		}
	}
}

// What an attempt comes to says whether another one may end better.
func TestMailThatFails(t *testing.T) {
	p := startPostOffice(t, "starttls")
	plain := startPostOffice(t, "none")
	for what, x := range map[string]struct {
		change   func(*notify.Mail)
		wrong    error
		mail     error
		hopeless bool
		reason   string
	}{
		"no such address":        {wrong: &smtp.SMTPError{Code: 550, Message: "no such user"}, hopeless: true, reason: "no such user"},
		"a full mailbox":         {wrong: &smtp.SMTPError{Code: 452, Message: "mailbox full"}, reason: "mailbox full"},
		"a mail that is refused": {mail: &smtp.SMTPError{Code: 554, Message: "looks like spam"}, hopeless: true, reason: "looks like spam"},
		"a mail for later":       {mail: &smtp.SMTPError{Code: 451, Message: "greylisted"}, reason: "greylisted"},
		"a wrong password":       {change: func(m *notify.Mail) { m.Password = "no" }, reason: "rejected the login"},
		"an unknown authority": {
			change: func(m *notify.Mail) { m.RootCAs = x509.NewCertPool() },
			reason: "certificate",
		},
		"a server without TLS": {
			change: func(m *notify.Mail) { m.Port = plain.mail("none").Port }, reason: "STARTTLS",
		},
		"nobody at the address": {change: func(m *notify.Mail) { m.Port = 1 }, reason: "refused"},
	} {
		m := p.mail("starttls")
		if x.change != nil {
			x.change(m)
		}
		p.wrong, p.wrongMail = x.wrong, x.mail
		a := notify.New(notify.Options{Mail: m}).Deliver(t.Context(), letter(), nil)
		if a.Delivered || a.FailedPermanently != x.hopeless || !strings.Contains(a.Reason, x.reason) ||
			strings.Contains(a.Reason, "secret") {
			t.Errorf("%s: got attempt %+v, want a failure (permanent: %t) with %q and no password",
				what, a, x.hopeless, x.reason)
		}
	}
	if n := len(p.delivered()) + len(plain.delivered()); n != 0 {
		t.Errorf("%d mails arrived", n)
	}
	a := notify.New(notify.Options{}).Deliver(t.Context(), letter(), nil)
	if a.Delivered || !a.FailedPermanently || !strings.Contains(a.Reason, "mail.server") {
		t.Errorf("without a server: %+v", a)
	}
}

// A quota is retried whatever its code, and other rejections with the same codes are not.
func TestMailOverQuota(t *testing.T) {
	p := startPostOffice(t, "none")
	c := notify.New(notify.Options{Mail: p.mail("none")})
	l := letter()
	l.Address = "quota@acme.example"
	for reply, retried := range map[string]bool{
		"550 5.4.5 Daily user sending limit exceeded.\nSee the help. - gsmtp":      true,
		"550 5.4.5 Come back tomorrow":                                             true,
		"550 5.7.1 Daily SMTP relay limit exceeded for customer.":                  true,
		"554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException": true,
		"550 5.7.233 The tenant has exceeded its daily limit":                      true,
		"550 5.2.251 Sender throttled":                                             true,
		"554 5.2.0 STOREDRV.Submission.Exception:InvalidRecipientsException":       false,
		"550 5.7.1 Mail from 10.5.4.5 violates the corporate limits on content":    false,
		"552 5.3.4 Message size limit exceeded":                                    false,
		"550 5.1.1 <quota@acme.example>: no such user":                             false,
	} {
		code, _ := strconv.Atoi(reply[:3])
		refusal := &smtp.SMTPError{Code: code, EnhancedCode: smtp.NoEnhancedCode, Message: reply[4:]}
		for step, errs := range map[string][2]error{"RCPT": {refusal, nil}, "DATA": {nil, refusal}} {
			p.wrong, p.wrongMail = errs[0], errs[1]
			a := c.Deliver(t.Context(), l, nil)
			if a.Delivered || a.FailedPermanently == retried || !strings.Contains(a.Reason, reply[4:20]) {
				t.Errorf("%q after %s: got %+v, want a failure with the reply (retried: %t)", reply, step, a, retried)
			}
		}
	}
}

// What a server says of one receiver is nothing to the others.
func TestMailToAStranger(t *testing.T) {
	p := startPostOffice(t, "none")
	p.stranger = "gone@acme.example"
	c := notify.New(notify.Options{Mail: p.mail("none")})
	for address, want := range map[string]bool{"boss@acme.example": true, p.stranger: false, "ops@acme.example": true} {
		l := letter()
		l.Address = address
		if a := c.Deliver(t.Context(), l, nil); a.Delivered != want || a.FailedPermanently == want {
			t.Errorf("mail to %s: got attempt %+v, want Delivered %t and Hopeless %t", address, a, want, !want)
		}
	}
}

// Servers refuse clients without a full name, and addresses that they can't read.
func TestMailAsServersWantIt(t *testing.T) {
	for _, x := range []struct {
		name, hello, address, met string
		utf8, hopeless            bool
	}{
		{
			name: "a configured name", hello: "node1.acme.example", address: "boss@acme.example",
			met: "node1.acme.example boss@acme.example false", utf8: true,
		},
		{name: "no name", address: "boss@acme.example", met: `([a-z0-9-]+\.[a-z0-9.-]+|\[127\.0\.0\.1\]) boss@acme.example false`},
		{
			name: "a domain with an umlaut", hello: "n.example", address: "boss@müller.example",
			met: "n.example boss@xn--mller-kva.example false",
		},
		{
			name: "a name with an accent", hello: "n.example", address: "chloé@acme.example",
			met: "n.example chloé@acme.example true", utf8: true,
		},
		{name: "the same, elsewhere", address: "chloé@acme.example", hopeless: true},
	} {
		p := startPostOffice(t, "none")
		p.EnableSMTPUTF8 = x.utf8
		m := p.mail("none")
		m.Hello = x.hello
		l := letter()
		l.Address = x.address
		a := notify.New(notify.Options{Mail: m}).Deliver(t.Context(), l, nil)
		p.mu.Lock()
		met := strings.Join(p.met, ", ")
		p.mu.Unlock()
		if a.Delivered == x.hopeless || a.FailedPermanently != x.hopeless ||
			!regexp.MustCompile("^"+x.met+"$").MatchString(met) {
			t.Errorf("%s: %+v, the server met %q", x.name, a, met)
		}
	}
}

// Receivers want a mail that any program reads: RFC 5322 and 2045.
func TestMailAsReceiversWantIt(t *testing.T) {
	p := startPostOffice(t, "none")
	l := letter()
	l.Notice.Instance = strings.Repeat("Żółć ", 30)
	l.SinceMs = l.Notice.WallMs + 7*24*3600*1000
	if a := notify.New(notify.Options{Mail: p.mail("none"), UserAgent: "licet/test"}).
		Deliver(t.Context(), l, nil); !a.Delivered {
		t.Fatalf("got attempt %+v, want a delivery", a)
	}
	text := p.delivered()[0]
	for line := range strings.SplitSeq(text, "\r\n") {
		if len(line) > 78 || strings.ContainsFunc(line, func(r rune) bool { return r > '~' || r < ' ' }) {
			t.Errorf("the line %q", line)
		}
	}
	parsed, err := mail.ReadMessage(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if at, err := parsed.Header.Date(); err != nil || at.UnixMilli() != l.SinceMs {
		t.Errorf("date: %s, %v", at, err)
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(parsed.Header.Get("Subject"))
	if err != nil || !strings.Contains(subject, strings.TrimSpace(l.Notice.Instance)) {
		t.Errorf("subject: %q, %v", subject, err)
	}
	for name, want := range map[string]string{
		"From": "<licet@acme.example>", "To": "<boss@acme.example>", "Mime-Version": "1.0", "Content-Type": "text/plain; charset=UTF-8",
		"Auto-Submitted": "auto-generated", "X-Auto-Response-Suppress": "OOF, AutoReply", "User-Agent": "licet/test",
	} {
		if got := parsed.Header[name]; len(got) != 1 || got[0] != want {
			t.Errorf("header %s is %q, want only %q", name, got, want)
		}
	}
}

// What a server has taken is delivered, also if it says nothing more.
func TestMailToAServerThatHangsUp(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		lines := textproto.NewConn(conn)
		_ = lines.PrintfLine("220 office.example")
		for {
			line, err := lines.ReadLine()
			if err != nil {
				return
			}
			if line != "DATA" {
				_ = lines.PrintfLine("250 well")
				continue
			}
			_ = lines.PrintfLine("354 go on")
			_, _ = lines.ReadDotBytes()
			_ = lines.PrintfLine("250 taken")
			return
		}
	}()
	m := (&postOffice{address: listener.Addr().String()}).mail("none")
	if a := notify.New(notify.Options{Mail: m}).Deliver(t.Context(), letter(), nil); !a.Delivered {
		t.Errorf("got attempt %+v, want a delivery", a)
	}
}

// A term that ends waits for no server that is silent.
func TestMailEndsWithItsContext(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		conn, err := silent.Accept()
		if err != nil {
			return
		}
		cancel()
		_, _ = io.Copy(io.Discard, conn)
	}()
	m := (&postOffice{address: silent.Addr().String()}).mail("starttls")
	began := time.Now()
	a := notify.New(notify.Options{Mail: m}).Deliver(ctx, letter(), nil)
	if took := time.Since(began); a.Delivered || took > 5*time.Second {
		t.Errorf("%+v after %s", a, took)
	}
}
