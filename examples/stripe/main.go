// Command stripe is an example of a shop. It turns the payments of Stripe Checkout into licenses, and mails the buyers
// their keys. docs/stripe.md shows how to set it up.
//
// It has been tested against a mock of Stripe, and has never met the real service.
//
// The shop stores nothing. Stripe's events can arrive late, twice and in any order, and licet's commands tolerate all
// three. So after any failure, the shop answers with an error, and Stripe sends the event again.
package main

import (
	"context"
	"flag"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/mail"
	"net/smtp"
	"os"
	"time"

	"github.com/stripe/stripe-go/v87"
)

// shop handles Stripe's webhook. It is safe for concurrent use.
type shop struct {
	stripe        *stripe.Client
	webhookSecret string

	program    string // the command line licet, which takes the cluster and the token from the environment
	signingKey string // a file

	smtpServer string
	smtpAuth   smtp.Auth // nil if the server needs no login
	sender     *mail.Address
}

func main() {
	s := &shop{webhookSecret: os.Getenv("STRIPE_WEBHOOK_SECRET")}
	flag.StringVar(&s.program, "licet", "licet", "the licet `program`")
	flag.StringVar(&s.signingKey, "key", "shop/vendor.key", "the `file` with the shop's signing key")
	flag.StringVar(&s.smtpServer, "smtp", "localhost:25", "the mail server's `host:port`")
	from := flag.String("from", "", "the sender's `address` in mails to buyers")
	listen := flag.String("listen", "127.0.0.1:4242", "the `address` to which your HTTPS proxy forwards the webhook")
	flag.Parse()

	// With an empty secret, anybody could sign an event.
	apiKey := os.Getenv("STRIPE_API_KEY")
	if s.webhookSecret == "" || apiKey == "" {
		log.Fatal("set STRIPE_WEBHOOK_SECRET and STRIPE_API_KEY")
	}
	s.stripe = stripe.NewClient(apiKey)

	host, _, err := net.SplitHostPort(s.smtpServer)
	if err != nil {
		log.Fatalf("-smtp: %v", err)
	}
	if user := os.Getenv("SMTP_USER"); user != "" {
		s.smtpAuth = smtp.PlainAuth("", user, os.Getenv("SMTP_PASSWORD"), host)
	}
	if s.sender, err = mail.ParseAddress(*from); err != nil {
		log.Fatalf("-from: %v", err)
	}

	routes := http.NewServeMux()
	routes.Handle("POST /webhook", s)
	server := &http.Server{Addr: *listen, Handler: routes, ReadTimeout: 30 * time.Second}
	log.Fatal(server.ListenAndServe())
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
	if err := s.handle(ctx, event); err != nil {
		slog.Error("an event failed", "event", event.ID, "type", event.Type, "error", err)
		http.Error(w, "The event failed. The shop's log says why.", http.StatusInternalServerError)
	}
}
