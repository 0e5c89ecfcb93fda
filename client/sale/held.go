package sale

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// License is a contract that a customer has for a product.
type License struct {
	apiv1.Contract
	Product string
	// doc is the signed contract, and orders are its orders for the product.
	doc    *signed.Contract
	orders ledger
}

func readLicense(c apiv1.Contract, product string, now time.Time) (*License, error) {
	doc, err := signed.ReadContract(c.Document)
	if err != nil {
		return nil, fmt.Errorf("contract %s: %w", c.ID, err)
	}
	l := &License{Contract: c, Product: product, doc: doc}
	switch {
	case doc.Sale != nil && doc.Sale.Product == product:
		l.orders = doc.Sale.Orders
	case doc.TrialDays == 0:
		l.orders = l.ordersFromContract(now)
	}
	return l, nil
}

// IsOver reports whether the license grants nothing any more.
func (l *License) IsOver() bool { return l.Next == nil && (l.Ended || l.isEmpty()) }

// isEmpty reports whether the contract has no seats left, which tells a refund from an expiry.
func (l *License) isEmpty() bool {
	product := l.Products[l.Product]
	return product.Quantity == 0 && !l.CountsUses() && (product.Terms == nil || product.Terms.Uses == "")
}

// isTrial reports whether the license is a trial that no purchase follows.
func (l *License) isTrial() bool { return l.TrialDays > 0 && !slices.ContainsFunc(l.orders, hasPeriod) }

// HoldsOnlyRefunds reports whether a contract was written just to record the refunds of orders that hadn't arrived.
func HoldsOnlyRefunds(c apiv1.Contract) bool {
	isPayment := func(reference string) bool { return !strings.HasSuffix(reference, signed.RefundSuffix) }
	return c.Ended && c.Revision == firstEndedRevision && len(c.Purchases)+len(c.Orders) == 0 &&
		len(c.References) > 0 && !slices.ContainsFunc(c.References, isPayment)
}

func (l *License) wasBought() bool { return !l.isTrial() && !HoldsOnlyRefunds(l.Contract) }

// bareID returns a contract's id without its vendor.
func bareID(c apiv1.Contract) string { return c.ID[strings.Index(c.ID, ":")+1:] }

func (l ledger) withReference(reference string) ledger {
	return slices.DeleteFunc(slices.Clone(l), func(o signed.Order) bool { return o.Reference != reference })
}

func (l *License) hasOrder(reference string) bool {
	return reference != "" && (slices.Contains(l.References, reference) || len(l.orders.withReference(reference)) > 0)
}

// boughtNothing reports whether an order is known to have bought neither seats nor time.
func (l *License) boughtNothing(reference string) bool {
	own := l.orders.withReference(reference)
	buys := func(o signed.Order) bool {
		return o.AddedSeats > 0 || o.Raises || !o.End.IsZero() && (!o.Follows || o.Start.Before(o.End))
	}
	return len(own) > 0 && !slices.ContainsFunc(own, buys)
}

// isCorrectedBy reports whether the seller sends an order again that has bought nothing, as its warning advises.
func (l *License) isCorrectedBy(o Order) bool {
	addsDays := func(x signed.Order) bool { return x.Seconds > 0 }
	hadDays := slices.ContainsFunc(l.orders.withReference(o.Reference), addsDays)
	return l.boughtNothing(o.Reference) && (o.AddSeats > 0 || o.isPayment() && !hadDays)
}

// PaidOrders returns the references of the orders that weren't refunded, the latest first.
func (l *License) PaidOrders() []string {
	paid := slices.DeleteFunc(slices.Clone(l.References), func(reference string) bool {
		return strings.HasSuffix(reference, signed.RefundSuffix) ||
			slices.Contains(l.References, reference+signed.RefundSuffix)
	})
	slices.Reverse(paid)
	return paid
}

// withOrder returns the license that has a reference, or nil. It prefers one for which the order has paid.
func (d *Draft) withOrder(reference string) (found *License) {
	for _, l := range d.Held {
		if l.hasOrder(reference) && (found == nil || found.boughtNothing(reference)) {
			found = l
		}
	}
	return found
}

// WasRefunded reports whether the cluster had a refund for the order's reference.
func (d *Draft) WasRefunded() bool {
	return d.order.Reference != "" && d.withOrder(d.order.Reference+signed.RefundSuffix) != nil
}

// chooseLicense finds the contract that the order changes, whoever has signed it.
func (d *Draft) chooseLicense() error {
	o := d.order
	known := d.withOrder(d.Request.Reference)
	if known != nil && !known.isCorrectedBy(o) {
		d.Stored, d.IsRepeat = known, true
		return nil
	}
	if o.changesState() {
		d.Stored = d.withOrder(o.Reference)
		i := slices.IndexFunc(d.Held, func(l *License) bool { return !l.ReadOnly })
		if d.Stored == nil && i >= 0 {
			d.Stored = d.Held[i] // any of the seller's contracts can keep an early refund
		}
		return nil
	}
	if o.AddUses > 0 {
		if i := slices.IndexFunc(d.Held, (*License).takesPacks); i >= 0 {
			d.Stored = d.Held[i]
		}
		return nil
	}

	candidates := slices.DeleteFunc(slices.Clone(d.Held), func(l *License) bool { return !d.mayChange(l) })
	if len(candidates) == 0 && o.Contract != "" && !o.isLicense() && o.TrialDays == 0 {
		return refusedf("If its first order is still on its way, send this one again afterwards. "+
			"Otherwise, leave out --contract, or take the id from `licet contract list`.",
			"%s has no contract or order %s for %s", o.Customer, o.Contract, o.Product)
	}
	return d.chooseAmong(candidates)
}

func (d *Draft) mayChange(l *License) bool {
	switch named := d.order.Contract; {
	case d.withOrder(named) != nil:
		return d.withOrder(named) == l
	case named != "":
		return named == l.ID || named == bareID(l.Contract)
	case !l.wasBought():
		return !l.ReadOnly // a shop's sale follows somebody else's trial with a contract of its own
	}
	return d.order.AddSeats == 0 || !d.order.hasPeriod() // a further copy is a license of its own
}

// chooseAmong prefers running licenses to ended ones, and purchases to trials.
func (d *Draft) chooseAmong(candidates []*License) error {
	for _, over := range []bool{false, true} {
		for _, trial := range []bool{false, true} {
			isOther := func(l *License) bool { return l.IsOver() != over || l.isTrial() != trial }
			alike := slices.DeleteFunc(slices.Clone(candidates), isOther)
			if len(alike) > 1 && !over {
				return d.severalLicensesError(alike)
			}
			if len(alike) > 0 {
				d.Stored = slices.MaxFunc(alike, func(a, b *License) int { return a.Ends.Compare(b.Ends) })
				return nil
			}
		}
	}
	return nil
}

func (d *Draft) severalLicensesError(list []*License) error {
	var described []string
	for _, l := range list {
		described = append(described, l.ID+" ("+l.String()+")")
	}
	return refusedf("Name the one to change with --contract. The flags then apply to it alone.",
		"%s has several contracts for %s: %s", d.order.Customer, d.order.Product, humanize.AbbreviateList(described))
}
