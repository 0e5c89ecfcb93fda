package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/client/sale"
	"github.com/stripe/stripe-go/v87"
)

// handle ignores other events, and payments that didn't begin with a checkout.
func (c *clerk) handle(ctx context.Context, event stripe.Event) error {
	switch event.Type {
	case "checkout.session.completed", "checkout.session.async_payment_succeeded":
		return dispatch(ctx, event, c.checkedOut)
	case "invoice.paid":
		return dispatch(ctx, event, c.invoicePaid)
	case "customer.subscription.updated":
		return dispatch(ctx, event, c.subscriptionUpdated)
	case "charge.refunded":
		return dispatch(ctx, event, c.refunded)
	case "charge.dispute.funds_withdrawn", "charge.dispute.funds_reinstated", "charge.dispute.closed":
		return dispatch(ctx, event, func(ctx context.Context, dispute *stripe.Dispute) error {
			return c.disputed(ctx, dispute, time.Unix(event.Created, 0))
		})
	}
	return nil
}

// dispatch passes an event's object to its handler.
func dispatch[T any](ctx context.Context, event stripe.Event, handler func(context.Context, *T) error) error {
	if event.Data == nil {
		return errors.New("the event has no data")
	}
	var object T
	if err := json.Unmarshal(event.Data.Raw, &object); err != nil {
		return err
	}
	return handler(ctx, &object)
}

// unknown makes an event fail, so that the vendor sees a value that Stripe has introduced, and can resend the event.
func unknown[T ~string](field string, value T) error {
	return fmt.Errorf("the shop doesn't know the %s %q", field, value)
}

func (c *clerk) checkedOut(ctx context.Context, checkout *stripe.CheckoutSession) error {
	switch checkout.PaymentStatus {
	case "paid", "no_payment_required":
	case "unpaid":
		return nil // a bank debit takes days, and then has an event of its own
	default:
		return unknown("payment status", checkout.PaymentStatus)
	}
	if checkout.Mode == "setup" {
		return nil // it only saves a payment method
	}

	p, err := c.newPayment(ctx, checkout, checkout.Invoice)
	if err != nil {
		return err
	}
	return c.apply(ctx, p, sale.Sell, time.Time{})
}

func (c *clerk) invoicePaid(ctx context.Context, invoice *stripe.Invoice) error {
	p, err := c.paymentOfInvoice(ctx, invoice)
	if p == nil {
		return err
	}
	switch invoice.BillingReason {
	case "subscription_create", "subscription_cycle", "subscription_update", "subscription_threshold", "subscription",
		"automatic_pending_invoice_item_invoice", "manual", "quote_accept", "":
		// Whatever has caused an invoice, its lines say what it pays for.
	case "upcoming":
		return nil // a preview
	default:
		return unknown("billing reason", invoice.BillingReason)
	}

	if p.isFirst() && p.checkout.PaymentStatus != "unpaid" {
		return nil // the checkout's event sells the same, and one mail is enough
	}
	return c.apply(ctx, p, sale.Sell, time.Time{})
}

func (c *clerk) subscriptionUpdated(ctx context.Context, subscription *stripe.Subscription) error {
	p, err := c.paymentOfSubscription(ctx, subscription, nil)
	if p == nil {
		return err
	}
	return c.follow(ctx, p)
}

func (c *clerk) refunded(ctx context.Context, charge *stripe.Charge) error {
	if !charge.Refunded {
		return nil // a partial refund doesn't say what the buyer gives up
	}
	p, err := c.findPayment(ctx, charge.PaymentIntent)
	if p == nil {
		return err
	}
	return c.apply(ctx, p, sale.Refund, time.Time{})
}

// disputed withholds what a payment has bought, for as long as the buyer's bank has the money. With the event's time,
// licet ignores an event that a later one has overtaken.
func (c *clerk) disputed(ctx context.Context, dispute *stripe.Dispute, at time.Time) error {
	p, err := c.findPayment(ctx, dispute.PaymentIntent)
	if p == nil {
		return err
	}
	switch dispute.Status {
	case "warning_needs_response", "warning_under_review", "warning_closed":
		return nil // an inquiry withdraws no funds
	case "needs_response", "under_review", "appeal_needs_response", "appeal_under_review", "lost":
		return c.apply(ctx, p, sale.Withhold, at) // a refund would be final, but an appeal can still succeed
	case "won":
		return c.apply(ctx, p, sale.Resume, at)
	case "prevented": // the buyer has either withdrawn the complaint, or got their money back without a chargeback
		if withdrawn(dispute) > 0 {
			return c.apply(ctx, p, sale.Refund, time.Time{})
		}
		return c.apply(ctx, p, sale.Resume, at)
	}
	return unknown("dispute status", dispute.Status)
}

// withdrawn returns the amount that a dispute has taken from the vendor, without fees.
func withdrawn(dispute *stripe.Dispute) (amount int64) {
	for _, transaction := range dispute.BalanceTransactions {
		amount -= transaction.Amount
	}
	return amount
}
