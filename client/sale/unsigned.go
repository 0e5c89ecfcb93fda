package sale

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// Contract files have no signed orders, and neither have the sales of a cluster that can still return to 0.9.0.

// ordersFromContract returns orders that grant exactly what a contract without signed orders does.
//
// The contract's purchases say which payment has brought which part, so that it can still be refunded. Whoever has a
// shop's token can make them up, so they only divide the signed seats and dates, and never add to them.
func (l *License) ordersFromContract(now time.Time) (orders ledger) {
	doc := l.doc
	for _, period := range doc.LaterPeriods() {
		if !period.Start.After(l.Start) {
			doc = period
		}
	}
	p := doc.FirstPeriod(l.Product)
	base := signed.Order{Placed: earliest(p.Start, now), Start: p.Start, End: p.Expiry, Seats: p.Seats, OrderTerms: termsOf(p)}

	var changes ledger
	changed := earliest(now, p.Expiry.Add(-time.Second))
	var highestTotal uint64
	for _, x := range slices.Backward(l.paidPurchases()) {
		highestTotal = max(highestTotal, x.TotalSeats)
		change := signed.Order{Reference: x.Reference, Placed: base.Placed, Start: changed}
		if !x.Opens && x.TotalSeats == 0 {
			change.AddedSeats = min(x.Seats, base.Seats)
			base.Seats -= change.AddedSeats
		}
		if seconds := min(x.Seconds, secondsBetween(base.Start, base.End)); seconds > 0 {
			start := time.Unix(base.End.Unix()-int64(seconds), 0).UTC() //nolint:gosec // G115: it lies between two times
			renewal := signed.Order{Reference: x.Reference, Placed: earliest(start, now), Start: start, End: base.End}
			if renewal.Follows = start.After(base.Start); renewal.Follows && base.End.Before(Never) {
				renewal.Seconds = seconds
			}
			orders, base.End = append(orders, renewal), start
		} else if x.Opens {
			base.Reference = x.Reference
		}
		if change.AddedSeats > 0 || x.Seconds == 0 && !x.Opens {
			changes = append(changes, change)
		}
	}
	if byHand := base.Seats - min(base.Seats, cmp.Or(highestTotal, base.Seats)); byHand > 0 {
		changes = append(changes, signed.Order{Placed: base.Placed, Start: changed, AddedSeats: byHand, Raises: true})
		base.Seats -= byHand
	}
	return slices.Concat(statingPlan(append(orders, base), base, doc.Terms[l.Product].Uses != ""), changes)
}

// statingPlan gives periods, of which the latest comes first, the plan of base, and returns them by their start.
func statingPlan(periods ledger, base signed.Order, usesUnits bool) (orders ledger) {
	for _, o := range slices.Backward(periods) {
		o.Seats, o.OrderTerms = base.Seats, base.OrderTerms
		if base.Seats == 0 && !usesUnits {
			o.State, o.Decided = signed.Refunded, o.Placed
		}
		if o.Start.Before(o.End) {
			orders = append(orders, o)
		}
	}
	return orders
}

func secondsBetween(start, end time.Time) uint64 {
	return uint64(max(end.Unix()-start.Unix(), 0))
}

// paidPurchases returns the purchases since the license began, except those that were refunded.
func (l *License) paidPurchases() (list []apiv1.Purchase) {
	for _, x := range l.Purchases {
		if x.Opens {
			list = nil
		}
		isUsable := signed.CheckText("", x.Reference, signed.MaxReference) == nil
		if isUsable && !slices.Contains(l.References, x.Reference+refundSuffix) {
			list = append(list, x)
		}
	}
	return list[max(len(list)-signed.MaxOrders/3, 0):] // each can become two orders
}

// dropOrders rewrites the draft for a cluster whose upgrade isn't finalised, and reports whether that is possible.
func (d *Draft) dropOrders() bool {
	o, c := d.order, *d.Contract
	if c.Sale == nil || len(c.Sale.Later) > 0 || o.Action >= Withhold {
		return false
	}
	c.Sale, d.Contract = nil, &c
	if o.Action != Sell || o.Reference == "" && !d.Opens || len(d.after) == 0 {
		return true
	}

	before, after := signed.Period{Expiry: d.now}, d.after[0]
	if len(d.before) > 0 {
		before = d.before[0]
	} else if !d.Opens {
		before.Seats = after.Seats
	}
	x := &apiv1.Purchase{Reference: o.Reference, Opens: d.Opens, Seats: after.Seats - min(after.Seats, before.Seats)}
	if !d.Opens || after.Expiry.Before(Never) {
		x.Seconds = secondsBetween(before.Expiry, after.Expiry)
	}
	if o.isLicense() {
		x.TotalSeats = uint64(o.Seats)
	}
	d.Request.Purchase = x
	return true
}
