package sale

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// String says what the license grants now, or when it starts.
func (l *License) String() string {
	product := l.Products[l.Product]
	p := signed.Period{Expiry: l.Expiry, GraceDays: l.GraceDays, Seats: product.Quantity}
	if l.Waits {
		p.Start = l.Start
	}
	if product.Terms != nil {
		p.Values = product.Terms.Values
	}
	if product.UpdatesUntil != nil {
		p.UpdatesUntil = *product.UpdatesUntil
	}
	if l.Next != nil && !l.Next.Start.After(l.Expiry) {
		p.Expiry, p.GraceDays = l.Next.Start, 0
	}
	return describe(p, l.Product, l.TrialDays)
}

// Outlook is like String, but also says how long the later periods last.
func (l *License) Outlook() string {
	if l.Next == nil {
		return l.String()
	}
	last := *l.Next
	if n := len(l.Later); n > 0 {
		last = l.Later[n-1]
	}
	if last.Expiry.Equal(Never) {
		return l.String() + ", and a later period without an expiry"
	}
	return l.String() + ", and later periods until " + humanize.LastDay(last.Expiry)
}

// Describe says what a period grants of a product. It leaves out a zero start.
func Describe(p signed.Period, product string) string { return describe(p, product, 0) }

func describe(p signed.Period, product string, trialDays uint32) string {
	text := humanize.Plural(p.Seats, "seat") + " of " + product
	if len(p.Values) > 0 {
		text += " (" + describeValues(p.Values) + ")"
	}
	if !p.Start.IsZero() {
		text += " from " + humanize.FirstDay(p.Start)
	}
	if trialDays > 0 {
		text += " for a trial of " + humanize.Plural(trialDays, "day") + ","
	}
	if p.Expiry.Equal(Never) {
		text += " without an expiry"
	} else {
		text += " until " + humanize.LastDayWithGrace(p.Expiry, p.Ends())
	}
	if !p.UpdatesUntil.IsZero() {
		text += ", with updates until " + humanize.LastDay(p.UpdatesUntil)
	}
	return text
}

func describeValues(values map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, name+"="+values[name])
	}
	return strings.Join(pairs, ", ")
}

// OrderState returns the state that the contract has for the order's reference.
func (d *Draft) OrderState() (state signed.OrderState) {
	if d.Contract.Sale == nil {
		return signed.Paid
	}
	for _, o := range ledger(d.Contract.Sale.Orders).withReference(d.order.Reference) {
		state = o.State
	}
	return state
}

// IsEarlyRefund reports whether the order takes back one that the cluster doesn't have.
func (d *Draft) IsEarlyRefund() bool {
	takesBack := d.order.Action == Refund || d.order.Action == Reduce && !d.changesLicense()
	return takesBack && d.withOrder(d.order.Reference) == nil
}

func (d *Draft) warnings() (list []string) {
	if d.IsRepeat || d.hasPacks() && !d.IsEarlyRefund() {
		return nil
	}
	list = append(list, d.orderWarning())
	if d.Stored != nil && len(d.after) > 0 {
		list = append(list, d.keptSeatsWarning(), d.movesWarning(), d.lostValuesWarning(), d.revivalWarning(),
			d.carryOverWarning())
	}
	return slices.DeleteFunc(list, func(warning string) bool { return warning == "" })
}

// orderWarning is for a new reference that has no effect, because somebody has probably paid for it.
func (d *Draft) orderWarning() string {
	o := d.order
	order := "Order " + o.Reference
	switch {
	case o.Reference == "" || d.WasRefunded() || o.Action >= Withhold || o.TrialDays > 0:
		return ""
	case d.IsEarlyRefund():
		return order + " for " + o.Product + " hasn't arrived. If it does, it will add nothing. " +
			"If you meant another order, check the customer, the product and the reference."
	case o.Action == Refund && d.keepsUnsignedValues():
		return order + " has set custom values, which stay. Set the earlier ones with --value."
	case d.changesLicense():
		return ""
	case o.Action != Sell:
		return order + " leaves nothing to take back."
	case o.isLicense() && !o.From.IsZero():
		return "" // its period may be over, or an invoice may confirm a change of plan
	case o.AddSeats > 0:
		return order + " adds seats after the license's end. They work once it is renewed."
	}
	return order + " has bought nothing, because the customer had this already. " +
		"For a further copy, run the command again with --add-seats 1."
}

// keptSeatsWarning is for a renewal that states less than was added to the license.
func (d *Draft) keptSeatsWarning() string {
	o := d.order
	if o.AddDays == 0 || !o.From.IsZero() || d.WasRefunded() {
		return ""
	}
	if seats := d.after[len(d.after)-1].Seats; o.Seats > 0 && uint64(o.Seats) < seats {
		return fmt.Sprintf("This sale renews all %d seats. If they should have fewer, use --seats with --reduce.",
			seats)
	}
	return ""
}

// movesWarning is for a number of moves that doesn't rise as the seller may expect.
func (d *Draft) movesWarning() string {
	if len(d.before) == 0 || !isForActivation(d.line.Borrow) {
		return ""
	}
	old, next := d.before[0], d.after[0]
	switch moves, usual := *next.Borrow.Moves, usualMoves(next.Seats); {
	case d.order.Moves != nil && moves < *old.Borrow.Moves:
		return fmt.Sprintf("This lowers the moves from %d to %d a year. To allow one more than before, use --moves %d.",
			*old.Borrow.Moves, moves, uint64(*old.Borrow.Moves)+1)
	case d.order.Moves == nil && next.Seats > old.Seats && moves < usual:
		return fmt.Sprintf("The added seats bring no moves, because the license has a number of its own. "+
			"For %d a seat, use --moves %d.", MovesPerSeat, usual)
	}
	return ""
}

// lostValuesWarning is for a purchase that doesn't name the edition of the trial or the license that it replaces.
func (d *Draft) lostValuesWarning() string {
	if !d.Opens || len(d.order.Values) > 0 || len(d.line.Values) == 0 || len(d.after[0].Values) > 0 {
		return ""
	}
	return "The license no longer has " + describeValues(d.line.Values) + ". To sell that too, use --value."
}

// revivalWarning is for a repeated payment without a reference, which looks like a new purchase after a refund.
func (d *Draft) revivalWarning() string {
	isTrial := d.Contract.TrialDays > 0
	hasEnded := func(l *License) bool { return l.IsOver() && (l.TrialDays > 0) == isTrial }
	isSame := !d.Stored.IsOver() && d.Stored.TrialDays == d.Contract.TrialDays
	switch {
	case d.order.Reference != "" || HoldsOnlyRefunds(d.Stored.Contract) || isSame:
		return ""
	case !slices.ContainsFunc(d.Held, hasEnded):
		return ""
	case isTrial:
		return "An earlier trial of " + d.order.Product + " had ended, and the customer now gets more time."
	}
	return "This sale brings back a license that had ended, perhaps by a refund. " +
		"With --order, a repeated payment changes nothing."
}

// carryOverWarning is for a late renewal, because a refund by a contract file can look like an expiry.
func (d *Draft) carryOverWarning() string {
	o, p := d.order, d.after[0]
	if !d.Stored.Ended || d.Opens || !o.hasPeriod() {
		return ""
	}
	var kept []string
	if p.Seats > 1 && o.Seats+o.AddSeats == 0 {
		kept = append(kept, fmt.Sprint("--seats ", p.Seats))
	}
	if p.GraceDays > 0 && o.GraceDays == nil {
		kept = append(kept, fmt.Sprint("--grace-days ", p.GraceDays))
	}
	if !p.UpdatesUntil.IsZero() && o.UpdatesUntil.IsZero() {
		kept = append(kept, "updates until "+humanize.LastDay(p.UpdatesUntil))
	}
	if kept == nil {
		return ""
	}
	return "This sale keeps the terms of the license that had ended: " + strings.Join(kept, ", ") + "."
}
