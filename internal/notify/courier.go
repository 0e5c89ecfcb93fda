// Package notify delivers notifications by mail, and as signed requests to webhooks. The state machine
// decides who is notified and when, how often to retry, and when to give up. This package makes one
// attempt at a time and reports the result.
package notify

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"fmt"
	"net/http"
	"time"

	"github.com/licet/licet/fsm/notices"
)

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

func delivered() notices.Attempt { return notices.Attempt{Delivered: true} }

func temporaryFailure(format string, a ...any) notices.Attempt {
	return notices.Attempt{Reason: fmt.Sprintf(format, a...)}
}

func permanentFailure(format string, a ...any) notices.Attempt {
	return notices.Attempt{FailedPermanently: true, Reason: fmt.Sprintf(format, a...)}
}
