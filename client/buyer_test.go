package client_test

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/transport"
)

var (
	buyerKey     = connection.LicenseKey(connection.TokenText(2, make([]byte, connection.TokenSecretBytes)))
	notForBuyers = regexp.MustCompile(`VPN|console|license administrator|connection file|north:ann`)
)

// startInspector starts a server whose CA is in the returned file. httptest uses the same CA for all servers.
func startInspector(t *testing.T, respond step) (url, caFile string) {
	t.Helper()
	s := httptest.NewUnstartedServer(http.HandlerFunc(respond))
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	t.Cleanup(s.Close)
	caFile = filepath.Join(t.TempDir(), "ca.pem")
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	if err := os.WriteFile(caFile, ca, 0o600); err != nil {
		t.Fatal(err)
	}
	return s.URL, caFile
}

// shipped returns a client whose built-in connection trusts a CA that no server uses.
func shipped(t *testing.T, url, key string, vendorKeys []byte) *client.Client {
	t.Helper()
	ca, err := transport.NewAuthority("licet", transport.Validity{For: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	options, err := client.FromFile(connection.New([]string{url}, nil, ca.Pair().Certificate, "").ConnectionString())
	if err != nil {
		t.Fatal(err)
	}
	options.LicenseKey, options.VendorKeys, options.MembersDir = key, vendorKeys, ""
	options.Timeout = 2 * time.Second
	c, err := client.New(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// E7: only a program with both keys accepts an inspector, which still can't grant it a seat.
func TestBuyerBehindInspection(t *testing.T) {
	url, caFile := startInspector(t, func(w http.ResponseWriter, r *http.Request) {
		lease := apiv1.Lease{ID: 7, Pool: "design", Product: "cad", User: "ann", Client: "ws", Count: 1}
		created(apiv1.CheckoutDone{Lease: &lease})(w, r)
	})
	for name, tt := range map[string]struct {
		url, ca, key string
		vendorKeys   []byte
		want         apiv1.Code
		suggestsCA   bool
	}{
		"both keys":      {url, caFile, buyerKey, vendorPEM(t), "", false},
		"no LICET_CA":    {url, "", buyerKey, vendorPEM(t), client.CodeUntrusted, true},
		"a missing file": {url, caFile + ".old", buyerKey, vendorPEM(t), client.CodeUntrusted, true},
		"no vendor key":  {url, caFile, buyerKey, nil, client.CodeUntrusted, false},
		"no license key": {url, caFile, "", vendorPEM(t), client.CodeUntrusted, false},
		"a different name": {
			strings.Replace(url, "127.0.0.1", "localhost", 1), caFile, buyerKey, vendorPEM(t),
			client.CodeUnreachable, false,
		},
	} {
		t.Setenv("LICET_CA", tt.ca)
		c := shipped(t, tt.url, tt.key, tt.vendorKeys)
		_, err := c.Keys(t.Context())
		if client.CodeOf(err) != tt.want {
			t.Errorf("%s: got %v, want the code %q", name, err, tt.want)
		}
		e, failed := errors.AsType[*client.Error](err)
		if !failed {
			if _, err := c.Checkout(t.Context(), askAnn); err == nil {
				t.Errorf("%s: the inspector has granted a seat", name)
			}
			continue
		}
		said := e.Next + " " + e.Advice()
		if strings.Contains(said, "LICET_CA") != tt.suggestsCA || tt.key != "" && notForBuyers.MatchString(said) {
			t.Errorf("%s: the advice is %q", name, said)
		}
	}
}

// E7: a process reads the system's CAs only once, so the test starts another.
func TestBuyerTrustsTheSystem(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reads SSL_CERT_FILE")
	}
	if url := os.Getenv("INSPECTOR"); url != "" {
		if _, err := shipped(t, url, buyerKey, vendorPEM(t)).Keys(t.Context()); err != nil {
			t.Error(err)
		}
		if _, err := shipped(t, url, "", vendorPEM(t)).Keys(t.Context()); client.CodeOf(err) != client.CodeUntrusted {
			t.Errorf("without a license key: got %v, want an unknown CA", err)
		}
		return
	}
	url, caFile := startInspector(t, answer(http.StatusOK, "application/json", "{}"))
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "INSPECTOR="+url, "SSL_CERT_FILE="+caFile)
	if out, err := child.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}

// denyBuyer returns what a buyer reads of a refusal.
func denyBuyer(t *testing.T, code refusals.Code, facts map[string]apiv1.Fact) string {
	t.Helper()
	next := refusals.Next(refusals.New(code))
	problem, _ := json.Marshal(apiv1.Problem{
		Code: apiv1.Code(code), Detail: "Contract north:ann.", Next: next, Facts: facts,
	})
	url, caFile := startInspector(t, answer(refusals.Status(code), "application/problem+json", string(problem)))
	t.Setenv("LICET_CA", caFile)

	_, err := shipped(t, url, buyerKey, vendorPEM(t)).Checkout(t.Context(), askAnn)
	e, ok := errors.AsType[*client.Error](err)
	if !ok || e.Code != apiv1.Code(code) {
		t.Fatalf("got %v, want the code %s", err, code)
	}
	return e.Detail + " " + e.Advice()
}

// A new denial needs a row in buyerDenials.
func TestEveryDenialHasWordsForBuyers(t *testing.T) {
	at := apiv1.Text("2030-06-15T12:00:00Z")
	facts := map[string]apiv1.Fact{
		"start": at, "until": at, "max": apiv1.Number(2), "asked": apiv1.Number(3), "why": apiv1.Text("it is larger"),
		"note": apiv1.Text("a new server"),
	}
	jargon := regexp.MustCompile(`(?i)\b(pool|contract|lease|operator|borrow|token)s?\b|[{}]|T12:|  | \.`)
	for code := range refusals.Codes() {
		if !code.Is(refusals.Denial) && code != refusals.BorrowNotReturnable {
			continue
		}
		if said := denyBuyer(t, code, facts); notForBuyers.MatchString(said) || jargon.MatchString(said) {
			t.Errorf("%s: a buyer reads %q", code, said)
		}
	}
}

func TestBuyerIsToldTheCause(t *testing.T) {
	for _, tt := range []struct {
		code         refusals.Code
		facts        string // they all have the value "x"
		want, absent string
	}{
		{refusals.ProductNotGranted, "", "license for cad has ended", "another key"},
		{refusals.ContractEnded, "", "license for cad has ended", "starts"},
		{refusals.ContractEnded, "start", "starts on x", "buy"},
		{refusals.CountAboveLimit, "", "has no seats of cad. To buy", "at most"},
		{refusals.QuantityReached, "borrowed_until movable machines", "until x. You can move a seat", "left"},
		{refusals.BorrowLowWater, "own_fixed own_until", "allows no move", "deactivate"},
		{refusals.BorrowLowWater, "own_until", "deactivate cad on another", "no move"},
		{refusals.BorrowNotMovable, "field", "Check that computer's name", "allow"},
		{refusals.BorrowNotMovable, "user until", "Deactivate cad there", "free on"},
		{refusals.BorrowNotMovable, "moves until", "(the limit is x a year). Ask", "does not allow"},
		{refusals.CustomerSuspended, "", "Contact the application's vendor", "company"},
	} {
		facts := map[string]apiv1.Fact{}
		for name := range strings.FieldsSeq(tt.facts) {
			facts[name] = apiv1.Text("x")
		}
		if said := denyBuyer(t, tt.code, facts); !strings.Contains(said, tt.want) || strings.Contains(said, tt.absent) {
			t.Errorf("%s with %q: a buyer reads %q, want %q and not %q", tt.code, tt.facts, said, tt.want, tt.absent)
		}
	}
}

// failingTransport fails to open any connection.
type failingTransport struct{ err error }

func (f failingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	_ = r.Body.Close()
	httptrace.ContextClientTrace(r.Context()).GetConn(r.Host)
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: f.err}
}

func TestAdviceOnLocalNetworkPermission(t *testing.T) {
	for _, tt := range []struct {
		err           error
		macOS, advise bool
	}{
		{os.NewSyscallError("connect", syscall.EHOSTUNREACH), true, true},
		{os.NewSyscallError("connect", syscall.EHOSTUNREACH), false, false},
		{os.NewSyscallError("connect", syscall.ECONNREFUSED), true, false},
		{&net.DNSError{Name: "licet.local"}, true, true},
		{&net.DNSError{Name: "licet.example"}, true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, err := client.New(client.Options{
				Endpoints: []string{"https://a:1"}, ResumeDir: t.TempDir(),
				HTTPClient: &http.Client{Transport: failingTransport{tt.err}},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			c.SetMacOS(tt.macOS)

			_, err = c.Checkout(t.Context(), askAnn)
			e, _ := errors.AsType[*client.Error](err)
			advice := e.Advice()
			if strings.Contains(advice, "> Local Network") != tt.advise || !strings.Contains(advice, "Check your") {
				t.Errorf("%+v: the advice is %q", tt, advice)
			}
		})
	}
}
