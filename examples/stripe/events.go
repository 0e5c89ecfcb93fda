package main

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/stripe/stripe-go/v87"
)

// payment is a buyer's checkout, or a later invoice of the subscription that the checkout has started.
type payment struct {
	checkout *stripe.CheckoutSession
	// invoice is nil for a checkout without one. Only its id is certain to be set.
	invoice *stripe.Invoice
}

func (p *payment) isRenewal() bool {
	return p.invoice != nil && (p.checkout.Invoice == nil || p.checkout.Invoice.ID != p.invoice.ID)
}

// handle ignores other events, and payments that didn't begin with a checkout.
func (s *shop) handle(ctx context.Context, event stripe.Event) error {
	switch event.Type {
	case "checkout.session.completed", "checkout.session.async_payment_succeeded":
		return s.checkedOut(ctx, event)
	case "invoice.paid":
		return s.invoicePaid(ctx, event)
	case "charge.refunded":
		return s.refunded(ctx, event)
	case "charge.dispute.funds_withdrawn", "charge.dispute.closed":
		return s.disputed(ctx, event)
	}
	return nil
}

func (s *shop) checkedOut(ctx context.Context, event stripe.Event) error {
	var checkout stripe.CheckoutSession
	if err := json.Unmarshal(event.Data.Raw, &checkout); err != nil {
		return err
	}
	if checkout.PaymentStatus == stripe.CheckoutSessionPaymentStatusUnpaid {
		return nil // a bank debit takes days, and then has an event of its own
	}
	return s.sell(ctx, &payment{checkout: &checkout, invoice: checkout.Invoice})
}

func (s *shop) invoicePaid(ctx context.Context, event stripe.Event) error {
	var invoice stripe.Invoice
	if err := json.Unmarshal(event.Data.Raw, &invoice); err != nil {
		return err
	}
	if invoice.BillingReason != stripe.InvoiceBillingReasonSubscriptionCycle {
		return nil // the checkout's event sells the first period
	}

	p, err := s.paymentOfInvoice(ctx, &invoice)
	if p == nil {
		return err
	}
	return s.sell(ctx, p)
}

func (s *shop) refunded(ctx context.Context, event stripe.Event) error {
	var charge stripe.Charge
	if err := json.Unmarshal(event.Data.Raw, &charge); err != nil {
		return err
	}
	if !charge.Refunded {
		return nil // a partial refund doesn't say what the buyer gives up
	}

	p, err := s.findPayment(ctx, charge.PaymentIntent)
	if p == nil {
		return err
	}
	return s.refund(ctx, p)
}

// disputed suspends a buyer while their bank decides on a chargeback. The event's time lets licet ignore a suspension
// that arrives after the decision (rule M8).
func (s *shop) disputed(ctx context.Context, event stripe.Event) error {
	var dispute stripe.Dispute
	if err := json.Unmarshal(event.Data.Raw, &dispute); err != nil {
		return err
	}
	if dispute.Status == stripe.DisputeStatusWarningClosed {
		return nil // an inquiry withdraws no funds, so it has suspended nobody
	}
	p, err := s.findPayment(ctx, dispute.PaymentIntent)
	if p == nil {
		return err
	}
	items, err := s.licensedItems(ctx, p)
	if len(items) == 0 {
		return err
	}

	at := "--event-time=" + time.Unix(event.Created, 0).UTC().Format(time.RFC3339)
	switch dispute.Status {
	case stripe.DisputeStatusNeedsResponse, stripe.DisputeStatusUnderReview:
		return s.customer(ctx, p, "suspend", at, "--contact="+s.sender.Address)
	case stripe.DisputeStatusLost:
		if err := s.refund(ctx, p); err != nil {
			return err
		}
	}
	return s.customer(ctx, p, "resume", at)
}

// findPayment returns nil if no checkout has led to the payment.
func (s *shop) findPayment(ctx context.Context, intent *stripe.PaymentIntent) (*payment, error) {
	if intent == nil {
		return nil, nil
	}
	checkouts := s.stripe.V1CheckoutSessions.List(ctx, &stripe.CheckoutSessionListParams{PaymentIntent: &intent.ID})
	if found := checkouts.Data(); len(found) > 0 {
		return &payment{checkout: found[0]}, nil
	}

	// A subscription's payments belong to its invoices, even the first.
	paid := s.stripe.V1InvoicePayments.List(ctx, &stripe.InvoicePaymentListParams{
		Payment: &stripe.InvoicePaymentListPaymentParams{Type: new("payment_intent"), PaymentIntent: &intent.ID},
		Expand:  []*string{new("data.invoice")},
	})
	if err := errors.Join(checkouts.Err(), paid.Err()); err != nil || len(paid.Data()) == 0 {
		return nil, err
	}
	return s.paymentOfInvoice(ctx, paid.Data()[0].Invoice)
}

// paymentOfInvoice returns nil unless a checkout has started the invoice's subscription. The checkout still has the
// address under which licet knows the buyer, even if they have since changed it at Stripe.
func (s *shop) paymentOfInvoice(ctx context.Context, invoice *stripe.Invoice) (*payment, error) {
	if invoice.Parent == nil || invoice.Parent.SubscriptionDetails == nil {
		return nil, nil
	}
	query := &stripe.CheckoutSessionListParams{Subscription: &invoice.Parent.SubscriptionDetails.Subscription.ID}
	checkouts := s.stripe.V1CheckoutSessions.List(ctx, query)
	if len(checkouts.Data()) == 0 {
		return nil, checkouts.Err()
	}
	return &payment{checkout: checkouts.Data()[0], invoice: invoice}, nil
}

// licensedItems returns what a payment has bought, without the goods that need no license.
func (s *shop) licensedItems(ctx context.Context, p *payment) (items []*stripe.LineItem, err error) {
	query := &stripe.CheckoutSessionListLineItemsParams{Session: &p.checkout.ID}
	for item, err := range s.stripe.V1CheckoutSessions.ListLineItems(ctx, query).All(ctx) {
		if err != nil {
			return nil, err
		}
		if item.Price.Metadata["licet_product"] != "" && (item.Price.Recurring != nil || !p.isRenewal()) {
			items = append(items, item)
		}
	}
	return items, nil
}

// paidDays returns the length of the period that a subscription's invoice pays for. Only the lines have that period,
// because the invoice's own is the one before.
func (s *shop) paidDays(ctx context.Context, invoice *stripe.Invoice) (int64, error) {
	if invoice == nil {
		return 0, errors.New("the subscription has no invoice")
	}
	var latest stripe.Period
	lines := s.stripe.V1Invoices.ListLines(ctx, &stripe.InvoiceListLinesParams{Invoice: &invoice.ID})
	for line, err := range lines.All(ctx) {
		if err != nil {
			return 0, err
		}
		if line.Period.End > latest.End {
			latest = *line.Period
		}
	}

	const day = 24 * 60 * 60
	return (latest.End - latest.Start + day - 1) / day, nil
}
