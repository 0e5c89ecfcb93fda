// Command stripe is an example of a shop. It turns the payments of Stripe Checkout into licenses, and mails the buyers
// their keys. docs/stripe.md shows how to set it up.
//
// It has been tested against a mock of Stripe, and has never met the real service.
//
// The shop stores nothing. Stripe's events can arrive late, twice and in any order, and licet's orders tolerate all
// three. So after any failure, the shop answers with an error, and Stripe sends the event again.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/sale"
	"github.com/licet/licet/fsm/signed"
	"github.com/stripe/stripe-go/v87"
)

// shop handles Stripe's webhook. It is safe for concurrent use.
type shop struct {
	stripe        *stripe.Client
	webhookSecret string
	keyFile       string
	mailer        *mailer
	// following keeps an older state of a subscription from overtaking a newer one.
	following sync.Mutex
}

// clerk handles one event.
type clerk struct {
	*shop
	seller *sale.Seller
}

func main() {
	keyFile := flag.String("key", "shop/vendor.key", "the `file` with the shop's signing key")
	smtpServer := flag.String("smtp", "localhost:25", "the mail server's `host:port`")
	from := flag.String("from", "", "the sender's `address` in mails to buyers")
	listen := flag.String("listen", "127.0.0.1:4242", "the `address` to which your HTTPS proxy forwards the webhook")
	flag.String("licet", "", "ignored, because the shop no longer starts the licet `program`")
	flag.Parse()

	// With an empty secret, anybody could sign an event.
	secret, apiKey := os.Getenv("STRIPE_WEBHOOK_SECRET"), os.Getenv("STRIPE_API_KEY")
	if secret == "" || apiKey == "" {
		log.Fatal("set STRIPE_WEBHOOK_SECRET and STRIPE_API_KEY")
	}
	mailer, err := newMailer(*smtpServer, *from, 15*time.Second)
	if err != nil {
		log.Fatal(err)
	}

	s := &shop{stripe: stripe.NewClient(apiKey), webhookSecret: secret, keyFile: *keyFile, mailer: mailer}
	routes := http.NewServeMux()
	routes.Handle("POST /webhook", s)
	server := &http.Server{Addr: *listen, Handler: routes, ReadTimeout: 30 * time.Second}
	log.Fatal(server.ListenAndServe())
}

// newClerk takes the cluster and the token from the environment, such as LICET_CONNECTION. It reads them and the key
// for each event, so that you can replace them while the shop runs.
func (s *shop) newClerk() (*clerk, error) {
	text, err := os.ReadFile(s.keyFile)
	if err != nil {
		return nil, fmt.Errorf("-key: %w", err)
	}
	key, err := signed.ParsePrivateKey(text)
	if err != nil {
		return nil, fmt.Errorf("-key: %w", err)
	}
	options, err := client.FromEnvironment()
	if err != nil {
		return nil, err
	}
	cluster, err := client.New(options)
	if err != nil {
		return nil, err
	}
	return &clerk{s, &sale.Seller{Client: cluster, Key: key, Options: apiv1.CustomerOrder{LicenseKey: true}}}, nil
}

// ServeHTTP verifies an event's signature, and reports success only once the event has taken effect.
func (s *shop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const maxEventBytes = 1 << 20
	var event stripe.Event
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxEventBytes))
	if err == nil {
		event, err = stripe.ConstructEvent(body, r.Header.Get("Stripe-Signature"), s.webhookSecret)
	}
	if err != nil {
		slog.Warn("rejected a request", "error", err)
		http.Error(w, "This is no valid event. The shop's log says why.", http.StatusBadRequest)
		return
	}

	// The buyer shouldn't have to wait for a retry just because Stripe has stopped waiting.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), time.Minute)
	defer cancel()
	c, err := s.newClerk()
	if err == nil {
		defer c.seller.Client.Close()
		err = c.handle(ctx, event)
	}
	if err != nil {
		slog.Error("an event failed", "event", event.ID, "type", event.Type, "error", err)
		http.Error(w, "The event failed. The shop's log says why.", http.StatusInternalServerError)
		return
	}
}
