// Package sale sells licenses to hosted customers, as `licet customer add --product` does.
//
// Each [Order] buys a period, seats and terms, and the license on each day is what the paid orders cover for that day.
// The orders are signed as a part of the customer's contract. [Next] is the pure function that writes the next
// contract, and a [Seller] reads what it needs from a cluster, signs the result and sends it.
//
// Errors and warnings are for the vendor. They name the fields of an order as the command's flags do.
package sale

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// Never is the expiry of a perpetual license. As UpdatesUntil, it covers all releases.
var Never = signed.Never

// MaxDays is the highest AddDays.
const MaxDays = 36500

// Action says what an order does.
type Action int

const (
	// Sell adds a payment to the license, or raises the license to what the order states.
	Sell Action = iota
	// Reduce is like Sell, but allows less than the customer has. With Expires in the past, it refunds all orders.
	Reduce
	// Refund takes back the order with the reference, even if that has yet to arrive.
	Refund
	// Withhold is like Refund, but only for an order that has arrived, and until Resume. Use it for a chargeback.
	Withhold
	// Resume ends Withhold.
	Resume
)

// Order is a payment, or a change by hand. A payment has AddSeats, AddUses, AddDays or From. Any other order states
// what the customer has from now on. Fields that aren't set stay as they are.
type Order struct {
	// Customer is an e-mail address or a name. A new customer with a name also needs Email.
	Customer, Email string
	Product         string
	// Reference identifies the payment. An order whose reference is known changes nothing.
	Reference string
	// Contract chooses among the customer's licenses, by id or by the reference of an order. A subscription's first
	// order to arrive creates it.
	Contract string
	Action   Action
	// EventTime lets Withhold and Resume arrive in any sequence. If it is zero, the order always takes effect.
	EventTime time.Time

	// Seats is a total, and AddSeats come on top of it.
	Seats, AddSeats uint32
	// AddUses sells a pack of a counted product. Its period starts at From or now, and by default never ends. With
	// TrialDays, it is the trial's total.
	AddUses uint32
	// The period starts at From, or else where the paid orders end, but not in the past. It lasts for AddDays, or
	// until just before Expires.
	From, Expires time.Time
	AddDays       uint32
	TrialDays     uint32

	// UpdatesUntil ends the releases that the license covers. The latest date of all paid orders applies.
	UpdatesUntil time.Time
	// Values are custom values, such as an edition. An empty value removes its name.
	Values                        map[string]string
	GraceDays, OfflineDays, Moves *uint32
}

// The kinds of Error, for errors.Is.
var (
	// ErrInvalid means that the order's fields don't make sense.
	ErrInvalid = errors.New("invalid order")
	// ErrRefused means that the order doesn't fit what the customer has. It may succeed after another has arrived.
	ErrRefused = errors.New("order refused")
	// ErrBought means that the order is a trial for a customer who has already bought the product.
	ErrBought = fmt.Errorf("%w: already bought", ErrRefused)
)

// Error says why an order can't be placed, and what to do next. Errors from the cluster are of type *client.Error.
type Error struct {
	Kind         error
	Detail, Next string
}

func (e *Error) Error() string { return strings.TrimSpace(e.Detail + ". " + e.Next) }

func (e *Error) Unwrap() error { return e.Kind }

func invalidf(format string, args ...any) error {
	return &Error{Kind: ErrInvalid, Detail: fmt.Sprintf(format, args...)}
}

func refusedf(next, format string, args ...any) error {
	return &Error{Kind: ErrRefused, Detail: fmt.Sprintf(format, args...), Next: next}
}

func (o Order) isPayment() bool {
	return o.AddSeats > 0 || o.AddUses > 0 || o.AddDays > 0 || !o.From.IsZero()
}

func (o Order) hasPeriod() bool { return o.AddDays > 0 || !o.Expires.IsZero() }

// isLicense reports whether a payment builds on no earlier one.
func (o Order) isLicense() bool {
	return o.isPayment() && o.hasPeriod() && (o.Seats+o.AddSeats > 0 || !o.From.IsZero())
}

// changesState reports whether the order is about an earlier one, and buys nothing itself.
func (o Order) changesState() bool { return o.Action >= Refund }

func (o Order) terms() signed.OrderTerms {
	return flatten(signed.OrderTerms{
		Values: o.Values, UpdatesUntil: o.UpdatesUntil,
		GraceDays: o.GraceDays, OfflineDays: o.OfflineDays, Moves: o.Moves,
	}).unflatten()
}

// Validate returns an error if the order's fields don't make sense together.
func (o Order) Validate() error {
	err := cmp.Or(
		signed.CheckText("CUSTOMER", strings.TrimSpace(o.Customer), signed.MaxCustomer),
		signed.CheckName("--product", o.Product),
	)
	if err == nil && o.Reference != "" {
		err = signed.CheckText("--order", o.Reference, signed.MaxReference)
	}
	if err != nil {
		return invalidf("%v", err)
	}
	return cmp.Or(o.checkCombination(), o.checkPeriod())
}

func (o Order) checkCombination() error {
	has := map[string]bool{
		"seats": o.Seats > 0, "add-seats": o.AddSeats > 0, "add-days": o.AddDays > 0, "trial-days": o.TrialDays > 0,
		"from": !o.From.IsZero(), "expires": !o.Expires.IsZero(), "updates-until": !o.UpdatesUntil.IsZero(),
		"value": len(o.Values) > 0, "grace-days": o.GraceDays != nil, "offline-days": o.OfflineDays != nil,
		"moves": o.Moves != nil, "reduce": o.Action == Reduce, "refund": o.Action == Refund,
		"withhold": o.Action == Withhold, "resume": o.Action == Resume,
		"add-uses": o.AddUses > 0, "contract": o.Contract != "",
	}
	const purchase = "seats add-seats add-days trial-days from expires updates-until value " +
		"grace-days offline-days moves add-uses"
	for _, rule := range []struct {
		flag, excluded string
		needsReference bool
	}{
		{"refund", purchase, true},
		{"withhold", purchase, true},
		{"resume", purchase, true},
		{"add-seats", "seats trial-days reduce", true},
		{"add-uses", "seats add-seats reduce contract updates-until value grace-days", o.TrialDays == 0},
		{"add-uses", "offline-days moves", false},
		{"add-days", "expires trial-days reduce", true},
		{"from", "trial-days reduce", false},
		{"trial-days", "expires", false},
	} {
		for other := range strings.FieldsSeq(rule.excluded) {
			if has[rule.flag] && has[other] {
				return invalidf("--%s can't be combined with --%s", rule.flag, other)
			}
		}
		if has[rule.flag] && rule.needsReference && o.Reference == "" {
			return invalidf("--%s needs the payment's reference in --order, so that a repeat changes nothing",
				rule.flag)
		}
	}
	return nil
}

func (o Order) checkPeriod() error {
	switch {
	case o.AddDays > MaxDays:
		return invalidf("--add-days: %d is more than %d", o.AddDays, MaxDays)
	case !o.EventTime.IsZero() && o.Action < Withhold:
		return invalidf("--event-time needs --withhold or --resume")
	case o.From.IsZero():
		return nil
	case o.Seats > 0 && !o.hasPeriod():
		return invalidf("--seats with --from needs the end of the period, in --expires or --add-days")
	case !o.Expires.IsZero() && !o.From.Before(o.Expires):
		return invalidf("--expires is before --from")
	}
	return nil
}

// inWholeSeconds returns the order with times as a signed document has them.
func (o Order) inWholeSeconds() Order {
	for _, t := range []*time.Time{&o.From, &o.Expires, &o.UpdatesUntil, &o.EventTime} {
		*t = earliest(t.UTC().Truncate(time.Second), Never)
	}
	return o
}

func earliest(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
