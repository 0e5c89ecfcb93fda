package sale

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// A trial's days count from when the cluster loads it, and nobody has paid for its terms. So the contract's own fields
// are the trial, and its orders only record their references.

// writeTrial returns the trial after the order, or nil if the contract stays as it is.
func (d *Draft) writeTrial(old *signed.Contract, orders ledger) (next *signed.Contract, err error) {
	o := d.order
	if d.Stored != nil && d.Stored.wasBought() {
		return nil, d.boughtError()
	}
	trial := d.continuedTrial()
	d.before = remaining(trial.periods(d.line), d.now)
	d.Opens = len(d.before) == 0 && o.TrialDays > 0

	next = d.withOrders(old, orders)
	if trial, err = d.changeTrial(trial, next.Sale); err != nil {
		return nil, err
	}
	d.after = remaining(trial.periods(d.line), d.now)
	days := cmp.Or(o.TrialDays, old.TrialDays)
	isChanged := d.changesLicense() || days != old.TrialDays
	if isChanged && o.TrialDays > 0 && slices.ContainsFunc(d.Held, (*License).wasBought) {
		return nil, d.boughtError()
	}
	if !isChanged && reflect.DeepEqual(ledger(next.Sale.Orders), orders) {
		return nil, nil
	}

	next = d.withPeriods(next, trial)
	next.TrialDays = days
	if d.needsFurtherTrial() {
		next.ID, next.Sale.Orders = "", next.Sale.Orders[len(orders):]
	}
	return next, nil
}

// continuedTrial returns a ledger that stands for the terms of the trial on which the order builds, if any.
func (d *Draft) continuedTrial() ledger {
	if d.Stored == nil || d.Stored.Ended && (d.order.TrialDays == 0 || d.needsFurtherTrial()) {
		return nil
	}
	return d.Stored.ordersFromContract(d.now)
}

// changeTrial applies the order to such a ledger, and records it in the sale.
func (d *Draft) changeTrial(trial ledger, sale *signed.Sale) (_ ledger, err error) {
	o := d.order
	if o.changesState() {
		if o.Action != Refund {
			return nil, refusedf("To end it, use --refund.", "%s has only a trial of %s", o.Customer, o.Product)
		}
		if d.withOrder(o.Reference) == nil {
			return trial, nil
		}
		sale.Orders = ledger(sale.Orders).withState(signed.Refunded, d.now, func(signed.Order) bool { return true })
		return nil, nil
	}

	end := d.now.AddDate(0, 0, int(o.TrialDays))
	if o.TrialDays > 0 && (d.Opens || !d.before[0].Expiry.After(end) || !d.vendor.Until.IsZero()) {
		o.Expires = d.trialExpiry(end)
	}
	if o.TrialDays > 0 && o.Reference != "" && o.Action == Sell {
		sale.Orders = append(slices.Clone(sale.Orders), d.trialEntry())
	}
	o.Action = Reduce // a trial may shrink
	return d.apply(trial, o)
}

func (d *Draft) trialEntry() signed.Order {
	start := d.now
	if !d.Opens {
		start = d.Stored.Expiry.AddDate(0, 0, -int(d.Stored.TrialDays))
	}
	end := start.AddDate(0, 0, int(d.order.TrialDays))
	return signed.Order{Reference: d.order.Reference, Placed: d.now, Start: start, End: end, Trial: true}
}

// trialExpiry is the date by which a trial ends at the latest. It matters only to a reseller's key.
func (d *Draft) trialExpiry(end time.Time) time.Time {
	grace := d.order.GraceDays
	if grace == nil && !d.Opens {
		grace = &d.before[0].GraceDays
	}
	if expiry := d.vendor.Until.AddDate(0, 0, -int(*cmp.Or(grace, new(uint32)))); expiry.After(end) {
		return expiry
	}
	return Never
}

// needsFurtherTrial reports whether the order's trial needs a contract of its own, because no revision restarts one.
func (d *Draft) needsFurtherTrial() bool {
	stored := d.Stored
	if d.order.TrialDays == 0 || stored == nil || !stored.Ended {
		return false
	}
	added := int(d.order.TrialDays) - int(stored.TrialDays)
	return stored.TrialDays == 0 || stored.Expiry.AddDate(0, 0, added).Before(d.now)
}

func (d *Draft) boughtError() error {
	return &Error{
		Kind:   ErrBought,
		Next:   "To give them more time, use --expires. For days before a purchase starts, add --from.",
		Detail: fmt.Sprintf("%s has already bought %s, and gets no further trial", d.order.Customer, d.order.Product),
	}
}
