// Package notify delivers notifications by mail (mail.go), and as signed requests to webhooks (webhook.go), with the
// texts of wording.go. The state machine decides who is notified and when, how often to retry, and when to give up.
// This package makes one attempt at a time and reports the result.
package notify

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/system/lazy"
	"github.com/licet/licet/internal/system/trust"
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
			TLSClientConfig: trust.Config(authorities),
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
	if delivery.To.DisabledMs != 0 && delivery.Notice.Kind != notices.NoticeTest {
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
		attempt := temporaryFailure("The webhook can't be reached: %v.", err)
		if _, untrusted := errors.AsType[x509.UnknownAuthorityError](err); untrusted {
			attempt.Reason += " Add its CA to every node's configuration, as `webhooks.ca`."
		} else if errors.Is(err, context.DeadlineExceeded) {
			attempt.Reason += " It did not respond in time. Check the firewall and the proxy."
		}
		return attempt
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
	signature := ed25519.Sign(key, append([]byte(id+"."+timestamp+"."), body...))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", c.options.UserAgent)
	request.Header.Set("Webhook-Id", id)
	request.Header.Set("Webhook-Timestamp", timestamp)
	request.Header.Set("Webhook-Signature", "v1a,"+base64.StdEncoding.EncodeToString(signature))
}

func attemptFromResponse(response *http.Response, url string) notices.Attempt {
	switch {
	case response.StatusCode/100 == 2:
		return notices.Attempt{Delivered: true}
	case response.StatusCode == http.StatusGone:
		attempt := permanentFailure("The webhook responded with HTTP 410 (Gone), so it is now disabled. " +
			"Set a new URL with `licet settings webhook update`.")
		attempt.UnsubscribedURL = url // makes the state machine disable the webhook
		return attempt
	}
	attempt := temporaryFailure("The webhook responded with HTTP %d.", response.StatusCode)
	if response.StatusCode/100 == 3 {
		attempt.Reason += " licet does not follow redirects, so set the webhook's URL to the redirect's target."
	}
	attempt.PauseMs = parseRetryAfter(response.Header.Get("Retry-After")).Milliseconds()
	return attempt
}

// parseRetryAfter reads how long a receiver wants the sender to wait, given in seconds or as a date (RFC 9110,
// 10.2.3). It returns 0 if the value is missing or malformed. The state machine limits the delay.
func parseRetryAfter(text string) time.Duration {
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	return max(0, time.Until(at))
}

// workflowPath is in the address of every Workflows webhook of Teams, whichever cloud hosts it.
const workflowPath = "/triggers/manual/paths/invoke"

// slackPath is in the address of every incoming webhook of Slack.
const slackPath = "/services/T"

// withChatFields adds a chat message to the JSON object of a notification, so that a webhook can post to a chat.
// Slack and Mattermost read "text" and ignore the other fields. Teams needs a card, and Mattermost rejects the
// card's "type" field, so only Teams gets one.
func withChatFields(notice []byte, delivery *notices.Letter) ([]byte, error) {
	words := Compose(delivery.Notice)
	// words.Next stays as it is, because it has no user input, and has commands that people copy.
	subject := disableTriggers(words.Subject)
	detail := disableTriggers(words.Detail)
	text := subject + "\n" + detail
	// Slack has no way to escape markup, but can be told to read none.
	if !strings.Contains(delivery.To.URL, slackPath) {
		text = markdownChars().ReplaceAllString(text, `\$0`)
	}
	fields := map[string]any{"text": slackEscaper.Replace(text + "\n" + words.Next), "mrkdwn": false}
	if strings.Contains(delivery.To.URL, workflowPath) {
		fields["type"] = "message"
		fields["attachments"] = []any{teamsCard(subject, detail, words.Next)}
	}
	chatFields, err := json.Marshal(fields)
	if err != nil {
		return nil, err
	}
	// Join the two JSON objects as text, so that the notification's bytes stay as the API shows them.
	return slices.Concat(notice[:len(notice)-1], []byte(","), chatFields[1:]), nil
}

// teamsCard builds an Adaptive Card with a bold first line. It uses TextRuns, because Teams would interpret
// Markdown in a TextBlock.
func teamsCard(lines ...string) map[string]any {
	var blocks []any
	for i, line := range lines {
		run := map[string]any{"type": "TextRun", "text": line}
		if i == 0 {
			run["weight"] = "Bolder"
		}
		blocks = append(blocks, map[string]any{"type": "RichTextBlock", "inlines": []any{run}})
	}
	return map[string]any{
		"contentType": "application/vnd.microsoft.card.adaptive",
		"content":     map[string]any{"type": "AdaptiveCard", "version": "1.2", "body": blocks},
	}
}

// slackEscaper escapes the characters that mark links and mentions in Slack.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// markdownChars finds the characters of Mattermost's emphasis, code, links, tables and formulas.
var markdownChars = lazy.Regexp("[\\\\`*_~\\[\\]|$]")

// chatTriggers matches the text that chat services act on even if it is escaped. Its only capturing group matches
// similar but harmless text, which must stay intact.
var chatTriggers = lazy.Regexp(`(?i)www\.` + // the start of a link
	`|([a-z\d]+(?:[.+-][a-z\d]+)*@[a-z\d-]+(?:\.[a-z\d-]+)+` + // harmless: an e-mail address
	`|\d[:.]\d` + // harmless: a time or a number
	`|[:.]"?\.?(?: |$))` + // harmless: the end of a clause
	`|[@~#{\]:.]`) // a mention, a channel, a tag, a card's function, an emoji or part of a link

// disableTriggers inserts a zero-width space after each trigger. Notifications quote names and notes from users,
// which must not become links or mentions.
func disableTriggers(text string) string {
	var b strings.Builder
	copiedUpTo := 0
	for _, match := range chatTriggers().FindAllStringSubmatchIndex(text, -1) {
		if end := match[1]; match[2] < 0 { // the capturing group has not matched
			b.WriteString(text[copiedUpTo:end] + "\u200b")
			copiedUpTo = end
		}
	}
	return b.String() + text[copiedUpTo:]
}

const attemptTimeout = 20 * time.Second

// Options configure how this node sends notifications.
type Options struct {
	// Mail is the SMTP server, or nil if none is configured.
	Mail *Mail
	// WebhookCAs is nil to trust the system's CAs.
	WebhookCAs *x509.CertPool
	// Encode returns the JSON that webhooks receive for a notification.
	Encode    func(*notices.Notice) ([]byte, error)
	UserAgent string
}

// Courier delivers notifications. It is safe for concurrent use.
type Courier struct {
	options Options
	client  *http.Client
	logins  loginCache
}

// New returns a Courier. It opens no connections yet.
func New(o Options) *Courier {
	return &Courier{options: o, client: newRestrictedHTTPClient(o.WebhookCAs)}
}

// Deliver makes one attempt, which takes at most 20 s, and returns the result. It signs requests to
// webhooks with key, the cluster's signing key.
func (c *Courier) Deliver(ctx context.Context, delivery *notices.Letter, key ed25519.PrivateKey) notices.Attempt {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if delivery.Webhook != "" {
		attempt := c.callWebhook(ctx, delivery, key)
		// A webhook's URL may contain a secret, so reduce any URL in the reason to its host.
		attempt.Reason = notices.StripURLPaths(attempt.Reason)
		return attempt
	}
	return c.sendMail(ctx, delivery)
}

// deliveryID lets receivers detect duplicates. It is the same for every retry, and unique across clusters.
func deliveryID(delivery *notices.Letter) string {
	return fmt.Sprintf("notice-%s-%d", delivery.Cluster, delivery.ID)
}

func temporaryFailure(format string, a ...any) notices.Attempt {
	return notices.Attempt{Reason: fmt.Sprintf(format, a...)}
}

func permanentFailure(format string, a ...any) notices.Attempt {
	return notices.Attempt{FailedPermanently: true, Reason: fmt.Sprintf(format, a...)}
}
