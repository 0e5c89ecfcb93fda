package harness

import (
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Inbox is where notices arrive: a webhook, and a mail server with STARTTLS and a password. Each refuses every third
// notice once.
type Inbox struct {
	Hook      *httptest.Server
	mail      *smtp.Server
	MailAt    string
	Authority string

	mu   sync.Mutex
	keys []ed25519.PublicKey
	// hooked and mailed are the numbers of the notices in the order in which they arrived, strangers what was not the cluster's.
	hooked, mailed []uint64
	strangers      []error
	// tests are the ids of deliveries of notices that say nothing.
	tests   []string
	refused map[string]bool
}

// StartInbox starts a mail server and a webhook for the rest of the test.
func StartInbox(t *testing.T) *Inbox {
	t.Helper()
	x := &Inbox{refused: map[string]bool{}}
	x.Hook = httptest.NewTLSServer(http.HandlerFunc(x.receive))
	t.Cleanup(x.Hook.Close)
	x.Authority = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: x.Hook.Certificate().Raw}))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	x.MailAt = listener.Addr().String()
	x.mail = smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &postman{Inbox: x}, nil }))
	x.mail.TLSConfig, x.mail.ErrorLog = x.Hook.TLS, quietMail{}
	go func() { _ = x.mail.Serve(listener) }()
	t.Cleanup(func() { _ = x.mail.Close() })
	return x
}

// quietMail is told of connections that broke, as they do when a leader is killed.
type quietMail struct{}

func (quietMail) Printf(string, ...any) {}
func (quietMail) Println(...any)        {}

// arrive keeps a notice, unless this is one that is refused the first time. The caller holds the lock.
func (x *Inbox) arrive(to *[]uint64, way string, notice uint64) bool {
	if key := fmt.Sprint(way, notice); notice%3 == 0 && !x.refused[key] {
		x.refused[key] = true
		return false
	}
	*to = append(*to, notice)
	return true
}

func (x *Inbox) receive(w http.ResponseWriter, r *http.Request) {
	x.mu.Lock()
	defer x.mu.Unlock()
	n, err := client.VerifyWebhook(r, x.keys)
	_, broken := errors.AsType[net.Error](err)
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF), broken:
		// The leader was killed while it sent the body. The next one sends the notice again.
		w.WriteHeader(http.StatusBadRequest)
	case err != nil:
		x.strangers = append(x.strangers, err)
		w.WriteHeader(http.StatusForbidden)
	case n.Notice.Kind == "test":
		x.tests = append(x.tests, n.ID)
	case !x.arrive(&x.hooked, "hook", n.Notice.ID):
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

// postman is one connection to the mail server.
type postman struct {
	*Inbox
	known bool
}

func (*postman) AuthMechanisms() []string { return []string{sasl.Plain} }

func (p *postman) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		p.known = user == "licet" && password == "secret"
		return nil
	}), nil
}

func (p *postman) Mail(string, *smtp.MailOptions) error {
	if !p.known {
		return smtp.ErrAuthRequired
	}
	return nil
}

var noticeInMail = regexp.MustCompile(`Notification (\d+) \((\w+)\)`)

func (p *postman) Data(r io.Reader) error {
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	found := noticeInMail.FindStringSubmatch(strings.ReplaceAll(string(text), "=\r\n", ""))
	if found == nil {
		return smtp.ErrServerClosed
	}
	id, _ := strconv.ParseUint(found[1], 10, 64)
	p.mu.Lock()
	defer p.mu.Unlock()
	if found[2] == "seat_limit_reached" && !p.arrive(&p.mailed, "mail", id) {
		return &smtp.SMTPError{Code: 451, Message: "try again"}
	}
	return nil
}

func (*postman) Rcpt(string, *smtp.RcptOptions) error { return nil }
func (*postman) Reset()                               {}
func (*postman) Logout() error                        { return nil }

// Arrived is how many notices have arrived both ways at least once, each in order for its receiver.
func (x *Inbox) Arrived(t *testing.T) int {
	t.Helper()
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.strangers) > 0 {
		t.Fatalf("requests that were not the cluster's: %v", x.strangers)
	}
	least := 0
	for i, list := range [][]uint64{x.hooked, x.mailed} {
		// A repeat is of the last one: nobody has noted it, and the next one waits until somebody has.
		if !slices.IsSorted(list) {
			t.Fatalf("the notices arrived in another order: %v", list)
		}
		different := len(slices.Compact(slices.Clone(list)))
		if i == 0 || different < least {
			least = different
		}
	}
	return least
}

// Tested has a notice that says nothing sent to the webhook, and sent again: the receiver can tell by its id that it is
// the same one. Then one by mail.
func (x *Inbox) Tested(t *testing.T, c *Cluster) {
	t.Helper()
	out := c.On(c.Follower(), "settings", "webhook", "test", "ops")
	found := regexp.MustCompile(`(?m)^(\d+) .* delivered `).FindStringSubmatch(out)
	if found == nil {
		t.Fatalf("a test of the webhook says %s", out)
	}
	c.On(c.Follower(), "settings", "notification", "resend", found[1])
	Eventually(t, "the delivery is repeated", func() error {
		x.mu.Lock()
		defer x.mu.Unlock()
		if len(x.tests) != 2 || x.tests[0] != x.tests[1] || !strings.HasSuffix(x.tests[0], "-"+found[1]) {
			return fmt.Errorf("%q", x.tests)
		}
		return nil
	})
	if out := c.On(c.Follower(), "settings", "notification", "test", "boss@acme.example"); !strings.Contains(out,
		" delivered ") {
		t.Errorf("a test of the mail server says %s", out)
	}
	// This node's API doesn't speak TLS. A failed test is not retried, so the second needn't wait for the first.
	c.On(c.Follower(), "settings", "webhook", "create", "wrong",
		strings.Replace(c.Follower().URL(), "http:", "https:", 1))
	for range 2 {
		sent, err := c.Client.TestNotice(t.Context(), apiv1.NoticeTest{Webhook: "wrong"})
		if err != nil {
			t.Fatal(err)
		}
		a, err := c.Client.AwaitDelivery(t.Context(), sent.Value.ID)
		if err != nil || a.Value.Deliveries[0].State != "dead" {
			t.Fatalf("a test of a wrong address gives %+v, %v", a, err)
		}
	}
	c.On(c.Follower(), "settings", "webhook", "delete", "wrong")
}

// Trust has the webhook take what is signed with the keys that `licet cluster keys --out -` says.
func (x *Inbox) Trust(t *testing.T, text string) {
	t.Helper()
	keys, err := client.ParsePublicKeys([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.keys = keys
}
