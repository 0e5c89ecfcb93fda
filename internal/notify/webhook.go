package notify

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"syscall"
	"time"

	"github.com/licet/licet/fsm/notices"
)

// maxResponseBytes is how much of a webhook's response is read and discarded.
const maxResponseBytes = 64 << 10

// newRestrictedHTTPClient returns an HTTP client for URLs that operators have entered. It follows no redirects, and
// doesn't connect to link-local, multicast or unspecified addresses. A webhook therefore can't be pointed at a cloud's
// metadata service, which hands out credentials.
func newRestrictedHTTPClient(authorities *x509.CertPool) *http.Client {
	dialer := &net.Dialer{Control: func(_, address string, _ syscall.RawConn) error { return checkAddress(address) }}
	return &http.Client{
		Transport: &http.Transport{
			Proxy:           http.ProxyFromEnvironment,
			DialContext:     dialer.DialContext,
			TLSClientConfig: &tls.Config{RootCAs: authorities, MinVersion: tls.VersionTLS12},
			// Notifications are rare, so an idle connection would be closed before its next use.
			DisableKeepAlives:      true,
			MaxResponseHeaderBytes: maxResponseBytes,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// checkAddress rejects forbidden destinations. It runs after name resolution, so a DNS name can't bypass it.
func checkAddress(address string) error {
	destination, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	if ip := destination.Addr().Unmap(); ip.IsLinkLocalUnicast() || ip.IsMulticast() || ip.IsUnspecified() {
		return fmt.Errorf("%s is not allowed as a destination (link-local, multicast or unspecified address)", ip)
	}
	return nil
}

// callWebhook posts a notification to its webhook, and signs the request with key. delivery.Webhook is the name of the
// webhook, and delivery.To is its current definition.
func (c *Courier) callWebhook(ctx context.Context, delivery *notices.Letter, key ed25519.PrivateKey) notices.Attempt {
	if delivery.To == nil {
		return permanentFailure("The webhook %s no longer exists.", delivery.Webhook)
	}
	if delivery.To.HasWithheldURL() {
		return permanentFailure("The webhook %s was restored from an auditor's backup, "+
			"which does not contain its URL. "+
			"Set the URL again with `licet settings webhook update`.", delivery.Webhook)
	}
	disabled := delivery.To.DisabledMs != 0
	if disabled && delivery.Notice.Kind != notices.NoticeTest {
		return permanentFailure("The webhook %s is disabled, because it responded with HTTP 410. "+
			"`licet settings webhook test %s` enables it again if the test succeeds.",
			delivery.Webhook, delivery.Webhook)
	}
	if key == nil {
		return temporaryFailure("The leader does not have the cluster's signing key yet.")
	}
	body, err := c.options.Encode(delivery.Notice)
	if err == nil {
		body, err = withChatFields(body, delivery)
	}
	if err != nil {
		return permanentFailure("The notification can't be encoded: %v", err)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, delivery.To.URL, bytes.NewReader(body))
	if err != nil {
		return permanentFailure("%v", err)
	}
	c.setWebhookHeaders(request, deliveryID(delivery), body, key)
	response, err := c.client.Do(request)
	if err != nil {
		return unreachableFailure(err)
	}
	defer response.Body.Close()
	// Read the body, so that the receiver can finish its response. Never show it to anybody, or a webhook could be used
	// to read pages from internal servers.
	_, _ = io.CopyN(io.Discard, response.Body, maxResponseBytes)
	return attemptFromResponse(response, delivery.To.URL)
}

// setWebhookHeaders adds the headers of the Standard Webhooks specification, with an Ed25519 signature (scheme v1a).
func (c *Courier) setWebhookHeaders(request *http.Request, id string, body []byte, key ed25519.PrivateKey) {
	timestamp := strconv.FormatInt(time.Now().Unix(), 10)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", c.options.UserAgent)
	request.Header.Set("Webhook-Id", id)
	request.Header.Set("Webhook-Timestamp", timestamp)
	request.Header.Set("Webhook-Signature", signWebhook(key, id, timestamp, body))
}

// attemptFromResponse returns the result of a delivery to which the webhook at url has responded.
func attemptFromResponse(response *http.Response, url string) notices.Attempt {
	switch {
	case response.StatusCode/100 == 2:
		return delivered()
	case response.StatusCode == http.StatusGone:
		attempt := permanentFailure("The webhook responded with HTTP 410 (Gone), so it is now disabled. " +
			"Set a new URL with `licet settings webhook update`.")
		attempt.UnsubscribedURL = url // makes the state machine disable the webhook
		return attempt
	}
	attempt := temporaryFailure("The webhook responded with HTTP %d.", response.StatusCode)
	if isRedirect := response.StatusCode/100 == 3; isRedirect {
		attempt = temporaryFailure("The webhook responded with HTTP %d. licet does not follow redirects, "+
			"so set the webhook's URL to the redirect's target.", response.StatusCode)
	}
	attempt.PauseMs = parseRetryAfter(response.Header.Get("Retry-After"), time.Now()).Milliseconds()
	return attempt
}

// unreachableFailure explains why a request got no response.
func unreachableFailure(err error) notices.Attempt {
	attempt := temporaryFailure("The webhook can't be reached: %v.", err)
	if _, untrusted := errors.AsType[x509.UnknownAuthorityError](err); untrusted {
		attempt.Reason += " Add its CA to every node's configuration, as `webhooks.ca`."
	} else if errors.Is(err, context.DeadlineExceeded) {
		attempt.Reason += " It did not respond in time. Check the firewall and the proxy."
	}
	return attempt
}

// parseRetryAfter reads how long a receiver wants the sender to wait, given in seconds or as a date (RFC 9110,
// 10.2.3). It returns 0 if the value is missing or malformed. The state machine limits the delay.
func parseRetryAfter(text string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	return max(0, at.Sub(now))
}

func signWebhook(key ed25519.PrivateKey, id, timestamp string, body []byte) string {
	content := append([]byte(id+"."+timestamp+"."), body...)
	return "v1a," + base64.StdEncoding.EncodeToString(ed25519.Sign(key, content))
}
