package oidc

import (
	"context"
	"net/http"
	"net/url"

	"github.com/licet/licet/internal/system/lazy"
)

// relayedFields are those that a [Client] sends.
var relayedFields = []string{
	"grant_type", "code", "redirect_uri", "code_verifier", "refresh_token", "device_code",
	"scope", "code_challenge", "code_challenge_method", "token", "token_type_hint",
}

var loopbackReturn = lazy.Regexp(`^http://127\.0\.0\.1:\d+/callback$`)

// Relays reports whether `licet login` shares a client that has a secret, which must not leave the nodes.
func (i *Issuer) Relays() bool {
	return i.options.Secret != "" && (i.options.LoginClient == "" || i.options.LoginClient == i.options.Audience)
}

// Relay adds the client's secret to a request of `licet login`, and returns the provider's response. Anybody can
// call it, so it passes on only requests that a person has to approve at the provider. Errors are *Error.
func (i *Issuer) Relay(ctx context.Context, to Endpoint, given url.Values) (Reply, error) {
	if !i.Relays() || !isLoginRequest(to, given) {
		const body = `{"error":"invalid_request","error_description":"The licet node doesn't relay this request"}`
		return Reply{http.StatusBadRequest, body}, nil
	}
	defer i.loggingIn.Add(-1)
	if i.loggingIn.Add(1) > maxWaiting {
		return Reply{}, i.unavailable(firstPause)
	}
	known, fault := i.current(ctx)
	if fault != nil {
		return Reply{}, fault
	}
	form := url.Values{}
	for _, name := range relayedFields {
		if given.Has(name) {
			form.Set(name, given.Get(name))
		}
	}
	reply, err := i.consoleClient(known).send(ctx, to, form)
	if reply.Status == 0 {
		i.options.Log.Warn("can't relay a login to the identity provider", "reason", err)
		return reply, i.unavailable(firstPause)
	}
	return reply, nil
}

// isLoginRequest rules out tokens for the client itself, and codes that were meant for the console.
func isLoginRequest(to Endpoint, form url.Values) bool {
	switch form.Get("grant_type") {
	case "":
		return to == DeviceEndpoint || to == RevocationEndpoint
	case codeGrant:
		return to == TokenEndpoint && loopbackReturn().MatchString(form.Get("redirect_uri"))
	case refreshGrant, deviceGrant:
		return to == TokenEndpoint
	}
	return false
}
