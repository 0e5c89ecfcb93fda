package oidc_test

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/go-jose/go-jose/v4"
	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/internal/oidc"
)

const audience = "licet"

// epoch is when tests begin.
var epoch = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

// private are keys by algorithm; making one of RSA takes its time.
var private = sync.OnceValue(func() map[string]crypto.Signer {
	long, err1 := rsa.GenerateKey(rand.Reader, 2048)
	curve, err2 := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	_, edwards, err3 := ed25519.GenerateKey(rand.Reader)
	if err := errors.Join(err1, err2, err3); err != nil {
		panic(err)
	}
	return map[string]crypto.Signer{gooidc.RS256: long, gooidc.ES256: curve, gooidc.EdDSA: edwards}
})

// A new key is found with the first token that it signed; one that the issuer took back is not believed for long.
func TestRotation(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	i, c := trusting(t, p, nil)
	old := p.token(gooidc.ES256, map[string]any{"exp": epoch.Add(48 * time.Hour).Unix()})
	if _, err := i.Principal(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	next, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	p.only("next", gooidc.ES256, next.Public())
	fresh := oidctest.SignIDToken(next, "next", gooidc.ES256, p.claims(nil))
	// The issuer was asked just now.
	if _, err := i.Principal(t.Context(), fresh); codeOf(err) != "unauthorized" ||
		!strings.Contains(asError(err).Next(), "10s") {
		t.Errorf("a token with a new key gave %v, want unauthorized with a hint to retry in 10s", err)
	}
	c.advance(10 * time.Second)
	if _, err := i.Principal(t.Context(), fresh); err != nil {
		t.Error(err)
	}
	if _, err := i.Principal(t.Context(), old); codeOf(err) != "unauthorized" {
		t.Errorf("a key that is not listed any more: %v", err)
	}
	// Without a token of a new key it takes ten minutes.
	p.only(gooidc.ES256, gooidc.ES256, private()[gooidc.ES256].Public())
	c.advance(11 * time.Minute)
	if _, err := i.Principal(t.Context(), fresh); err != nil {
		t.Errorf("who comes after ten minutes does not wait: %v", err)
	}
	eventually(t, "the key is forgotten", func() error {
		if _, err := i.Principal(t.Context(), fresh); codeOf(err) != "unauthorized" {
			return fmt.Errorf("got %w", err)
		}
		return nil
	})
}

// However many tokens come, with keys that nobody has or signatures that are wrong, the issuer is asked every ten seconds at most.
func TestFlood(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	i, c := trusting(t, p, nil)
	stranger, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	var done sync.WaitGroup
	for n := range 100 {
		token := oidctest.SignIDToken(stranger, fmt.Sprint("key-", n), gooidc.ES256, p.claims(nil))
		if n%10 == 0 {
			token = oidctest.SignIDToken(stranger, "", gooidc.ES256, p.claims(nil))
		}
		done.Go(func() {
			if _, err := i.Principal(t.Context(), token); codeOf(err) == "<nil>" {
				t.Error("a stranger's token is believed")
			}
		})
	}
	done.Wait()
	if n := p.times(); n != 1 {
		t.Errorf("the issuer was asked %d times at once", n)
	}
	for range 6 {
		c.advance(10 * time.Second)
		for n := range 20 {
			_, err := i.Principal(t.Context(), oidctest.SignIDToken(stranger, fmt.Sprint("key-", n), gooidc.ES256, p.claims(nil)))
			if codeOf(err) != "unauthorized" {
				t.Fatal(err)
			}
		}
	}
	if n := p.times(); n != 7 {
		t.Errorf("the issuer was asked %d times in a minute", n)
	}
	// A known key with a wrong signature is no reason at all.
	c.advance(10 * time.Second)
	_, err = i.Principal(t.Context(), oidctest.SignIDToken(stranger, gooidc.ES256, gooidc.ES256, p.claims(nil)))
	if codeOf(err) != "unauthorized" {
		t.Error(err)
	}
	if n := p.times(); n != 7 {
		t.Errorf("the issuer was asked because of a wrong signature")
	}
}

// An issuer that is down at the start holds up its own tokens alone, is not asked too often, and is heard when it is back.
func TestIssuerDownAtTheStart(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	p.fail(true)
	log := new(bytes.Buffer)
	i, c := trusting(t, p, func(o *oidc.Options) { o.Log = hclog.New(&hclog.LoggerOptions{Output: log}) })
	if p.asked["/.well-known/openid-configuration"] != 0 {
		t.Error("the issuer is asked before there is a token")
	}
	good := p.token(gooidc.ES256, nil)
	attempts := func() int {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.asked["/.well-known/openid-configuration"]
	}
	for range 600 {
		if _, err := i.Principal(t.Context(), good); codeOf(err) != "not_ready" || asError(err).RetryAfter() <= 0 {
			t.Fatalf("got error %v, want not_ready with a time to retry", err)
		}
		c.advance(time.Second)
	}
	// After 1, 2, 4, 8, 16, 32 seconds, then every minute.
	if n := attempts(); n < 10 || n > 17 {
		t.Errorf("the issuer was asked %d times in ten minutes", n)
	}
	if n := strings.Count(log.String(), "can't fetch the keys"); n != 1 {
		t.Errorf("it is told %d times:\n%s", n, log)
	}
	p.fail(false)
	c.advance(time.Minute)
	if _, err := i.Principal(t.Context(), p.token(gooidc.ES256, map[string]any{"exp": epoch.Add(time.Hour).Unix()})); err != nil {
		t.Error(err)
	}
	if !strings.Contains(log.String(), "is reachable again") {
		t.Errorf("it is not told:\n%s", log)
	}
}

// While the issuer is down, its keys are believed for a day; what they do not sign can't be told from what a new one does.
func TestIssuerDownLater(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	i, c := trusting(t, p, nil)
	good := p.token(gooidc.ES256, map[string]any{"exp": epoch.Add(48 * time.Hour).Unix()})
	if _, err := i.Principal(t.Context(), good); err != nil {
		t.Fatal(err)
	}
	p.fail(true)
	for range 23 {
		c.advance(time.Hour)
		if _, err := i.Principal(t.Context(), good); err != nil {
			t.Fatal(err)
		}
	}
	stranger, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := i.Principal(t.Context(), oidctest.SignIDToken(stranger, "new", gooidc.ES256, p.claims(nil))); codeOf(err) != "not_ready" {
		t.Errorf("a key to come: %v", err)
	}
	c.advance(2 * time.Hour)
	eventually(t, "old keys are not believed", func() error {
		if _, err := i.Principal(t.Context(), good); codeOf(err) != "not_ready" {
			return fmt.Errorf("got %w", err)
		}
		return nil
	})
	p.fail(false)
	c.advance(time.Minute)
	if _, err := i.Principal(t.Context(), good); err != nil {
		t.Error(err)
	}
}

// An issuer that does not answer holds up a bounded number of requests, each no longer than it waits itself.
func TestIssuerHangs(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	hang := make(chan struct{})
	p.hang = hang
	i, _ := trusting(t, p, nil)
	good := p.token(gooidc.ES256, nil)
	answers := make(chan error, 200)
	for range cap(answers) {
		go func() {
			_, err := i.Principal(t.Context(), good)
			answers <- err
		}()
	}
	// As many as may wait do, and the others are answered.
	for range cap(answers) - 64 {
		if err := <-answers; codeOf(err) != "not_ready" {
			t.Errorf("got %v", err)
		}
	}
	select {
	case err := <-answers:
		t.Errorf("one does not wait: %v", err)
	default:
	}
	close(hang)
	for range 64 {
		if err := <-answers; err != nil {
			t.Error(err)
		}
	}
	if n := p.times(); n != 1 {
		t.Errorf("the issuer was asked %d times", n)
	}
}

// Who has no time left does not wait for the issuer.
func TestTimeRunsOut(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	hang := make(chan struct{})
	p.hang = hang
	defer close(hang)
	i, _ := trusting(t, p, nil)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	began := time.Now()
	if _, err := i.Principal(ctx, p.token(gooidc.ES256, nil)); codeOf(err) != "not_ready" {
		t.Errorf("got %v", err)
	}
	// An attempt takes five seconds.
	if took := time.Since(began); took > 4*time.Second {
		t.Errorf("it took %s", took)
	}
}

// What an issuer says of itself is believed within bounds only.
func TestHostileIssuer(t *testing.T) {
	short, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	listed, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: private()[gooidc.ES256].Public(), KeyID: gooidc.ES256}}})
	if err != nil {
		t.Fatal(err)
	}
	plain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(listed) }))
	defer plain.Close()
	const discovery = "/.well-known/openid-configuration"
	for what, change := range map[string]func(p *provider, w http.ResponseWriter, r *http.Request) bool{
		"another name": func(p *provider, _ http.ResponseWriter, _ *http.Request) bool {
			p.says.SetIssuer("https://other.example")
			return false
		},
		"keys in the clear": func(p *provider, w http.ResponseWriter, r *http.Request) bool {
			fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":%q,"id_token_signing_alg_values_supported":["ES256"]}`, p.URL, plain.URL)
			return true
		},
		"secret algorithms": func(p *provider, _ http.ResponseWriter, _ *http.Request) bool {
			p.says.Algorithms = []string{"HS256", "none"}
			return false
		},
		"a short key": func(p *provider, _ http.ResponseWriter, _ *http.Request) bool {
			p.says.PublicKeys = []oidctest.PublicKey{{PublicKey: short.Public(), KeyID: gooidc.ES256, Algorithm: gooidc.RS256}}
			return false
		},
		"keys that verify nothing": func(_ *provider, w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != "/keys" {
				return false
			}
			fmt.Fprint(w, `{"keys":[{"kty":"oct","k":"AAAA","kid":"ES256"},{"kty":"OKP","crv":"Ed448","x":"AA"},{"kty":"nonsense"},7]}`)
			return true
		},
		"the key for another use": func(_ *provider, w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != "/keys" {
				return false
			}
			_, _ = w.Write(bytes.Replace(listed, []byte("{\"kty"), []byte("{\"use\":\"enc\",\"kty"), 1))
			return true
		},
		"too many keys": func(p *provider, _ http.ResponseWriter, _ *http.Request) bool {
			for len(p.says.PublicKeys) <= 64 {
				p.says.PublicKeys = append(p.says.PublicKeys, p.says.PublicKeys[0])
			}
			return false
		},
		"an endless answer": func(_ *provider, w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != "/keys" {
				return false
			}
			_, _ = w.Write(append(bytes.Repeat([]byte(" "), 1<<20), listed...))
			return true
		},
		"somewhere else": func(p *provider, w http.ResponseWriter, r *http.Request) bool {
			switch r.URL.Path {
			case discovery:
				http.Redirect(w, r, p.URL+"/elsewhere", http.StatusFound)
				return true
			case "/elsewhere":
				r.URL.Path = discovery
			}
			return false
		},
		"an error": func(_ *provider, w http.ResponseWriter, r *http.Request) bool {
			http.Error(w, strings.Repeat("sorry ", 1000), http.StatusInternalServerError)
			return true
		},
	} {
		t.Run(what, func(t *testing.T) {
			p := &provider{asked: map[string]int{}}
			p.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				p.mu.Lock()
				handled := change(p, w, r)
				p.mu.Unlock()
				if !handled {
					p.answer(w, r)
				}
			}))
			defer p.Close()
			p.says.SetIssuer(p.URL)
			p.says.Algorithms = []string{gooidc.ES256}
			p.list(gooidc.ES256, gooidc.ES256, private()[gooidc.ES256].Public())
			log := new(bytes.Buffer)
			i, _ := trusting(t, p, func(o *oidc.Options) { o.Log = hclog.New(&hclog.LoggerOptions{Output: log}) })
			if _, err := i.Principal(t.Context(), p.token(gooidc.ES256, nil)); codeOf(err) != "not_ready" {
				t.Errorf("got %v", err)
			}
			if log.Len() == 0 || log.Len() > 1000 {
				t.Errorf("the log has %d bytes: %.400s", log.Len(), log)
			}
		})
	}
	t.Run("another authority", func(t *testing.T) {
		p := startProvider(t, gooidc.ES256)
		i, _ := trusting(t, p, func(o *oidc.Options) { o.RootCAs = x509.NewCertPool() })
		if _, err := i.Principal(t.Context(), p.token(gooidc.ES256, nil)); codeOf(err) != "not_ready" {
			t.Errorf("got %v", err)
		}
	})
}

func eventually(t *testing.T, what string, check func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		err := check()
		if err == nil {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatalf("%s: timed out while waiting; the last error was %v", what, err)
		}
	}
}
