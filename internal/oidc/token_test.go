package oidc_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/go-jose/go-jose/v4"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/oidc"
)

// unsigned puts a token together by hand.
func unsigned(header, claims, signature string) string {
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(header)) + "." + encode([]byte(claims)) + "." + signature
}

// What is not the issuer's, not for licet, or not of now is not believed, whatever algorithm or key it names.
func TestBadTokens(t *testing.T) {
	p := startProvider(t, gooidc.RS256, gooidc.ES256)
	other := startProvider(t, gooidc.ES256)
	i, _ := trusting(t, p, nil)
	public := private()[gooidc.RS256].Public()
	der, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
	good := p.token(gooidc.RS256, nil)
	parts := strings.Split(good, ".")
	stranger, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	for what, token := range map[string]string{
		"another audience": p.token(gooidc.RS256, map[string]any{"aud": "other"}),
		"no audience":      p.token(gooidc.RS256, map[string]any{"aud": nil}),
		"another issuer":   other.token(gooidc.ES256, nil),
		"an issuer that says it is this one": oidctest.SignIDToken(stranger, gooidc.ES256, gooidc.ES256,
			p.claims(nil)),
		"this issuer's key for another issuer": p.token(gooidc.RS256, map[string]any{"iss": other.URL}),
		"no issuer":                            p.token(gooidc.RS256, map[string]any{"iss": nil}),
		"expired": p.token(gooidc.RS256,
			map[string]any{"exp": epoch.Add(-time.Second).Unix()}),
		"no end":                             p.token(gooidc.RS256, map[string]any{"exp": nil}),
		"not yet valid":                      p.token(gooidc.RS256, map[string]any{"nbf": epoch.Add(10 * time.Minute).Unix()}),
		"none":                               unsigned(`{"alg":"none","kid":"RS256"}`, p.claims(nil), ""),
		"none with a signature":              unsigned(`{"alg":"none"}`, p.claims(nil), parts[2]),
		"None":                               unsigned(`{"alg":"None"}`, p.claims(nil), ""),
		"no algorithm":                       unsigned(`{"kid":"RS256"}`, p.claims(nil), parts[2]),
		"HS256 with the public key as text":  oidctest.SignIDToken(text, gooidc.RS256, "HS256", p.claims(nil)),
		"HS256 with the public key as bytes": oidctest.SignIDToken(der, gooidc.RS256, "HS256", p.claims(nil)),
		"HS256 with the modulus":             oidctest.SignIDToken(public.(*rsa.PublicKey).N.Bytes(), gooidc.RS256, "HS256", p.claims(nil)),
		"an algorithm that is not the key's": oidctest.SignIDToken(private()[gooidc.RS256], gooidc.RS256, gooidc.RS512, p.claims(nil)),
		"another key's algorithm":            oidctest.SignIDToken(private()[gooidc.ES256], gooidc.RS256, gooidc.ES256, p.claims(nil)),
		"an algorithm that it does not use":  oidctest.SignIDToken(private()[gooidc.EdDSA], gooidc.EdDSA, gooidc.EdDSA, p.claims(nil)),
		"other claims": parts[0] +
			"." + base64.RawURLEncoding.EncodeToString([]byte(p.claims(groups("vendor")))) + "." + parts[2],
		"a key that it brings":        unsigned(`{"alg":"ES256","jwk":{"kty":"EC","crv":"P-256"}}`, p.claims(nil), parts[2]),
		"a critical extension":        unsigned(`{"alg":"RS256","kid":"RS256","crit":["exp"]}`, p.claims(nil), parts[2]),
		"a token that ends a session": unsigned(`{"alg":"RS256","kid":"RS256","typ":"logout+jwt"}`, p.claims(nil), parts[2]),
		"cut":                         good[:len(good)-4], "two parts": parts[0] + "." + parts[1],
		"four parts": good + ".x", "no parts": "..", "empty": "",
		"JSON":      `{"payload":"` + parts[1] + `","protected":"` + parts[0] + `","signature":"` + parts[2] + `"}`,
		"no base64": "eyJ!.e!.x!", "no JSON": unsigned("{", "{", "x"),
		"long": p.token(gooidc.RS256, map[string]any{"padding": strings.Repeat("a", oidc.MaxTokenBytes)}),
		"deep": unsigned(`{"alg":"RS256","kid":"RS256"}`, strings.Repeat("[", 8000), parts[2]),
	} {
		got, err := i.Principal(t.Context(), token)
		if codeOf(err) != "unauthorized" || got.Role != "" || got.ID != "" {
			t.Errorf("%s: got principal %+v and error %v, want unauthorized and no principal", what, got, err)
		}
		if err != nil && len(parts[2]) > 20 && strings.Contains(err.Error()+asError(err).Next(), parts[2][:20]) {
			t.Errorf("%s: the error has the token", what)
		}
	}
	if got, err := i.Principal(t.Context(), good); err != nil || got.Role != roles.Operator {
		t.Errorf("the valid token gave %+v, %v; want an operator", got, err)
	}
	if n := p.times(); n != 1 {
		t.Errorf("the issuer was asked %d times", n)
	}
}

// A key that says its algorithm takes no other of the issuer's; and what the issuer does not use, nobody does.
func TestAlgorithmOfAKey(t *testing.T) {
	p := startProvider(t, gooidc.RS256)
	p.says.Algorithms = []string{gooidc.RS256, gooidc.RS512}
	p.list("any", "", private()[gooidc.RS256].Public())
	i, _ := trusting(t, p, nil)
	for _, c := range []struct {
		kid, algorithm string
		may            bool
	}{
		{gooidc.RS256, gooidc.RS256, true},
		{gooidc.RS256, gooidc.RS512, false},
		{"any", gooidc.RS512, true},
		{"any", gooidc.RS384, false},
		{"any", gooidc.PS256, false},
		{"", gooidc.RS512, true},
	} {
		_, err := i.Principal(t.Context(), oidctest.SignIDToken(private()[gooidc.RS256], c.kid, c.algorithm, p.claims(nil)))
		if (err == nil) != c.may {
			t.Errorf("key %q with %s: got error %v, want accepted: %t", c.kid, c.algorithm, err, c.may)
		}
	}
}

// signTyped signs with the key of ES256 a token that says what it is.
func signTyped(t *testing.T, kind, claims string) string {
	t.Helper()
	options := (&jose.SignerOptions{}).WithType(jose.ContentType(kind)).WithHeader("kid", gooidc.ES256)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: private()[gooidc.ES256]}, options)
	if err != nil {
		t.Fatal(err)
	}
	signed, err := signer.Sign([]byte(claims))
	if err != nil {
		t.Fatal(err)
	}
	token, err := signed.CompactSerialize()
	if err != nil {
		t.Fatal(err)
	}
	return token
}

// A token of another kind with a good signature is none either.
func TestTypeOfToken(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	i, _ := trusting(t, p, nil)
	for kind, may := range map[string]bool{
		"JWT": true, "at+jwt": true, "at+JWT": true, "application/AT+JWT": true, "logout+jwt": false, "dpop+jwt": false,
		"application/": false,
	} {
		_, err := i.Principal(t.Context(), signTyped(t, kind, p.claims(nil)))
		if (err == nil) != may {
			t.Errorf("token type %q: got error %v, want accepted: %t", kind, err, may)
		}
	}
}

// FuzzToken: no token stops the verifier, and none is believed that the issuer did not sign.
func FuzzToken(f *testing.F) {
	p := &provider{asked: map[string]int{}}
	p.Server = httptest.NewTLSServer(http.HandlerFunc(p.answer))
	f.Cleanup(p.Close)
	p.says.SetIssuer(p.URL)
	p.says.Algorithms = []string{gooidc.ES256}
	p.list(gooidc.ES256, gooidc.ES256, private()[gooidc.ES256].Public())
	pool := x509.NewCertPool()
	pool.AddCert(p.Certificate())
	i, err := oidc.New(oidc.Options{
		IssuerURL: p.URL, Audience: audience, RootCAs: pool, GroupClaim: "groups", Roles: testRoles,
		Now: func() time.Time { return epoch },
	})
	if err != nil {
		f.Fatal(err)
	}
	good := p.token(gooidc.ES256, nil)
	f.Add(good)
	f.Add("..")
	f.Add(unsigned(`{"alg":"none"}`, p.claims(nil), ""))
	f.Add(unsigned(`{"alg":"ES256","kid":"ES256","crit":["b64"],"b64":false}`, p.claims(nil), strings.Split(good, ".")[2]))
	f.Fuzz(func(t *testing.T, token string) {
		got, err := i.Principal(t.Context(), token)
		// The last character of a signature has bits that stand for nothing.
		if err == nil && !strings.HasPrefix(token, good[:len(good)-1]) {
			t.Errorf("%q is believed to be %+v", token, got)
		}
	})
}
