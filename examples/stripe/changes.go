package main

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client/sale"
)

// A change of plan often has no payment of its own: Stripe bills it with the next period, or a credit covers it. The
// shop sells such a change as an order that depends on the payment before it. The change ends with that payment's
// period, and is refunded, withheld and resumed with it.

// changePrefix begins the reference of such an order.
const changePrefix = "change/"

// follow brings a subscription's licenses up to date. It compares the present state at Stripe with the orders in licet,
// so it doesn't matter which event has led to it.
func (c *clerk) follow(ctx context.Context, p *payment) error {
	if !isAddress(p.buyer) {
		return nil // the shop has sold nothing to this address
	}
	c.following.Lock()
	defer c.following.Unlock()
	for _, step := range []func(context.Context, *payment, history) error{
		c.followCredits, c.followPayments, c.followPlans,
	} {
		orders, err := c.history(ctx, p.buyer)
		if err == nil {
			err = step(ctx, p, orders)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// followCredits takes back the payments whose remaining time an invoice has credited, unless the license goes on with
// another plan. That happens when a buyer drops an item, or changes to another product or to a shorter period.
func (c *clerk) followCredits(ctx context.Context, p *payment, orders history) error {
	if p.invoice == nil {
		return nil
	}
	lines, err := c.lines(ctx, p, p.invoice)
	if err != nil {
		return err
	}
	for _, credit := range endedPlans(lines) {
		contract, err := c.contract(ctx, p, credit.item, credit.price)
		if err != nil {
			return err
		}
		for _, o := range orders {
			isCredited := contractOf(o) == contract && o.Start.Unix() < credit.start && credit.start < o.End.Unix()
			if !isCredited || o.Trial || o.State == "refunded" {
				continue
			}
			refund := sale.Order{Product: o.Product, Reference: o.Reference, Action: sale.Refund}
			if _, err := c.place(ctx, p.buyer, refund); err != nil {
				return err
			}
		}
	}
	return nil
}

// followPayments gives each change the state of its payment.
func (c *clerk) followPayments(ctx context.Context, p *payment, orders history) error {
	actions := map[string]sale.Action{"paid": sale.Resume, "withheld": sale.Withhold, "refunded": sale.Refund}
	for _, change := range orders {
		if isPayment(change) || change.State == "refunded" {
			continue
		}
		paid := orders.latest(contractOf(change), change.Start, isPayment)
		if paid == nil || paid.State == change.State {
			continue
		}
		order := sale.Order{Product: change.Product, Reference: change.Reference, Action: actions[string(paid.State)]}
		if _, err := c.place(ctx, p.buyer, order); err != nil {
			return err
		}
	}
	return nil
}

// followPlans sells a change for each item whose plan differs from its license.
func (c *clerk) followPlans(ctx context.Context, p *payment, orders history) error {
	subscription, err := c.subscription(ctx, p)
	if err != nil {
		return err
	}
	plans, err := currentPlans(subscription)
	if err != nil {
		return err
	}
	for _, plan := range plans {
		plan.start = time.Now().Unix()
		wanted, err := c.planOrder(ctx, p, plan)
		if err != nil {
			return err
		}
		if wanted == nil {
			continue
		}
		if change, isNeeded := orders.change(*wanted); isNeeded {
			if _, err := c.place(ctx, p.buyer, change); err != nil {
				return err
			}
		}
	}
	return nil
}

// history has a buyer's orders that have a period.
type history []apiv1.SignedOrder

func (c *clerk) history(ctx context.Context, buyer string) (orders history, err error) {
	held, err := c.seller.Client.CustomerContracts(ctx, buyer)
	if err != nil {
		return nil, err
	}
	for _, contract := range held.Value.Contracts {
		orders = append(orders, contract.Orders...)
		if len(contract.Orders) > 0 || len(contract.Purchases) == 0 {
			continue
		}
		// A license from licet 0.9.0 lists no orders until it gets another. A new shop doesn't need this.
		for name, sold := range contract.Products {
			last := contract.Purchases[len(contract.Purchases)-1]
			if sold.Quantity > 0 && sold.Terms != nil {
				orders = append(orders, apiv1.SignedOrder{
					Reference: last.Reference, Product: name, State: "paid",
					Start: contract.Start, End: &contract.Expiry, Seats: sold.Quantity, Values: sold.Terms.Values,
				})
			}
		}
	}
	return slices.DeleteFunc(orders, func(o apiv1.SignedOrder) bool { return o.End == nil }), nil
}

// change returns the order that gives a license the wanted plan, for the rest of its paid period.
func (h history) change(wanted sale.Order) (_ sale.Order, isNeeded bool) {
	paid := h.latest(wanted.Contract, wanted.From, isPayment)
	if paid == nil || !isPaid(*paid) {
		return wanted, false
	}
	if paid.Trial {
		wanted.Reference = "" // a trial simply gets its new totals
		return wanted, wanted.TrialDays > 0
	}
	if paid.End.Before(wanted.Expires) {
		wanted.Expires = *paid.End
	}
	last := h.latest(wanted.Contract, wanted.Expires.Add(-time.Second), isPaid)
	if last == nil || last.Seats == uint64(wanted.Seats) &&
		last.Values["edition"] == wanted.Values["edition"] && last.Values["rank"] == wanted.Values["rank"] {
		return wanted, false
	}

	if !wanted.From.After(last.Start) {
		wanted.From = last.Start.Add(time.Second) // the order that starts last decides
	}
	wanted.Reference = fmt.Sprint(changePrefix, time.Now().UnixNano(), "/", wanted.Contract)
	return wanted, wanted.From.Before(wanted.Expires)
}

// latest returns the shop's order for a contract that has started last at a time, or nil. A trial comes before all.
func (h history) latest(contract string, at time.Time, counts func(apiv1.SignedOrder) bool) (found *apiv1.SignedOrder) {
	for _, o := range h {
		isLater := found == nil || found.Trial || !o.Trial && !o.Start.Before(found.Start)
		if isLater && contractOf(o) == contract && !o.Start.After(at) && counts(o) {
			found = &o
		}
	}
	return found
}

// contractOf relies on the shop's references, so it leaves out the orders that the vendor has placed by hand.
func contractOf(o apiv1.SignedOrder) string { return path.Base(o.Reference) }

func isPayment(o apiv1.SignedOrder) bool { return !strings.HasPrefix(o.Reference, changePrefix) }

func isPaid(o apiv1.SignedOrder) bool { return o.State == "paid" }
