package client

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

const deliveryPollInterval = 250 * time.Millisecond

// AwaitDelivery waits until a test notification is delivered or an attempt has failed, and returns a list with its
// one delivery. If ctx ends first, it returns an error.
func (c *Client) AwaitDelivery(ctx context.Context, notice uint64) (*Answer[apiv1.DeliveryList], error) {
	for {
		answer, err := c.Deliveries(ctx, DeliveryPage{Notice: notice})
		if err != nil {
			return nil, err
		}
		if list := answer.Value.Deliveries; len(list) == 1 && (list[0].State != "waiting" || list[0].Attempts > 0) {
			return answer, nil
		}
		if !sleep(ctx, deliveryPollInterval) {
			return nil, ctx.Err()
		}
	}
}

const (
	// maxWebhookBody is the longest request body that VerifyWebhook accepts, in bytes.
	maxWebhookBody = 1 << 20
	// webhookTolerance is how far a request's timestamp may differ from the receiver's clock.
	webhookTolerance = 5 * time.Minute
)

// ErrWebhook means that a webhook request is too old or does not come from the cluster. It is
// returned wrapped, with the reason.
var ErrWebhook = errors.New("the request does not come from the cluster")

// Notification is a notification that a webhook has received.
type Notification struct {
	// ID identifies the delivery. A notification can arrive more than once, with the same ID.
	ID     string
	Notice apiv1.Notice
}

// VerifyWebhook reads a webhook request and verifies that the cluster signed it within the last
// five minutes. keys holds the cluster's public keys, from `licet cluster keys --out` or
// Client.Keys. The request follows Standard Webhooks, with a v1a (Ed25519) signature.
//
// Respond with a 2xx status once you have stored the notification. Otherwise the cluster treats the
// delivery as failed. VerifyWebhook is safe for concurrent use.
func VerifyWebhook(r *http.Request, keys []ed25519.PublicKey) (*Notification, error) {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxWebhookBody+1))
	if err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	if len(body) > maxWebhookBody {
		return nil, fmt.Errorf("%w: it is longer than %d bytes", ErrWebhook, maxWebhookBody)
	}
	id := r.Header.Get("Webhook-Id")
	timestamp := r.Header.Get("Webhook-Timestamp")
	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	if id == "" || err != nil {
		return nil, fmt.Errorf("%w: the webhook-id or webhook-timestamp header is missing or invalid", ErrWebhook)
	}
	if age := time.Since(time.Unix(seconds, 0)).Abs(); age > webhookTolerance {
		return nil, fmt.Errorf("%w: its timestamp differs from this machine's clock by %s; check both clocks",
			ErrWebhook, age.Round(time.Second))
	}
	signedContent := append([]byte(id+"."+timestamp+"."), body...)
	if !signedByAny(keys, r.Header.Get("Webhook-Signature"), signedContent) {
		return nil, fmt.Errorf("%w: its signature matches none of the %d keys", ErrWebhook, len(keys))
	}
	n := &Notification{ID: id}
	if err := json.Unmarshal(body, &n.Notice); err != nil {
		return nil, fmt.Errorf("read the notification: %w", err)
	}
	return n, nil
}

// signedByAny reports whether one of the keys made one of the signatures in the header.
func signedByAny(keys []ed25519.PublicKey, header string, content []byte) bool {
	for text := range strings.FieldsSeq(header) {
		encoded, isEd25519 := strings.CutPrefix(text, "v1a,")
		signature, err := base64.StdEncoding.DecodeString(encoded)
		if !isEd25519 || err != nil {
			continue
		}
		for _, key := range keys {
			if len(key) == ed25519.PublicKeySize && ed25519.Verify(key, content, signature) {
				return true
			}
		}
	}
	return false
}
