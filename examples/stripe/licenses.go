package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/mail"
	"net/smtp"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/stripe/stripe-go/v87"
)

// graceDays is how long a subscription outlasts its paid period, while Stripe retries a failed payment.
const graceDays = 7

// sell places one order for each item of a payment.
func (s *shop) sell(ctx context.Context, p *payment) error {
	items, err := s.licensedItems(ctx, p)
	if err != nil {
		return err
	}
	for _, item := range items {
		terms, err := s.terms(ctx, p, item)
		if err != nil {
			return err
		}
		if err := s.order(ctx, p, item, terms...); err != nil {
			return err
		}
	}
	return nil
}

// terms returns the flags that say what an item buys.
func (s *shop) terms(ctx context.Context, p *payment, item *stripe.LineItem) (flags []string, err error) {
	if edition := item.Price.Metadata["licet_edition"]; edition != "" {
		flags = append(flags, "--value=edition="+edition)
	}

	// All payments of a subscription add their days to one contract, which the first to arrive creates.
	if item.Price.Recurring != nil {
		days, err := s.paidDays(ctx, p.invoice)
		return append(flags, "--contract="+item.ID, fmt.Sprint("--seats=", item.Quantity),
			fmt.Sprint("--add-days=", days), fmt.Sprint("--grace-days=", graceDays)), err
	}

	flags = append(flags, fmt.Sprint("--add-seats=", item.Quantity))
	switch days := item.Price.Metadata["licet_days"]; days {
	case "":
		return nil, fmt.Errorf("price %s needs the metadata licet_days: a number, or unlimited", item.Price.ID)
	case "unlimited":
		return append(flags, "--expires=never"), nil
	default:
		return append(flags, "--add-days="+days), nil
	}
}

// refund takes back each order of a payment, even if the payment's own event has yet to arrive.
func (s *shop) refund(ctx context.Context, p *payment) error {
	items, err := s.licensedItems(ctx, p)
	if err != nil {
		return err
	}
	for _, item := range items {
		if err := s.order(ctx, p, item, "--refund"); err != nil {
			return err
		}
	}
	return nil
}

// order sells or refunds an item. Its reference names the payment, because Stripe may report that in several events.
func (s *shop) order(ctx context.Context, p *payment, item *stripe.LineItem, terms ...string) error {
	id := p.checkout.ID
	if p.isRenewal() {
		id = p.invoice.ID
	}
	flags := []string{
		"--key=" + s.signingKey, "--product=" + item.Price.Metadata["licet_product"], "--order=" + id + "/" + item.ID,
	}
	return s.customer(ctx, p, "add", append(flags, terms...)...)
}

// customer runs `licet customer VERB` for the buyer, and mails them the license key if the command prints one. A repeat
// of the order prints the key again, so Stripe's retry also makes up for a mail that has failed.
func (s *shop) customer(ctx context.Context, p *payment, verb string, flags ...string) error {
	// The address is the only text from the buyer that the shop uses. It must be nothing but an address.
	var buyer string
	if details := p.checkout.CustomerDetails; details != nil {
		buyer = strings.ToLower(details.Email)
	}
	if parsed, err := mail.ParseAddress(buyer); err != nil || parsed.Address != buyer {
		return fmt.Errorf("checkout %s has the invalid address %q", p.checkout.ID, buyer)
	}

	var problem bytes.Buffer
	args := slices.Concat([]string{"customer", verb, "--output=json"}, flags, []string{"--", buyer})
	command := exec.CommandContext(ctx, s.program, args...) //nolint:gosec // G204: no shell, and the buyer follows --
	command.Stderr = &problem
	output, err := command.Output()
	if err != nil {
		return fmt.Errorf("licet %q: %w: %s", args, err, &problem)
	}

	var result struct {
		Warnings []string `json:"warnings"`
		Desktops struct {
			LicenseKey string `json:"license_key"`
		} `json:"desktops"`
	}
	if err := json.Unmarshal(output, &result); err != nil {
		return err
	}
	slog.Info("ran licet", "args", args, "warnings", result.Warnings)
	if result.Desktops.LicenseKey == "" {
		return nil
	}
	return s.mailKey(buyer, result.Desktops.LicenseKey)
}

func (s *shop) mailKey(buyer, key string) error {
	message := fmt.Sprintf(`From: %s
To: %s
Date: %s
Subject: Your license key

Thank you for your order. Enter this key when the program asks for it:

    %s

Keep the key, because it also works for whatever you buy later with this address.
`, s.sender, &mail.Address{Address: buyer}, time.Now().Format(time.RFC1123Z), key)
	return smtp.SendMail(s.smtpServer, s.smtpAuth, s.sender.Address, []string{buyer}, []byte(message))
}
