package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
)

// A license is the sum of its orders (rule M14). Each sale records what it has added to its contract, and a refund
// takes that away. The first order of a license buys both seats and time, and later ones build on it:
//
//	the refunded order             what goes
//	the first, with a period       its days, so that a renewal still has seats to renew
//	the first, without an expiry   its seats, so that seats which were added to it stay
//	any other                      its seats and days, and the terms that no later order has set
//
// A subscription's payments each state their total of seats. The highest total that wasn't refunded stays.

// reducedSuffix marks a reduction or a refund, which often has the reference of its purchase, and is no repeat of it.
const reducedSuffix = " (reduced)"

// perpetualSeconds is less than any order adds that makes a license perpetual, and more than any other: 1000 years.
const perpetualSeconds = 1000 * 365 * 24 * 60 * 60

// addsUp reports whether the sale adds to the license or takes from it, instead of stating its totals.
func (s *sale) addsUp() bool { return s.IsSet("add-seats") || s.IsSet("add-days") || s.Bool("refund") }

// paysForLicense reports whether such a sale has both seats and a period, and so needs no earlier order.
func (s *sale) paysForLicense() bool {
	return s.addsUp() && (s.IsSet("add-seats") || s.IsSet("seats")) && (s.IsSet("add-days") || s.IsSet("expires"))
}

// reference returns the reference under which the cluster keeps this order.
func (s *sale) reference() string {
	if s.IsSet("order") && (s.Bool("reduce") || s.Bool("refund")) {
		return s.String("order") + reducedSuffix
	}
	return s.String("order")
}

// contractWithOrder returns the contract that has a reference, or nil. It prefers one for which the order has paid.
func (s *sale) contractWithOrder(reference string) (found *apiv1.Contract) {
	for _, c := range s.held {
		if slices.Contains(c.References, reference) && (found == nil || isEmptyOrder(*found, reference)) {
			found = &c
		}
	}
	return found
}

// isEmptyOrder reports whether an order is known to have bought neither seats nor time.
func isEmptyOrder(c apiv1.Contract, reference string) bool {
	own := slices.DeleteFunc(slices.Clone(c.Purchases), func(x apiv1.Purchase) bool { return x.Reference != reference })
	return len(own) > 0 && !slices.ContainsFunc(own, func(x apiv1.Purchase) bool { return x.Seats+x.Seconds > 0 })
}

// retriesEmptyOrder reports whether the seller corrects a sale that has bought nothing, as its warning advises.
func (s *sale) retriesEmptyOrder(known apiv1.Contract) bool {
	return s.addsUp() && isEmptyOrder(known, s.reference())
}

func (s *sale) hasRefund(reference string) bool {
	return reference != "" && s.contractWithOrder(reference+reducedSuffix) != nil
}

// isEarlyRefund reports whether the sale takes back an order that the cluster doesn't have.
func (s *sale) isEarlyRefund() bool {
	takesBack := s.Bool("refund") || s.Bool("reduce") && !s.changesContract()
	return takesBack && s.contractWithOrder(s.String("order")) == nil
}

// holdsOnlyRefunds reports whether a contract was written just to record the refunds of orders that hadn't arrived.
func holdsOnlyRefunds(c apiv1.Contract) bool {
	const firstRevision = 2 // see sign
	isPayment := func(reference string) bool { return !strings.HasSuffix(reference, reducedSuffix) }
	return c.Ended && c.Revision == firstRevision && len(c.Purchases) == 0 &&
		len(c.References) > 0 && !slices.ContainsFunc(c.References, isPayment)
}

func wasBought(c apiv1.Contract) bool { return c.TrialDays == 0 && !holdsOnlyRefunds(c) }

// purchases returns the orders that make up the license, including this one.
func (s *sale) purchases() (list []apiv1.Purchase) {
	if s.stored != nil {
		list = slices.Clone(s.stored.Purchases)
	}
	if s.purchase != nil {
		list = append(list, *s.purchase)
	}
	for i, x := range slices.Backward(list) {
		if x.Opens {
			return list[i:]
		}
	}
	return list
}

// opener returns the license's first order, or the zero value if the cluster has no record of it.
func (s *sale) opener() (first apiv1.Purchase) {
	if list := s.purchases(); len(list) > 0 && list[0].Opens {
		first = list[0]
	}
	return first
}

// checkHasLicense makes seats without a period, and days without seats, wait for the order that they build on.
func (s *sale) checkHasLicense() error {
	if !s.addsUp() || s.paysForLicense() {
		return nil
	}
	if c, first := s.stored, s.opener(); c != nil && c.TrialDays == 0 {
		wasPerpetual := first.Opens && first.Seconds == 0
		if !s.isRefunded(*c) || wasPerpetual && s.IsSet("add-seats") {
			return nil
		}
	}
	return command.Failf(command.ExitRefused, "If their first order is still on its way, send this one again "+
		"afterwards. For a new license, give --add-seats with --add-days or --expires.",
		"%s has no purchase of %s to add to", s.Args[0], s.product)
}

// paidUntil returns when the time that the sale adds begins.
func (s *sale) paidUntil() time.Time {
	if s.stored == nil || s.isOver(*s.stored) || s.stored.TrialDays > 0 {
		return time.Now()
	}
	return s.previous.Expiry
}

// addSeconds counts in seconds, because a time.Duration can't reach signed.Never.
func addSeconds(t time.Time, seconds int64) time.Time {
	return time.Unix(min(t.Unix()+seconds, signed.Never.Unix()), 0).UTC()
}

// describePurchase returns what the flags have added to the contract.
func (s *sale) describePurchase() *apiv1.Purchase {
	c := s.contract
	x := &apiv1.Purchase{Reference: s.reference(), Seats: c.Products[s.product].Quantity}
	x.Opens = s.stored == nil || s.startsAfresh() || s.isFurtherTrial()
	hasPeriod := c.TrialDays == 0 && (s.IsSet("expires") || s.IsSet("add-days"))
	if hasPeriod && (!x.Opens || c.Expiry.Before(signed.Never)) {
		x.Seconds = uint64(max(c.Expiry.Unix()-s.paidUntil().Unix(), 0))
	}
	if s.IsSet("add-days") {
		x.TotalSeats, _ = s.Number("seats", 1, signed.MaxQuantity) // setSeats has checked it
	}
	if !x.Opens {
		x.Seats -= min(x.Seats, s.previous.Products[s.product].Quantity)
		x.FormerTerms = s.formerTerms()
	}
	return x
}

// formerTerms returns NAME=VALUE for each term that the flags set, with its value from before. An empty value is the
// default.
func (s *sale) formerTerms() (list []string) {
	old := s.previous
	terms := old.Terms[s.product]
	add := func(flag string, value any, isDefault bool) {
		if isDefault {
			value = ""
		}
		if s.IsSet(flag) {
			list = append(list, fmt.Sprint(flag, "=", value))
		}
	}

	until, isLimited := old.Updates[s.product]
	add("updates-until", until.Unix(), !isLimited)
	add("grace-days", old.GraceDays, false)
	if borrow := terms.Borrow; borrow != nil && borrow.Moves != nil {
		add("offline-days", borrow.Days, false)
		add("moves", *borrow.Moves, hasDefaultMoves(old, s.product))
	}
	for _, pair := range s.StringSlice("value") {
		name, _, _ := strings.Cut(pair, "=")
		list = append(list, "value."+name+"="+terms.Values[name])
	}
	return list
}

// restoreTerm undoes one of formerTerms.
func (s *sale) restoreTerm(name, value string) {
	c := s.contract
	borrow := c.Terms[s.product].Borrow
	seconds, _ := strconv.ParseInt(value, 10, 64)
	parsed, _ := strconv.ParseUint(value, 10, 32)
	switch n := uint32(parsed); {
	case strings.HasPrefix(name, "value."):
		s.setValue(strings.TrimPrefix(name, "value."), value)
	case name == "updates-until":
		c.Updates = withEntry(c.Updates, s.product, time.Unix(seconds, 0).UTC(), value != "")
	case name == "grace-days":
		c.GraceDays = n
	case borrow == nil || borrow.Moves == nil: // a contract file has removed these terms since
	case name == "offline-days":
		borrow.Days = n
	case name == "moves" && value == "":
		*borrow.Moves = max(s.quantity(), 1) * movesPerSeat
	case name == "moves":
		*borrow.Moves = n
	}
}

func (s *sale) quantity() uint32 {
	return uint32(s.contract.Products[s.product].Quantity) //nolint:gosec // G115: it is at most MaxQuantity
}

// refund takes back the order in --order. If that has yet to arrive, the cluster only records the refund's reference.
func (s *sale) refund() error {
	order := s.String("order")
	isOwn := func(x apiv1.Purchase) bool { return x.Reference == order }
	switch {
	case s.stored == nil: // a reference needs a contract, so write one that grants nothing
		err := s.startContract()
		s.contract.Expiry = signed.Never
		s.setQuantity(0)
		s.endLicense()
		return err
	case s.isEarlyRefund():
		return nil
	case !slices.ContainsFunc(s.stored.Purchases, isOwn):
		return command.Failf(command.ExitRefused,
			"Give the earlier --seats or --expires with --reduce, instead of --refund.",
			"the cluster doesn't know what order %s has added, "+
				"because it came with a contract file or before the upgrade to 0.9.0 was finalised", order)
	}
	s.takeBack()
	return s.checkChange()
}

// takeBack removes what the order in --order has added from the contract.
func (s *sale) takeBack() {
	c, own, list := s.contract, s.String("order"), s.purchases()
	var seconds uint64
	for _, x := range list {
		if x.Reference == own {
			seconds += x.Seconds
		}
	}

	// A perpetual license has no days to lose. Those of other refunds go when its own order is refunded.
	if seconds >= perpetualSeconds {
		seconds += s.secondsRefundedSince(own, list)
	} else if c.Expiry.Equal(signed.Never) {
		seconds = 0
	}
	c.Expiry = addSeconds(c.Expiry, -int64(seconds))
	seats := s.refundedSeats(own, list)
	s.setQuantity(s.quantity() - seats)
	s.restoreTerms(own, list)

	if seats > 0 && s.quantity() == 0 || seconds > 0 && !c.Expiry.After(time.Now()) {
		s.endLicense()
	}
}

// refundedSeats returns how many seats go with an order. The license may also have been changed without a reference, so
// this is never more than the refunded orders have added, and leaves what the others have paid for.
func (s *sale) refundedSeats(own string, list []apiv1.Purchase) uint32 {
	isRefunded := func(reference string) bool { return reference == own || s.hasRefund(reference) }
	before := paidSeats(list, func(reference string) bool { return reference != own && isRefunded(reference) })
	after, quantity := paidSeats(list, isRefunded), uint64(s.quantity())

	var added uint64
	for _, x := range list {
		if isRefunded(x.Reference) {
			added += x.Seats
		}
	}
	seats := min(before-min(before, after), added, quantity-min(quantity, after))
	return uint32(seats)
}

// paidSeats adds up the seats of a license's orders.
func paidSeats(list []apiv1.Purchase, isRefunded func(reference string) bool) (seats uint64) {
	var highestTotal uint64
	for _, x := range list {
		if !isRefunded(x.Reference) {
			highestTotal = max(highestTotal, x.TotalSeats)
		}
	}

	for _, x := range list {
		switch isPaid := !isRefunded(x.Reference); {
		case isPaid && x.TotalSeats > 0:
			seats = max(seats, x.TotalSeats)
		case isPaid:
			seats += x.Seats
		case x.Opens && x.Seconds > 0: // renewals are for these seats, unless they state fewer
			seats = min(x.Seats, cmp.Or(highestTotal, x.Seats))
		}
	}
	return seats
}

// secondsRefundedSince adds up the time of the orders that were refunded after the given one arrived.
func (s *sale) secondsRefundedSince(reference string, list []apiv1.Purchase) (sum uint64) {
	known := s.stored.References
	at := slices.Index(known, reference)
	for _, x := range list {
		if at >= 0 && slices.Contains(known[at:], x.Reference+reducedSuffix) {
			sum += x.Seconds
		}
	}
	return sum
}

// restoreTerms gives each term that an order has set the value from the latest order that wasn't refunded.
func (s *sale) restoreTerms(own string, list []apiv1.Purchase) {
	isOwn, isPaid, former := map[string]bool{}, map[string]bool{}, map[string]string{}
	for _, x := range slices.Backward(list) {
		isRefunded := x.Reference == own || s.hasRefund(x.Reference)
		for _, term := range x.FormerTerms {
			name, value, _ := strings.Cut(term, "=")
			isOwn[name] = isOwn[name] || x.Reference == own && !isPaid[name]
			isPaid[name] = isPaid[name] || !isRefunded
			if !isPaid[name] {
				former[name] = value
			}
		}
	}

	for name, value := range former {
		if isOwn[name] {
			s.restoreTerm(name, value)
		}
	}
}
