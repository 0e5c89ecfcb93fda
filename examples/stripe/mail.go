package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	netmail "net/mail"
	"os"
	"strconv"
	"time"

	"github.com/wneessen/go-mail"
)

const keyMail = `Thank you for your order. Enter this key when the program asks for it:

    %s

Keep the key, because it also works for whatever you buy later with this address.
`

// mailer sends buyers their keys.
type mailer struct {
	client *mail.Client
	from   string
}

// newMailer uses STARTTLS if the server offers it. It sends a password only with TLS, or to a server on this host.
func newMailer(server, from string, timeout time.Duration) (*mailer, error) {
	if _, err := netmail.ParseAddress(from); err != nil {
		return nil, fmt.Errorf("-from: %w", err)
	}
	host, portText, err := net.SplitHostPort(server)
	if err != nil {
		return nil, fmt.Errorf("-smtp: %w", err)
	}
	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, fmt.Errorf("-smtp: %w", err)
	}

	options := []mail.Option{mail.WithPort(port), mail.WithTLSPolicy(mail.TLSOpportunistic), mail.WithTimeout(timeout)}
	if user := os.Getenv("SMTP_USER"); user != "" {
		options = append(options, mail.WithSMTPAuth(mail.SMTPAuthPlain),
			mail.WithUsername(user), mail.WithPassword(os.Getenv("SMTP_PASSWORD")))
	}
	client, err := mail.NewClient(host, options...)
	if err != nil {
		return nil, fmt.Errorf("-smtp: %w", err)
	}
	return &mailer{client: client, from: from}, nil
}

func (m *mailer) sendKey(ctx context.Context, buyer, key string) error {
	message := mail.NewMsg()
	if err := errors.Join(message.From(m.from), message.To(buyer)); err != nil {
		return err
	}
	message.SetMessageID()
	message.Subject("Your license key")
	message.SetBodyString(mail.TypeTextPlain, fmt.Sprintf(keyMail, key))
	return m.client.DialAndSendWithContext(ctx, message)
}
