package oidc

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// This file sends OAuth requests to the identity provider, and interprets its errors. "The client" is licet in its
// role as an OAuth client, which has an id and may have a secret. The command line doesn't know the secret, so it can
// relay its requests through a licet node, which does.

const requestTimeout = 10 * time.Second

// Reply is a provider's HTTP response.
type Reply struct {
	Status int
	Body   string
}

// Sender posts a form to one of the provider's endpoints, and authenticates the client in one particular way.
type Sender func(context.Context, Endpoint, url.Values) (Reply, error)

// postForm posts a form, and decodes the response.
func postForm[T any](ctx context.Context, c *Client, endpoint Endpoint, form url.Values) (value T, err error) {
	reply, err := c.send(ctx, endpoint, form)
	if err != nil {
		return value, err
	}
	if err := json.Unmarshal([]byte(reply.Body), &value); err != nil {
		return value, noResponseError(err)
	}
	return value, nil
}

// send tries each way of authenticating the client, because providers differ in which they accept. If all fail, it
// returns the first error that is not about the client's authentication. Later errors can mislead, because the earlier
// request may have used up a single-use authorization code.
func (c *Client) send(ctx context.Context, endpoint Endpoint, form url.Values) (Reply, error) {
	if c.URLs[endpoint] == "" {
		return Reply{}, unauthorized(
			"Check the identity provider's settings.",
			"The identity provider lists no %s.",
			endpoint,
		)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var bestReply Reply
	var bestErr *Error
	for _, send := range c.senders() {
		reply, err := send(ctx, endpoint, form)
		failure := responseError(reply, err)
		if failure == nil {
			return reply, nil
		}
		if bestErr == nil || bestErr.mayBeClientAuthFailure() {
			bestReply = reply
			bestErr = failure
		}
		if failure.isTemporary() {
			break // another way of authenticating wouldn't help
		}
	}
	return bestReply, bestErr
}

// senders returns the ways of authenticating the client, in the order in which to try them.
func (c *Client) senders() []Sender {
	const inHeader, inForm = true, false // where the client's credentials go
	switch {
	case c.Secret != "":
		return []Sender{c.directSender(inHeader), c.directSender(inForm)}
	case c.Relay == nil: // there is no secret, and no node that could add one
		return []Sender{c.directSender(inForm)}
	case c.RelayHasWorked:
		return []Sender{c.sendViaRelay, c.directSender(inForm)}
	}
	// Try without a secret first. Entra ID has clients that need a secret for the console, and refuse one from the
	// command line.
	return []Sender{c.directSender(inForm), c.sendViaRelay}
}

// sendViaRelay is the Sender that goes through a licet node, which adds the client's secret.
func (c *Client) sendViaRelay(ctx context.Context, endpoint Endpoint, form url.Values) (Reply, error) {
	reply, err := c.Relay(ctx, endpoint, form)
	if reply.Status == http.StatusOK {
		c.RelayHasWorked = true
	}
	return reply, err
}

// directSender returns a Sender that contacts the provider itself. The client's id and secret go into the Authorization
// header if inHeader is true, and otherwise into the form. DeviceEndpoint always gets the id in the form too.
func (c *Client) directSender(inHeader bool) Sender {
	return func(ctx context.Context, endpoint Endpoint, form url.Values) (Reply, error) {
		form = maps.Clone(form)
		if !inHeader || endpoint == DeviceEndpoint {
			form.Set("client_id", c.ID)
		}
		if !inHeader && c.Secret != "" {
			form.Set("client_secret", c.Secret)
		}
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URLs[endpoint], strings.NewReader(form.Encode()))
		if err != nil {
			return Reply{}, err
		}
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("Accept", "application/json")
		if inHeader {
			r.SetBasicAuth(url.QueryEscape(c.ID), url.QueryEscape(c.Secret))
		}
		response, err := c.HTTP.Do(r)
		if err != nil {
			return Reply{}, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil {
			return Reply{}, err
		}
		return Reply{response.StatusCode, string(body)}, nil
	}
}

// responseError converts a failed request or an OAuth error response to an Error. It returns nil for success.
func responseError(r Reply, err error) *Error {
	if err != nil {
		return noResponseError(err)
	}
	var body struct {
		Code        string `json:"error"`
		Description string `json:"error_description"`
	}
	_ = json.Unmarshal([]byte(r.Body), &body) // a proxy's error page has no code
	refused := body.Code != "" || r.Status == http.StatusBadRequest || r.Status == http.StatusUnauthorized
	if !refused {
		if r.Status >= http.StatusOK && r.Status < http.StatusMultipleChoices {
			return nil
		}
		return noResponseError(fmt.Errorf("status %d", r.Status))
	}
	failure := RejectionError(cmp.Or(body.Code, "invalid_request"), body.Description)
	temporaryCodes := []string{"authorization_pending", "slow_down", "temporarily_unavailable", "server_error"}
	busy := r.Status >= http.StatusInternalServerError || r.Status == http.StatusTooManyRequests
	if busy || slices.Contains(temporaryCodes, body.Code) {
		failure.markTemporary()
	}
	return failure
}

func noResponseError(err error) *Error {
	failure := unauthorized("Try again.", "The identity provider gave no usable response: %s.", truncateError(err))
	failure.markTemporary()
	return failure
}

// markTemporary notes that the same request may succeed after a pause.
func (e *Error) markTemporary() { e.retryAfter = firstRetryPause }

func (e *Error) isTemporary() bool { return e.retryAfter > 0 }

// RejectionError returns the error for a provider's OAuth error code and description.
func RejectionError(code, description string) *Error {
	failure := unauthorized("Try again. If the problem persists, "+
		"ask an operator to check oidc.audience and oidc.client_secret_file.",
		"The identity provider rejected the request: %s.", FormatOAuthError(code, description))
	failure.oauthCode = code
	return failure
}

func (e *Error) mayBeClientAuthFailure() bool {
	return slices.Contains([]string{"invalid_client", "unauthorized_client", "invalid_request"}, e.oauthCode)
}

// OAuthCode returns the provider's own code in an error, or "".
func OAuthCode(err error) string {
	if failure, ok := errors.AsType[*Error](err); ok {
		return failure.oauthCode
	}
	return ""
}

// IsTemporary reports whether the same request to the provider may succeed later.
func IsTemporary(err error) bool {
	failure, ok := errors.AsType[*Error](err)
	return ok && failure.isTemporary()
}
