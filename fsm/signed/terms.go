package signed

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Limits for the terms of a product.
const (
	MaxSessions    = 10_000
	MaxIdleMinutes = 366 * 24 * 60
	MaxBorrowDays  = 3650
	// MaxValues is the most values of one product, and MaxValue the most characters in one. They are
	// small because every seat carries the values.
	MaxValues = 16
	MaxValue  = 200
)

// SeatKind says what counts as one seat.
type SeatKind string

// The kinds of seat. Sessions with the same person and machine, person, or machine share a seat.
const (
	SeatSession       SeatKind = ""
	SeatPersonMachine SeatKind = "person_machine"
	SeatPerson        SeatKind = "person"
	SeatMachine       SeatKind = "machine"
)

// Terms are the conditions under which a vendor sells one product. The zero value sets none.
type Terms struct {
	// Seat says what counts as one seat. Sessions is the most sessions that may share it, or 0 for
	// any number.
	Seat     SeatKind `json:"seat,omitempty" yaml:"seat,omitempty"`
	Sessions uint32   `json:"sessions,omitempty" yaml:"sessions,omitempty"`
	// Uses names another product of the contract, of which each seat takes Cost units. The
	// product's own quantity then caps its seats, unless it is 0.
	Uses string `json:"uses,omitempty" yaml:"uses,omitempty"`
	Cost uint64 `json:"cost,omitempty" yaml:"cost,omitempty"`
	// IdleMinutes is the least idle time after which the customer may take a seat back.
	IdleMinutes uint32 `json:"idle_minutes,omitempty" yaml:"idle_minutes,omitempty"`
	// Borrow restricts borrowing. With nil, the customer decides.
	Borrow *BorrowTerms `json:"borrow,omitempty" yaml:"borrow,omitempty"`
	// Values are the vendor's own, such as an edition. They reach the program with its seat.
	Values map[string]string `json:"values,omitempty" yaml:"values,omitempty"`
}

// BorrowTerms restrict the borrowing of a product.
type BorrowTerms struct {
	// Days is the longest borrow, in days of 24 hours. 0 forbids borrowing.
	Days uint32 `json:"days" yaml:"days"`
	// EarlyReturn allows a borrow to end before its expiry. The borrower may have kept a copy of the
	// token, which works until then.
	EarlyReturn bool `json:"early_return,omitempty" yaml:"early_return,omitempty"`
	// Moves, if it is set, is how many borrowed seats may end early in twelve months, whatever EarlyReturn says. All
	// borrows are then locked to their machines.
	Moves *uint32 `json:"moves,omitempty" yaml:"moves,omitempty"`
}

// IsZero reports whether no term is set.
func (t Terms) IsZero() bool {
	return t.Seat == SeatSession && t.Sessions == 0 && t.Uses == "" && t.Cost == 0 && t.IdleMinutes == 0 && t.Borrow == nil && len(t.Values) == 0
}

func (c *Contract) hasMoves() bool {
	return slices.ContainsFunc(slices.Sorted(maps.Keys(c.Terms)), func(name string) bool {
		return c.Terms[name].Borrow != nil && c.Terms[name].Borrow.Moves != nil
	})
}

func (c *Contract) validateTerms() error {
	return checkEach(c.Terms, func(name string, t Terms) error {
		if _, granted := c.Products[name]; !granted {
			return fmt.Errorf("terms: products has no %.80q", name)
		}
		if t.IsZero() {
			return fmt.Errorf("terms.%s: it sets no term", name)
		}
		return errors.Join(t.validate("products."+name), c.validateUnits("products."+name, name))
	})
}

func (t Terms) validate(field string) error {
	errs := []error{
		checkMax(field+".sessions", uint64(t.Sessions), MaxSessions),
		checkMax(field+".cost", t.Cost, MaxQuantity),
		checkMax(field+".idle_minutes", uint64(t.IdleMinutes), MaxIdleMinutes),
		checkValues(field+".values", t.Values),
	}
	switch t.Seat {
	case SeatPersonMachine, SeatPerson, SeatMachine:
	case SeatSession:
		errs = append(errs, faultIf(t.Sessions > 0, "%s.sessions: each session takes its own seat unless seat is person_machine, person or machine", field))
	default:
		errs = append(errs, fmt.Errorf("%s.seat: %.40q is not one of person_machine, person, machine; leave it out to count each session", field, t.Seat))
	}
	if b := t.Borrow; b != nil {
		errs = append(errs,
			checkMax(field+".borrow.days", uint64(b.Days), MaxBorrowDays),
			faultIf(b.Days == 0 && b.EarlyReturn, "%s.borrow.days: 0 forbids borrowing, so early_return means nothing; give the most days", field),
			faultIf(b.Days == 0 && b.Moves != nil, "%s.borrow.days: 0 forbids borrowing; leave moves out", field),
		)
	}
	return errors.Join(errs...)
}

// validateUnits checks how a product draws on another product's units.
func (c *Contract) validateUnits(field, name string) error {
	t, own := c.Terms[name], c.Products[name]
	units, granted := c.Products[t.Uses]
	switch {
	case t.Uses == "" && t.Cost == 0:
		return nil
	case t.Uses == "":
		return fmt.Errorf("%s.uses: the value is missing; name the product whose units the cost is in", field)
	case t.Cost == 0:
		return fmt.Errorf("%s.cost: the value is missing; say how many units one seat takes", field)
	case !granted:
		return fmt.Errorf("%s.uses: products has no %.80q", field, t.Uses)
	case c.Terms[t.Uses].Uses != "":
		return fmt.Errorf("%s.uses: %s itself uses units; name the product that grants them", field, t.Uses)
	case units.Model != Floating || c.Terms[t.Uses].Seat != SeatSession:
		return fmt.Errorf("%s.uses: units must be floating and have no seat term, unlike %s", field, t.Uses)
	case own.Quantity == 0 && c.most(name) > 0:
		return fmt.Errorf("%s.quantity: with 0, only %s limit this product; give overdraft and extra seats to %s", field, t.Uses, t.Uses)
	}
	return nil
}

// checkValues allows only names that also work as environment variables, in any letter case.
func checkValues(field string, values map[string]string) error {
	bad := func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '_' }
	return errors.Join(checkMax("number of "+field, uint64(len(values)), MaxValues), checkEach(values, func(name, value string) error {
		if name == "" || len(name) > MaxName || strings.ContainsFunc(name, bad) {
			return fmt.Errorf("%s: %.80q is not a valid name (1 to %d of a to z, digits and _)", field, name, MaxName)
		}
		return CheckText(field+"."+name, value, MaxValue)
	}))
}
