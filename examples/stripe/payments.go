package main

import (
	"context"
	"errors"
	"net/mail"
	"slices"
	"strings"

	"github.com/stripe/stripe-go/v87"
)

// payment is a buyer's checkout, or a later invoice of the subscription that the checkout has started.
type payment struct {
	checkout *stripe.CheckoutSession
	// buyer is the checkout's address. licet knows the buyer by it, even if they have since changed it at Stripe.
	buyer string
	items []*stripe.LineItem
	// invoice is nil for a checkout without one. Only its id is certain to be set.
	invoice *stripe.Invoice
}

func (p *payment) isFirst() bool {
	return p.invoice == nil || p.checkout.Invoice != nil && p.checkout.Invoice.ID == p.invoice.ID
}

// reference names what the payment buys of an item. It is the same in every event that reports the payment.
func (p *payment) reference(item string) string {
	if p.isFirst() {
		return p.checkout.ID + "/" + item
	}
	return p.invoice.ID + "/" + item
}

func (c *clerk) newPayment(
	ctx context.Context, checkout *stripe.CheckoutSession, invoice *stripe.Invoice,
) (*payment, error) {
	query := &stripe.CheckoutSessionListLineItemsParams{Session: &checkout.ID}
	items, err := collect(ctx, c.stripe.V1CheckoutSessions.ListLineItems(ctx, query))
	if err != nil {
		return nil, err
	}
	items = slices.DeleteFunc(items, func(item *stripe.LineItem) bool { return item.Price == nil })

	p := &payment{checkout: checkout, items: items, invoice: invoice}
	if checkout.CustomerDetails != nil {
		p.buyer = strings.ToLower(checkout.CustomerDetails.Email)
	}
	return p, nil
}

// isAddress checks the only text from the buyer that the shop uses. It must be nothing but an address.
func isAddress(buyer string) bool {
	parsed, err := mail.ParseAddress(buyer)
	return err == nil && parsed.Address == buyer
}

// findPayment returns nil if no checkout has led to the payment.
func (c *clerk) findPayment(ctx context.Context, intent *stripe.PaymentIntent) (*payment, error) {
	if intent == nil {
		return nil, nil
	}
	checkouts := c.stripe.V1CheckoutSessions.List(ctx, &stripe.CheckoutSessionListParams{PaymentIntent: &intent.ID})
	if found := checkouts.Data(); len(found) > 0 {
		return c.newPayment(ctx, found[0], found[0].Invoice)
	}

	// A subscription's payments belong to its invoices, even the first.
	paid := c.stripe.V1InvoicePayments.List(ctx, &stripe.InvoicePaymentListParams{
		Payment: &stripe.InvoicePaymentListPaymentParams{Type: new("payment_intent"), PaymentIntent: &intent.ID},
		Expand:  []*string{new("data.invoice")},
	})
	if err := errors.Join(checkouts.Err(), paid.Err()); err != nil || len(paid.Data()) == 0 {
		return nil, err
	}
	return c.paymentOfInvoice(ctx, paid.Data()[0].Invoice)
}

// paymentOfInvoice returns nil unless a checkout has started the invoice's subscription.
func (c *clerk) paymentOfInvoice(ctx context.Context, invoice *stripe.Invoice) (*payment, error) {
	if invoice == nil || invoice.Parent == nil || invoice.Parent.SubscriptionDetails == nil {
		return nil, nil
	}
	return c.paymentOfSubscription(ctx, invoice.Parent.SubscriptionDetails.Subscription, invoice)
}

func (c *clerk) paymentOfSubscription(
	ctx context.Context, subscription *stripe.Subscription, invoice *stripe.Invoice,
) (*payment, error) {
	if subscription == nil {
		return nil, nil
	}
	query := &stripe.CheckoutSessionListParams{Subscription: &subscription.ID}
	checkouts := c.stripe.V1CheckoutSessions.List(ctx, query)
	if len(checkouts.Data()) == 0 {
		return nil, checkouts.Err()
	}
	return c.newPayment(ctx, checkouts.Data()[0], invoice)
}

// collect reads all pages of a list.
func collect[T any](ctx context.Context, list *stripe.V1List[T]) (all []T, err error) {
	for element, err := range list.All(ctx) {
		if err != nil {
			return nil, err
		}
		all = append(all, element)
	}
	return all, nil
}
