package oidc

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
)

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

// tokenTypes are the accepted token types, compared without regard to case. This excludes, for example, logout
// tokens (RFC 8725, section 3.11; RFC 9068, section 2.1).
var tokenTypes = []string{"jwt", "at+jwt"}

// isAcceptedType reports whether a token's "typ" header is missing or among tokenTypes. The prefix "application/"
// is optional (RFC 7515, section 4.1.9).
func isAcceptedType(headerType any) bool {
	if headerType == nil {
		return true
	}
	text, isText := headerType.(string)
	return isText && slices.Contains(tokenTypes, strings.TrimPrefix(strings.ToLower(text), "application/"))
}

// errUnknownKey means that a token is signed with a key that the identity provider does not list.
var errUnknownKey = errors.New("the identity provider does not list the token's signing key")

// metadata is an immutable copy of the identity provider's signing keys and discovery document.
type metadata struct {
	keys       []jose.JSONWebKey
	algorithms []jose.SignatureAlgorithm
	fetchedAt  time.Time
	// The remaining fields are for signing in and out with a browser.
	provider   *gooidc.Provider
	discovery  Discovery
	signOutURL string
}

// fetchMetadata asks the issuer for its discovery document and its keys.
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
	meta.provider = provider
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
	return decodeVerificationKeys(response.Body)
}

// decodeVerificationKeys reads a JSON Web Key Set, and returns the keys that can verify signatures.
func decodeVerificationKeys(body io.Reader) ([]jose.JSONWebKey, error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.NewDecoder(body).Decode(&set); err != nil {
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

// isVerificationKey reports whether a key is a public one for signatures.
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
	namesListedKey := header.KeyID != "" && slices.ContainsFunc(k.keys, isNamedKey)
	k.unknownKey = !namesListedKey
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
