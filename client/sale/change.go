package sale

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// This file enters an order into a license's ledger.

// enter returns the ledger with an order that sells or reduces.
func (d *Draft) enter(l ledger, o Order) (ledger, error) {
	isOver := len(remaining(l.periods(d.line), d.now)) == 0
	switch {
	case (o.OfflineDays != nil || o.Moves != nil) && !isForActivation(d.line.Borrow):
		return nil, d.needsFileError("has no terms for activated computers")
	case !o.Expires.IsZero() && !o.Expires.After(d.now) && o.From.IsZero():
		return d.endLicense(l)
	case o.isPayment():
		return d.enterPayment(l, o, isOver)
	case !isOver:
		return d.enterTotals(l, o)
	case !o.Expires.IsZero():
		return d.begin(l, o), nil
	case d.Stored == nil:
		return nil, invalidf("give either --expires, with a date or never, or --trial-days")
	}
	return nil, refusedf("To sell it again, add --expires, with a date or never.",
		"the license of %s for %s has ended", o.Customer, o.Product)
}

// endLicense refunds all orders.
func (d *Draft) endLicense(l ledger) (ledger, error) {
	o := d.order
	switch day := humanize.LastDay(o.Expires); {
	case o.isPayment():
		return nil, invalidf("--expires: %s is in the past; for a period that is over, add --from", day)
	case o.Action != Reduce:
		return nil, invalidf("--expires: %s is in the past; to end a license, add --reduce", day)
	case d.Stored == nil:
		return nil, refusedf("Check the customer and the product with `licet contract list`.",
			"%s has no license for %s that could end", o.Customer, o.Product)
	}
	d.Ends = true
	return l.withState(signed.Refunded, d.now, func(signed.Order) bool { return true }), nil
}

// withState returns a copy in which some orders have a state, unless they were refunded or decided on later.
func (l ledger) withState(state signed.OrderState, decided time.Time, isMeant func(signed.Order) bool) ledger {
	l = slices.Clone(l)
	for i, o := range l {
		isLater := decided.After(o.Decided) || decided.Equal(o.Decided) && state == signed.Paid
		if isMeant(o) && o.State != signed.Refunded && (isLater || state == signed.Refunded) {
			l[i].State, l[i].Decided = state, decided
		}
	}
	return l
}

// newEntry returns all that an order states, starting now or at its From.
func (d *Draft) newEntry(o Order) signed.Order {
	e := signed.Order{
		Reference: o.Reference, Placed: d.now, Start: cmp.Or(o.From, d.now), End: o.Expires,
		Seats: uint64(o.Seats), AddedSeats: uint64(o.AddSeats), OrderTerms: o.terms(),
	}
	if o.Action == Reduce {
		e.Reference = "" // it names the order that is reduced
	}
	if o.AddDays > 0 {
		e.End = signed.AddSeconds(e.Start, uint64(o.AddDays)*uint64(oneDay/time.Second))
	}
	return e
}

// begin adds the first order of a license, or the first after a lapse.
func (d *Draft) begin(l ledger, o Order) ledger {
	e := d.newEntry(o)
	e.Seats, e.AddedSeats = e.Seats+e.AddedSeats, 0
	if o.AddDays > 0 {
		e.Follows, e.Seconds = true, secondsBetween(e.Start, e.End)
	}
	if slices.ContainsFunc(l, isPaidBase) && o.isPayment() {
		return append(l, e)
	}
	if slices.ContainsFunc(l, isPaidBase) { // the order's totals apply, however short the break was
		l = d.withoutExcess(append(l, e), e.Seats)
		if len(flatten(e.OrderTerms)) > 0 {
			l = append(l, signed.Order{Reference: e.Reference, Placed: d.now, Start: d.now, OrderTerms: e.OrderTerms})
		}
		return l
	}
	if d.line.Uses == "" {
		e.Seats = max(e.Seats, 1)
	}
	if o.Contract == "" { // what was given for a refunded license has gone with it
		l = l.withState(signed.Refunded, d.now, func(x signed.Order) bool { return x.Reference == "" && !x.Trial })
	}
	return append(l, e)
}

func (d *Draft) enterPayment(l ledger, o Order, isOver bool) (ledger, error) {
	if !o.isLicense() && !slices.ContainsFunc(l, isBase) {
		return nil, refusedf("If their first order is still on its way, send this one again afterwards. "+
			"For a new license, give --add-seats with --add-days or --expires.",
			"%s has no purchase of %s to add to", o.Customer, o.Product)
	}
	e := d.newEntry(o)
	switch isStated := !o.From.IsZero(); {
	case o.isLicense() && isOver && !isStated:
		return d.begin(l, o), nil
	case o.AddSeats > 0 && o.hasPeriod() && o.Contract == "":
		e.Seats, e.AddedSeats = e.AddedSeats, 0 // a license of its own
	case isStated:
	case !o.hasPeriod():
		e.Start = d.changeTime(l)
	case o.AddSeats == 0:
		e.Follows, e.Seconds = true, secondsBetween(e.Start, e.End)
	}
	if o.From.IsZero() && !isOver && d.reducesUpdates(l) {
		return nil, d.reductionError("updates-until")
	}
	return append(l, e), nil
}

// changeTime is when a change starts: now, or in a grace period just before the license has expired.
func (d *Draft) changeTime(l ledger) time.Time {
	if periods := remaining(l.periods(d.line), d.now); len(periods) > 0 {
		return earliest(d.now, periods[0].Start)
	}
	return d.now
}

// enterTotals changes a running license to what an order states.
func (d *Draft) enterTotals(l ledger, o Order) (ledger, error) {
	if flag := d.reducingFlag(l); flag != "" && o.Action != Reduce {
		return nil, d.reductionError(flag)
	}
	change := d.newEntry(o)
	change.Start, change.End, change.Seats = d.changeTime(l), time.Time{}, 0
	if o.Action == Reduce {
		l = d.withoutExcess(l.reducedTo(o), uint64(o.Seats))
	}
	// A second payment for the same days counts if the first is refunded.
	_, end := l.placed()
	isExtended := o.Expires.After(end) || !o.Expires.IsZero() && change.Reference != ""
	if isExtended {
		l, _ = append(l, d.extension(l, o.Expires, change.Reference)).placed()
	}

	if seats := d.seatsNow(l); uint64(o.Seats) > seats {
		change.AddedSeats, change.Raises = uint64(o.Seats)-seats, true
	}
	if change.Reference == "" {
		l = l.withoutValues(change.Values)
	}
	if change.AddedSeats > 0 || len(flatten(change.OrderTerms)) > 0 || !isExtended && change.Reference != "" {
		l = append(l, change)
	}
	return l, nil
}

// extension returns an order for only the further days until an expiry, so that earlier ones can still be refunded. A
// refund never moves them before the license's start.
func (d *Draft) extension(l ledger, expiry time.Time, reference string) signed.Order {
	o := signed.Order{Reference: reference, Placed: d.now, End: expiry, Follows: true}
	if periods := remaining(l.periods(d.line), d.now); len(periods) > 0 {
		o.Placed = latest(d.now, periods[0].Start)
	}
	if _, end := l.placed(); expiry.Before(Never) {
		o.Seconds = secondsBetween(latest(end, d.now), expiry)
	}
	return o
}

// withoutValues returns a copy in which no change has the values that are being removed for good. A key with limits can
// then sign the license again.
func (l ledger) withoutValues(next map[string]string) ledger {
	l = slices.Clone(l)
	for i, o := range l {
		if o.End.IsZero() {
			kept := flatten(o.OrderTerms)
			for name, value := range next {
				if value == "" {
					delete(kept, valuePrefix+name)
				}
			}
			l[i].OrderTerms = kept.unflatten()
		}
	}
	return l
}

// seatsNow returns the seats of the period that is running, or else of the next.
func (d *Draft) seatsNow(l ledger) uint64 {
	if periods := remaining(l.periods(d.line), d.now); len(periods) > 0 {
		return periods[0].Seats
	}
	return 0
}

// withoutExcess takes added seats away, the latest first, until the license has no more than a total that isn't 0.
func (d *Draft) withoutExcess(l ledger, total uint64) ledger {
	for i, o := range slices.Backward(l) {
		if total == 0 || o.AddedSeats == 0 || o.State != signed.Paid || hasPeriod(o) && !o.End.After(d.now) {
			continue
		}
		seats := d.seatsNow(l)
		l[i].AddedSeats -= min(o.AddedSeats, seats-min(seats, total))
		l[i].Raises = o.Raises || l[i].AddedSeats == 0 // or else a repeat would sell the seats again
		if l[i].AddedSeats == 0 && hasPeriod(o) {      // it would become a base
			l[i].AddedSeats, l[i].State, l[i].Decided = o.AddedSeats, signed.Refunded, d.now
		}
	}
	return l
}

// reducedTo returns a copy in which no order has more seats, days or updates than o states.
func (l ledger) reducedTo(o Order) ledger {
	l = slices.Clone(l)
	for i := range l {
		x := &l[i]
		if x.State == signed.Withheld {
			continue // it is no part of the license that is being reduced
		}
		if !o.Expires.IsZero() && x.End.After(o.Expires) && !x.Trial {
			x.Start, x.End, x.Follows, x.Seconds = earliest(x.Start, o.Expires), o.Expires, false, 0
		}
		if !o.UpdatesUntil.IsZero() {
			x.UpdatesUntil = earliest(x.UpdatesUntil, o.UpdatesUntil)
		}
		if o.Seats > 0 {
			x.Seats = min(x.Seats, uint64(o.Seats))
		}
	}
	return l
}

// reducingFlag returns the flag with which the order would take something from a running license, or "".
func (d *Draft) reducingFlag(l ledger) string {
	o, periods := d.order, remaining(l.periods(d.line), d.now)
	last := periods[len(periods)-1]
	next := signed.Period{Expiry: cmp.Or(o.Expires, last.Expiry), GraceDays: *cmp.Or(o.GraceDays, &last.GraceDays)}
	switch {
	case o.Seats > 0 && uint64(o.Seats) < periods[0].Seats:
		return "seats"
	case next.Expiry.Before(last.Expiry):
		return "expires"
	case next.Ends().Before(last.Ends()):
		return "grace-days"
	case d.reducesUpdates(l):
		return "updates-until"
	}
	return ""
}

// reducesUpdates is false for a payment that another with a later date has overtaken, since the later date stays.
func (d *Draft) reducesUpdates(l ledger) bool {
	o, present := d.order, remaining(l.periods(d.line), d.now)[0].UpdatesUntil
	isOvertaken := o.Reference != "" && !present.IsZero()
	return !o.UpdatesUntil.IsZero() && o.UpdatesUntil.Before(cmp.Or(present, Never)) && !isOvertaken
}

func (d *Draft) reductionError(flag string) error {
	return refusedf("Give --"+flag+" what they should have in all, or leave it out. "+
		"If you mean to sell less, add --reduce.",
		"%s has %s, and --%s would leave them with less", d.order.Customer, d.Stored.Outlook(), flag)
}

func (d *Draft) isOwn(x signed.Order) bool { return x.Reference == d.order.Reference }

// changeState enters a refund, or withholds or resumes an order.
func (d *Draft) changeState(l ledger) (ledger, error) {
	o := d.order
	own := l.withReference(o.Reference)
	switch hasArrived := d.withOrder(o.Reference) != nil; {
	case !hasArrived && o.Action == Refund:
		return l, nil // the cluster keeps the refund's reference
	case !hasArrived:
		return nil, refusedf("If the order is still on its way, send this one again afterwards. "+
			"Otherwise, check the customer, the product and the reference.",
			"%s has no order %s for %s", o.Customer, o.Reference, o.Product)
	case len(own) == 0:
		return nil, refusedf("Give the earlier --seats or --expires with --reduce instead.",
			"contract %s doesn't say what order %s has added, because a contract file has replaced it, "+
				"or it is too old", d.Stored.ID, o.Reference)
	}

	state := []signed.OrderState{Refund: signed.Refunded, Withhold: signed.Withheld, Resume: signed.Paid}[o.Action]
	decided := earliest(o.EventTime, d.now)
	if decided.IsZero() {
		if own[0].State == state {
			return l, nil
		}
		decided = latest(d.now, own[0].Decided.Add(time.Second))
	}
	return l.withState(state, decided, d.isOwn), nil
}
