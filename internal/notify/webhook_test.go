package notify_test

import (
	"crypto/ed25519"
	"crypto/x509"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/notify"
)

var signing = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// receiver answers as told, and keeps what came.
type receiver struct {
	*httptest.Server
	status int
	after  string
	got    []*client.Notification
	errs   []error
}

func startReceiver(t *testing.T, keys ...ed25519.PublicKey) *receiver {
	x := &receiver{status: http.StatusNoContent}
	x.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n, err := client.VerifyWebhook(r, keys)
		x.got, x.errs = append(x.got, n), append(x.errs, err)
		w.Header().Set("Location", "/elsewhere")
		if x.after != "" {
			w.Header().Set("Retry-After", x.after)
		}
		w.WriteHeader(x.status)
	}))
	t.Cleanup(x.Close)
	return x
}

func (x *receiver) courier() *notify.Courier {
	pool := x509.NewCertPool()
	pool.AddCert(x.Certificate())
	return notify.New(notify.Options{WebhookCAs: pool, Encode: api.EncodeNotification, UserAgent: "licet/test"})
}

func (x *receiver) letter() *notices.Letter {
	l := letter()
	l.Address, l.Webhook, l.To = "", "ops", &notices.Webhook{Name: "ops", URL: x.URL + "/hook"}
	return l
}

func TestWebhook(t *testing.T) {
	other := ed25519.NewKeyFromSeed([]byte(strings.Repeat("x", ed25519.SeedSize)))
	x := startReceiver(t, other.Public().(ed25519.PublicKey), signing.Public().(ed25519.PublicKey))
	c := x.courier()
	for status, want := range map[int]notices.Attempt{
		200: {Delivered: true}, 204: {Delivered: true}, 302: {}, 400: {}, 410: {FailedPermanently: true}, 503: {},
	} {
		x.status = status
		a := c.Deliver(t.Context(), x.letter(), signing)
		if a.Delivered != want.Delivered || a.FailedPermanently != want.FailedPermanently ||
			a.Delivered != (a.Reason == "") {
			t.Errorf("status %d: got attempt %+v, want %+v, with a reason if it failed", status, a, want)
		}
	}
	if len(x.got) != 6 {
		t.Fatalf("%d requests came: redirects must not be followed", len(x.got))
	}
	for i, n := range x.got {
		if x.errs[i] != nil || n.ID != "notice-01J-7" || n.Notice.ID != 3 || n.Notice.Kind != "seat_limit_reached" ||
			n.Notice.Active != 15 {
			t.Errorf("the receiver got %+v (error %v), want notification 3 as notice-01J-7", n, x.errs[i])
		}
	}
	// Whoever else signs is not the cluster.
	c.Deliver(t.Context(), x.letter(), ed25519.NewKeyFromSeed([]byte(strings.Repeat("y", ed25519.SeedSize))))
	if err := x.errs[6]; !errors.Is(err, client.ErrWebhook) || !strings.Contains(err.Error(), "none of the 2 keys") {
		t.Errorf("a stranger's request: %v", err)
	}
	gone := x.letter()
	gone.To = nil
	if a := c.Deliver(t.Context(), gone, signing); !a.FailedPermanently ||
		!strings.Contains(a.Reason, "webhook ops no longer exists") {
		t.Errorf("got attempt %+v, want a permanent failure because the webhook was deleted", a)
	}
	if a := c.Deliver(t.Context(), x.letter(), nil); a.Delivered || a.FailedPermanently || len(x.got) != 7 {
		t.Errorf("without a key: %+v", a)
	}
}

// A receiver says for how long it wants to be left alone, in seconds or as a date.
func TestWebhookThatAsksForAPause(t *testing.T) {
	x := startReceiver(t, signing.Public().(ed25519.PublicKey))
	for after, want := range map[string][2]int64{
		"120": {120_000, 120_000}, "0": {}, "": {}, "-5": {}, "soon": {}, "1.5": {}, "99999999999999999999": {},
		time.Now().Add(-time.Hour).UTC().Format(http.TimeFormat): {},
		time.Now().Add(time.Hour).UTC().Format(http.TimeFormat):  {3_500_000, 3_600_000},
	} {
		x.status, x.after = http.StatusServiceUnavailable, after
		a := x.courier().Deliver(t.Context(), x.letter(), signing)
		if a.Delivered || a.FailedPermanently || a.PauseMs < want[0] || a.PauseMs > want[1] {
			t.Errorf("Retry-After %q: got attempt %+v, want a retry in %d to %d ms", after, a, want[0], want[1])
		}
	}
}

// 410 ends a webhook: it hears of nothing but tests.
func TestWebhookThatHasEnded(t *testing.T) {
	x := startReceiver(t, signing.Public().(ed25519.PublicKey))
	x.status = http.StatusGone
	l := x.letter()
	if a := x.courier().Deliver(t.Context(), l, signing); !a.FailedPermanently || a.UnsubscribedURL != l.To.URL {
		t.Errorf("got attempt %+v, want a permanent failure that marks %s as gone", a, l.To.URL)
	}
	x.status, l.To.DisabledMs = http.StatusOK, 1
	if a := x.courier().Deliver(t.Context(), l, signing); !a.FailedPermanently || a.UnsubscribedURL != "" ||
		len(x.got) != 1 {
		t.Errorf("%+v after %d requests", a, len(x.got))
	}
	l.Notice.Kind = notices.NoticeTest
	if a := x.courier().Deliver(t.Context(), l, signing); !a.Delivered {
		t.Errorf("a test: %+v", a)
	}
}

// Without the guard, this address would lead to the test's own receiver. The reason has no secret path.
func TestWebhookAtNoReceiversAddress(t *testing.T) {
	x := startReceiver(t)
	l := x.letter()
	l.To.URL = strings.Replace(x.URL, "127.0.0.1", "0.0.0.0", 1) + "/hush"
	a := x.courier().Deliver(t.Context(), l, signing)
	if a.Delivered || !strings.Contains(a.Reason, "is not allowed as a destination") || strings.Contains(a.Reason, "hush") {
		t.Errorf("got attempt %+v, want the destination rejected without revealing the URL's secret", a)
	}
}
