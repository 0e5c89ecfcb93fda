package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stripe/stripe-go/v87"
)

// plan is the price and the quantity that an item of a subscription has for a period.
type plan struct {
	item       string
	price      *stripe.Price
	quantity   int64
	start, end int64
	// These are from an invoice's line. A credit returns the unused time of an earlier plan.
	amount                int64
	isProration, isCredit bool
}

// license is what stays the same through a change of plan.
type license struct{ item, product string }

func (x plan) license() license { return license{x.item, product(x.price)} }

// paidPlans returns what a payment pays for.
func (c *clerk) paidPlans(ctx context.Context, p *payment) ([]plan, error) {
	if p.invoice == nil {
		// The time before the first billing date can be free, and then has no invoice. It is over once there is one.
		subscription, err := c.subscription(ctx, p)
		if err != nil || subscription.LatestInvoice != nil {
			return nil, err
		}
		return currentPlans(subscription)
	}

	lines, err := c.lines(ctx, p, p.invoice)
	return latestPlans(lines), err
}

// latestPlans returns the last plan of each license on an invoice. Earlier ones are already history.
func latestPlans(lines []plan) (plans []plan) {
	balance, hasCredit := map[license]int64{}, map[license]bool{}
	for _, line := range lines {
		key := line.license()
		balance[key] += line.amount
		switch i := slices.IndexFunc(plans, func(other plan) bool { return other.license() == key }); {
		case line.isCredit:
			hasCredit[key] = true
		case i < 0:
			plans = append(plans, line)
		case line.start == plans[i].start && !line.isProration && !plans[i].isProration:
			plans[i].quantity += line.quantity // a graduated price has a line for each tier
			plans[i].amount += line.amount
		case line.start >= plans[i].start:
			plans[i] = line
		}
	}

	// The credit covers a downgrade, so it is the earlier payment that pays for it. See follow.
	isDowngrade := func(x plan) bool { return x.isProration && hasCredit[x.license()] && balance[x.license()] <= 0 }
	return slices.DeleteFunc(plans, isDowngrade)
}

// endedPlans returns the time that an invoice's lines have credited by now, unless another plan replaces it.
func endedPlans(lines []plan) (ended []plan) {
	now := time.Now().Unix()
	for _, credit := range lines {
		isReplaced := slices.ContainsFunc(lines, func(x plan) bool {
			return !x.isCredit && x.license() == credit.license() && x.quantity > 0 && x.end >= credit.end
		})
		if credit.isCredit && credit.start <= now && now < credit.end && !isReplaced {
			ended = append(ended, credit)
		}
	}
	return ended
}

// lines returns the lines of an invoice that belong to a subscription's items. Only the lines have the paid period,
// because the invoice's own is the one before.
func (c *clerk) lines(ctx context.Context, p *payment, invoice *stripe.Invoice) (plans []plan, err error) {
	lines, err := collect(ctx, c.stripe.V1Invoices.ListLines(ctx, &stripe.InvoiceListLinesParams{Invoice: &invoice.ID}))
	for _, line := range lines {
		switch {
		case line.Parent == nil || line.Parent.Type == "invoice_item_details":
			continue
		case line.Parent.SubscriptionItemDetails == nil:
			return nil, unknown("type of invoice line", line.Parent.Type)
		case line.Period == nil || line.Pricing == nil || line.Pricing.PriceDetails == nil ||
			line.Pricing.PriceDetails.Price == nil:
			return nil, fmt.Errorf("line %s of invoice %s lacks its period or its price", line.ID, invoice.ID)
		}
		price, err := c.price(ctx, p, line.Pricing.PriceDetails.Price.ID)
		if err != nil {
			return nil, err
		}
		details := line.Parent.SubscriptionItemDetails
		namesCredited := details.ProrationDetails != nil && details.ProrationDetails.CreditedItems != nil
		plans = append(plans, plan{
			item: details.SubscriptionItem, price: price, quantity: line.Quantity,
			start: line.Period.Start, end: line.Period.End, amount: line.Amount, isProration: details.Proration,
			isCredit: line.Amount < 0 || namesCredited,
		})
	}
	return plans, err
}

// currentPlans returns the plans of a subscription in good standing. Any other only keeps what it has paid for.
func currentPlans(subscription *stripe.Subscription) (plans []plan, err error) {
	switch subscription.Status {
	case "trialing", "active":
	case "incomplete", "incomplete_expired", "past_due", "unpaid", "paused", stripe.SubscriptionStatusCanceled:
		return nil, nil
	default:
		return nil, unknown("subscription status", subscription.Status)
	}
	if subscription.Items == nil {
		return nil, fmt.Errorf("subscription %s lacks its items", subscription.ID)
	}
	for _, item := range subscription.Items.Data {
		if item.Price != nil {
			plans = append(plans, plan{
				item: item.ID, price: item.Price, quantity: item.Quantity,
				start: item.CurrentPeriodStart, end: item.CurrentPeriodEnd,
			})
		}
	}
	return plans, nil
}

// subscription returns the subscription as it is now, which may be newer than the event.
func (c *clerk) subscription(ctx context.Context, p *payment) (*stripe.Subscription, error) {
	return c.stripe.V1Subscriptions.Retrieve(ctx, p.checkout.Subscription.ID, nil)
}

// price asks Stripe only for a price that the checkout didn't have.
func (c *clerk) price(ctx context.Context, p *payment, id string) (*stripe.Price, error) {
	for _, item := range p.items {
		if item.Price.ID == id {
			return item.Price, nil
		}
	}
	return c.stripe.V1Prices.Retrieve(ctx, id, nil)
}
