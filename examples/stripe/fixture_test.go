package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stripe/stripe-go/v87"
)

var program = flag.String("program", "../../licet", "the licet program, from `make build`")

// fixture is a shop with a real licet node, and mocks of Stripe and of a mail server.
type fixture struct {
	shop
	program string

	mu sync.Mutex
	// lists has the JSON elements of each list in Stripe's API, and objects has the other answers, by path and query.
	lists, objects           map[string]string
	mails                    []*mail.Message
	stripeIsDown, mailIsDown bool
}

// newFixture sets the shop up as docs/stripe.md does. It changes the working directory and the environment.
func newFixture(t *testing.T) *fixture {
	f := &fixture{lists: map[string]string{}, objects: map[string]string{}}
	f.webhookSecret, f.keyFile = "the secret", "shop/vendor.key"
	f.program, _ = filepath.Abs(*program)
	f.stripe = stripe.NewClient("the key", stripe.WithBackends(stripe.NewBackendsWithConfig(&stripe.BackendConfig{
		HTTPClient:        &http.Client{Transport: f},
		MaxNetworkRetries: new(int64(0)),
		LeveledLogger:     &stripe.LeveledLogger{Level: stripe.LevelNull},
	})))

	t.Chdir(t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "LICET_") {
			t.Setenv(name, "") // the developer's settings could name a real cluster
		}
	}
	t.Setenv("SMTP_USER", "")
	f.startNode(t)
	f.licet(t, "vendor keygen --name north")
	check(t, os.WriteFile("limits.yaml", []byte("{products: {cad: 1000, cam: 1000}, until: 9999-12-31}"), 0o600))
	f.addKey(t, "shop", "--limits limits.yaml")
	f.licet(t, "token create shop --role operator --only shop --connection shop/shop.licet")
	t.Setenv("LICET_CONNECTION", "shop/shop.licet")

	mailServer := listen(t)
	go f.receiveMails(mailServer)
	var err error
	f.mailer, err = newMailer(mailServer.Addr().String(), "sales@north.example", time.Minute)
	check(t, err)
	return f
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// listen takes a port below those of outgoing connections, which could occupy it before the node starts.
func listen(t *testing.T) net.Listener {
	for port := 28100; port < 28200; port++ {
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			t.Cleanup(func() { l.Close() })
			return l
		}
	}
	t.Fatal("no port is free")
	return nil
}

func (f *fixture) startNode(t *testing.T) {
	ports := []net.Listener{listen(t), listen(t), listen(t)}
	for _, l := range ports {
		l.Close()
	}
	f.licet(t, fmt.Sprintf("init --host localhost --dir server --set http.listen=%s --set node.listen=%s "+
		"--set gossip.listen=%s", ports[0].Addr(), ports[1].Addr(), ports[2].Addr()))

	node := exec.CommandContext(t.Context(), f.program, "server", "--config", "server/licet.yaml")
	log, err := node.StderrPipe()
	check(t, err)
	check(t, node.Start())
	t.Cleanup(func() { _ = node.Wait() })
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if strings.Contains(lines.Text(), "now the leader") {
			go func() { _, _ = io.Copy(io.Discard, log) }()
			return
		}
	}
	t.Fatal("the node has stopped")
}

// licet runs a command as the vendor.
func (f *fixture) licet(t *testing.T, line string) []byte {
	t.Helper()
	return f.run(t, line, "LICET_CONNECTION=server")
}

func (f *fixture) run(t *testing.T, line string, variables ...string) []byte {
	t.Helper()
	var problem strings.Builder
	command := exec.Command(f.program, strings.Fields(line)...)
	command.Env, command.Stderr = append(os.Environ(), variables...), &problem
	output, err := command.Output()
	if err != nil {
		t.Fatalf("licet %s: %v: %s", line, err, &problem)
	}
	return output
}

// addKey creates a signing key in the directory name, and returns its id.
func (f *fixture) addKey(t *testing.T, name, limits string) string {
	created := decode[map[string]string](t, f.licet(t, "vendor keygen -o json --dir "+name))
	f.licet(t, fmt.Sprintf("vendor endorse --key vendor.key --adds %s/vendor.pub --name %[1]s --out record %s",
		name, limits))
	f.licet(t, "contract vendor key apply record")
	return created["id"]
}

// RoundTrip is the mock of Stripe's API.
func (f *fixture) RoundTrip(r *http.Request) (*http.Response, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stripeIsDown {
		return nil, io.ErrUnexpectedEOF
	}

	name := r.URL.Path
	for _, filter := range []string{"payment_intent", "subscription", "payment[payment_intent]", "expand[0]"} {
		if value := r.URL.Query().Get(filter); value != "" {
			name += "?" + filter + "=" + value
		}
	}
	w := httptest.NewRecorder()
	list := fmt.Sprintf(`{"object": "list", "has_more": false, "data": [%s]}`, f.lists[name])
	fmt.Fprint(w, cmp.Or(f.objects[name], list))
	return w.Result(), nil
}

func (f *fixture) receiveMails(l net.Listener) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		f.receiveMail(textproto.NewConn(c))
	}
}

func (f *fixture) receiveMail(c *textproto.Conn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer c.Close()
	for reply := "220 ready"; !f.mailIsDown && c.PrintfLine("%s", reply) == nil; {
		switch line, err := c.ReadLine(); {
		case err != nil:
			return
		case line == "QUIT":
			reply = "221 bye"
		case line == "DATA":
			_ = c.PrintfLine("354 go on")
			text, _ := c.ReadDotBytes()
			if m, err := mail.ReadMessage(strings.NewReader(string(text))); err == nil {
				f.mails = append(f.mails, m)
			}
		default:
			reply = "250 ok"
		}
	}
}

// change alters a mock.
func (f *fixture) change(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func decode[T any](t *testing.T, text []byte) (value T) {
	t.Helper()
	check(t, json.Unmarshal(text, &value))
	return value
}
