// Package oidc implements OpenID Connect. A [Client] signs people in, for the console and for `licet login`. An
// [Issuer] verifies their tokens with the provider's keys, and finds their role in the claims.
//
// The provider's keys are fetched only when there is a token to verify, by one request at a time, with a timeout and
// a pause between attempts. So a provider that is down, slow or hostile only delays the callers who use its tokens.
//
// client.go sends OAuth requests, issuer.go verifies tokens, identity.go turns claims into roles, user_info.go adds
// the claims that a token lacks, and sign_in.go has the console's sign-in and the cache of keys.
package oidc

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/system/trust"
)

// MaxTokenBytes limits a bearer token that a caller sends, but not the tokens that the provider returns in a sign-in.
const MaxTokenBytes = 12 << 10

// Options configure the trusted identity provider, and the roles of its users.
type Options struct {
	// IssuerURL must be exactly as the provider's tokens and discovery document have it.
	IssuerURL string
	// Audience is the client id that tokens must be issued for.
	Audience string
	// LoginClientID is the client id of `licet login`, if it differs from Audience. Its tokens are accepted too.
	LoginClientID string
	// ClientSecret is the client secret for Audience, with which browsers sign in. It is empty for a public
	// client.
	ClientSecret string
	// UserClaim names the claim that has the user name for checkouts. An entry of Roles can name a different claim.
	UserClaim string
	// RootCAs are the CAs that are trusted for the issuer's certificate. Nil means the system's.
	RootCAs *x509.CertPool
	// GroupClaim names the claim with the user's groups, which is a string or a list of strings. A name with dots can
	// also be a path into nested objects.
	GroupClaim string
	// Roles maps groups to roles. The first match applies.
	Roles []Role
	// LoginKey returns the key that signs the tokens which licet itself issues after `licet login`. The key is the same
	// on every node.
	LoginKey func() ([]byte, error)
	// Log receives a message when the issuer becomes unreachable, and when it is back. It may be nil.
	Log hclog.Logger
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Issuer verifies the tokens of one identity provider. It is safe for concurrent use.
type Issuer struct {
	options Options
	client  *http.Client
	// cache has the provider's keys and settings. It is nil until the first successful fetch.
	cache        atomic.Pointer[metadata]
	fetchWaiters atomic.Int32
	// pendingLogins counts the requests of `licet login` that are waiting for the issuer.
	pendingLogins atomic.Int32

	mu sync.Mutex
	// fetchDone is closed when the running fetch ends. It is nil if no fetch is running.
	fetchDone chan struct{}
	// No fetch starts before nextFetch, which is the end of the last fetch plus fetchPause.
	fetchPause time.Duration
	nextFetch  time.Time
	fetchErr   error
}

// New returns an Issuer. It doesn't contact the provider yet.
func New(o Options) (*Issuer, error) {
	if o.IssuerURL == "" || o.Audience == "" || o.GroupClaim == "" || len(o.Roles) == 0 {
		return nil, errors.New("identity provider: name, audience, claim and roles are required")
	}
	if o.Log == nil {
		o.Log = hclog.NewNullLogger()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Issuer{options: o, client: HTTPClient(o.RootCAs)}, nil
}

// Error explains why a token or a sign-in was rejected. Its text only quotes claims that have been verified.
type Error struct {
	code, text, nextStep string
	retryAfter           time.Duration
	// oauthCode is the provider's own code, if it has refused a request.
	oauthCode string
	// cause may repeat unverified parts of a token, or name hosts of the node's network.
	cause error
}

// withCause adds the cause to the text. That is safe only during a sign-in, where the token comes straight from the
// provider and not from a caller.
func (e *Error) withCause() *Error {
	if e.cause != nil {
		e.text += " Cause: " + truncateError(e.cause) + "."
	}
	return e
}

func (e *Error) Error() string { return e.text }

// Code returns "unauthorized" for an invalid token, "forbidden" for a valid token without a role, and "not_ready"
// if the provider is needed but unreachable.
func (e *Error) Code() string { return e.code }

// Next tells the user what to do about the error.
func (e *Error) Next() string { return e.nextStep }

// RetryAfter is when trying again may help; 0 if another token is needed.
func (e *Error) RetryAfter() time.Duration { return e.retryAfter }

func unauthorized(next, format string, args ...any) *Error {
	return &Error{code: "unauthorized", text: fmt.Sprintf(format, args...), nextStep: next}
}

// newTokenHint is the next step for most invalid tokens.
//
//nolint:gosec // G101: it is advice, not a token.
const newTokenHint = "Get a new token from the identity provider, for the audience set in oidc.audience."

// Principal authenticates a token, and returns who the caller is and which role they have. It may have to wait for the
// provider's keys. Errors are *Error.
//
// A valid token without a role is an error too. The principal then still has the person's name, if the token contains
// one.
func (i *Issuer) Principal(ctx context.Context, token string) (roles.Principal, error) {
	identity, failure := i.callerIdentity(ctx, token)
	if failure != nil {
		return roles.Principal{}, failure
	}
	p, failure := i.principalOfIdentity(identity)
	if failure != nil {
		return p, failure
	}
	return p, nil // returning failure here would turn a nil *Error into a non-nil error
}

// verifyToken verifies a token with the provider's cached keys. If the token's key is unknown, it fetches the keys and
// tries once more.
func (i *Issuer) verifyToken(ctx context.Context, token string) (*gooidc.IDToken, *Error) {
	meta, failure := i.cachedMetadata(ctx)
	if failure != nil {
		return nil, failure
	}
	id, err := meta.verify(ctx, token, &i.options)
	if errors.Is(err, errUnknownKey) {
		// The issuer may have a new key.
		meta, failure = i.awaitFetch(ctx)
		if failure != nil {
			return nil, failure
		}
		id, err = meta.verify(ctx, token, &i.options)
	}
	if err != nil {
		return nil, i.invalidTokenError(err)
	}
	return id, nil
}

// invalidTokenError describes an invalid token in licet's own words. The errors of go-oidc quote the token's
// content, even if it is unverified.
func (i *Issuer) invalidTokenError(err error) *Error {
	expired, isExpired := errors.AsType[*gooidc.TokenExpiredError](err)
	switch {
	case errors.Is(err, errUnknownKey):
		return unauthorized(fmt.Sprintf("If the identity provider has just rotated its keys, try again in %s. "+
			"Otherwise get a new token.", minFetchInterval),
			"The token is signed with a key that %s does not list.", i.options.IssuerURL)
	case isExpired:
		return expiredError(expired.Expiry)
	}
	e := unauthorized(newTokenHint, "The token is not a currently valid token issued by %s for %s.",
		i.options.IssuerURL, i.options.Audience)
	e.cause = err
	return e
}

func expiredError(at time.Time) *Error {
	return unauthorized(newTokenHint, "The token expired at %s.", at.UTC().Format(time.RFC3339))
}

// Endpoint names one of a provider's endpoints, as its discovery document does.
type Endpoint string

// The endpoints that licet uses.
const (
	authEndpoint       Endpoint = "authorization_endpoint"
	TokenEndpoint      Endpoint = "token_endpoint"
	DeviceEndpoint     Endpoint = "device_authorization_endpoint"
	RevocationEndpoint Endpoint = "revocation_endpoint"
	userInfoEndpoint   Endpoint = "userinfo_endpoint"
)

// Discovery is what a [Client] needs from a provider's discovery document.
type Discovery struct {
	// URLs has only the endpoints that use HTTPS.
	URLs            map[Endpoint]string
	supportedScopes []string
}

// HTTPClient returns a client for requests to a provider. It follows no redirects, and limits the size of
// responses. With nil, it trusts the system's CAs.
func HTTPClient(authorities *x509.CertPool) *http.Client {
	transport := &http.Transport{
		Proxy:           http.ProxyFromEnvironment,
		TLSClientConfig: trust.Config(authorities),
		// Requests are rare, and an idle connection would hide that the provider has moved.
		DisableKeepAlives: true,
	}
	return &http.Client{
		Transport:     limitedTransport{transport},
		Timeout:       requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return errors.New("redirects are not followed") },
	}
}

// Discover fetches the provider's discovery document. It fails if nobody can sign in there.
func (c *Client) Discover(ctx context.Context, issuer string) error {
	if !strings.HasPrefix(issuer, "https://") {
		return errors.New("its URL doesn't use https")
	}
	provider, err := gooidc.NewProvider(gooidc.ClientContext(ctx, c.HTTP), issuer)
	if err != nil {
		return err
	}
	c.Discovery = discoveryOf(provider)
	if !c.supportsSignIn() {
		return errors.New("its authorization and token endpoints must use https")
	}
	return nil
}

func discoveryOf(provider *gooidc.Provider) Discovery {
	var document map[string]any
	_ = provider.Claims(&document) // the library has already parsed it
	d := Discovery{URLs: map[Endpoint]string{}, supportedScopes: claimStrings(document["scopes_supported"])}
	for _, name := range []Endpoint{authEndpoint, TokenEndpoint, DeviceEndpoint, RevocationEndpoint, userInfoEndpoint} {
		if address, _ := document[string(name)].(string); strings.HasPrefix(address, "https://") {
			d.URLs[name] = address
		}
	}
	return d
}

func (d Discovery) supportsSignIn() bool {
	return d.URLs[authEndpoint] != "" && d.URLs[TokenEndpoint] != ""
}

const (
	// maxResponseBytes limits a response of the identity provider, and maxKeys the number of its keys.
	maxResponseBytes = 256 << 10
	maxKeys          = 64
	// minRSABits is the size of the shortest accepted RSA key (RFC 7518, section 3.3).
	minRSABits = 2048
)

// algorithms are the signature algorithms that licet accepts. All are asymmetric. A token must use one that is both in
// this list and in the identity provider's discovery document.
var algorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512,
	jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// isAcceptedType reports whether a token's "typ" header is missing, or is that of an ID token or an access token. This
// excludes, for example, logout tokens (RFC 8725, section 3.11; RFC 9068, section 2.1). Case doesn't matter, and the
// prefix "application/" is optional (RFC 7515, section 4.1.9).
func isAcceptedType(headerType any) bool {
	text, _ := headerType.(string)
	text = strings.TrimPrefix(strings.ToLower(text), "application/")
	return headerType == nil || text == "jwt" || text == "at+jwt"
}

var errUnknownKey = errors.New("the identity provider does not list the token's signing key")

// metadata is an immutable copy of the identity provider's signing keys and discovery document.
type metadata struct {
	keys       []jose.JSONWebKey
	algorithms []jose.SignatureAlgorithm
	fetchedAt  time.Time
	// The remaining fields are for signing in and out with a browser.
	discovery  Discovery
	signOutURL string
}

func (i *Issuer) fetchMetadata(ctx context.Context) (*metadata, error) {
	started := i.options.Now()
	provider, err := gooidc.NewProvider(gooidc.ClientContext(ctx, i.client), i.options.IssuerURL)
	if err != nil {
		return nil, err
	}
	var document struct {
		Keys       string                    `json:"jwks_uri"`
		SignOut    any                       `json:"end_session_endpoint"`
		Algorithms []jose.SignatureAlgorithm `json:"id_token_signing_alg_values_supported"`
	}
	if err := provider.Claims(&document); err != nil {
		return nil, err
	}
	if len(document.Algorithms) == 0 {
		document.Algorithms = []jose.SignatureAlgorithm{jose.RS256}
	}
	notOffered := func(a jose.SignatureAlgorithm) bool { return !slices.Contains(document.Algorithms, a) }
	meta := &metadata{fetchedAt: started, algorithms: slices.DeleteFunc(slices.Clone(algorithms), notOffered)}
	if len(meta.algorithms) == 0 {
		return nil, fmt.Errorf("the identity provider supports none of the signing algorithms %v", algorithms)
	}
	meta.discovery = discoveryOf(provider)
	meta.signOutURL, _ = document.SignOut.(string) // optional, so a value of another type is ignored
	meta.keys, err = i.fetchKeys(ctx, document.Keys)
	return meta, err
}

func (i *Issuer) fetchKeys(ctx context.Context, address string) ([]jose.JSONWebKey, error) {
	if u, err := url.Parse(address); err != nil || u.Scheme != "https" {
		return nil, errors.New("the identity provider's jwks_uri is not an HTTPS address")
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return nil, err
	}
	response, err := i.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the request for the identity provider's keys failed with %s", response.Status)
	}
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.NewDecoder(response.Body).Decode(&set); err != nil {
		return nil, fmt.Errorf("the identity provider's keys can't be read: %w", err)
	}
	if len(set.Keys) > maxKeys {
		return nil, fmt.Errorf("the identity provider lists %d keys, and the limit is %d", len(set.Keys), maxKeys)
	}
	var keys []jose.JSONWebKey
	for _, text := range set.Keys {
		var key jose.JSONWebKey
		// Keys that can't be parsed or used are ignored (RFC 7517, section 5).
		if json.Unmarshal(text, &key) == nil && isVerificationKey(&key) {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("none of the identity provider's %d keys can be used to verify signatures",
			len(set.Keys))
	}
	return keys, nil
}

func isVerificationKey(key *jose.JSONWebKey) bool {
	if key.Use != "" && key.Use != "sig" {
		return false
	}
	switch k := key.Key.(type) {
	case *rsa.PublicKey:
		return k.N.BitLen() >= minRSABits
	case *ecdsa.PublicKey, ed25519.PublicKey:
		return true
	}
	return false
}

// verify checks a token's signature, issuer, audience and times. It returns errUnknownKey if fetching the keys
// again may help.
func (meta *metadata) verify(ctx context.Context, token string, o *Options) (*gooidc.IDToken, error) {
	keys := &keySet{metadata: meta}
	algorithmNames := make([]string, len(meta.algorithms))
	for n, a := range meta.algorithms {
		algorithmNames[n] = string(a)
	}
	checks := &gooidc.Config{SkipClientIDCheck: true, SupportedSigningAlgs: algorithmNames, Now: o.Now}
	id, err := gooidc.NewVerifier(o.IssuerURL, keys, checks).Verify(ctx, token)
	if keys.unknownKey {
		// go-oidc doesn't wrap the errors of a key set, so the flag carries this one.
		return nil, errUnknownKey
	}
	if err != nil {
		return nil, err
	}
	// licet accepts two audiences, but go-oidc can check for only one. SkipClientIDCheck has turned that check off.
	accepted := func(audience string) bool {
		return audience != "" && (audience == o.Audience || audience == o.LoginClientID)
	}
	if !slices.ContainsFunc(id.Audience, accepted) {
		return nil, fmt.Errorf("expected audience %q, got %q", o.Audience, id.Audience)
	}
	return id, nil
}

// keySet verifies the signature of a single token against the keys in the metadata. It replaces go-oidc's key set,
// which would query the identity provider for each token with an unknown key or a wrong signature, and would keep
// trusting a withdrawn key until a restart.
type keySet struct {
	*metadata
	// unknownKey is set by VerifySignature if the token may be signed with a key that is missing from the metadata.
	unknownKey bool
}

// VerifySignature implements gooidc.KeySet.
func (k *keySet) VerifySignature(_ context.Context, token string) ([]byte, error) {
	signature, err := jose.ParseSignedCompact(token, k.algorithms)
	if err != nil {
		return nil, err
	}
	header := signature.Signatures[0].Header
	if !isAcceptedType(header.ExtraHeaders[jose.HeaderType]) {
		return nil, errors.New("the token is not an ID token or access token")
	}
	for n := range k.keys {
		key := &k.keys[n]
		otherID := header.KeyID != "" && key.KeyID != header.KeyID
		otherAlgorithm := key.Algorithm != "" && key.Algorithm != header.Algorithm
		if otherID || otherAlgorithm {
			continue
		}
		if payload, err := signature.Verify(key.Key); err == nil {
			k.unknownKey = false
			return payload, nil
		}
	}
	// No key verifies the token. Unless the token names one of the listed keys, it may be signed with a new one.
	isNamedKey := func(key jose.JSONWebKey) bool { return key.KeyID == header.KeyID }
	k.unknownKey = header.KeyID == "" || !slices.ContainsFunc(k.keys, isNamedKey)
	return nil, errors.New("the token's signature is invalid")
}

// limitedTransport limits response bodies to maxResponseBytes.
type limitedTransport struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (b limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := b.RoundTripper.RoundTrip(r)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	}
	return response, err
}
