package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/licet/licet/client/sale"
	"github.com/stripe/stripe-go/v87"
)

const (
	// graceDays is how long a subscription outlasts its paid period, while Stripe retries a failed payment.
	graceDays = 7
	// trialGraceDays bridges the hour that Stripe waits after a trial, before it collects the first payment.
	trialGraceDays = 1
)

// apply sells, refunds, withholds or resumes each order of a payment. at is the time of a dispute's event.
func (c *clerk) apply(ctx context.Context, p *payment, action sale.Action, at time.Time) error {
	orders, err := c.orders(ctx, p)
	if err != nil {
		return err
	}
	for _, order := range orders {
		if action != sale.Sell {
			if order.TrialDays > 0 {
				continue // the payment was for something else in the checkout
			}
			order = sale.Order{Product: order.Product, Reference: order.Reference, Action: action, EventTime: at}
		}
		key, err := c.place(ctx, p.buyer, order)
		if err == nil && key != "" {
			err = c.mailer.sendKey(ctx, p.buyer, key)
		}
		if err != nil {
			return err
		}
	}
	if p.checkout.Subscription == nil {
		return nil
	}
	return c.follow(ctx, p)
}

// place sends an order to licet, and returns the key of a new buyer. A repeat of the order returns the key again, so
// Stripe's retry also makes up for a mail that has failed.
func (c *clerk) place(ctx context.Context, buyer string, order sale.Order) (key string, err error) {
	if !isAddress(buyer) {
		return "", fmt.Errorf("order %s has the invalid address %q", order.Reference, buyer)
	}
	order.Customer = buyer
	result, err := c.sell(ctx, order)
	if err != nil {
		return "", fmt.Errorf("order %s: %w", order.Reference, err)
	}
	slog.Info("placed an order", "reference", order.Reference, "warnings", result.Setup.Warnings)
	if token := result.Setup.Desktops; token != nil {
		key = token.LicenseKey
	}
	return key, nil
}

// sell takes a trial with both its days and its period. A buyer who has bought the product before can't have a trial in
// licet, so they get the period that Stripe has promised them as an ordinary order.
func (c *clerk) sell(ctx context.Context, order sale.Order) (*sale.Result, error) {
	if order.TrialDays > 0 {
		trial := order
		trial.From, trial.Expires = time.Time{}, time.Time{}
		if result, err := c.seller.Sell(ctx, trial); !errors.Is(err, sale.ErrBought) {
			return result, err
		}
		order.TrialDays = 0
	}
	return c.seller.Sell(ctx, order)
}

// orders returns what a payment buys, without the goods that need no license.
func (c *clerk) orders(ctx context.Context, p *payment) (orders []sale.Order, err error) {
	if p.checkout.Subscription != nil {
		orders, err = c.subscriptionOrders(ctx, p)
	}
	if err != nil || !p.isFirst() {
		return orders, err
	}

	for _, item := range p.items {
		if product(item.Price) == "" || item.Price.Recurring != nil || item.Quantity == 0 {
			continue
		}
		order, err := oneTimeOrder(p, item)
		if err != nil {
			return nil, err
		}
		orders = append(orders, order)
	}
	return orders, nil
}

// oneTimeOrder returns the order for an item with a one-time price, which sells either seats or packs of uses.
func oneTimeOrder(p *payment, item *stripe.LineItem) (sale.Order, error) {
	price := item.Price
	order := sale.Order{Product: product(price), Reference: p.reference(item.ID)}
	switch uses, err := strconv.ParseInt(price.Metadata["licet_uses"], 10, 32); {
	case price.Metadata["licet_uses"] == "":
		order.AddSeats, order.Values = count(item.Quantity), values(price)
	case err == nil && uses > 0:
		order.AddUses = count(uses * int64(count(item.Quantity)))
	default:
		return order, fmt.Errorf("price %s needs a positive number in the metadata licet_uses", price.ID)
	}

	text := price.Metadata["licet_days"]
	switch days, err := strconv.ParseUint(text, 10, 32); {
	case text == "unlimited":
		order.Expires = sale.Never
	case err == nil && days > 0:
		order.AddDays = uint32(days)
	default:
		return order, fmt.Errorf("price %s needs the metadata licet_days: a number, or unlimited", price.ID)
	}
	return order, nil
}

// subscriptionOrders returns an order for each item of a subscription that a payment pays for.
func (c *clerk) subscriptionOrders(ctx context.Context, p *payment) (orders []sale.Order, err error) {
	plans, err := c.paidPlans(ctx, p)
	if err != nil {
		return nil, err
	}
	for _, plan := range plans {
		order, err := c.planOrder(ctx, p, plan)
		if err != nil {
			return nil, err
		}
		if order != nil {
			orders = append(orders, *order)
		}
	}
	return orders, nil
}

// planOrder returns nil if the plan needs no license.
func (c *clerk) planOrder(ctx context.Context, p *payment, plan plan) (*sale.Order, error) {
	price := plan.price
	if product(price) == "" {
		return nil, nil
	}
	if price.Recurring != nil && price.Recurring.UsageType == "metered" {
		return nil, fmt.Errorf("price %s is metered, so its quantity is no number of seats", price.ID)
	}
	contract, err := c.contract(ctx, p, plan.item, price)
	if err != nil || plan.quantity == 0 {
		return nil, err
	}

	order := &sale.Order{
		Product: product(price), Contract: contract, Reference: p.reference(contract),
		Seats: count(plan.quantity), Values: values(price),
		From: time.Unix(plan.start, 0), Expires: time.Unix(plan.end, 0), GraceDays: new(uint32(graceDays)),
	}
	if plan.amount != 0 {
		return order, nil
	}
	return c.withTrial(ctx, p, order)
}

// withTrial makes a free order a trial, if it lies in the subscription's trial. It returns nil once that is over.
func (c *clerk) withTrial(ctx context.Context, p *payment, order *sale.Order) (*sale.Order, error) {
	subscription, err := c.subscription(ctx, p)
	if err != nil {
		return nil, err
	}
	switch start := order.From.Unix(); {
	case start < subscription.TrialStart || start >= subscription.TrialEnd:
		return order, nil
	case subscription.TrialEnd <= time.Now().Unix():
		return nil, nil
	}

	// The days count from the subscription's beginning, because the extension of a trial states its total.
	const day = 24 * 60 * 60
	order.TrialDays = count((subscription.TrialEnd - subscription.Created + day - 1) / day)
	order.Expires, order.GraceDays = time.Unix(subscription.TrialEnd, 0), new(uint32(trialGraceDays))
	return order, nil
}

// contract returns the id of the license for an item of a subscription. That is the id of the item in the checkout,
// also after a change of its price. An item that came later, or now has another product, gets a license of its own.
func (c *clerk) contract(ctx context.Context, p *payment, item string, price *stripe.Price) (string, error) {
	firstPrice := price.ID
	if first := p.checkout.Invoice; first != nil {
		lines, err := c.lines(ctx, p, first)
		if err != nil {
			return "", err
		}
		if i := slices.IndexFunc(lines, func(line plan) bool { return line.item == item }); i >= 0 {
			firstPrice = lines[i].price.ID
		}
	}
	for _, bought := range p.items {
		if bought.Price.ID == firstPrice && product(bought.Price) == product(price) {
			return bought.ID, nil
		}
	}
	return item + "-" + product(price), nil
}

func product(price *stripe.Price) string { return price.Metadata["licet_product"] }

// values has an empty value for what a price lacks, which removes that of an earlier plan.
func values(price *stripe.Price) map[string]string {
	return map[string]string{"edition": price.Metadata["licet_edition"], "rank": price.Metadata["licet_rank"]}
}

// count leaves it to licet to reject a number that is too large.
func count(n int64) uint32 { return uint32(min(max(n, 0), math.MaxUint32)) }
