package oidc

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"strings"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
)

// Endpoint names one of a provider's endpoints, as its discovery document does.
type Endpoint string

// The endpoints that a [Client] uses.
const (
	authEndpoint       Endpoint = "authorization_endpoint"
	TokenEndpoint      Endpoint = "token_endpoint"
	DeviceEndpoint     Endpoint = "device_authorization_endpoint"
	RevocationEndpoint Endpoint = "revocation_endpoint"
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
		TLSClientConfig: &tls.Config{RootCAs: authorities, MinVersion: tls.VersionTLS12},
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
	for _, name := range []Endpoint{authEndpoint, TokenEndpoint, DeviceEndpoint, RevocationEndpoint} {
		if address, _ := document[string(name)].(string); strings.HasPrefix(address, "https://") {
			d.URLs[name] = address
		}
	}
	return d
}

func (d Discovery) supportsSignIn() bool {
	return d.URLs[authEndpoint] != "" && d.URLs[TokenEndpoint] != ""
}
