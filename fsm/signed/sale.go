package signed

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// SaleContractKind is the prefix of a contract with a Sale.
const SaleContractKind = "licet-contract-v6"

// Upper limits on a sale. Each period repeats the contract's products, so MaxPeriodLines limits their product.
const (
	MaxOrders      = 250
	MaxPeriodLines = 10_000
	MaxReference   = 200
)

// RefundSuffix follows the reference of a payment in that of its refund or reduction, which is no repeat of it.
const RefundSuffix = " (reduced)"

// Sale has the orders for one product of a contract, and the license that the seller has derived from them (rule M14).
// The contract's own fields are the license's first period. A cluster grants by the periods alone.
type Sale struct {
	Product string `json:"product"`
	// Orders are in the sequence of their arrival.
	Orders []Order `json:"orders"`
	// Later has the periods after the first, by their start. Each takes over when it starts.
	Later []Period `json:"later,omitempty"`
	// SessionLimit, if set, is the limit of a reseller's key, which the seats share as their Terms.Sessions.
	SessionLimit uint64 `json:"session_limit,omitempty"`
}

// Period is a time in which a license stays the same.
type Period struct {
	Start     time.Time `json:"start"`
	Expiry    time.Time `json:"expiry"`
	GraceDays uint32    `json:"grace_days,omitempty"`
	Seats     uint64    `json:"seats"`
	// UpdatesUntil is zero if all releases are covered.
	UpdatesUntil time.Time         `json:"updates_until,omitzero"`
	Values       map[string]string `json:"values,omitempty"`
	Borrow       *BorrowTerms      `json:"borrow,omitempty"`
}

// OrderState says whether an order counts.
type OrderState string

// The states of an order. A withheld order can be paid again, whereas a refund is final.
const (
	Paid     OrderState = ""
	Withheld OrderState = "withheld"
	Refunded OrderState = "refunded"
)

// Order is what one payment or one change by hand has bought.
type Order struct {
	Reference string    `json:"reference,omitempty"`
	Placed    time.Time `json:"placed"`
	// Start and End are the order's period. Without an End, it lasts as long as the license.
	Start time.Time `json:"start"`
	End   time.Time `json:"end,omitzero"`
	// Follows is set if the period starts where the earlier orders end, or at Placed if that is later. It then lasts
	// for Seconds, or without them until End.
	Follows bool   `json:"follows,omitempty"`
	Seconds uint64 `json:"seconds,omitempty"`
	// Trial is set for a trial, whose terms are those of the contract's first period.
	Trial bool `json:"trial,omitempty"`
	// Seats is the total for the period, and AddedSeats come on top. With neither, a period has the seats from before.
	Seats      uint64 `json:"seats,omitempty"`
	AddedSeats uint64 `json:"added_seats,omitempty"`
	// Raises is set if AddedSeats is the difference to a total, so that these seats never outlast the others.
	Raises bool `json:"raises,omitempty"`
	// AddedUses are the uses of a counted product that the order has bought for its period (rule X1).
	AddedUses uint64 `json:"added_uses,omitempty"`
	OrderTerms
	// State was decided at Decided.
	State   OrderState `json:"state,omitempty"`
	Decided time.Time  `json:"decided,omitzero"`
}

// OrderTerms are the terms that an order states. The others stay as they were.
type OrderTerms struct {
	// An empty value removes its name.
	Values       map[string]string `json:"values,omitempty"`
	UpdatesUntil time.Time         `json:"updates_until,omitzero"`
	GraceDays    *uint32           `json:"grace_days,omitempty"`
	OfflineDays  *uint32           `json:"offline_days,omitempty"`
	Moves        *uint32           `json:"moves,omitempty"`
}

// Ends returns the end of the period's grace.
func (p Period) Ends() time.Time { return p.Expiry.Add(time.Duration(p.GraceDays) * 24 * time.Hour) }

// FirstPeriod returns what the contract's own fields grant of a product.
func (c *Contract) FirstPeriod(product string) Period {
	terms := c.Terms[product]
	return Period{
		Start: c.Start, Expiry: c.Expiry, GraceDays: c.GraceDays, Seats: c.Products[product].Quantity,
		UpdatesUntil: c.Updates[product], Values: terms.Values, Borrow: terms.Borrow,
	}
}

// During returns a copy of a contract with a sale, whose own fields have the purchase p.
func (c *Contract) During(p Period) *Contract {
	next, product := *c, c.Sale.Product
	next.Start, next.Expiry, next.GraceDays, next.TrialDays = p.Start, p.Expiry, p.GraceDays, 0
	line, terms := c.Products[product], c.Terms[product]
	line.Quantity = p.Seats
	terms.Values, terms.Borrow = p.Values, p.Borrow
	next.Products = withEntry(c.Products, product, line, true)
	next.Terms = withEntry(c.Terms, product, terms, !terms.IsZero())
	next.Updates = withEntry(c.Updates, product, p.UpdatesUntil, !p.UpdatesUntil.IsZero())
	return &next
}

// withEntry returns a copy of a map with or without an entry. An empty result is nil, as after decoding.
func withEntry[V any](entries map[string]V, name string, value V, wanted bool) map[string]V {
	next := map[string]V{}
	maps.Copy(next, entries)
	next[name] = value
	if !wanted {
		delete(next, name)
	}
	if len(next) == 0 {
		return nil
	}
	return next
}

// LaterPeriods returns the contract as it is in each of its sale's later periods.
func (c *Contract) LaterPeriods() (list []*Contract) {
	if c.Sale != nil {
		for _, p := range c.Sale.Later {
			list = append(list, c.During(p))
		}
	}
	return list
}

// LastEnd is like Ends, but includes the later periods of a sale.
func (c *Contract) LastEnd() time.Time {
	ends := []time.Time{c.Ends()}
	if c.Sale != nil {
		for _, p := range c.Sale.Later {
			ends = append(ends, p.Ends())
		}
	}
	return slices.MaxFunc(ends, time.Time.Compare)
}

// saleContract is the JSON payload of the format SaleContractKind.
type saleContract struct {
	applicationContract
	Sale *Sale `json:"sale"`
}

// Validate copies the decoded fields into the embedded Contract, and checks its content.
func (s *saleContract) Validate() error {
	s.unpack()
	c, sale := s.Contract, s.Sale
	c.Sale = sale
	if sale == nil {
		return fmt.Errorf("sale: it is missing, so use %s", c.Kind())
	}
	_, granted := c.Products[sale.Product]
	err := cmp.Or(
		c.Validate(),
		c.validatePacks(),
		errorIf(!granted, "sale.product: %.80q is not listed under products", sale.Product),
		checkMax("number of orders", uint64(len(sale.Orders)), MaxOrders),
		checkMax("number of later periods", uint64(len(sale.Later)), 2*MaxOrders),
		checkMax("later periods times products", uint64(len(sale.Later))*uint64(len(c.Products)), MaxPeriodLines),
	)
	for _, o := range sale.Orders {
		err = cmp.Or(err, o.validate())
	}
	if err != nil {
		return err
	}

	previous := c
	for _, period := range c.LaterPeriods() {
		err = cmp.Or(err, period.Validate(),
			errorIf(!previous.Start.Before(period.Start), "sale.later: the periods must be sorted by their start"))
		previous = period
	}
	return err
}

func (o Order) validate() error {
	checkIfSet := func(field string, t time.Time) error {
		if t.IsZero() {
			return nil
		}
		return checkTime(field, t)
	}
	checkReference := func(field, text string) error { return CheckText(field, text, MaxReference) }
	return errors.Join(
		checkOptional(checkReference, "order.reference", o.Reference),
		checkTime("order.placed", o.Placed),
		checkTime("order.start", o.Start),
		checkIfSet("order.end", o.End),
		checkIfSet("order.updates_until", o.UpdatesUntil),
		checkIfSet("order.decided", o.Decided),
		checkMax("order.seconds", o.Seconds, uint64(Never.Unix())), //nolint:gosec // G115: it is positive
		checkMax("order.seats", o.Seats, MaxQuantity),
		checkMax("order.added_seats", o.AddedSeats, MaxQuantity),
		checkMax("grace_days", uint64(*cmp.Or(o.GraceDays, new(uint32))), MaxGraceDays),
		checkValues("values", o.setValues()),
		errorIf(o.State != Paid && o.State != Withheld && o.State != Refunded,
			"order.state: %.40q is unknown", o.State),
	)
}

func (o Order) setValues() map[string]string {
	values := maps.Clone(o.Values)
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	return values
}

// AddSeconds counts in seconds, because a time.Duration can't reach Never. The result is at most Never.
func AddSeconds(t time.Time, seconds uint64) time.Time {
	return time.Unix(min(t.Unix()+int64(seconds), Never.Unix()), 0).UTC() //nolint:gosec // G115: validated
}

// ordersExceeded applies the limits to all that a sale's orders could grant, whichever of them are refunded or paid
// again. Otherwise an order could hide behind another, until a key without limits signs the license that it leads to.
func (l *Limits) ordersExceeded(sale *Sale) *Excess {
	field, limit := "products."+sale.Product, l.Products[sale.Product]
	seats, grace := sale.SessionLimit, uint32(0)
	var end time.Time
	for _, o := range sale.Orders {
		// A renewal can inherit the seats and terms of a refunded order.
		if values := o.setValues(); len(values) > 0 && (o.State != Refunded || o.Seats > 0) {
			return &Excess{field + ".values", strings.Join(slices.Sorted(maps.Keys(values)), ", "), "none"}
		}
		seats = max(seats, o.Seats, sale.addedSeatsAt(o.Start))
		grace = max(grace, *cmp.Or(o.GraceDays, new(uint32)))
		if o.State != Refunded {
			end = AddSeconds(slices.MaxFunc([]time.Time{end, o.Placed}, time.Time.Compare), o.Seconds)
			end = slices.MaxFunc([]time.Time{end, o.End}, time.Time.Compare)
		}
	}
	if seats > limit {
		return &Excess{field, strconv.FormatUint(seats, 10), strconv.FormatUint(limit, 10)}
	}
	return l.endExceeded(Period{Expiry: end, GraceDays: grace}.Ends())
}

func (s *Sale) addedSeatsAt(t time.Time) (seats uint64) {
	for _, o := range s.Orders {
		if o.State != Refunded && !t.Before(o.Start) && (o.End.IsZero() || t.Before(o.End)) {
			seats += o.AddedSeats
		}
	}
	return seats
}
