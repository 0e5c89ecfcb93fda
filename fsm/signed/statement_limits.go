package signed

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A vendor can let a reseller sign contracts with a key of their own. The key rotation record (Statement) that adds
// this key then limits what the reseller may sell. This file checks a contract against such limits.

// Limits restricts the contracts that a key may sign, by customer, quantity and end date. A limited
// key can't sign key rotation records, except to revoke itself.
type Limits struct {
	// Customers lists the allowed values for a contract's customer. Empty means any customer.
	Customers []string `json:"customers,omitempty"`
	// Users and Products are the maximum quantities that one contract may grant for each area and
	// product. They include extra seats and overdraft, and count sessions. Areas and products that are
	// not listed can't be granted.
	Users    map[string]uint64 `json:"users,omitempty"`
	Products map[string]uint64 `json:"products,omitempty"`
	// Until is the latest allowed end of a contract's grace period, in UTC and whole seconds.
	Until time.Time `json:"until"`
}

// NominalLimits returns a special value that stands for "no limits"; Nominal recognises it. It exists for programs
// built with the client library of release 0.2.0, which ignore key rotation records without limits. To make them
// accept an unrestricted key, the vendor gives its record these limits.
func NominalLimits() *Limits { return &Limits{Products: map[string]uint64{"any": 0}, Until: Never} }

// Nominal reports whether l equals NominalLimits. It returns false for nil.
func (l *Limits) Nominal() bool {
	if l == nil || len(l.Customers) > 0 || len(l.Users) > 0 {
		return false
	}
	return l.Until.Equal(Never) && maps.Equal(l.Products, NominalLimits().Products)
}

// Excess describes how a contract exceeds its signer's limits.
type Excess struct {
	// What names the contract's field, such as products.editor. Asked is its value, and Allowed is
	// the limit.
	What, Asked, Allowed string
}

// Exceeded returns the first limit that the contract exceeds, or nil. Custom values always exceed the limits, because
// only the vendor knows what they grant.
func (l *Limits) Exceeded(c *Contract) *Excess {
	if len(l.Customers) > 0 && !slices.Contains(l.Customers, c.Customer) {
		return &Excess{"customer", c.Customer, strings.Join(l.Customers, ", ")}
	}
	if len(c.Values) > 0 {
		return &Excess{"values", strings.Join(slices.Sorted(maps.Keys(c.Values)), ", "), "none"}
	}
	if l.Until.Before(c.Ends()) {
		end := c.Ends().Format(time.RFC3339)
		if !c.Ends().Before(Never) {
			end = "never"
		}
		return &Excess{"end", end, l.Until.Format(time.RFC3339)}
	}
	for _, area := range slices.Sorted(maps.Keys(c.Users)) {
		if n := c.Users[area] + c.UserOverdraft[area]; n > l.Users[area] {
			return &Excess{"users." + area, strconv.FormatUint(n, 10), strconv.FormatUint(l.Users[area], 10)}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Products)) {
		if x := l.productExceeded(c, name); x != nil {
			return x
		}
	}
	return nil
}

// productExceeded checks one product of a contract against the limits. It counts the sessions that can run at once, so
// that a reseller can't get round the limit with a low cost in units, or with seats that several sessions share.
func (l *Limits) productExceeded(c *Contract, name string) *Excess {
	terms := c.Terms[name]
	seats := c.maxUsableSeats(name)
	sessions := seats * uint64(terms.Sessions) // terms.Sessions is the limit per seat, or 0 if there is none
	sessionsShareSeats := terms.Seat != SeatSession
	field := "products." + name
	allowed := strconv.FormatUint(l.Products[name], 10)
	switch {
	case len(terms.Values) > 0:
		return &Excess{field + ".values", strings.Join(slices.Sorted(maps.Keys(terms.Values)), ", "), "none"}
	case seats > l.Products[name]:
		return &Excess{field, strconv.FormatUint(seats, 10), allowed}
	case sessionsShareSeats && terms.Sessions == 0:
		return &Excess{field, "any number of sessions", allowed}
	case sessions > l.Products[name]:
		return &Excess{field, strconv.FormatUint(sessions, 10) + " sessions", allowed}
	}
	return nil
}

// maxUsableSeats is like maxSeats, but also handles a product that is paid for in units. For example, 100 units at a
// cost of 5 allow 20 seats. The quantity of such a product is only a cap on its seats, and 0 means no cap.
func (c *Contract) maxUsableSeats(product string) uint64 {
	terms := c.Terms[product]
	quantity := c.maxSeats(product)
	if terms.Cost == 0 {
		return quantity
	}
	affordable := c.maxSeats(terms.Uses) / terms.Cost
	if quantity == 0 {
		return affordable
	}
	return min(quantity, affordable)
}

// maxSeats returns an upper bound on the seats that the contract grants for a product at any time.
func (c *Contract) maxSeats(product string) uint64 {
	line := c.Products[product]
	n := line.Quantity + line.Overdraft
	for _, x := range c.Extra {
		if x.Product == product {
			n += x.Quantity
		}
	}
	return n
}

func (l *Limits) validate() error {
	errs := []error{
		checkTime("limits.until", l.Until),
		checkMax("number of customers", uint64(len(l.Customers)), MaxLimits),
		checkMax("number of areas in limits.users", uint64(len(l.Users)), MaxAreas),
		checkMax("number of limits.products", uint64(len(l.Products)), MaxLimits),
	}
	for _, customer := range l.Customers {
		errs = append(errs, CheckText("limits.customers", customer, MaxCustomer))
	}
	errs = append(errs,
		checkQuantities("limits.users", l.Users),
		checkQuantities("limits.products", l.Products),
		errorIf(len(l.Users)+len(l.Products) == 0, "limits: they must allow at least one area or product"),
	)
	return errors.Join(errs...)
}

// MaxLimits is the maximum number of customers, and of products, in a key's limits. It is small
// because every proof includes the limits.
const MaxLimits = 50
