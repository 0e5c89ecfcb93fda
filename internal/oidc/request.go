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

// exchangeTime limits a request to the provider.
const exchangeTime = 10 * time.Second

// Reply is a provider's HTTP response.
type Reply struct {
	Status int
	Body   string
}

// Sender posts a form to one of the provider's endpoints, and authenticates the client in one particular way.
type Sender func(context.Context, Endpoint, url.Values) (Reply, error)

// request posts a form, and decodes the response.
func request[T any](ctx context.Context, c *Client, to Endpoint, form url.Values) (value T, err error) {
	reply, err := c.send(ctx, to, form)
	if err != nil {
		return value, err
	}
	if err := json.Unmarshal([]byte(reply.Body), &value); err != nil {
		return value, noResponse(err)
	}
	return value, nil
}

// send tries each way of authenticating the client, because providers differ in which they accept. If all are
// refused, it returns the first refusal that is not about the client: that request may have used up the code.
func (c *Client) send(ctx context.Context, to Endpoint, form url.Values) (Reply, error) {
	if c.URLs[to] == "" {
		return Reply{}, refuse("Check the identity provider's settings.", "The identity provider lists no %s.", to)
	}
	ctx, cancel := context.WithTimeout(ctx, exchangeTime)
	defer cancel()
	var kept Reply
	var refusal *Error
	for _, send := range c.senders() {
		reply, err := send(ctx, to, form)
		fault := faultOf(reply, err)
		if fault == nil {
			return reply, nil
		}
		if refusal == nil || refusal.isAboutClient() {
			kept = reply
			refusal = fault
		}
		if fault.retry > 0 {
			break
		}
	}
	return kept, refusal
}

func (c *Client) senders() []Sender {
	switch {
	case c.Secret != "":
		return []Sender{c.direct(true), c.direct(false)}
	case c.Relay == nil:
		return []Sender{c.direct(false)}
	case c.Relayed:
		return []Sender{c.relay, c.direct(false)}
	}
	// Entra ID has clients that need a secret for the console, and refuse one from the command line.
	return []Sender{c.direct(false), c.relay}
}

func (c *Client) relay(ctx context.Context, to Endpoint, form url.Values) (Reply, error) {
	reply, err := c.Relay(ctx, to, form)
	c.Relayed = c.Relayed || reply.Status == http.StatusOK
	return reply, err
}

// direct returns a Sender that puts the client's secret into the header, or else into the form.
func (c *Client) direct(inHeader bool) Sender {
	return func(ctx context.Context, to Endpoint, form url.Values) (Reply, error) {
		form = maps.Clone(form)
		if !inHeader || to == DeviceEndpoint {
			form.Set("client_id", c.ID)
		}
		if !inHeader && c.Secret != "" {
			form.Set("client_secret", c.Secret)
		}
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URLs[to], strings.NewReader(form.Encode()))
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

// faultOf returns nil for a successful response.
func faultOf(r Reply, err error) *Error {
	if err != nil {
		return noResponse(err)
	}
	var body struct {
		Code        string `json:"error"`
		Description string `json:"error_description"`
	}
	_ = json.Unmarshal([]byte(r.Body), &body) // a proxy's error page has no code
	refused := body.Code != "" || r.Status == http.StatusBadRequest || r.Status == http.StatusUnauthorized
	switch {
	case !refused && r.Status/100 == 2:
		return nil
	case !refused:
		return noResponse(fmt.Errorf("status %d", r.Status))
	}
	fault := Rejection(cmp.Or(body.Code, "invalid_request"), body.Description)
	passing := []string{"authorization_pending", "slow_down", "temporarily_unavailable", "server_error"}
	busy := r.Status >= http.StatusInternalServerError || r.Status == http.StatusTooManyRequests
	if busy || slices.Contains(passing, body.Code) {
		fault.retry = firstPause
	}
	return fault
}

func noResponse(err error) *Error {
	fault := refuse("Try again.", "The identity provider gave no usable response: %s.", clip(err))
	fault.retry = firstPause
	return fault
}

// Rejection returns the error for a provider's OAuth error code and description.
func Rejection(code, description string) *Error {
	fault := refuse("Try again. If the problem persists, "+
		"ask an operator to check oidc.audience and oidc.client_secret_file.",
		"The identity provider rejected the request: %s.", Explanation(code, description))
	fault.oauthCode = code
	return fault
}

func (e *Error) isAboutClient() bool {
	return slices.Contains([]string{"invalid_client", "unauthorized_client", "invalid_request"}, e.oauthCode)
}

// OAuthCode returns the provider's own code in an error, or "".
func OAuthCode(err error) string {
	if fault, ok := errors.AsType[*Error](err); ok {
		return fault.oauthCode
	}
	return ""
}

// IsTemporary reports whether the same request to the provider may succeed later.
func IsTemporary(err error) bool {
	fault, ok := errors.AsType[*Error](err)
	return ok && fault.retry > 0
}
