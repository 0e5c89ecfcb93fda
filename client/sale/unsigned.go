package sale

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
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
	p := l.periodInForce()
	rest := signed.Order{Placed: earliest(p.Start, now), Start: p.Start, End: p.Expiry, Seats: p.Seats}
	rest.OrderTerms = termsOf(p)

	// Take each purchase off the license, the latest first.
	var periods, changes ledger
	var highestTotal uint64
	blank := signed.Order{Placed: rest.Placed, Start: earliest(now, p.Expiry.Add(-time.Second))}
	for _, x := range slices.Backward(l.paidPurchases()) {
		highestTotal = max(highestTotal, x.TotalSeats)
		if x.Seconds > 0 {
			periods = append(periods, takePeriod(&rest, x, now))
		}
		if x.Opens && x.Seconds == 0 {
			rest.Reference = x.Reference
			continue
		}
		change := takeChange(&rest, x, blank)
		if x.Seconds == 0 || change.AddedSeats > 0 || !change.UpdatesUntil.IsZero() {
			changes = append(changes, change)
		}
	}
	if highestTotal > 0 && highestTotal < rest.Seats { // the others were added by hand
		blank.AddedSeats, rest.Seats = rest.Seats-highestTotal, highestTotal
		changes = append(changes, blank)
	}

	isPaid := rest.Seats > 0 || l.doc.Terms[l.Product].Uses != ""
	orders = withPlan(append(periods, rest), rest, isPaid)
	for _, o := range slices.Backward(changes) {
		o.Raises = o.Raises || isPaid && p.Expiry.Before(Never) // nothing says for which period they are
		orders = append(orders, o)
	}
	return orders
}

func (l *License) periodInForce() signed.Period {
	doc := l.doc
	for _, period := range doc.LaterPeriods() {
		if !period.Start.After(l.Start) {
			doc = period
		}
	}
	return doc.FirstPeriod(l.Product)
}

// withPlan reverses some periods, and gives them the seats and terms of rest.
func withPlan(periods ledger, rest signed.Order, isPaid bool) (orders ledger) {
	for _, o := range slices.Backward(periods) {
		o.Seats, o.OrderTerms = rest.Seats, rest.OrderTerms
		if !isPaid {
			o.State, o.Decided = signed.Refunded, o.Placed
		}
		if o.Start.Before(o.End) {
			orders = append(orders, o)
		}
	}
	return orders
}

// takePeriod returns the end of rest's period, which a purchase has bought.
func takePeriod(rest *signed.Order, x apiv1.Purchase, now time.Time) signed.Order {
	whole := secondsBetween(rest.Start, rest.End)
	start := signed.AddSeconds(rest.Start, whole-min(whole, x.Seconds))
	o := signed.Order{Reference: x.Reference, Placed: earliest(start, now), Start: start, End: rest.End}
	o.Follows = start.After(rest.Start)
	if o.Follows && o.End.Before(Never) {
		o.Seconds = secondsBetween(o.Start, o.End)
	}
	rest.End = start
	return o
}

// takeChange moves the seats and the updates that a purchase has added from rest into a change.
func takeChange(rest *signed.Order, x apiv1.Purchase, change signed.Order) signed.Order {
	change.Reference = x.Reference
	if !x.Opens && x.TotalSeats == 0 {
		change.AddedSeats = min(x.Seats, rest.Seats)
		rest.Seats -= change.AddedSeats
		change.Raises = change.AddedSeats < x.Seats
	}
	for _, term := range x.FormerTerms {
		seconds, err := strconv.ParseUint(strings.TrimPrefix(term, "updates-until="), 10, 40)
		former, present := signed.AddSeconds(time.Unix(0, 0), seconds), cmp.Or(rest.UpdatesUntil, Never)
		if err == nil && former.Before(present) {
			change.UpdatesUntil, rest.UpdatesUntil = cmp.Or(change.UpdatesUntil, present), former
		}
	}
	return change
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
		if isUsable && !slices.Contains(l.References, x.Reference+signed.RefundSuffix) {
			list = append(list, x)
		}
	}
	return list[max(len(list)-signed.MaxOrders/3, 0):] // each can become two orders
}

// keepsUnsignedValues reports whether a refunded purchase names former values, which nobody can vouch for.
func (d *Draft) keepsUnsignedValues() bool {
	return len(d.after) > 0 && slices.ContainsFunc(d.Stored.Purchases, func(x apiv1.Purchase) bool {
		isValue := func(term string) bool { return strings.HasPrefix(term, "value.") }
		return x.Reference == d.order.Reference && x.TotalSeats == 0 && slices.ContainsFunc(x.FormerTerms, isValue)
	})
}

// dropOrders rewrites the draft for a cluster whose upgrade isn't finalised, and reports whether that is possible.
func (d *Draft) dropOrders() bool {
	o, c := d.order, *d.Contract
	if c.Sale == nil || len(c.Sale.Later)+len(c.Uses) > 0 || o.Action >= Withhold {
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
