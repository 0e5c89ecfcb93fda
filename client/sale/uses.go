package sale

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// Each order for a counted product is a pack with its own period, which the cluster counts by itself (rule X1). So the
// contract only has to last as long as its packs, and a refund can't touch any other order's uses.

// CountsUses reports whether the license is for a counted product.
func (l *License) CountsUses() bool { return l != nil && l.Products[l.Product].Uses != nil }

// takesPacks reports whether a further pack can join the license. A contract file stays as the vendor has written it.
func (l *License) takesPacks() bool {
	isSale := l.CountsUses() && l.doc.Sale != nil && len(l.doc.Products)+len(l.doc.Users) == 1
	return !l.ReadOnly && (isSale && len(l.orders) < signed.MaxOrders || HoldsOnlyRefunds(l.Contract))
}

func (d *Draft) hasPacks() bool { return d.order.AddUses > 0 || d.Stored.CountsUses() }

// checkModel refuses to mix seats and uses of one product.
func (d *Draft) checkModel() error {
	o := d.order
	for _, l := range d.Held {
		switch {
		case o.changesState(), HoldsOnlyRefunds(l.Contract):
		case l.CountsUses() && o.AddUses == 0:
			return refusedf("Add --add-uses, also to extend a trial. To take an order back, use --refund.",
				"%s has uses of %s, and no seats", o.Customer, o.Product)
		case !l.CountsUses() && o.AddUses > 0:
			return refusedf("Give the counted product another name.",
				"%s has seats of %s, so it can't also be sold by uses", o.Customer, o.Product)
		}
	}
	return nil
}

// writePacks returns the contract with the order, or nil if it stays as it is.
func (d *Draft) writePacks() (next *signed.Contract, err error) {
	o, old := d.order, new(signed.Contract)
	if d.Stored.CountsUses() {
		old = d.Stored.doc
	}
	var before, orders ledger
	if old.Sale != nil && old.Sale.Product == o.Product {
		before = old.Sale.Orders
	}

	switch {
	case o.changesState():
		orders, err = d.changeState(before)
	case o.TrialDays > 0:
		orders, err = d.enterTrialPack(slices.Clone(before))
	default:
		orders, err = d.enterPack(slices.Clone(before))
	}
	if err != nil || reflect.DeepEqual(orders, before) {
		return nil, err
	}
	if o.Action == Sell && d.WasRefunded() { // the result doesn't depend on which came first
		orders = orders.withState(signed.Refunded, d.now, d.isOwn)
	}
	return d.withPacks(old, orders), nil
}

func (d *Draft) enterPack(l ledger) (ledger, error) {
	e := d.newEntry(d.order)
	e.AddedUses, e.End = uint64(d.order.AddUses), cmp.Or(e.End, Never)
	if !e.Start.Before(e.End) {
		return nil, invalidf("--expires: %s is in the past; for a period that is over, add --from",
			humanize.LastDay(e.End))
	}
	return append(l, e), nil
}

// enterTrialPack begins a trial, or raises its totals. What was spent of it stays spent.
func (d *Draft) enterTrialPack(l ledger) (ledger, error) {
	isPurchase := func(x signed.Order) bool { return !x.Trial }
	hasBought := func(held *License) bool {
		return held.CountsUses() && held.TrialDays == 0 &&
			(held.doc.Sale == nil || slices.ContainsFunc(held.orders, isPurchase))
	}
	if slices.ContainsFunc(d.Held, hasBought) {
		return nil, &Error{
			Kind:   ErrBought,
			Detail: d.order.Customer + " has already bought " + d.order.Product + ", and gets no trial",
			Next:   "To give them further uses, use --add-uses with --order.",
		}
	}

	if len(l) == 0 {
		l = ledger{{Reference: d.order.Reference, Placed: d.now, Start: d.now, Trial: true}}
	}
	l[0].AddedUses = max(l[0].AddedUses, uint64(d.order.AddUses))
	l[0].End = latest(l[0].End, l[0].Start.AddDate(0, 0, int(d.order.TrialDays)))
	return l, nil
}

func (d *Draft) withPacks(old *signed.Contract, orders ledger) *signed.Contract {
	product := d.order.Product
	next := &signed.Contract{
		Start:    cmp.Or(old.Start, Never),
		Products: map[string]signed.Product{product: {Model: signed.Counted}},
		Uses:     map[string]signed.Allowance{product: old.Uses[product]},
		Sale:     &signed.Sale{Product: product, Orders: orders},
	}
	if d.Stored != nil {
		next.ID, next.Customer, next.Email = d.Stored.doc.ID, d.Stored.doc.Customer, d.Stored.doc.Email
	}
	for _, o := range orders {
		// The contract starts a day early, to allow for a wrong clock.
		next.Start = earliest(next.Start, earliest(o.Start, o.Placed).Truncate(oneDay).Add(-oneDay))
		next.Expiry = latest(next.Expiry, o.End)
	}
	if first := orders[0]; len(orders) == 1 && first.Trial {
		days := secondsBetween(first.Start, first.End) / uint64(oneDay/time.Second)
		next.TrialDays = uint32(min(days, signed.MaxTrialDays))
	}

	if next.Expiry.After(d.now) {
		d.after = []signed.Period{next.FirstPeriod(product)}
	}
	return next
}
