package oidc

import (
	"context"
	"net/http"
	"net/url"

	"github.com/licet/licet/internal/system/lazy"
)

// relayedFields are the form fields that a node passes on to the identity provider: all that a [Client] sends.
var relayedFields = []string{
	"grant_type", "code", "redirect_uri", "code_verifier", "refresh_token", "device_code",
	"scope", "code_challenge", "code_challenge_method", "token", "token_type_hint",
}

var loopbackRedirect = lazy.Regexp(`^http://127\.0\.0\.1:\d+/callback$`)

// Relays reports whether `licet login` must reach the provider through a node. This is so if it uses the console's
// OAuth client, and that client has a secret, which must not leave the nodes.
func (i *Issuer) Relays() bool {
	usesConsoleClient := i.options.LoginClientID == "" || i.options.LoginClientID == i.options.Audience
	return usesConsoleClient && i.options.ClientSecret != ""
}

// Relay adds the client's secret to a request of `licet login`, and returns the provider's response. Anybody can
// call it, so it passes on only requests that a person has to approve at the provider. Errors are *Error.
func (i *Issuer) Relay(ctx context.Context, endpoint Endpoint, submitted url.Values) (Reply, error) {
	if !i.Relays() || !isLoginRequest(endpoint, submitted) {
		const body = `{"error":"invalid_request","error_description":"The licet node doesn't relay this request"}`
		return Reply{http.StatusBadRequest, body}, nil
	}
	pending := i.pendingLogins.Add(1)
	defer i.pendingLogins.Add(-1)
	if pending > maxWaiting {
		return Reply{}, i.unavailableError(firstRetryPause)
	}
	meta, failure := i.cachedMetadata(ctx)
	if failure != nil {
		return Reply{}, failure
	}
	form := url.Values{}
	for _, name := range relayedFields {
		if submitted.Has(name) {
			form.Set(name, submitted.Get(name))
		}
	}
	reply, err := i.consoleClient(meta).send(ctx, endpoint, form)
	if reply.Status == 0 {
		i.options.Log.Warn("can't relay a login to the identity provider", "reason", err)
		return reply, i.unavailableError(firstRetryPause)
	}
	return reply, nil
}

// isLoginRequest reports whether a request is one that `licet login` sends. This excludes the client credentials grant,
// which needs no person's approval, and authorization codes that were issued for the console's redirect URL.
func isLoginRequest(endpoint Endpoint, form url.Values) bool {
	switch form.Get("grant_type") {
	case "":
		return endpoint == DeviceEndpoint || endpoint == RevocationEndpoint
	case codeGrant:
		return endpoint == TokenEndpoint && loopbackRedirect().MatchString(form.Get("redirect_uri"))
	case refreshGrant, deviceGrant:
		return endpoint == TokenEndpoint
	}
	return false
}
